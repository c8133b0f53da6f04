//! The protocol of Redis.

mod access;
mod client;
mod contents;
mod dump;
pub mod frame;
pub mod keys;
mod session;
mod statement;
mod tracking;
pub(crate) mod transcript;

pub use access::KeyAccess;
pub use contents::RedisContents;
pub use dump::Dump;
pub use session::{RedisSession, as_default_user};

/// Whether the first bytes of a connection are a Redis command.
pub fn is_command(first_bytes: &[u8]) -> bool {
    matches!(first_bytes, [b'*', b'1'..=b'9', ..])
}

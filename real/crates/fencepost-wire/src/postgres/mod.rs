//! The protocol of PostgreSQL.

mod answers;
mod batch;
mod catalog;
mod client;
mod contents;
mod journal;
mod message;
pub mod relay;
mod requests;
mod restore;
mod roles;
pub mod scram;
mod session;
mod settings;
#[cfg(test)]
mod tests;
pub(crate) mod transcript;
mod values;

pub use contents::PostgresContents;
pub use roles::needs_privileges;
pub use session::PostgresSession;

/// Whether the first bytes of a connection are a login with version 3, a request for encryption, or one to
/// cancel a statement.
pub fn is_startup(first_bytes: &[u8]) -> bool {
    matches!(first_bytes, [0, 0, _, _, 0, 3, 0, _, ..] | [0, 0, _, _, 0x04, 0xd2, 0x16, _, ..])
}

//! The protocol of Redis.

mod client;
mod contents;
pub mod frame;
pub mod keys;
mod session;
mod statement;

pub use contents::RedisContents;
pub use session::RedisSession;

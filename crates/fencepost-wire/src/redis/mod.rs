//! The protocol of Redis.

pub mod frame;
pub mod keys;
mod session;
mod statement;

pub use session::RedisSession;

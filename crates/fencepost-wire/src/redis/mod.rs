//! The protocol of Redis.

mod client;
mod contents;
pub mod frame;

pub use contents::RedisContents;

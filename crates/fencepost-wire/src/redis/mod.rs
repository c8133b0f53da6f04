//! The protocol of Redis.

pub mod frame;

//! Tests the locks that ship, and those that users write.

mod between_faults;
mod claims;
mod comparison;
pub mod crashing_locks;
mod on_store;
mod operations;
mod outside_provider;
mod own_locks;
mod patterns;
mod presets;
mod raft;
mod redis;
mod redis_advice;
mod redis_failover;
mod redis_settings;
mod redlock;
mod server_time;
mod unanswered_calls;

//! The locks, one in each folder. `build.rs` adds the public modules to the catalogue in this order.

#[cfg(feature = "simulator")]
pub(crate) mod external;

// Trivial locks for tests, such as one that grants every request.
#[cfg(feature = "simulator")]
pub mod trivial;

// Locks on Redis.
pub mod redis;
pub mod redis_failover;
pub mod redlock;

// Algorithms that rely on a majority.
#[cfg(feature = "simulator")]
pub mod naive;
#[cfg(feature = "simulator")]
pub mod quorum;
#[cfg(feature = "simulator")]
pub mod raft;

// Locks on coordination services.
#[cfg(feature = "simulator")]
pub mod consul;
#[cfg(feature = "simulator")]
pub mod etcd;
#[cfg(feature = "simulator")]
pub mod kubernetes;
#[cfg(feature = "simulator")]
pub mod zookeeper;

// Locks on databases and files.
#[cfg(feature = "simulator")]
pub mod coordinator;
#[cfg(feature = "simulator")]
pub mod dynamodb;
#[cfg(feature = "simulator")]
pub mod file;
#[cfg(feature = "simulator")]
pub mod optimistic;
#[cfg(feature = "simulator")]
pub mod sql_session;
#[cfg(feature = "simulator")]
pub mod sql_table;

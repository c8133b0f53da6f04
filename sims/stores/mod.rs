//! The stores on which locks are built. Each folder has a client interface for locks to use, called its port,
//! and a simulated server that models a real one.

#[cfg(feature = "simulator")]
pub mod consul;
#[cfg(feature = "simulator")]
pub mod etcd;
#[cfg(feature = "simulator")]
pub mod files;
#[cfg(feature = "simulator")]
pub(crate) mod holder_keys;
#[cfg(feature = "simulator")]
pub(crate) mod items;
#[cfg(feature = "simulator")]
pub mod kubernetes;
pub mod kv;
#[cfg(feature = "simulator")]
pub mod log;
#[cfg(feature = "simulator")]
mod log_file;
mod purpose;
#[cfg(feature = "simulator")]
pub mod register;
#[cfg(feature = "simulator")]
pub mod sql;
#[cfg(feature = "simulator")]
mod tenure_change;
#[cfg(feature = "simulator")]
pub mod zookeeper;

pub use purpose::Purpose;
#[cfg(feature = "simulator")]
pub(crate) use tenure_change::{ReportedRow, gone, granted, locks_of, removed, written};

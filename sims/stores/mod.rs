//! The stores on which locks are built. Each folder has a client interface for locks to use, called its port,
//! and a simulated server that models a real one.

pub mod consul;
pub mod etcd;
pub mod files;
pub(crate) mod items;
pub mod kubernetes;
pub mod kv;
pub mod log;
mod log_file;
mod purpose;
pub mod register;
pub mod sql;
mod tenure_change;
pub mod zookeeper;

pub use purpose::Purpose;
pub(crate) use tenure_change::{ReportedRow, gone, granted, locks_of, removed, written};

//! Stores on which the locks are built. Each folder has a port, which is what locks are written
//! against, and a simulated server that models a real one.

pub mod consul;
mod end_reason;
pub mod etcd;
pub mod files;
pub(crate) mod items;
pub mod kubernetes;
pub mod kv;
pub mod log;
mod purpose;
pub mod register;
pub mod sql;
pub mod zookeeper;

pub(crate) use end_reason::classify_end;
pub use purpose::Purpose;

//! Runs each simulated process on a tokio runtime of its own. The crate's README describes the parts.

mod blocking;
mod client;
mod descriptor;
mod disk;
mod file;
#[cfg(all(madsim, target_os = "linux", target_env = "gnu"))]
mod file_hooks;
mod host;
mod kernel;
#[cfg(all(madsim, target_os = "linux", target_env = "gnu"))]
mod libc_hooks;
mod machine;
mod parking;
pub(crate) mod paths;
mod programs;
#[cfg(all(madsim, target_os = "linux", target_env = "gnu"))]
mod raw_socket;
#[cfg(feature = "redis")]
pub(crate) mod redis;
mod service;
mod socket;
#[cfg(all(madsim, target_os = "linux", target_env = "gnu"))]
mod socket_hooks;
mod tcp;

pub(crate) use client::name_attempt;
pub(crate) use disk::Access;
pub(crate) use file::OpenFile;
pub(crate) use machine::{Call, Machine, report};
pub use service::service;
pub(crate) use socket::{Listener, Stream};

/// A socket or file of tokio, or its simulated counterpart.
#[derive(Debug)]
pub(crate) enum Either<R, S> {
    Real(R),
    Simulated(S),
}

//! Runs unmodified processes in virtual time, or in real time on machines where they cannot be traced.
//! This crate knows no lock and no protocol.

#![cfg(unix)]

mod cluster;
pub mod files;
pub mod host;
mod machine_files;
pub mod probe;
pub mod real_time;
pub mod runtimes;
#[cfg_attr(not(target_os = "linux"), path = "seal/unsupported.rs")]
pub mod seal;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
pub mod tracer;
mod tree_copier;

pub use cluster::{ClockReading, Cluster, MachineId, MachineInput, MachineOutput, RoundTrips, StreamId};

use host::Host;
use std::io;

/// Creates a host with virtual time. It runs on the processor that the fewest other hosts use.
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
pub fn in_virtual_time() -> io::Result<Box<dyn Host>> {
    Ok(Box::new(tracer::Tracer::new()?))
}

/// Fails, because virtual time needs Linux on x86-64 or aarch64.
#[cfg(not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))))]
pub fn in_virtual_time() -> io::Result<Box<dyn Host>> {
    Err(io::ErrorKind::Unsupported.into())
}

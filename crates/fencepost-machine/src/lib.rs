//! Runs unmodified processes in virtual time, or in real time on machines where they cannot be traced.
//! This crate knows no lock and no protocol.

#![cfg(unix)]

pub mod host;
pub mod real_time;
pub mod runtimes;
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
pub mod tracer;

use host::Host;
use std::io;

/// Creates a host with virtual time. Hosts with different numbers `job` use different processors.
#[cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]
pub fn in_virtual_time(job: usize) -> io::Result<Box<dyn Host>> {
    use nix::sched::{CpuSet, sched_getaffinity, sched_getcpu};
    use std::sync::OnceLock;
    let allowed = sched_getaffinity(nix::unistd::Pid::this())?;
    let allowed = (0..CpuSet::count()).filter(|processor| allowed.is_set(*processor) == Ok(true));
    let allowed: Vec<usize> = allowed.collect();
    // Assign CPUs starting from the one that the first run happens to be on, so that concurrent fencepost
    // processes use different CPUs.
    static FIRST: OnceLock<usize> = OnceLock::new();
    let here = || sched_getcpu().ok().and_then(|here| allowed.iter().position(|it| *it == here));
    let first = *FIRST.get_or_init(|| here().unwrap_or(0));
    let processor = allowed.get((first + job) % allowed.len().max(1)).copied();
    Ok(Box::new(tracer::Tracer::new(processor)?))
}

/// Fails, because virtual time needs Linux on x86-64 or aarch64.
#[cfg(not(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64"))))]
pub fn in_virtual_time(_: usize) -> io::Result<Box<dyn Host>> {
    Err(io::ErrorKind::Unsupported.into())
}

//! Keeps a test on one processor.
//!
//! A test that sees all processors starts servers and copies for each, although other tests keep them busy. Its tracers
//! also cannot move to a processor that becomes idle.

/// Keeps this thread, and the processes that it starts, on the processor with this index. Indexes wrap around.
#[cfg(target_os = "linux")]
pub fn keep_on(index: usize) -> std::io::Result<()> {
    use nix::sched::{CpuSet, sched_getaffinity, sched_setaffinity};

    let this_thread = nix::unistd::Pid::from_raw(0);
    let allowed = sched_getaffinity(this_thread)?;
    let processors = Vec::from_iter((0..CpuSet::count()).filter(|it| allowed.is_set(*it) == Ok(true)));
    let mut only = CpuSet::new();
    only.set(processors[index % processors.len()])?;
    Ok(sched_setaffinity(this_thread, &only)?)
}

/// Does nothing, because only Linux runs the tests that trace programs.
#[cfg(not(target_os = "linux"))]
pub fn keep_on(_index: usize) -> std::io::Result<()> {
    Ok(())
}

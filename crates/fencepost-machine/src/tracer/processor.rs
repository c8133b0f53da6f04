//! Keeps the tracer on the processor of its programs.
//!
//! The tracer and the program alternate at each intercepted system call. Waking another processor each time
//! would take longer than the work itself.

use nix::sched::{CpuSet, sched_getaffinity, sched_setaffinity};
use nix::unistd::Pid;

/// Keeps the calling thread on one processor until it is dropped.
#[derive(Debug)]
pub(super) struct PinnedThread {
    before: CpuSet,
}

impl PinnedThread {
    pub fn pin(processor: usize) -> nix::Result<PinnedThread> {
        let this = Pid::from_raw(0);
        let (before, mut only) = (sched_getaffinity(this)?, CpuSet::new());
        only.set(processor)?;
        sched_setaffinity(this, &only)?;
        Ok(PinnedThread { before })
    }
}

impl Drop for PinnedThread {
    fn drop(&mut self) {
        // Restoring the affinity fails only if those processors are no longer available.
        let _ = sched_setaffinity(Pid::from_raw(0), &self.before);
    }
}

//! Keeps the tracer on the processor of its programs.
//!
//! The tracer and the program alternate at each intercepted system call. Waking another processor each time
//! would take longer than the work itself.

use nix::sched::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};
use nix::unistd::Pid;
use std::sync::{Mutex, PoisonError};

/// The processor of each pinned thread. It affects only the speed of runs.
static IN_USE: Mutex<Vec<usize>> = Mutex::new(Vec::new());

/// Keeps the calling thread on one processor until it is dropped. New processes inherit that.
#[derive(Debug)]
pub(super) struct PinnedThread {
    before: CpuSet,
    processor: usize,
}

impl PinnedThread {
    /// Chooses the processor with the fewest pinned threads. Among equals it prefers the current one, on which
    /// the kernel has found room beside other processes.
    pub fn pin() -> nix::Result<PinnedThread> {
        let (this, here) = (Pid::from_raw(0), sched_getcpu()?);
        let (before, mut only) = (sched_getaffinity(this)?, CpuSet::new());
        let mut in_use = IN_USE.lock().unwrap_or_else(PoisonError::into_inner);
        let allowed = (0..CpuSet::count()).filter(|processor| before.is_set(*processor) == Ok(true));
        let load = |processor: usize| in_use.iter().filter(|it| **it == processor).count();
        let processor = allowed.min_by_key(|it| (load(*it), it.wrapping_sub(here))).unwrap_or(here);
        only.set(processor)?;
        sched_setaffinity(this, &only)?;
        in_use.push(processor);
        Ok(PinnedThread { before, processor })
    }
}

impl Drop for PinnedThread {
    fn drop(&mut self) {
        let mut in_use = IN_USE.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(own) = in_use.iter().position(|it| *it == self.processor) {
            in_use.swap_remove(own);
        }
        // Restoring the affinity fails only if those processors are no longer available.
        let _ = sched_setaffinity(Pid::from_raw(0), &self.before);
    }
}

//! Lets another thread see which runs of a sweep are in progress.
//!
//! A run whose code never returns, or ends the process, cannot be reported by its own sweep. So a
//! sweep announces its runs in advance: each run in the [`RunMonitor`], and each chunk of runs to a
//! callback, which may write it down. Whoever finds a run that hangs or ends the process starts the
//! sweep again and passes that run as [`FatalRun`]. The sweep then reports it as a finding instead of
//! running it.

use crate::Seeds;
use fencepost_model::{Evidence, Finding, Instant, Standing, Violation};
use fencepost_sim::Heartbeat;
use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};

/// A run that hangs or ends the process, as an earlier sweep of the same selection has shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FatalRun {
    /// The index of the run's scenario variant among all selected ones.
    pub row: usize,
    pub seed: u64,
    /// The lock's misbehaviour in this run, such as hanging or aborting the process.
    pub finding: Finding,
}

/// The violation to report for code that hangs or ends the process.
pub(crate) fn fatal_violation(finding: &Finding) -> Violation {
    let evidence = Evidence::Misbehaviour { owner: None, finding: finding.clone() };
    Violation { at: Instant::START, event: 0, evidence, standing: Standing::Inside }
}

/// Called with a thread number, the index of a scenario variant, and the seeds that are about to run.
type Announce = dyn Fn(usize, usize, Seeds) + Send + Sync;

/// Tracks the current run of each thread of a sweep.
pub struct RunMonitor {
    slots: Vec<Slot>,
    announce: Box<Announce>,
}

#[derive(Default)]
struct Slot {
    heartbeat: Heartbeat,
    row: AtomicU64,
    seed: AtomicU64,
}

/// A call to code under test that has not returned yet, and the run that it belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ActiveCall {
    pub thread: usize,
    /// The index of the run's scenario variant among all selected ones.
    pub row: usize,
    pub seed: u64,
    number: u64,
}

impl RunMonitor {
    /// Creates a monitor. Before each batch of runs, `announce` gets the thread number, the index of the
    /// scenario variant, and the seeds.
    pub fn new(threads: usize, announce: impl Fn(usize, usize, Seeds) + Send + Sync + 'static) -> RunMonitor {
        RunMonitor { slots: (0..threads).map(|_| Slot::default()).collect(), announce: Box::new(announce) }
    }

    /// The calls to code under test that have not returned yet, at most one per thread. If a later poll
    /// returns an equal [`ActiveCall`], that call has been running ever since.
    pub fn active_calls(&self) -> impl Iterator<Item = ActiveCall> + '_ {
        self.slots.iter().enumerate().filter_map(|(thread, slot)| {
            let number = slot.heartbeat.current_call()?;
            let (row, seed) = (slot.row.load(Ordering::Relaxed), slot.seed.load(Ordering::Relaxed));
            Some(ActiveCall { thread, row: row as usize, seed, number })
        })
    }

    /// Registers the current thread under this number.
    pub fn follow_this_thread(&'static self, thread: usize) {
        self.slots[thread].heartbeat.attach_to_this_thread();
    }

    pub(crate) fn announce(&self, thread: usize, row: usize, seeds: Seeds) {
        self.slots[thread].row.store(row as u64, Ordering::Relaxed);
        (self.announce)(thread, row, seeds);
    }

    /// Reports to the `announce` callback that this thread is about to run a single seed, and records it as
    /// the thread's current run.
    pub(crate) fn announce_run(&self, thread: usize, row: usize, seed: u64) {
        self.announce(thread, row, Seeds::only(seed));
        self.begins(thread, seed);
    }

    pub(crate) fn begins(&self, thread: usize, seed: u64) {
        self.slots[thread].seed.store(seed, Ordering::Relaxed);
    }
}

impl fmt::Debug for RunMonitor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.active_calls()).finish()
    }
}

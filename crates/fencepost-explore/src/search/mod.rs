//! Searches for violations: edits plans and runs them, until a budget is spent or no plan is left.
//!
//! A [`Strategy`] divides its plans into numbered units. Threads take the units in order, and their
//! results are merged in order. So the findings, and which of them came first, do not depend on the
//! number of threads. A search is *exhausted* only if every plan of the strategy was run.

mod deviation_limits;
mod failing_run;
mod findings;
mod identity;
mod menu;
mod named_places;
mod old_states;
mod part;
mod random;
mod state;
mod strategy;
mod systematic;
mod target;

pub use failing_run::FailingRun;
pub use findings::{FoundViolation, SearchFindings};
pub use menu::Deviation;
pub(crate) use named_places::named_in_order;
pub use named_places::{NamedPlace, NamedPlaces};
pub use part::PartialStrategy;
pub use random::RandomStrategy;
pub(crate) use random::names_any_client;
pub use state::{ResumedSearch, SearchState, StateError};
pub use strategy::Strategy;
pub use systematic::{PlaceScope, SystematicOptions, SystematicStrategy};
pub(crate) use target::SearchRun;
pub use target::SearchTarget;

use fencepost_sim::Interruption;
use fencepost_sweep::{StopFlag, threads};
use std::collections::BTreeMap;
use std::num::NonZero;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::Duration;

/// The interval between progress reports.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Debug, Default)]
pub struct SearchOptions {
    /// The number of threads; `None` for one per CPU.
    pub jobs: Option<NonZero<usize>>,
    /// The maximum number of runs. The batch that reaches it is still completed.
    pub runs: Option<u64>,
    /// Stops the search after the first batch of runs with a violation that satisfies this condition.
    pub until: Option<fn(&SearchTarget<'_>, &FoundViolation) -> bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SearchEnd {
    Exhausted,
    RunsSpent,
    /// The search found a violation that satisfies [`SearchOptions::until`], or a run that hangs or crashes
    /// the process.
    Broken,
    /// The search was stopped from outside, for example by a time limit or the user.
    Stopped,
}

/// The findings of a search so far, and where to resume it. Runs are grouped into numbered batches, and
/// `unit` is the first batch that the findings do not cover.
#[derive(Clone, Debug, Default)]
pub struct SearchProgress {
    pub unit: u64,
    pub findings: SearchFindings,
    /// The rate at which recent runs find something new: the number of new behaviours, and the number of runs
    /// that this covers (up to about a thousand).
    pub recent: (u64, u64),
}

/// Continues the search from `progress`, and reports to `on_progress` periodically. No run starts after
/// `stop` is raised; the findings so far are kept.
pub fn search(
    target: &SearchTarget<'_>,
    strategy: &dyn Strategy,
    options: SearchOptions,
    progress: &mut SearchProgress,
    stop: &StopFlag,
    on_progress: &mut dyn FnMut(&SearchProgress),
) -> SearchEnd {
    let threads = target.threads(threads(options.jobs));
    // Stop the workers with a separate flag, `finished`, so that the caller's `stop` is never raised here.
    let (next, finished) = (AtomicU64::new(progress.unit), StopFlag::new());
    let (sender, receiver) = channel();
    thread::scope(|scope| {
        for _ in 0..threads {
            let (next, finished, sender) = (&next, &finished, sender.clone());
            scope.spawn(move || {
                loop {
                    let unit = next.fetch_add(1, Ordering::Relaxed);
                    if strategy.units().is_some_and(|units| unit >= units) || finished.is_raised() {
                        return;
                    }
                    let Some(findings) = strategy.work(target, unit, finished) else { return };
                    // A unit with an interrupted run is incomplete, so a later search has to repeat it.
                    if findings.crashes > 0 && Interruption::is_active() {
                        return;
                    }
                    let is_last = findings.has_fatal_run();
                    // Sending fails only if the receiver panicked, and then that panic is reported.
                    let _ = sender.send((unit, findings));
                    if is_last {
                        return;
                    }
                }
            });
        }
        drop(sender);
        let merger = Merger { target, strategy, options, waiting: BTreeMap::new() };
        let end = merger.listen(&receiver, progress, stop, on_progress);
        finished.raise();
        end
    })
}

/// Merges the findings of the work units in order, whichever thread finishes first.
struct Merger<'a> {
    target: &'a SearchTarget<'a>,
    strategy: &'a dyn Strategy,
    options: SearchOptions,
    waiting: BTreeMap<u64, SearchFindings>,
}

impl Merger<'_> {
    fn listen(
        mut self,
        units: &Receiver<(u64, SearchFindings)>,
        progress: &mut SearchProgress,
        stop: &StopFlag,
        on_progress: &mut dyn FnMut(&SearchProgress),
    ) -> SearchEnd {
        loop {
            if let Some(end) = self.end(progress) {
                return end;
            }
            if stop.is_raised() {
                return SearchEnd::Stopped;
            }
            match units.recv_timeout(PROGRESS_INTERVAL) {
                Ok((unit, findings)) => drop(self.waiting.insert(unit, findings)),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return SearchEnd::Stopped,
            }
            while let Some(findings) = self.waiting.remove(&progress.unit) {
                progress.take(findings);
                if let Some(end) = self.end(progress) {
                    on_progress(progress);
                    return end;
                }
            }
            on_progress(progress);
        }
    }

    fn end(&self, progress: &SearchProgress) -> Option<SearchEnd> {
        let findings = &progress.findings;
        let until =
            |found: &FoundViolation| self.options.until.is_some_and(|until| until(self.target, found));
        // Also stop after a run that hangs or crashes the process, because further runs would do the same.
        if findings.has_fatal_run() || findings.breaks.iter().any(until) {
            return Some(SearchEnd::Broken);
        }
        if self.strategy.units().is_some_and(|units| progress.unit >= units) {
            return Some(SearchEnd::Exhausted);
        }
        let spent = self.options.runs.is_some_and(|most| findings.runs + findings.crashes >= most);
        spent.then_some(SearchEnd::RunsSpent)
    }
}

impl SearchProgress {
    fn take(&mut self, findings: SearchFindings) {
        let runs = findings.runs;
        let new = self.findings.merge(findings);
        self.unit += 1;
        self.recent =
            if self.recent.1 >= 1_000 { (new, runs) } else { (self.recent.0 + new, self.recent.1 + runs) };
    }
}

//! Runs every selected scenario and variant over its seeds, on several threads.
//!
//! Each scenario variant has one row of results. Threads take chunks of seeds in order and add their counts
//! to that row. A row is reported once it and all earlier rows are complete, so the output does not depend on
//! the threads.

use crate::guarded_run::{SeedRunner, catch_panic, run_guarded};
use crate::store::{Store, StoredRun};
use crate::sweep_work::{RowWork, SweepWork};
use crate::{
    Catalogue, Crash, EVENT_FORMAT, Partition, Row, RunCounts, RunEvent, RunMonitor, Seeds, Selection,
    Started, StopFlag, Summary, repeat, threads,
};
use fencepost_sim::{RunOptions, Runtime};
use std::num::NonZero;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::Duration;

/// The interval between progress reports.
const TICK: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Debug)]
pub struct SweepOptions {
    /// The seeds to run; `None` to use each scenario's own number of seeds.
    pub seeds: Option<Seeds>,
    /// The part of a split sweep to run on this machine; `None` to run everything.
    pub partition: Option<Partition>,
    /// The number of threads; `None` for one per CPU.
    pub jobs: Option<NonZero<usize>>,
    pub runtime: Runtime,
    /// Shows other threads which runs are in progress. Needs a slot for each thread.
    pub watch: Option<&'static RunMonitor>,
    /// Whether to fill in [`RunCounts::contention`].
    pub measure: bool,
}

impl SweepOptions {
    pub fn threads(&self) -> usize {
        threads(self.jobs)
    }
}

impl Default for SweepOptions {
    fn default() -> SweepOptions {
        SweepOptions {
            seeds: None,
            partition: None,
            jobs: None,
            runtime: Runtime::best(),
            watch: None,
            measure: false,
        }
    }
}

/// Runs the selection and reports progress and results to `hear`. If fencepost itself panics in a run, the
/// panic is reported and the other runs continue. No run starts after `stop` is raised.
pub fn sweep(
    catalogue: &Catalogue,
    selection: &Selection,
    options: SweepOptions,
    stop: &StopFlag,
    hear: &mut dyn FnMut(&RunEvent),
) -> Summary {
    sweep_and_store(catalogue, selection, options, stop, None, hear)
}

/// Like [`sweep`], and writes every run and the first violations to `store`, if there is one. If
/// writing fails, the sweep stops. The caller has to call [`Store::finish`] afterwards.
pub fn sweep_and_store(
    catalogue: &Catalogue,
    selection: &Selection,
    options: SweepOptions,
    stop: &StopFlag,
    store: Option<&Store>,
    hear: &mut dyn FnMut(&RunEvent),
) -> Summary {
    let work = SweepWork::of(selection, options.seeds, options.partition);
    if let Some(store) = store {
        tell_lost(&work, store);
    }
    hear(&RunEvent::Started(started(selection, &work, options)));
    let mut rows = Vec::new();
    let mut summary = Summary::default();
    let reporter = SweepReporter { work: &work, hear, rows: &mut rows, summary: &mut summary };
    count_all(catalogue, &work, options, stop, store, reporter);
    let (repeated, differing) = if stop.is_raised() {
        (0, Vec::new())
    } else {
        repeat::check_determinism(catalogue, &work, &rows, options, store)
    };
    summary.close(repeated, differing.len() as u64, stop.is_raised());
    for case in differing {
        hear(&RunEvent::NotRepeated(case));
    }
    hear(&RunEvent::Finished(summary.clone()));
    summary
}

/// Runs the suspect seeds one by one, without judging them, to find the run that hangs or crashes the
/// process. Each run is announced to `watch` separately, as thread 0.
pub fn find_fatal_run(
    catalogue: &Catalogue,
    selection: &Selection,
    suspects: &[(usize, Seeds)],
    runtime: Runtime,
    watch: &'static RunMonitor,
) {
    let work = SweepWork::of(selection, None, None);
    watch.follow_this_thread(0);
    for (row, seeds) in suspects {
        let Some(lane) = work.lanes.get(*row) else { continue };
        for seed in seeds.from..seeds.to {
            watch.announce_run(0, *row, seed);
            // Ignore the result: all that matters here is whether the run hangs or crashes the process.
            let _ = catch_panic(|| lane.scenario.plan(&lane.variant.name, seed))
                .and_then(|plan| run_guarded(catalogue, &plan, runtime, false));
        }
    }
}

/// Stores the runs that are known to hang or end the process, each after the other runs of its variant.
fn tell_lost(work: &SweepWork<'_>, store: &Store) {
    for (place, lane) in work.lanes.iter().enumerate() {
        if let Some(lost) = lane.lost {
            let run = StoredRun::lost(&lane.case(lost.seed), lost, &*store.renderer);
            store.before(work.after(place), &run.line());
        }
    }
}

fn started(selection: &Selection, work: &SweepWork<'_>, options: SweepOptions) -> Started {
    let longest = |name: fn(&RowWork<'_>) -> usize| work.lanes.iter().map(name).max().unwrap_or(0);
    Started {
        format: EVENT_FORMAT,
        version: env!("CARGO_PKG_VERSION"),
        runtime: options.runtime,
        scenarios: selection.scenarios.len() as u64,
        rows: work.lanes.len() as u64,
        runs: work.asked(),
        seeds: options.seeds,
        partition: options.partition,
        widths: (longest(|lane| lane.scenario.id.len()), longest(|lane| lane.variant.name.len())),
    }
}

struct Counted {
    tally: RunCounts,
    /// The number of runs that have not ended yet.
    missing: u64,
}

fn count_all(
    catalogue: &Catalogue,
    work: &SweepWork<'_>,
    options: SweepOptions,
    stop: &StopFlag,
    store: Option<&Store>,
    mut reporter: SweepReporter<'_, '_>,
) {
    let counted =
        |lane: &RowWork<'_>| Mutex::new(Counted { tally: RunCounts::default(), missing: lane.runs() });
    let counts: Vec<Mutex<Counted>> = work.lanes.iter().map(counted).collect();
    let (next, done) = (AtomicU64::new(0), AtomicU64::new(0));
    let (sender, receiver) = channel();
    thread::scope(|scope| {
        for worker in 0..options.threads() {
            let counter = Counter { catalogue, work, options, stop, store, worker };
            let (counts, next, done, sender) = (&counts, &next, &done, sender.clone());
            scope.spawn(move || counter.work(counts, next, done, &sender));
        }
        drop(sender);
        reporter.listen(&receiver, &counts, &done);
    });
    if let Some(store) = store {
        store.close_runs();
    }
    reporter.tell_up_to(work.lanes.len(), &counts);
}

/// One worker thread of a sweep.
struct Counter<'a> {
    catalogue: &'a Catalogue,
    work: &'a SweepWork<'a>,
    options: SweepOptions,
    stop: &'a StopFlag,
    store: Option<&'a Store>,
    worker: usize,
}

impl Counter<'_> {
    fn work(&self, counts: &[Mutex<Counted>], next: &AtomicU64, done: &AtomicU64, finished: &Sender<usize>) {
        if let Some(watch) = self.options.watch {
            watch.follow_this_thread(self.worker);
        }
        let mut current = None;
        loop {
            let number = next.fetch_add(1, Ordering::Relaxed);
            let Some((row, seeds)) = self.work.chunk(number) else { return };
            if let Some(watch) = self.options.watch {
                watch.announce(self.worker, row, seeds);
            }
            let lane = &self.work.lanes[row];
            current.take_if(|(previous, _)| *previous != row);
            let new = || SeedRunner::new(self.catalogue, lane.scenario.plans(&lane.variant.name));
            let (_, runner) = current.get_or_insert_with(|| (row, catch_panic(new)));
            let (tally, lines) = self.count(lane, seeds, runner);
            if let Some(store) = self.store {
                store.chunk(number, lines, self.stop);
            }
            let ended = tally.runs + tally.crashes;
            done.fetch_add(ended, Ordering::Relaxed);
            let mut counted = counts[row].lock().expect("no thread panics while it counts");
            counted.tally.merge(tally);
            counted.missing -= ended;
            if counted.missing == 0 {
                // Sending fails only if the receiver panicked, and then that panic is reported.
                let _ = finished.send(row);
            }
            if self.stop.is_raised() {
                return;
            }
        }
    }

    /// Runs these seeds of one scenario variant. Returns their counts, and their lines for the store.
    fn count(
        &self,
        lane: &RowWork<'_>,
        seeds: Seeds,
        runner: &mut Result<SeedRunner<'_>, String>,
    ) -> (RunCounts, Vec<u8>) {
        let (mut tally, mut lines, options) = (RunCounts::default(), Vec::new(), self.run_options(lane));
        for seed in (seeds.from..seeds.to).filter(|seed| lane.is_here(*seed)) {
            if self.stop.is_raised() {
                break;
            }
            if let Some(watch) = self.options.watch {
                watch.begins(self.worker, seed);
            }
            match runner.as_mut().map_err(|message| message.clone()).and_then(|it| it.run(seed, options)) {
                Ok((plan, result)) => {
                    if let Some(store) = self.store {
                        lines.extend(StoredRun::of(&plan, &result, &*store.renderer).line());
                    }
                    tally.add(&plan, &result, self.worker, lane.is_sample(seed));
                }
                Err(message) => {
                    if self.store.is_some() {
                        lines.extend(StoredRun::crashed(&lane.case(seed), &message).line());
                    }
                    tally.add_crash(Crash { seed, message });
                }
            }
        }
        (tally, lines)
    }

    fn run_options(&self, lane: &RowWork<'_>) -> RunOptions {
        let measure = self.options.measure || self.store.is_some_and(|store| store.measures(lane.scenario));
        RunOptions { runtime: self.options.runtime, measure, ..RunOptions::default() }
    }
}

/// Reports progress and each scenario variant's results to the caller.
struct SweepReporter<'a, 'b> {
    work: &'a SweepWork<'b>,
    hear: &'a mut dyn FnMut(&RunEvent),
    rows: &'a mut Vec<Row>,
    summary: &'a mut Summary,
}

impl SweepReporter<'_, '_> {
    /// Reports progress, and each scenario variant's results once complete, until every thread has ended.
    fn listen(&mut self, finished: &Receiver<usize>, counts: &[Mutex<Counted>], done: &AtomicU64) {
        // Mark scenario variants without runs as done, because no thread will report them.
        let mut is_done: Vec<bool> = self.work.lanes.iter().map(|lane| lane.runs() == 0).collect();
        let of = self.work.runs();
        loop {
            match finished.recv_timeout(TICK) {
                Ok(row) => is_done[row] = true,
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            let ready = is_done.iter().take_while(|done| **done).count();
            self.tell_up_to(ready, counts);
            let done = done.load(Ordering::Relaxed);
            (self.hear)(&RunEvent::Progress { done, of });
        }
    }

    fn tell_up_to(&mut self, ready: usize, counts: &[Mutex<Counted>]) {
        while self.rows.len() < ready {
            let index = self.rows.len();
            let lane = &self.work.lanes[index];
            let mut counted = counts[index].lock().expect("no thread panics while it counts");
            let mut tally = std::mem::take(&mut counted.tally);
            if let Some(lost) = lane.lost {
                tally.add_lost(lost);
            }
            let mut row = Row::judge(lane.scenario, lane.variant, lane.called, lane.asked, tally);
            (row.partition, row.here) = (lane.partition, lane.count(lane.asked));
            self.summary.add(&row);
            let event = RunEvent::Row(Box::new(row));
            (self.hear)(&event);
            let RunEvent::Row(row) = event else { unreachable!("it was made a row above") };
            self.rows.push(*row);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Exit, RowStatus, testing};

    fn events(stop: &StopFlag, jobs: usize) -> (Vec<RunEvent>, Summary) {
        let catalogue = testing::catalogue();
        let selection = testing::selection();
        let options =
            SweepOptions { jobs: NonZero::new(jobs), runtime: Runtime::Bare, ..SweepOptions::default() };
        let mut events = Vec::new();
        let summary = sweep(&catalogue, &selection, options, stop, &mut |event| {
            if !matches!(event, RunEvent::Progress { .. }) {
                events.push(event.clone());
            }
        });
        (events, summary)
    }

    fn rows(events: &[RunEvent]) -> Vec<&Row> {
        events
            .iter()
            .filter_map(|event| if let RunEvent::Row(row) = event { Some(&**row) } else { None })
            .collect()
    }

    #[test]
    fn a_mistake_of_ours_is_told_with_its_case_and_the_others_go_on() {
        let (events, summary) = events(&StopFlag::new(), 2);
        let rows = rows(&events);
        assert_eq!(rows.len(), 4);
        assert!(rows.iter().all(|row| row.status == RowStatus::Crashed));
        let crash = rows[0].tally.first_crash.as_ref().expect("every run crashed");
        assert_eq!((rows[0].tally.crashes, crash.seed), (20, 0));
        assert_eq!(crash.message, "case steady/left@0: a stub has no projection");
        assert_eq!(summary.exit, Exit::Internal);
    }

    #[test]
    fn rows_come_in_the_order_of_the_selection_on_any_number_of_threads() {
        let reporter = |jobs| format!("{:?}", events(&StopFlag::new(), jobs).0);
        let one = reporter(1);
        assert_eq!(reporter(4), one);
        assert_eq!(reporter(9), one);
    }

    #[test]
    fn stopped_before_it_began_everything_is_deferred() {
        let stop = StopFlag::new();
        assert!(!stop.raise());
        let (events, summary) = events(&stop, 2);
        assert!(rows(&events).iter().all(|row| row.status == RowStatus::Deferred));
        assert_eq!((summary.exit, summary.runs, summary.deferred), (Exit::Stopped, 0, 4));
    }
}

//! Runs every selected scenario and variant over its seeds, on several threads.
//!
//! Each scenario variant has one row of results. Threads take chunks of seeds in order and add their counts
//! to that row. A row is reported once it and all earlier rows are complete, so the output does not depend on
//! the threads.

mod repeat;
mod work;

use crate::guarded_run::{SeedRunner, catch_panic, run_guarded};
use crate::store::{Store, StoredRun};
use crate::sweep::work::{RowWork, SweepWork};
use crate::{
    Catalogue, Crash, EVENT_FORMAT, Partition, Row, RowStatus, RunCounts, RunEvent, RunMonitor, Seeds,
    Selection, Started, StopFlag, Summary, threads,
};
use fencepost_model::UnusedValue;
use fencepost_sim::{INTERRUPTED, RunOptions, Runtime, return_free_memory};
use std::num::NonZero;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread;
use std::time::Duration;

/// The interval between progress reports.
const PROGRESS_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Debug)]
pub struct SweepOptions {
    /// The seeds to run; `None` to use each scenario's own number of seeds.
    pub seeds: Option<Seeds>,
    /// The part of a split sweep to run on this machine; `None` to run everything.
    pub partition: Option<Partition>,
    /// The number of threads; `None` for one per CPU.
    pub jobs: Option<NonZero<usize>>,
    pub runtime: Runtime,
    /// Tracks which run each thread is executing, so that other threads can see it. Must have been created
    /// with a slot for each thread of the sweep.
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

/// Runs the selection and reports progress and results to `on_event`. If fencepost itself panics in a run,
/// the panic is reported and the other runs continue. No run starts after `stop` is raised.
pub fn sweep(
    catalogue: &Catalogue,
    selection: &Selection,
    options: SweepOptions,
    stop: &StopFlag,
    on_event: &mut dyn FnMut(&RunEvent),
) -> Summary {
    sweep_and_store(catalogue, selection, options, stop, None, on_event)
}

/// Like [`sweep`], and writes every run and the first violations to `store`, if there is one. If
/// writing fails, the sweep stops. The caller has to call [`Store::finish`] afterwards.
pub fn sweep_and_store(
    catalogue: &Catalogue,
    selection: &Selection,
    options: SweepOptions,
    stop: &StopFlag,
    store: Option<&Store>,
    on_event: &mut dyn FnMut(&RunEvent),
) -> Summary {
    let work = SweepWork::of(selection, options.seeds, options.partition);
    if let Some(store) = store {
        store_fatal_runs(&work, store);
    }
    on_event(&RunEvent::Started(started(selection, &work, options)));
    let mut rows = Vec::new();
    let mut summary = Summary::default();
    let reporter = SweepReporter { work: &work, on_event, rows: &mut rows, summary: &mut summary };
    count_all(catalogue, &work, options, stop, store, reporter);
    let (repeated, differing) = repeat::check_determinism(catalogue, &work, &rows, options, stop, store);
    summary.close(repeated, differing.len() as u64, stop.is_raised());
    for case in differing {
        on_event(&RunEvent::NotRepeated(case));
    }
    on_event(&RunEvent::Finished(summary.clone()));
    summary
}

/// Finds the run that hung or crashed the process, by rerunning the seeds in `suspects` one at a time. Each
/// run is announced to `monitor` (as thread 0) before it starts. Verdicts are ignored.
pub fn find_fatal_run(
    catalogue: &Catalogue,
    selection: &Selection,
    suspects: &[(usize, Seeds)],
    runtime: Runtime,
    monitor: &'static RunMonitor,
) {
    let work = SweepWork::of(selection, None, None);
    monitor.follow_this_thread(0);
    for (row, seeds) in suspects {
        let Some(row_work) = work.rows.get(*row) else { continue };
        for seed in seeds.from..seeds.to {
            monitor.announce_run(0, *row, seed);
            // Ignore the result: all that matters here is whether the run hangs or crashes the process.
            let _ = catch_panic(|| row_work.scenario.plan(&row_work.variant.name, seed))
                .and_then(|plan| run_guarded(catalogue, &plan, runtime, false));
        }
    }
}

/// Adds a record to the stored results for each run that is known to hang or crash the process. The record
/// follows the other runs of the same scenario variant.
fn store_fatal_runs(work: &SweepWork<'_>, store: &Store) {
    for (index, row_work) in work.rows.iter().enumerate() {
        if let Some(fatal_run) = row_work.fatal_run {
            let run = StoredRun::fatal(&row_work.case(fatal_run.seed), fatal_run, &*store.renderer);
            store.before(work.after(index), &run.line());
        }
    }
}

fn started(selection: &Selection, work: &SweepWork<'_>, options: SweepOptions) -> Started {
    let longest = |name: fn(&RowWork<'_>) -> usize| work.rows.iter().map(name).max().unwrap_or(0);
    Started {
        format: EVENT_FORMAT,
        version: env!("CARGO_PKG_VERSION"),
        runtime: options.runtime,
        scenarios: selection.scenarios.len() as u64,
        rows: work.rows.len() as u64,
        runs: work.asked(),
        seeds: options.seeds,
        partition: options.partition,
        widths: (
            longest(|row_work| row_work.scenario.id.len()),
            longest(|row_work| row_work.variant.name.len()),
        ),
    }
}

struct RowProgress {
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
    let counted = |row_work: &RowWork<'_>| {
        Mutex::new(RowProgress { tally: RunCounts::default(), missing: row_work.runs() })
    };
    let counts: Vec<Mutex<RowProgress>> = work.rows.iter().map(counted).collect();
    let (next, done) = (AtomicU64::new(0), AtomicU64::new(0));
    let (sender, receiver) = channel();
    thread::scope(|scope| {
        for worker in 0..options.threads() {
            let thread_worker = Worker { catalogue, work, options, stop, store, worker };
            let (counts, next, done, sender) = (&counts, &next, &done, sender.clone());
            scope.spawn(move || thread_worker.work(counts, next, done, &sender));
        }
        drop(sender);
        reporter.listen(&receiver, &counts, &done);
    });
    if let Some(store) = store {
        store.close_runs();
    }
    reporter.report_up_to(work.rows.len(), &counts);
}

/// One worker thread of a sweep.
struct Worker<'a> {
    catalogue: &'a Catalogue,
    work: &'a SweepWork<'a>,
    options: SweepOptions,
    stop: &'a StopFlag,
    store: Option<&'a Store>,
    worker: usize,
}

impl Worker<'_> {
    fn work(
        &self,
        counts: &[Mutex<RowProgress>],
        next: &AtomicU64,
        done: &AtomicU64,
        finished: &Sender<usize>,
    ) {
        if let Some(monitor) = self.options.watch {
            monitor.follow_this_thread(self.worker);
        }
        let mut current = None;
        loop {
            let number = next.fetch_add(1, Ordering::Relaxed);
            let Some((row, seeds)) = self.work.chunk(number) else { return };
            if let Some(monitor) = self.options.watch {
                monitor.announce(self.worker, row, seeds);
            }
            let row_work = &self.work.rows[row];
            current.take_if(|(previous, _)| *previous != row);
            let new = || SeedRunner::new(self.catalogue, row_work.scenario.plans(&row_work.variant.name));
            let (_, runner) = current.get_or_insert_with(|| (row, catch_panic(new)));
            let (tally, lines) = self.count(row_work, seeds, runner);
            if let Some(store) = self.store {
                store.chunk(number, lines, self.stop);
            }
            let ended = tally.runs + tally.crashes;
            done.fetch_add(ended, Ordering::Relaxed);
            let mut counted = counts[row].lock().expect("no thread panics while it holds the mutex");
            counted.tally.merge(tally);
            counted.missing -= ended;
            if counted.missing == 0 {
                // Ignore a failed send. It only fails if the receiving thread panicked, and that panic is
                // reported anyway.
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
        row_work: &RowWork<'_>,
        seeds: Seeds,
        runner: &mut Result<SeedRunner<'_>, String>,
    ) -> (RunCounts, Vec<u8>) {
        let (mut tally, mut lines, options) = (RunCounts::default(), Vec::new(), self.run_options(row_work));
        for seed in (seeds.from..seeds.to).filter(|seed| row_work.is_in_partition(*seed)) {
            if self.stop.is_raised() {
                break;
            }
            if let Some(monitor) = self.options.watch {
                monitor.begins(self.worker, seed);
            }
            match runner.as_mut().map_err(|message| message.clone()).and_then(|it| it.run(seed, options)) {
                Ok((plan, result)) => {
                    if let Some(store) = self.store {
                        lines.extend(StoredRun::of(&plan, &result, &*store.renderer).line());
                    }
                    tally.add(&plan, &result, self.worker, row_work.is_sample(seed));
                }
                Err(message) if message == INTERRUPTED => break,
                Err(message) => {
                    if self.store.is_some() {
                        lines.extend(StoredRun::crashed(&row_work.case(seed), &message).line());
                    }
                    tally.add_crash(Crash { seed, message });
                }
            }
        }
        (tally, lines)
    }

    fn run_options(&self, row_work: &RowWork<'_>) -> RunOptions {
        let measure =
            self.options.measure || self.store.is_some_and(|store| store.measures(row_work.scenario));
        RunOptions { runtime: self.options.runtime, measure, ..RunOptions::default() }
    }
}

/// Reports progress and each scenario variant's results to the caller.
struct SweepReporter<'a, 'b> {
    work: &'a SweepWork<'b>,
    on_event: &'a mut dyn FnMut(&RunEvent),
    rows: &'a mut Vec<Row>,
    summary: &'a mut Summary,
}

impl SweepReporter<'_, '_> {
    /// Reports progress, and each scenario variant's results once complete, until every thread has ended.
    fn listen(&mut self, finished: &Receiver<usize>, counts: &[Mutex<RowProgress>], done: &AtomicU64) {
        // Mark scenario variants without runs as done, because no thread will report them.
        let mut is_done: Vec<bool> = self.work.rows.iter().map(|row_work| row_work.runs() == 0).collect();
        let of = self.work.runs();
        loop {
            match finished.recv_timeout(PROGRESS_INTERVAL) {
                Ok(row) => is_done[row] = true,
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return,
            }
            let ready = is_done.iter().take_while(|done| **done).count();
            self.report_up_to(ready, counts);
            let done = done.load(Ordering::Relaxed);
            (self.on_event)(&RunEvent::Progress { done, of });
        }
    }

    /// The faults that struck in no run of this row's scenario. `None` if that depends on rows from `ready` on.
    fn missed_faults(
        &self,
        index: usize,
        ready: usize,
        counts: &[Mutex<RowProgress>],
    ) -> Option<Vec<UnusedValue>> {
        let scenario = self.work.rows[index].scenario;
        let rows = self.work.rows.iter().enumerate().filter(|(_, row)| std::ptr::eq(row.scenario, scenario));
        let mut missed = scenario.required_faults(rows.clone().map(|(_, row)| row.variant));
        for (index, row) in rows {
            if index >= ready {
                return missed.is_empty().then(Vec::new);
            }
            let pending = counts[index].lock().expect("no thread panics while it holds the mutex");
            let tally = self.rows.get(index).map_or(&pending.tally, |reported| &reported.tally);
            let is_complete =
                row.partition.is_none() && tally.runs == row.asked.count() && row.asked.cover(scenario.seeds);
            missed.retain(|(place, _)| is_complete && !tally.fired.contains(place));
        }
        Some(missed.into_iter().map(|(_, unused)| unused).collect())
    }

    fn report_up_to(&mut self, ready: usize, counts: &[Mutex<RowProgress>]) {
        let mut of_scenario = None;
        while self.rows.len() < ready {
            let index = self.rows.len();
            of_scenario = of_scenario.or_else(|| self.missed_faults(index, ready, counts));
            let Some(missed) = of_scenario.clone() else { return };
            let row_work = &self.work.rows[index];
            let mut counted = counts[index].lock().expect("no thread panics while it holds the mutex");
            let mut tally = std::mem::take(&mut counted.tally);
            if let Some(fatal_run) = row_work.fatal_run {
                tally.add_fatal_run(fatal_run);
            }
            let mut row =
                Row::judge(row_work.scenario, row_work.variant, row_work.called, row_work.asked, tally);
            (row.partition, row.here) = (row_work.partition, row_work.count(row_work.asked));
            row.status = RowStatus::of_unused(&missed).into_iter().fold(row.status, RowStatus::max);
            row.unused.retain(|known| missed.iter().all(|it| (&it.key, it.line) != (&known.key, known.line)));
            row.unused.extend(missed);
            self.summary.add(&row);
            let event = RunEvent::Row(Box::new(row));
            (self.on_event)(&event);
            let RunEvent::Row(row) = event else { unreachable!("the event was just built from a row") };
            self.rows.push(*row);
            // The next scenario may need far less memory, as after one with 10,000 clients.
            if self.work.rows.get(index + 1).is_some_and(|next| next.scenario.id != row_work.scenario.id) {
                return_free_memory();
                of_scenario = None;
            }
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
    fn an_internal_panic_is_reported_with_its_case_and_other_runs_continue() {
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
        let output = |jobs| format!("{:?}", events(&StopFlag::new(), jobs).0);
        let one = output(1);
        assert_eq!(output(4), one);
        assert_eq!(output(9), one);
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

//! Repeats some runs, on another thread if there is one, and checks that they give the same digest.
//!
//! The first violation of each scenario, variant, property and set of broken assumptions is
//! repeated and recorded. That also shows that recording changes nothing. One in a hundred of all
//! other runs is repeated, chosen by a hash of scenario, variant and seed.

use crate::guarded_run::{record_if_short, run_guarded};
use crate::results::tally::Sample;
use crate::store::Store;
use crate::sweep::work::SweepWork;
use crate::{Catalogue, NotRepeated, Replayed, Row, StandingTally, StopFlag, SweepOptions, status_of};
use fencepost_sim::{INTERRUPTED, Runtime};
use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;

#[derive(Clone, Copy)]
struct Task {
    row: usize,
    sample: Sample,
    /// Whether the run is the first to show a kind of violation. Such runs are recorded and stored.
    is_first: bool,
}

/// Checks determinism by repeating some runs of a finished sweep. Returns the number repeated, and the runs
/// whose events differed, ordered by row and seed. The first run with each kind of violation is saved in
/// `store`, if given.
pub(crate) fn check_determinism(
    catalogue: &Catalogue,
    work: &SweepWork<'_>,
    rows: &[Row],
    options: SweepOptions,
    stop: &StopFlag,
    store: Option<&Store>,
) -> (u64, Vec<NotRepeated>) {
    let tasks: Vec<Task> = rows.iter().enumerate().flat_map(|(index, row)| tasks_of(index, row)).collect();
    let (differing, threads) = (Mutex::new(BTreeMap::new()), options.threads());
    let repeated = AtomicU64::new(0);
    let repeat_on = |thread: usize| {
        if let Some(monitor) = options.watch {
            monitor.follow_this_thread(thread);
        }
        // Repeat each run on the next-numbered thread, to expose results that depend on the thread.
        for task in tasks.iter().filter(|task| (task.sample.worker + 1) % threads == thread) {
            if stop.is_raised() {
                return;
            }
            if let Some(monitor) = options.watch {
                monitor.announce_run(thread, task.row, task.sample.seed);
            }
            if let Some(found) = repeat(catalogue, work, *task, options.runtime, store) {
                let mut differing = differing.lock().expect("no thread panics while it holds the mutex");
                differing.insert((task.row, task.sample.seed), found);
            }
            repeated.fetch_add(u64::from(!stop.is_raised()), Ordering::Relaxed);
        }
    };
    thread::scope(|scope| {
        for thread in 0..threads {
            scope.spawn(move || repeat_on(thread));
        }
    });
    let differing = differing.into_inner().expect("no thread panics while it holds the mutex");
    (repeated.into_inner(), differing.into_values().collect())
}

/// Lists the runs of one scenario variant to repeat, with each seed at most once.
fn tasks_of(index: usize, row: &Row) -> impl Iterator<Item = Task> + use<> {
    let standings = row.tally.properties.iter().flat_map(|property| &property.standings);
    let mut tasks: BTreeMap<u64, Task> = BTreeMap::new();
    // A run that hangs or ends the process is not repeated.
    let terminates = |standing: &&StandingTally| row.tally.lost != Some(standing.example.seed);
    for standing in standings.filter(terminates) {
        let sample = standing.example.sample;
        tasks.insert(sample.seed, Task { row: index, sample, is_first: true });
    }
    for sample in &row.tally.samples {
        tasks.entry(sample.seed).or_insert(Task { row: index, sample: *sample, is_first: false });
    }
    tasks.into_values()
}

fn repeat(
    catalogue: &Catalogue,
    work: &SweepWork<'_>,
    task: Task,
    runtime: Runtime,
    store: Option<&Store>,
) -> Option<NotRepeated> {
    let row_work = &work.rows[task.row];
    let Sample { seed, digest: first, .. } = task.sample;
    let plan = row_work.scenario.plan(&row_work.variant.name, seed);
    let result = match task.is_first {
        true => record_if_short(catalogue, &plan, runtime),
        false => run_guarded(catalogue, &plan, runtime, false),
    };
    let result = match result {
        Err(message) if message == INTERRUPTED => return None,
        result => result.ok(),
    };
    let again = result.as_ref().map(|result| result.digest);
    let case = plan.case.clone();
    if let (Some(store), Some(result), true) = (store, result, task.is_first) {
        let called = format!("{}/{}@{seed}", row_work.called, row_work.variant.name);
        let status = status_of(&plan, Some(row_work.scenario), &result);
        let scenario = Some(row_work.scenario.clone());
        let replayed =
            Replayed { called, plan, scenario, result, second: Some(first), status, fault_roles: Vec::new() };
        store
            .store_case(&replayed, &row_work.variant.descriptor)
            .unwrap_or_else(|refused| store.fail(refused));
    }
    (again != Some(first)).then_some(NotRepeated { case, first, again })
}

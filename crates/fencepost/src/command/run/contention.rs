//! Exports a sweep's contention metrics, and writes the `--contention` page, which shows how locks scale from
//! 1 to 10,000 clients.

use crate::output::print_stderr;
use crate::output_file::{check_writable, save_and_say};
use crate::progress::Progress;
use crate::stopwatch::Stopwatch;
use fencepost_check::Rules;
use fencepost_report::monitoring::MonitoredLock;
use fencepost_report::page::{CrowdSeries, contention_page};
use fencepost_sim::Runtime;
use fencepost_sweep::{
    CROWDS, Catalogue, Exit, Refused, ReplayError, Row, SelectedScenario, Selection, StopFlag, measure_crowd,
};
use std::path::Path;

/// Returns the metrics to export for each selected variant. `rows` holds one result per variant, in the order
/// of `selection`.
pub(super) fn monitored(selection: &Selection, rows: &[Row]) -> Vec<MonitoredLock> {
    let locks = selection.variants().zip(rows).map(|((scenario, variant), row)| {
        let plan = scenario.plan(&variant.name, 0);
        let (work, locks) = (&plan.workload, plan.workload.takes as u64);
        MonitoredLock {
            labels: vec![("scenario", row.called.clone()), ("variant", row.variant.clone())],
            metrics: row.tally.contention.clone(),
            is_store_visible: true,
            rules: Rules::of_kind(variant.kind, &variant.descriptor, &plan),
            longest_work: work.hold.max().saturating_mul(locks)
                + work.patience.saturating_mul(locks.saturating_sub(1)),
        }
    });
    locks.collect()
}

/// The time limit in seconds for one run of the `--contention` page. Client counts that are expected to take
/// longer are skipped.
const LONGEST_RUN: f64 = 60.0;

/// Checks up front that `--contention` can work: exactly one scenario is selected, and the file is writable.
pub(super) fn check(selection: &Selection, path: &Path) -> Result<(), Refused> {
    match selection.scenarios.len() {
        1 => check_writable(&[Some(path)]),
        count => Err(Refused::bad(
            format!("`--contention` needs one scenario, but {count} are selected"),
            "name your own scenario, or the built-in one called `contention`",
        )),
    }
}

/// Runs each variant with an increasing number of clients, and writes the results as the `--contention` page.
/// After Ctrl-C, the page shows the runs completed so far.
pub(super) fn write_page(
    catalogue: &Catalogue,
    chosen: &SelectedScenario,
    runtime: Runtime,
    stop: &StopFlag,
    path: &Path,
) -> Result<Exit, ReplayError> {
    let (mut all, progress) = (Vec::new(), Progress::start(true));
    for variant in chosen.variants() {
        let (name, mut points, mut seconds) = (&*variant.name, Vec::new(), [0.0; 2]);
        for count in CROWDS {
            if stop.is_raised() || next_duration(seconds) > LONGEST_RUN {
                break;
            }
            let done = all.len() * CROWDS.len() + points.len();
            progress.set_position(done as u64, (chosen.variants.len() * CROWDS.len()) as u64);
            let watch = Stopwatch::start();
            match measure_crowd(catalogue, &chosen.scenario, name, count, runtime) {
                Err(_) if stop.is_raised() => break,
                measured => points.push((count, measured?)),
            }
            seconds = [seconds[1], watch.elapsed().as_secs_f64()];
        }
        all.push(CrowdSeries { name, points });
    }
    progress.finish();
    for CrowdSeries { name, points } in &all {
        if let Some(count) = CROWDS.get(points.len()) {
            print_stderr(&format!("note: no time to run `{name}` with {count} clients or more\n"));
        }
    }
    let work = chosen.scenario.plan(all[0].name, 0).workload;
    save_and_say("Wrote    ", path, &contention_page(&chosen.scenario.id, &work, &all))?;
    Ok(if stop.is_raised() { Exit::Stopped } else { Exit::AsExpected })
}

/// Estimates how many seconds the next run will take, from the growth between the last two. Each run has
/// about three times as many clients as the previous one, and is assumed to take 3 to 27 times as long.
fn next_duration([before, last]: [f64; 2]) -> f64 {
    last * (last / before.max(0.1)).clamp(3.0, 27.0)
}

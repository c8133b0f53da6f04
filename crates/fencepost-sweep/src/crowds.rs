//! Runs the work of a scenario with 1 to 10,000 clients.

use crate::guarded_run::{catch_panic, lock_and_workload};
use crate::{Catalogue, CrowdSeries, Selection, StopFlag, SweepOptions, each_in_parallel};
use fencepost_model::partition::row_digest;
use fencepost_model::{EndOfRun, Plan, SettingValue, Span};
use fencepost_scenario::Scenario;
use fencepost_sim::{RunOptions, Runtime, run};

/// The numbers of competing clients at which contention is measured.
const CROWDS: [u64; 9] = [1, 5, 10, 30, 100, 300, 1_000, 3_000, 10_000];

/// A run lasts at least this long divided by its number of clients, so that runs with few clients last
/// longer.
const CLIENT_TIME: Span = Span::from_secs(300);

/// Measures the selected variants whose scenarios ask for crowds. Fails with the message of a panic.
pub fn measure_crowds(
    catalogue: &Catalogue,
    selection: &Selection,
    options: SweepOptions,
    stop: &StopFlag,
) -> Result<Vec<CrowdSeries>, String> {
    // These runs are not supervised, so a lock that has hung or ended the process is left out.
    let rows = selection.variants().enumerate().filter(|(row, (scenario, variant))| {
        let is_here =
            options.partition.is_none_or(|part| part.takes(row_digest(&scenario.id, &variant.name), 0));
        scenario.largest_crowd.is_some() && is_here && selection.fatal_runs.iter().all(|run| run.row != *row)
    });
    let rows = Vec::from_iter(rows.map(|(_, row)| row));
    let measure = |(scenario, variant): &(&Scenario, &fencepost_scenario::Variant)| {
        series(catalogue, scenario, &variant.name, options.runtime, stop)
    };
    each_in_parallel(&rows, options.threads(), measure).into_iter().collect()
}

fn series(
    catalogue: &Catalogue,
    scenario: &Scenario,
    variant: &str,
    runtime: Runtime,
    stop: &StopFlag,
) -> Result<CrowdSeries, String> {
    let (plan, largest) = (scenario.plan(variant, 0), scenario.largest_crowd.unwrap_or(0));
    let mut series = CrowdSeries {
        scenario: scenario.id.clone(),
        variant: variant.to_owned(),
        longest_hold: plan.workload.hold.max(),
        longest_think: plan.workload.think.max(),
        patience: plan.workload.patience,
        points: Vec::new(),
        not_run: None,
    };
    for count in CROWDS.into_iter().filter(|count| *count < largest).chain([largest]) {
        let crowd = scenario.as_crowd(count, length(&plan, count)).plan(variant, 0);
        let (system, workload) = lock_and_workload(catalogue, &crowd)?;
        let options = RunOptions { runtime, judge: false, measure: true, ..RunOptions::default() };
        let result = (!stop.is_raised()).then(|| catch_panic(|| run(&crowd, system, workload, options)));
        match result.filter(|_| !stop.is_raised()).transpose()? {
            Some(result) if result.end == EndOfRun::Complete => {
                series.points.push((count, result.measures.unwrap_or_default().contention))
            }
            _ => return Ok(CrowdSeries { not_run: Some(count), ..series }),
        }
    }
    Ok(series)
}

/// The simulated length of a run: enough for the servers to elect a leader, and then for every client to get
/// the lock or give up.
fn length(plan: &Plan, count: u64) -> Span {
    let election = match plan.variant.settings.get("election-timeout") {
        Some(SettingValue::Span(timeout)) => timeout.saturating_mul(2),
        _ => Span::ZERO,
    };
    let work = &plan.workload;
    election + (work.think.max() + work.patience + work.hold.max()).max(Span(CLIENT_TIME.0 / count))
}

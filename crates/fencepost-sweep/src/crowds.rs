//! Runs a scenario with 1 to 10,000 contenders.

use crate::guarded_run::{catch_panic, lock_and_workload};
use crate::selection::external_locks::add_external_locks;
use crate::{Catalogue, Refused, ReplayError};
use fencepost_check::measure::ContentionMetrics;
use fencepost_model::{SettingValue, Span};
use fencepost_scenario::{Scenario, parse};
use fencepost_sim::{RunOptions, Runtime, run};
use toml::Table;

/// The numbers of competing clients at which contention is measured.
pub const CROWDS: [u64; 9] = [1, 3, 10, 30, 100, 300, 1_000, 3_000, 10_000];

/// A run lasts at least this long divided by its number of clients, so that runs with few clients last
/// longer.
const CLIENT_TIME: Span = Span::from_secs(300);

/// Measures one run of a variant with `count` clients and without faults.
pub fn measure_crowd(
    catalogue: &Catalogue,
    original: &Scenario,
    variant: &str,
    count: u64,
    runtime: Runtime,
) -> Result<ContentionMetrics, ReplayError> {
    let mut file: Table = original.text().parse().expect("the scenario was parsed from this text");
    file.retain(|key, _| !["fault", "expect", "within", "length", "clients"].contains(&key));
    let rest: String = file.iter().map(|(key, value)| format!("{key} = {value}\n")).collect();
    let length = length(original, variant, count);
    let text = format!("length = \"{length}\"\nclients = {{ count = {count} }}\n{rest}");
    let vocabulary = catalogue.vocabulary();
    let scenario = parse(&original.id, &original.path, &text, &vocabulary).map_err(|diagnostics| {
        let message =
            format!("`{}` cannot run with {count} clients:\n{}", original.id, diagnostics.render(false));
        Refused::bad(message, "choose another scenario, such as `contention`")
    })?;
    let plan = add_external_locks(catalogue, scenario, &vocabulary).plan(variant, 0);
    let (system, workload) = lock_and_workload(catalogue, &plan).map_err(ReplayError::Internal)?;
    let options = RunOptions { runtime, judge: false, measure: true, ..RunOptions::default() };
    let result = catch_panic(|| run(&plan, system, workload, options)).map_err(ReplayError::Internal)?;
    Ok(result.measures.unwrap_or_default().contention)
}

/// The simulated length of a run: enough for the servers to elect a leader, and then for every client to get
/// the lock or give up.
fn length(scenario: &Scenario, variant: &str, count: u64) -> Span {
    let plan = scenario.plan(variant, 0);
    let election = match plan.variant.settings.get("election-timeout") {
        Some(SettingValue::Span(timeout)) => timeout.saturating_mul(2),
        _ => Span::ZERO,
    };
    let work = &plan.workload;
    election + (work.think.max() + work.patience + work.hold.max()).max(Span(CLIENT_TIME.0 / count))
}

//! Asks for one cell of a job's table, or for the table without cures and trials.

use super::{CATALOGUE, INDEX, TempProject};
use fencepost::StopFlag;
use fencepost_job::{JobRow, JobScenario, Request, Tolerated, WhatIf, named_variants};
use fencepost_scenario::Job;
use fencepost_sim::Runtime;
use fencepost_sweep::Harm;
use fencepost_sweep::store::StoredMargin;
use serde_json::Value;

/// The job with this lease and work.
pub fn job(lease: &str, work: &str) -> Job {
    Job { lease: Some(lease.parse().unwrap()), work: Some(work.parse().unwrap()), ..Job::default() }
}

pub fn row(lock: &str, job: Job) -> JobRow {
    rows(lock, job).remove(0)
}

/// The named lock, and then its fixes.
pub fn rows(lock: &str, job: Job) -> Vec<JobRow> {
    let locks = named_variants(&CATALOGUE, &INDEX, &[lock]).unwrap();
    Request::of_locks(&CATALOGUE, &locks, job).unwrap().rows
}

pub fn what_if(stop: &StopFlag) -> WhatIf<'_> {
    WhatIf { catalogue: &CATALOGUE, runtime: Runtime::best(), stop }
}

/// The margin of the data in one scenario. Panics if there is none.
pub fn margin(row: &JobRow, scenario: JobScenario) -> StoredMargin {
    match what_if(&StopFlag::new()).tolerated(row, scenario, Harm::Data) {
        Tolerated::Margin(margin) => margin,
        other => panic!("{scenario:?} has no margin: {other:?}"),
    }
}

pub fn safe_seconds(margin: &StoredMargin) -> f64 {
    margin.safe.unwrap_or_else(|| panic!("no size is safe: {margin:?}")) as f64 / 1e9
}

/// The event `grid` for a job file. With `--accept`, nothing but the table is computed.
pub fn table(file: &str) -> Value {
    let project = TempProject::new();
    project.write("lock.toml", file);
    let output = project.run("compare lock.toml --accept --format json");
    let mut events = output.stdout.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    events.find(|event| event["event"] == "grid").unwrap_or_else(|| panic!("{file}\n{}", output.stderr))
}

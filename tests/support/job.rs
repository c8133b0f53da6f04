//! Asks for one cell of a job's table, or for only as much of its answer as a test checks.

use super::{CATALOGUE, INDEX, TempProject};
use fencepost::{ScenarioIndex, Selection, StopFlag, Summary, SweepOptions};
use fencepost_job::guard::Guard;
use fencepost_job::{
    JobAnswer, JobEvent, JobRow, JobScenario, Request, Tolerated, Wanted, WhatIf, Workbench, answer,
    named_variants,
};
use fencepost_jobfile::LoadedJob;
use fencepost_report::StoredTextRenderer;
use fencepost_report::page::{DataSheets, LoadedRun, answer_line};
use fencepost_scenario::Job;
use fencepost_sim::Runtime;
use fencepost_sweep::store::{Head, MeasurementScope, Store, StoredMargin, StoredRequest, StoredSweep};
use fencepost_sweep::{Harm, Refused, RunRequest};
use serde_json::Value;
use std::path::Path;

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

/// The question that `compare` asks about a job file with this text.
pub fn request_of_file(text: &str) -> Request {
    request_of(Path::new("lock.toml"), text).unwrap()
}

/// Like [`request_of_file`], for a file that may be wrong, or name other files.
pub fn request_of(path: &Path, text: &str) -> Result<Request, Refused> {
    let job = LoadedJob::of_text(&CATALOGUE.vocabulary(), path, text)?;
    let guard = Guard { job, text: text.to_owned(), baseline: None, accept: None };
    Request::of_file(&CATALOGUE, guard)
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

/// Computes the wanted parts of an answer, and stores them in this folder.
pub fn store_answer(
    request: &Request,
    wanted: Wanted,
    folder: &Path,
    on_event: &(dyn Fn(JobEvent<'_>) + Sync),
) {
    let selection = request.selection(&CATALOGUE, &folder.join("scenarios")).unwrap();
    answer_in(&selection, request, wanted, folder, on_event);
}

/// Like [`store_answer`], with only the scenarios of this selection.
pub fn answer_in(
    selection: &Selection,
    request: &Request,
    wanted: Wanted,
    folder: &Path,
    on_event: &(dyn Fn(JobEvent<'_>) + Sync),
) -> JobAnswer {
    let options = SweepOptions::default();
    let asked = StoredRequest { grid: true, ..StoredRequest::of(&RunRequest::of(&["job"]), None) };
    let head = Head::of(&CATALOGUE, selection, asked, None, options.runtime, "2026-11-20T00:00:00Z");
    let store =
        Store::create(folder, head, "test", MeasurementScope::All, Box::new(StoredTextRenderer)).unwrap();
    let bench = Workbench {
        catalogue: &CATALOGUE,
        selection,
        options,
        monitor: None,
        fatal_plans: &[],
        stop: &StopFlag::new(),
        store: &store,
    };
    let answer = answer(request, wanted, bench, on_event).unwrap();
    store.finish(&Summary::default(), &[]).unwrap();
    answer
}

/// The headline for a job file. The margins of fixes are searched briefly, and no other settings are tried.
pub fn headline(file: &str) -> String {
    let project = TempProject::new();
    let mut request = request_of_file(file);
    request.wants_every_margin = false;
    store_answer(&request, Wanted::Recommendation, &project.path("job"), &|_| {});
    let loaded = LoadedRun::of(&StoredSweep::open(&project.path("job")).unwrap()).unwrap();
    let sheets = DataSheets::of(&CATALOGUE, &ScenarioIndex::default(), &loaded.head);
    let event: Value = answer_line(&loaded, &sheets).unwrap().parse().unwrap();
    event["headline"].as_str().unwrap().to_owned()
}

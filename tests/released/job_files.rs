//! Opens every job file of a release, and checks its values. That is much faster than a run of `compare`.

use super::Break;
use super::checks::CheckList;
use super::release::{Release, files_in};
use crate::support::hazards::hazard_answer;
use crate::support::job::request_of;
use crate::support::{CATALOGUE, TempProject};
use fencepost_job::guard::FloorVerdict;
use fencepost_job::{JobRow, Request};
use fencepost_jobfile::{Environment, JobLock, LeastTolerance, TimeSample};
use fencepost_jobfile::{is_job, read_text};
use fencepost_model::Span;
use fencepost_sweep::Refused;
use serde::Deserialize;
use std::fmt::Display;
use std::path::Path;

/// A table `[[job]]` of `checks.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct JobCheck {
    file: String,
    /// The values of each lock, as [`describe`] writes them.
    locks: Vec<String>,
    /// The hazards whose floor directly under `[floor]` the lock fails.
    #[serde(default)]
    failed_floors: Vec<String>,
}

pub fn breaks(release: &Release) -> Vec<Break> {
    let checks = CheckList::of(release).job;
    let project = release.project();
    let mut breaks = Vec::new();
    for file in files_in(project.folder.path()) {
        let is_listed = checks.iter().any(|check| check.file == file);
        let needs_check = file.ends_with(".toml") && describes_a_job(&project.read(&file));
        assert!(is_listed || !needs_check, "{}: add a table [[job]] for {file} to checks.toml", release.name);
    }
    for check in &checks {
        let outcome = check.run(&project.path(&check.file));
        breaks.extend(outcome.err().map(|message| Break::new(&check.file, message)));
    }
    breaks
}

/// `None` if the file opens.
pub fn refusal(project: &TempProject, file: &str) -> Option<Break> {
    let refused = open(&project.path(file)).err()?;
    Some(Break::new(file, refused.to_string()))
}

/// Only job files have these tables.
fn describes_a_job(text: &str) -> bool {
    text.lines().any(|line| line.starts_with("[job]") || line.starts_with("[environment]"))
}

impl JobCheck {
    fn run(&self, path: &Path) -> Result<(), String> {
        if !is_job(path) {
            return Err("it is not recognised as a job file".to_owned());
        }
        let request = open(path).map_err(|refused| refused.to_string())?;
        let job = &request.guard().expect("the request comes from a file").job;
        if let Some(place) = job.unchecked.first() {
            return Err(place.sentence());
        }
        let mut locks = Vec::new();
        let named_rows = request.rows.iter().filter(|row| row.cure_of.is_none());
        for (row, placed) in named_rows.zip(job.placed_locks()) {
            locks.push(describe(row, placed.lock()));
        }
        if locks != self.locks {
            return Err(format!("it is read as {locks:#?}, not as {:#?}", self.locks));
        }
        let failed = failed_floors(request);
        if failed != self.failed_floors {
            return Err(format!("it fails the floors {failed:?}, not {:?}", self.failed_floors));
        }
        Ok(())
    }
}

/// Reads the file as `compare` does before its first run.
fn open(path: &Path) -> Result<Request, Refused> {
    let request = request_of(path, &read_text(path)?)?;
    request.selection(&CATALOGUE, Path::new("scenarios"))?;
    Ok(request)
}

/// The hazards whose floor directly under `[floor]` is not kept. Only their scenarios are searched.
fn failed_floors(request: Request) -> Vec<String> {
    let job = &request.guard().expect("the request comes from a file").job;
    if job.file.locks.iter().all(|lock| lock.floor.is_empty()) {
        return Vec::new();
    }
    let floors = hazard_answer(request).guard.expect("the request comes from a file").hazard_floors;
    let failed = floors.iter().filter(|floor| floor.verdict != FloorVerdict::Kept);
    failed.map(|floor| floor.hazard.word().to_owned()).collect()
}

/// The lock's name and values, such as `redis: lease 6s, gate none, work 2s, floor.data.pause 3s`.
fn describe(row: &JobRow, lock: &JobLock) -> String {
    let mut values = Values::default();
    values.add_job(row);
    values.add("headroom", lock.headroom);
    values.add_environment(&lock.environment);
    values.add_floors(lock);
    format!("{}: {}", row.lock.name, values.0.join(", "))
}

#[derive(Default)]
struct Values(Vec<String>);

impl Values {
    fn add(&mut self, key: &str, value: Option<impl Display>) {
        self.0.extend(value.map(|value| format!("{key} {value}")));
    }

    fn add_job(&mut self, row: &JobRow) {
        self.add("lease", row.lock.lease());
        self.add("renew", row.lock.renewal());
        self.add("gate", Some(row.lock.gate.word()));
        self.add("provider", row.lock.provider.map(|gate| gate.word()));
        self.add("workload", row.job.workload);
        self.add("work", row.job.work);
        self.add("latency", row.job.latency);
        self.add("write-timeout", row.job.write_timeout);
        self.add("servers", row.job.servers);
        self.add("obeys-deadline", row.job.obeys_deadline.then_some(true));
    }

    fn add_environment(&mut self, environment: &Environment) {
        self.add("pause", largest(environment.pause.as_ref()));
        self.add("unreachable", largest(environment.unreachable.as_ref()));
        self.add("round-trip", largest(environment.round_trip.as_ref()));
        self.add("holds", largest(environment.holds.as_ref()));
        if let Some(clock) = &environment.clock {
            self.add("clock.step", clock.step);
            self.add("clock.drift", clock.drift_ppm);
        }
        if let Some(failover) = &environment.failover {
            self.add("failover.detect", failover.detect);
            self.add("failover.promote", failover.promote);
            self.add("failover.lag", failover.lag);
        }
    }

    fn add_floors(&mut self, lock: &JobLock) {
        for floor in &lock.floor {
            let least = match floor.least {
                LeastTolerance::UpTo(size) => size.to_string(),
                LeastTolerance::Hold => "hold".to_owned(),
            };
            self.add(&format!("floor.{}", floor.hazard.word()), Some(least));
        }
        for floor in &lock.margins {
            let least = floor.least.map_or("safe".to_owned(), |size| size.to_string());
            self.add(&format!("floor.{}.{}", floor.harm, floor.faults), Some(least));
        }
        self.add("floor.outage", lock.longest_outage);
    }
}

fn largest(sample: Option<&TimeSample>) -> Option<Span> {
    sample.map(|sample| sample.max)
}

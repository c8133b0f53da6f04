//! Reads the file of `--log`, and judges its runs again without the program.

pub use crate::search::saved::SavedRuns;

use crate::record::Happening;
use crate::search::Results;
use crate::search::references::References;
use crate::search::result::{Findings, Policy};
use crate::search::saved::VERSION;
use crate::workers::saved::SavedWorkerRuns;
use fencepost_report::program::facts::Searched;
use fencepost_wire::Verb;

impl SavedRuns {
    /// Judges the runs again, by the references that were saved.
    fn judge(&self) -> Findings {
        let mut findings = Findings::new(
            References::new(self.hints.clone(), self.without_overlap.clone()),
            Policy::default(),
        );
        for run in &self.runs {
            findings.tried.push(run.schedule.clone());
            findings.add(run, findings.references.judge(run).0);
        }
        findings
    }
}

/// The content of a log, of either kind of program.
#[derive(Clone, Debug)]
pub enum Log {
    Runs(SavedRuns),
    Workers(Box<SavedWorkerRuns>),
}

impl Log {
    /// Reads a file of this or an earlier version. The error is a sentence.
    pub fn from_json(text: &str) -> Result<Log, String> {
        let value: serde_json::Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
        if let Some(version) = value["version"].as_u64().filter(|version| *version > VERSION.into()) {
            return Err(format!("a newer fencepost wrote this log, in version {version}"));
        }
        if value.get("worker_runs").is_some() {
            return serde_json::from_value(value).map(Log::Workers).map_err(|error| error.to_string());
        }
        let mut saved: SavedRuns = serde_json::from_value(value).map_err(|error| error.to_string())?;
        let runs = saved.without_overlap.iter_mut().chain(&mut saved.runs).filter(|_| saved.version == 1);
        for event in runs.flat_map(|run| &mut run.events) {
            if let Happening::Step(step) = &mut event.what {
                step.statement.verb = Verb::of_name(&step.statement.name);
            }
        }
        Ok(Log::Runs(SavedRuns { version: VERSION, ..saved }))
    }

    /// Judges the runs again; `None` for a log of workers in version 1, which does not say what their job is.
    pub fn judge(&self) -> Option<Searched> {
        match self {
            Log::Runs(saved) => Some(saved.judge().summary()),
            Log::Workers(saved) => Some(saved.judge()?.summary()),
        }
    }
}

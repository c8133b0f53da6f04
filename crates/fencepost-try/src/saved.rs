//! The runs of a search as a file, from which they can be judged again without the program.

use crate::history::roles::Hints;
use crate::record::{Happening, RunRecord};
use crate::result::{Findings, Policy};
use crate::search::Results;
use crate::search::references::References;
use crate::workers::saved::SavedWorkerRuns;
use fencepost_report::program::facts::Searched;
use fencepost_wire::Verb;
use serde::{Deserialize, Serialize};

/// Version 1 has no verbs, and knows neither the servers of a run nor its time of day.
pub(crate) const VERSION: u32 = 2;

/// The content of the file that `--log` writes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SavedRuns {
    version: u32,
    hints: Hints,
    pub without_overlap: Vec<RunRecord>,
    /// The run of each finding, and the run that was replayed. With `--verbose`, all runs.
    pub runs: Vec<RunRecord>,
}

impl SavedRuns {
    pub fn of(findings: &Findings, has_all_runs: bool) -> SavedRuns {
        let mut runs: Vec<RunRecord> = Vec::new();
        let shown = findings.sorted().into_iter().map(|finding| &finding.run).chain(&findings.replayed);
        for run in shown.chain(findings.kept.iter().flatten().filter(|_| has_all_runs)) {
            runs.extend(runs.iter().all(|it| it.schedule != run.schedule).then(|| run.clone()));
        }
        let references = &findings.references;
        SavedRuns {
            version: VERSION,
            hints: references.hints.clone(),
            without_overlap: references.all().cloned().collect(),
            runs,
        }
    }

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

pub(crate) fn to_json(saved: &impl Serialize) -> String {
    serde_json::to_string(saved).expect("plain data can be written as JSON") + "\n"
}

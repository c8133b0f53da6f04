//! Reads the file of `--log`, and judges its runs again without the program.

pub use crate::search::saved::SavedRuns;

use crate::record::Happening;
use crate::search::policy::Policy;
use crate::search::references::References;
use crate::search::result::Findings;
use crate::search::saved::{VERSION, WorkerLog};
use fencepost_findings::facts::Searched;
use fencepost_wire::Verb;
use serde_json::Value;

impl SavedRuns {
    /// Reads a file of this or an earlier version. The error is a sentence.
    pub fn from_json(text: &str) -> Result<SavedRuns, String> {
        let value = text.parse::<Value>().map_err(|error| error.to_string())?;
        if let Some(version) = value["version"].as_u64().filter(|version| *version > VERSION.into()) {
            return Err(format!("a newer fencepost wrote this log, in version {version}"));
        }
        let saved = match value.get("worker_runs") {
            Some(_) => serde_json::from_value::<WorkerLog>(value).map(SavedRuns::from),
            None => serde_json::from_value(value),
        };
        let mut saved = saved.map_err(|error| error.to_string())?;
        let runs = saved.without_overlap.iter_mut().chain(&mut saved.runs).filter(|_| saved.version == 1);
        for event in runs.flat_map(|run| &mut run.events) {
            if let Happening::Step(step) = &mut event.what {
                step.statement.verb = Verb::of_name(&step.statement.name);
            }
        }
        Ok(SavedRuns { version: VERSION, ..saved })
    }

    /// Judges the runs again; `None` for a log of workers in version 1, which does not say what their job is.
    pub fn judge(&self) -> Option<Searched> {
        let references = References::new(self.hints.clone(), self.without_overlap.clone());
        if references.job.is_none() && references.usual().next().is_none() {
            return None;
        }
        let together = references.together().map(|run| run.schedule.clone());
        let mut findings = Findings::new(references, Policy::default());
        for run in self.runs.iter().filter(|run| Some(&run.schedule) != together.as_ref()) {
            findings.tried.push(run.schedule.clone());
            findings.add(run, findings.references.judge(run).0);
        }
        Some(findings.summary())
    }
}

//! The runs of a search as a file, from which they can be judged again without the program.

use super::findings::{Findings, OutcomeFinding, Policy};
use super::judge::judge;
use super::reference::{Hints, Reference};
use crate::record::RunRecord;
use serde::{Deserialize, Serialize};

const VERSION: u32 = 1;

/// The content of the file that `--log` writes.
#[derive(Debug, Serialize, Deserialize)]
pub struct SavedRuns {
    version: u32,
    hints: Hints,
    pub without_overlap: Vec<RunRecord>,
    /// The run of each finding, and the run that was replayed.
    pub runs: Vec<RunRecord>,
}

impl SavedRuns {
    pub fn of(findings: &Findings) -> SavedRuns {
        let mut runs: Vec<RunRecord> = Vec::new();
        for run in findings.sorted().into_iter().map(|finding| &finding.run).chain(&findings.replayed) {
            runs.extend(runs.iter().all(|it| it.schedule != run.schedule).then(|| run.clone()));
        }
        let reference = &findings.reference;
        SavedRuns {
            version: VERSION,
            hints: reference.hints.clone(),
            without_overlap: reference.all().cloned().collect(),
            runs,
        }
    }

    pub fn to_json(&self) -> String {
        serde_json::to_string(self).expect("plain data can be written as JSON") + "\n"
    }

    /// Reads a file. The error is a sentence.
    pub fn from_json(text: &str) -> Result<SavedRuns, String> {
        let value: serde_json::Value = serde_json::from_str(text).map_err(|error| error.to_string())?;
        match value["version"].as_u64() {
            Some(version) if version > VERSION.into() => {
                Err(format!("a newer fencepost wrote this log, in version {version}"))
            }
            _ => serde_json::from_value(value).map_err(|error| error.to_string()),
        }
    }

    /// Judges the runs again. `None` if that needs a run without overlap which was not saved.
    pub fn judge(&self) -> Option<Findings> {
        let mut findings = Findings::new(
            Reference::new(self.hints.clone(), self.without_overlap.clone()),
            Policy::default(),
        );
        for run in &self.runs {
            let verdict = judge(run, &findings.reference).ok()?;
            findings.tried.push(run.schedule.clone());
            findings.unclear.extend(verdict.unclear);
            for symptom in &verdict.symptoms {
                findings.add(OutcomeFinding::new(run, symptom, &findings.reference));
            }
        }
        Some(findings)
    }
}

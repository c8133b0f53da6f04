//! The runs of workers as a file, from which they can be judged again without the program.

use super::results::WorkerResults;
use super::trial::WorkerRun;
use crate::history::roles::Hints;
use crate::search::saved::VERSION;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SavedWorkerRuns {
    version: u32,
    #[serde(default)]
    hints: Hints,
    /// The runs from which the job was learned. Version 1 lacks them.
    #[serde(default)]
    surveys: Vec<WorkerRun>,
    without_faults: WorkerRun,
    /// The run behind each finding and each time. With `--verbose`, all runs.
    pub worker_runs: Vec<WorkerRun>,
}

impl SavedWorkerRuns {
    pub fn of(results: &WorkerResults, has_all: bool) -> SavedWorkerRuns {
        let leading: BTreeSet<usize> = results.leading().into_values().collect();
        let runs = results.runs.iter().enumerate().filter(|(index, _)| has_all || leading.contains(index));
        SavedWorkerRuns {
            version: VERSION,
            hints: results.hints.clone(),
            surveys: results.surveys.clone(),
            without_faults: results.job.source.clone(),
            worker_runs: runs.map(|(_, judged)| judged.run.clone()).collect(),
        }
    }

    /// Judges the runs again; `None` if the file lacks the runs from which the job was learned.
    pub fn judge(&self) -> Option<WorkerResults> {
        self.surveys.get(1)?;
        let mut results = WorkerResults::learn(self.surveys.clone(), self.hints.clone());
        self.worker_runs.iter().for_each(|run| _ = results.add(run.clone()));
        Some(results)
    }
}

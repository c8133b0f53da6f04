//! The runs of a search as a file.

use crate::history::roles::Hints;
use crate::record::RunRecord;
use serde::{Deserialize, Serialize};

/// Version 1 has no verbs, and knows neither the servers of a run nor its time of day.
pub(crate) const VERSION: u32 = 2;

/// The content of the file that `--log` writes.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SavedRuns {
    pub(crate) version: u32,
    pub(crate) hints: Hints,
    pub without_overlap: Vec<RunRecord>,
    /// The run of each finding, and the run that was replayed. With `--verbose`, all runs.
    pub runs: Vec<RunRecord>,
}

pub(crate) fn to_json(saved: &impl Serialize) -> String {
    serde_json::to_string(saved).expect("plain data can be written as JSON") + "\n"
}

//! The file `crowds.json` of a stored sweep.

use super::files::STORE_FORMAT;
use super::read::StoredSweep;
use super::write::{Store, json};
use crate::{OutputFolder, Refused};
use fencepost_check::measure::ContentionMetrics;
use fencepost_model::Span;
use serde::{Deserialize, Serialize};

/// One variant of a scenario, with its metrics for each number of clients.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct CrowdSeries {
    pub scenario: String,
    pub variant: String,
    pub longest_hold: Span,
    pub longest_think: Span,
    pub patience: Span,
    pub points: Vec<(u64, ContentionMetrics)>,
    /// The first crowd that exceeded the scenario's `[budget]`, or was stopped; `None` if all were measured.
    pub not_run: Option<u64>,
}

const FILE: &str = "crowds.json";

#[derive(Serialize, Deserialize)]
struct CrowdFile {
    format: u32,
    crowds: Vec<CrowdSeries>,
}

impl Store {
    pub fn store_crowds(&self, crowds: &[CrowdSeries]) -> Result<(), Refused> {
        write_crowds(self.folder(), crowds.to_vec())
    }
}

/// Writes nothing if there are none.
pub(super) fn write_crowds(folder: OutputFolder<'_>, crowds: Vec<CrowdSeries>) -> Result<(), Refused> {
    if crowds.is_empty() {
        return Ok(());
    }
    folder.write(FILE, &json(&CrowdFile { format: STORE_FORMAT, crowds }))
}

impl StoredSweep {
    pub fn crowds(&self) -> Result<Vec<CrowdSeries>, Refused> {
        Ok(self.optional::<CrowdFile>(FILE)?.map(|file| file.crowds).unwrap_or_default())
    }
}

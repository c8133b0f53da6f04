//! The search for headroom: how large a hazard a lock tolerates, and how much of that a user's own faults leave.
//!
//! Each tolerance is determined twice: by the formula in the lock's descriptor, and by a search that injects
//! the hazard at every point of a fault-free run. If the two differ, the smaller one is used.

mod proposal;
mod unused;

pub use crate::changes::{Remedy, SuggestedChange};
pub use crate::margins::hazard::environment_key;
pub use crate::margins::hazard_result::HazardResult;
pub use crate::margins::headroom::{Agreement, Headroom, MeasuredTolerance};
pub use crate::margins::long_work::LongWork;
pub use crate::margins::study::HeadroomOptions;
pub use crate::missing::MissingFigure;
pub use fencepost_explore::tolerance::{PlaceSample, amount};
pub use proposal::Proposal;

use crate::margins::keeps_lock;
use crate::margins::long_work::long_work;
use crate::margins::study::Study;
use crate::trials::restore::Goal;
use fencepost_model::{Hazard, Tolerance, UnusedValue};
use fencepost_scenario::{Advice, Scenario};
use fencepost_sweep::{Catalogue, Refused, ReplayError, StopFlag};

/// The tolerance and the headroom of one lock.
pub struct HeadroomResult {
    /// The scenario of the fault-free run.
    pub scenario: Scenario,
    /// Set if the work outlives its lease.
    pub long_work: Option<LongWork>,
    /// One result per hazard. If the search was stopped early, unfinished hazards are missing.
    pub rows: Vec<HazardResult>,
    /// The longest outage of the store in which a healthy holder keeps its lock. `None` if the work outlives its
    /// lease, or there is no lock or store to lose.
    pub keeps_lock: Option<HazardResult>,
    /// The values of the file that could change the result, but were left out or replaced.
    pub not_as_given: Vec<UnusedValue>,
    pub stopped: bool,
}

/// The outcome of the search for the headroom of one lock.
pub(crate) enum LockSearch {
    /// The file has no floor and no measurement that needs a search.
    NotNeeded,
    /// The fault-free run could not be set up.
    Refused(Refused),
    Done(Box<HeadroomResult>),
}

impl LockSearch {
    pub(crate) fn result(&self) -> Option<&HeadroomResult> {
        match self {
            LockSearch::Done(result) => Some(result),
            LockSearch::NotNeeded | LockSearch::Refused(_) => None,
        }
    }
}

impl HeadroomResult {
    /// The result for a hazard; `None` if it was not searched.
    pub fn row(&self, hazard: Hazard) -> Option<&HazardResult> {
        self.rows.iter().find(|row| row.hazard == hazard)
    }
}

/// Computes the tolerance for a hazard from the lock's formula, without simulating. `None` if there is no
/// formula.
pub fn formula(
    catalogue: &Catalogue,
    advice: &Advice,
    hazard: Hazard,
    options: HeadroomOptions,
) -> Result<Option<Tolerance>, ReplayError> {
    Ok(Study::begin(catalogue, advice, options, &StopFlag::new())?.formula(hazard))
}

/// Measures the tolerance for each of these hazards, and looks for the changes that restore missing headroom.
///
/// Fails if the fault-free run cannot be set up, or if fencepost itself panics in a run.
pub fn search(
    catalogue: &Catalogue,
    advice: &Advice,
    hazards: &[Hazard],
    options: HeadroomOptions,
    stop: &StopFlag,
) -> Result<HeadroomResult, ReplayError> {
    let study = Study::begin(catalogue, advice, options, stop)?;
    let long_work = long_work(&study).map_err(ReplayError::Internal)?;
    let mut rows = Vec::new();
    for hazard in hazards {
        let row = study.row(*hazard, long_work.as_ref()).map_err(ReplayError::Internal)?;
        if stop.is_raised() {
            // Discard the result of the interrupted search, which could wrongly look safe.
            break;
        }
        rows.push(row);
    }
    let remedy = |row: &HazardResult, outages| -> Result<_, ReplayError> {
        Ok(Goal { study: &study, advice, row, outages }.remedy()?.filter(|_| !stop.is_raised()))
    };
    for row in &mut rows {
        row.remedy = remedy(row, None)?;
    }
    let mut keeps_lock = None;
    if hazards.contains(&Hazard::Unreachable) && long_work.is_none() && !stop.is_raised() {
        let kept = keeps_lock::measure(&study).map_err(ReplayError::Internal)?;
        if let Some(kept) = kept.filter(|_| !stop.is_raised()) {
            keeps_lock = Some(HazardResult { remedy: remedy(&kept.row, Some(kept.worst))?, ..kept.row });
        }
    }
    let not_as_given = unused::not_as_given(advice, &study.calm);
    let stopped = stop.is_raised();
    Ok(HeadroomResult { scenario: study.scenario, long_work, rows, keeps_lock, not_as_given, stopped })
}

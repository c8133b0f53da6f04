//! Checks the floors that stand directly under `[floor]`.

use crate::headroom_search::HeadroomResult;
use crate::margins::hazard_result::meets_floor;
use crate::margins::headroom::MeasuredTolerance;
use fencepost_model::{Hazard, UnusedValue};
use fencepost_scenario::{Advice, LeastTolerance};

/// A reason why a lock fails the floors directly under `[floor]`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FloorFailure {
    /// The tolerance for a hazard is below its floor.
    BelowFloor { hazard: Hazard, least: LeastTolerance, now: MeasuredTolerance },
    /// A healthy holder loses its lock in a shorter outage than `keeps-lock` allows.
    LosesLock { least: LeastTolerance, now: MeasuredTolerance },
    /// A value of the file was not used as given, so no tolerance is certain.
    ValueNotUsed(UnusedValue),
}

impl FloorFailure {
    /// The hazard to list the failure under. For a value, that is the failover if it describes one, and otherwise the pause.
    pub fn hazard(&self) -> Hazard {
        match self {
            FloorFailure::BelowFloor { hazard, .. } => *hazard,
            FloorFailure::LosesLock { .. } => Hazard::Unreachable,
            FloorFailure::ValueNotUsed(unused) if unused.key.starts_with("failover.") => Hazard::Failover,
            FloorFailure::ValueNotUsed(_) => Hazard::Pause,
        }
    }
}

/// Lists the floors that the lock does not meet, and then each value that was not used as given.
pub fn floor_failures(advice: &Advice, result: &HeadroomResult) -> Vec<FloorFailure> {
    let mut all = Vec::new();
    for floor in &advice.floor {
        let Some(row) = result.row(floor.hazard) else { continue };
        if !meets_floor(row, floor.least) {
            all.push(FloorFailure::BelowFloor {
                hazard: floor.hazard,
                least: floor.least,
                now: row.measured,
            });
        }
    }
    let kept = result.keeps_lock.as_ref();
    if let Some(least) = advice.keeps_lock_floor.filter(|_| !result.stopped)
        && !kept.is_some_and(|row| meets_floor(row, least))
    {
        let now = kept.map_or(MeasuredTolerance::NotTried, |row| row.measured);
        all.push(FloorFailure::LosesLock { least, now });
    }
    all.extend(result.not_as_given.iter().cloned().map(FloorFailure::ValueNotUsed));
    all
}

//! Holds each floor that stands directly under `[floor]` against its cell of the table.

use super::{GuardedLock, Notice, NoticeLevel, Place};
use crate::hazards::cell::{HazardCell, Headroom};
use crate::hazards::doubts::{MissingFigure, missing_figure, unused_values};
use crate::hazards::guarded_scenarios;
use crate::kind::JobKind;
use crate::margins::limits::LockLimits;
use crate::margins::table::SearchedJob;
use crate::rows::JobRow;
use crate::scenarios::faults::JobScenario;
use crate::settings::is_set_to;
use fencepost_explore::grid::Outage;
use fencepost_explore::tolerance::amount;
use fencepost_jobfile::{JobLock, LeastTolerance, RequiredTolerance};
use fencepost_model::{Hazard, Span};
use serde::{Deserialize, Serialize};

/// A floor, with the cell that decides it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct HazardFloor {
    pub lock: String,
    pub place: Place,
    pub hazard: Hazard,
    /// The floor in nanoseconds or parts per million; `None` for `hold`. For a holder's death, it is the longest outage.
    pub size: Option<u64>,
    /// `None` if the hazard has no target.
    pub cell: Option<HazardCell>,
    /// The outage after a holder's death; `None` for other hazards.
    pub outage: Option<Outage>,
    pub verdict: FloorVerdict,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FloorVerdict {
    Kept,
    /// A run does harm with a fault that the floor covers.
    Broken,
    /// The lock of a dead holder stays taken for too long.
    TooSlow,
    /// No run breaks the floor, but the margin was still moving.
    Unconfirmed,
    /// The cell is unclear, has no target, or its faults are smaller than the floor.
    NotMeasured,
    Lacks(MissingFigure),
    /// The real client stops as soon as its connection breaks, and its model only after a silence.
    StopsSooner,
}

impl FloorVerdict {
    /// `None` if the floor is kept.
    pub const fn level(self) -> Option<NoticeLevel> {
        match self {
            FloorVerdict::Kept => None,
            FloorVerdict::Broken | FloorVerdict::TooSlow => Some(NoticeLevel::Failure),
            FloorVerdict::Unconfirmed => Some(NoticeLevel::Warning),
            FloorVerdict::NotMeasured | FloorVerdict::Lacks(_) | FloorVerdict::StopsSooner => {
                Some(NoticeLevel::Unclear)
            }
        }
    }
}

/// One row of a job file, with its table.
pub(super) struct FlooredLock<'a> {
    pub job: &'a SearchedJob<'a>,
    pub row: &'a JobRow,
    pub limits: &'a LockLimits,
    pub stated: &'a JobLock,
    pub guarded: &'a GuardedLock,
}

impl FlooredLock<'_> {
    pub fn floors(&self) -> Vec<HazardFloor> {
        self.stated.floor.iter().map(|floor| self.judged(floor)).collect()
    }

    /// A failure for each value that no run has used as given, because no floor is certain then.
    pub fn unused_values(&self) -> Vec<Notice> {
        let Some(first) = self.stated.floor.first() else { return Vec::new() };
        let key = key_of(first.hazard);
        let all = unused_values(self.stated);
        all.iter().map(|value| self.guarded.notice(NoticeLevel::Failure, &key, value.to_string())).collect()
    }

    fn judged(&self, &RequiredTolerance { hazard, least }: &RequiredTolerance) -> HazardFloor {
        let size = match least {
            LeastTolerance::UpTo(size) => Some(amount(size)),
            LeastTolerance::Hold => None,
        };
        let mut cells = HazardCell::all(self.job, self.row, hazard, &guarded_scenarios(hazard, self.row));
        // The size of this floor is an outage, so no crash at all may do harm.
        let fault = size.filter(|_| hazard != Hazard::Death);
        // Faults outlast the lease, and so stand for any size. A drift does not get that far.
        if fault.is_none() && hazard != Hazard::Drift {
            cells.iter_mut().for_each(|cell| cell.tried = None);
        }
        let fault = fault.unwrap_or(u64::MAX);
        let cell = HazardCell::weakest(&cells, fault).cloned();
        let outage = if hazard == Hazard::Death { self.outage_after_death() } else { None };
        let longest_outage = Outage::Lasts(size.map_or(Span(u64::MAX), Span));

        let is_unsettled = |cell: &HazardCell| cell.headroom(fault) == Headroom::NotPromised;
        let verdict = if cell.as_ref().is_some_and(|cell| cell.headroom(fault).is_lacking()) {
            FloorVerdict::Broken
        } else if outage > Some(longest_outage) {
            FloorVerdict::TooSlow
        } else if let Some(figure) = missing_figure(self.stated, self.row, hazard) {
            FloorVerdict::Lacks(figure)
        } else if hazard == Hazard::KeepsLock && is_set_to(&self.row.lock, "stop-at", "suspended") {
            FloorVerdict::StopsSooner
        } else if cells.is_empty() && self.row.lock.server_count() > 0
            || cells.iter().any(|cell| is_unsettled(cell) && !cell.tolerated.is_moving())
        {
            FloorVerdict::NotMeasured
        } else if cells.iter().any(is_unsettled) {
            FloorVerdict::Unconfirmed
        } else {
            FloorVerdict::Kept
        };
        let place = self.guarded.place_of(&key_of(hazard));
        HazardFloor { lock: self.guarded.name.clone(), place, hazard, size, cell, outage, verdict }
    }

    /// The clients of a tick do not wait, so its outage has runs of its own.
    fn outage_after_death(&self) -> Option<Outage> {
        match self.row.kind() {
            JobKind::Tick => self.limits.outage,
            _ => self.job.cell(self.row, JobScenario::HolderDies)?.outage,
        }
    }
}

fn key_of(hazard: Hazard) -> String {
    format!("floor.{hazard}")
}

//! The margins and the longest outage of one lock, by the columns of the short table.

use super::what_if::Tolerated;
use crate::kind::JobKind;
use fencepost_explore::grid::{Cell, Column, FaultFamily, GridLock, GridTable, Harm, Outage, weakest};
use fencepost_model::Span;
use serde::{Deserialize, Serialize};

fencepost_model::named! {
    /// A harm for which a job file can have floors.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum GuardedHarm {
        /// damaged data
        Data = "data",
        /// mutual exclusion
        TwoHolders = "two-holders",
    }
}

impl GuardedHarm {
    pub const fn harm(self) -> Harm {
        match self {
            GuardedHarm::Data => Harm::Data,
            GuardedHarm::TwoHolders => Harm::Exclusion,
        }
    }
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct LockLimits {
    pub columns: Vec<ColumnLimit>,
    /// `None` if it was not measured.
    pub outage: Option<Outage>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ColumnLimit {
    pub harm: GuardedHarm,
    pub faults: FaultFamily,
    pub tolerated: Tolerated,
    /// The largest fault that was tried.
    pub tried: Span,
    /// The failing run, as `fencepost replay` accepts it. Empty if there is none, and so is `story`.
    pub case: String,
    pub story: String,
}

impl LockLimits {
    pub(crate) fn of(table: &GridTable, lock: &GridLock, kind: JobKind) -> LockLimits {
        let mut columns = Vec::new();
        for (harm, ..) in GuardedHarm::ALL.iter().filter(|it| kind.has_data() || it.0 != GuardedHarm::Data) {
            let families = FaultFamily::ALL.iter().map(|(it, ..)| *it).filter(|it| *it != FaultFamily::None);
            columns.extend(
                families.filter_map(|family| ColumnLimit::of(&table.family(lock, family), *harm, family)),
            );
        }
        LockLimits { columns, outage: table.longest_outage(lock).and_then(|(_, cell)| cell.outage) }
    }

    pub fn of_data(&self) -> impl Iterator<Item = &ColumnLimit> {
        self.columns.iter().filter(|it| it.harm == GuardedHarm::Data)
    }

    /// The columns that `[floor.data]` and `[floor.two-holders]` can have floors for.
    pub fn guarded(&self) -> impl Iterator<Item = &ColumnLimit> {
        self.columns.iter().filter(|it| it.faults.has_key())
    }

    pub fn is_safe(&self) -> bool {
        self.of_data().next().is_some() && self.of_data().all(|it| it.tolerated == Tolerated::All)
    }
}

impl ColumnLimit {
    /// `None` if none of these cells can have the harm.
    pub(crate) fn of(
        cells: &[(&Column, &Cell)],
        harm: GuardedHarm,
        faults: FaultFamily,
    ) -> Option<ColumnLimit> {
        let cells = Vec::from_iter(
            cells.iter().map(|(_, cell)| *cell).filter(|cell| !cell.not_offered.contains(&harm.harm())),
        );
        let failure = weakest(&cells, harm.harm()).and_then(|cell| cell.failure(harm.harm()));
        Some(ColumnLimit {
            harm,
            faults,
            tolerated: Tolerated::in_cells(&cells, harm.harm()),
            tried: cells.iter().filter_map(|cell| cell.job).map(|job| job.largest_fault).max()?,
            case: failure.map(|it| it.case.clone()).unwrap_or_default(),
            story: failure.map(|it| it.violation.sentence.clone()).unwrap_or_default(),
        })
    }

    /// The key of its floor in a job file.
    pub fn key(&self) -> String {
        format!("floor.{}.{}", self.harm.word(), self.faults.key())
    }

    /// The size up to which no fault does the harm; `None` if that is not known.
    pub fn safe_size(&self) -> Option<Span> {
        match &self.tolerated {
            Tolerated::All => Some(self.tried),
            Tolerated::Margin(margin) => (!margin.approximate).then(|| Span(margin.tolerated())),
            Tolerated::Unknown(_) => None,
        }
    }
}

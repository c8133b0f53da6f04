//! The cells of the table that are about a hazard, and the headroom that they leave over one of its sizes.

use super::doubts::MissingFigure;
use crate::margins::safety::risk_behind;
use crate::margins::table::SearchedJob;
use crate::margins::what_if::Tolerated;
use crate::rows::JobRow;
use crate::scenarios::faults::{JobScenario, LARGEST_DRIFT, LARGEST_LAG};
use crate::settings::has_replicas;
use fencepost_explore::grid::{Cell, Harm};
use fencepost_model::{FaultKind, Gate, Hazard};
use fencepost_sweep::store::StoredMargin;
use serde::{Deserialize, Serialize};

/// The margin of one harm in one scenario.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct HazardCell {
    /// The id of the scenario.
    pub scenario: String,
    pub harm: Harm,
    pub tolerated: Tolerated,
    /// The largest size that was tried; `None` if a check at the data, or the lack of a lease, makes all sizes alike.
    pub tried: Option<u64>,
    /// Whether the margin is a size of the hazard. With replicas, a failover is measured by their lag, and not by a downtime.
    pub is_sized: bool,
    /// The failing run, as `fencepost replay` accepts it. Empty if there is none, and so is `story`.
    pub case: String,
    pub story: String,
}

/// A margin minus a size.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Headroom {
    /// The margin depends on a figure that the job file leaves out.
    NotKnown(MissingFigure),
    /// The lock breaks even without a fault.
    BrokenAnyway,
    /// The lock has nothing that the hazard could hit.
    NotTried,
    /// No size that was tried does harm.
    Unlimited,
    /// No run did harm at this size, but the runs do not show that none can.
    NotPromised,
    /// The hazard could grow by this much without doing harm.
    Left(u64),
    /// The size exceeds the margin by this much.
    Short(u64),
    /// Any size does harm.
    None,
}

impl Headroom {
    pub const fn is_enough(self) -> bool {
        matches!(self, Headroom::Left(_) | Headroom::Unlimited)
    }

    /// Whether a run has done harm with a fault of that size, or with a smaller one.
    pub const fn is_lacking(self) -> bool {
        matches!(self, Headroom::BrokenAnyway | Headroom::None | Headroom::Short(_))
    }

    /// The headroom as a signed size. One that is not known comes just before zero.
    fn amount(self) -> i128 {
        match self {
            Headroom::BrokenAnyway => i128::MIN,
            Headroom::None => i128::MIN + 1,
            Headroom::Short(by) => -1 - i128::from(by),
            Headroom::NotPromised | Headroom::NotKnown(_) => -1,
            Headroom::Left(left) => left.into(),
            Headroom::Unlimited | Headroom::NotTried => i128::MAX,
        }
    }
}

impl HazardCell {
    /// One for each harm that counts in each of these scenarios. Empty if their faults have no target.
    pub(crate) fn all(
        job: &SearchedJob<'_>,
        row: &JobRow,
        hazard: Hazard,
        scenarios: &[JobScenario],
    ) -> Vec<HazardCell> {
        let mut all = Vec::new();
        for &scenario in scenarios {
            let Some(cell) = job.cell(row, scenario) else { continue };
            for harm in harms(row, hazard, cell) {
                let failure = cell.failure(harm);
                let tolerated = Tolerated::in_cells(&[cell], harm);
                all.push(HazardCell {
                    scenario: scenario.word().to_owned(),
                    harm,
                    is_sized: is_sized(row, hazard, &tolerated),
                    tolerated,
                    tried: tried(row, scenario, cell),
                    case: failure.map(|it| it.case.clone()).unwrap_or_default(),
                    story: failure.map(|it| it.violation.sentence.clone()).unwrap_or_default(),
                });
            }
        }
        all
    }

    /// The cell that leaves the least headroom over this size. Of equal ones, it is the first.
    pub(crate) fn weakest(cells: &[HazardCell], size: u64) -> Option<&HazardCell> {
        cells.iter().min_by_key(|cell| cell.headroom(size).amount())
    }

    pub(crate) fn headroom(&self, size: u64) -> Headroom {
        match &self.tolerated {
            Tolerated::All if self.tried.is_none_or(|tried| size <= tried) => Headroom::Unlimited,
            Tolerated::All | Tolerated::Unknown(_) => Headroom::NotPromised,
            Tolerated::Margin(margin) if margin.fault.is_none() => Headroom::BrokenAnyway,
            Tolerated::Margin(_) if !self.is_sized => Headroom::None,
            Tolerated::Margin(margin) => headroom_in(margin, size),
        }
    }
}

fn headroom_in(margin: &StoredMargin, size: u64) -> Headroom {
    match margin.tolerated() {
        _ if margin.approximate && !margin.falls_short_of(size) => Headroom::NotPromised,
        0 => Headroom::None,
        safe if safe < size => Headroom::Short(size - safe),
        safe => Headroom::Left(safe - size),
    }
}

/// The harms that keep a cell of the short table from saying `safe`, and a lock that stays taken.
fn harms(row: &JobRow, hazard: Hazard, cell: &Cell) -> Vec<Harm> {
    let mut all = match hazard {
        Hazard::KeepsLock => vec![Harm::Skipped, Harm::Exclusion],
        _ if row.kind().has_data() => vec![Harm::Data, risk_behind(row.lock.gate)],
        _ => vec![Harm::Exclusion],
    };
    all.dedup();
    all.retain(|harm| !cell.not_offered.contains(harm));
    let can_strand_lock = match hazard {
        // An acquire that was held up can leave a grant that nobody uses. That ends with its lease, unless a session renews it.
        Hazard::Unreachable => row.lock.lease().is_none() || row.lock.features().keep_alive,
        _ => matches!(hazard, Hazard::LostReply | Hazard::Death),
    };
    if can_strand_lock && cell.is_stuck {
        all.push(Harm::Progress);
    }
    all
}

fn is_sized(row: &JobRow, hazard: Hazard, tolerated: &Tolerated) -> bool {
    let is_lag =
        matches!(tolerated, Tolerated::Margin(it) if it.fault.as_deref() == Some(FaultKind::Delay.word()));
    hazard != Hazard::Failover || is_lag == has_replicas(&row.lock)
}

fn tried(row: &JobRow, scenario: JobScenario, cell: &Cell) -> Option<u64> {
    match scenario {
        _ if row.lock.gate != Gate::None => None,
        // A longer pause leaves no less of the time-out.
        JobScenario::PausedWrite => None,
        JobScenario::ClocksDrift => row.lock.lease().map(|_| LARGEST_DRIFT),
        JobScenario::Lag if has_replicas(&row.lock) => Some(LARGEST_LAG.0),
        _ => cell.job.map(|job| job.largest_fault.0),
    }
}

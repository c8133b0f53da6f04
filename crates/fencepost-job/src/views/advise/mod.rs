//! Advice on a lock's settings: how large a hazard it tolerates, and how much headroom is left.
//!
//! Each tolerance is determined twice: by the formula in the lock's descriptor, and by a search that injects
//! the hazard at every point of a fault-free run. If the two differ, the smaller one is used.

mod losses;
mod overlap;
pub(crate) mod proposal;
pub(crate) mod tolerance_map;
mod unused;

pub use crate::changes::{Remedy, SuggestedChange};
pub use crate::margins::hazard::environment_key;
pub use crate::margins::hazard_result::HazardResult;
pub use crate::margins::headroom::{Agreement, Headroom, MeasuredTolerance};
pub use crate::margins::long_work::{LongWork, may_idle_out};
pub use crate::margins::study::{AdviseOptions, HazardOutcome, ToleranceDoubt};
pub use crate::missing::{MissingFigure, deployment};
pub use crate::scenarios::baseline::BaselineFigures;
pub use fencepost_explore::tolerance::{PlaceSample, amount};
pub use losses::{ExpectedLoss, HazardFrequency};
pub use overlap::TwoHolders;
pub use proposal::Proposal;
pub use tolerance_map::{ToleranceCell, ToleranceMap, sweep};

use crate::margins::keeps_lock;
use crate::margins::long_work::long_work;
use crate::margins::study::Study;
use crate::trials::restore::Goal;
use fencepost_model::{Hazard, Tolerance, UnusedValue};
use fencepost_scenario::{Advice, Scenario};
use fencepost_sweep::{Catalogue, ReplayError, StopFlag};

/// The tolerance and the headroom of one lock for every hazard.
pub struct AdviceResult {
    /// The figures for the fault-free run, including those that were assumed.
    pub calm: BaselineFigures,
    /// The scenario of the fault-free run. Runs that show harm are saved as variations of it.
    pub scenario: Scenario,
    /// Set if the work outlives its lease.
    pub long_work: Option<LongWork>,
    /// One result per hazard. If the search was stopped early, unfinished hazards are missing.
    pub rows: Vec<HazardResult>,
    /// The longest outage of the store in which a healthy holder keeps its lock. It has no bearing on
    /// [`is_safe`](Self::is_safe). `None` if the work outlives its lease, or there is no lock or store to lose.
    pub keeps_lock: Option<HazardResult>,
    /// The expected losses, as far as the user's figures allow an estimate.
    pub losses: Vec<ExpectedLoss>,
    /// The values of the file that the answer does not rest on. With one that matters, the lock is not known to
    /// be safe.
    pub unused: Vec<UnusedValue>,
    pub runs: u64,
    pub stopped: bool,
}

impl AdviceResult {
    /// The result for a hazard; `None` if the search was stopped before it.
    pub fn row(&self, hazard: Hazard) -> Option<&HazardResult> {
        self.rows.iter().find(|row| row.hazard == hazard)
    }

    /// The hazard with the least headroom: one that does harm in any amount, or else the one that
    /// exceeds the tolerance by the largest share. `None` if there is headroom for every hazard.
    pub fn worst(&self) -> Option<&HazardResult> {
        let need = |row: &&HazardResult| match row.headroom {
            Headroom::None => Some(0),
            // Rank by tolerance divided by the user's amount of the hazard, in millionths. Smaller is worse.
            Headroom::Short(by) => Some(
                1_000_000
                    - (u128::from(by) * 1_000_000 / u128::from(row.user_amount.unwrap_or(1).max(1))) as u64,
            ),
            _ => None,
        };
        // On a tie, prefer the holder's death, which is the most common hazard.
        let rank = |row: &&HazardResult| (need(row), row.hazard != Hazard::Death);
        self.rows.iter().filter(|row| need(row).is_some()).min_by_key(rank)
    }

    /// Whether the lock is safe: `None` if the file does not say enough to tell.
    pub fn is_safe(&self) -> Option<bool> {
        let any = |is: fn(Headroom) -> bool| self.rows.iter().any(|row| is(row.headroom));
        let is_too_long = self.long_work.as_ref().is_some_and(|work| !work.is_harmless);
        if is_too_long || self.worst().is_some() || any(|headroom| headroom == Headroom::NotPromised) {
            return Some(false);
        }
        let is_unknown = self.rows.iter().any(|row| match row.headroom {
            Headroom::NotKnown(_) => true,
            Headroom::NotAsked => environment_key(row.hazard).is_some(),
            _ => false,
        });
        (!self.stopped && !is_unknown && self.not_as_given().next().is_none()).then_some(true)
    }

    /// The values that could change the answer, but were left out or replaced.
    pub fn not_as_given(&self) -> impl Iterator<Item = &UnusedValue> {
        self.unused.iter().filter(|unused| unused.matters)
    }

    pub fn disagreements(&self) -> impl Iterator<Item = &HazardResult> {
        let is_wrong =
            |row: &&HazardResult| matches!(row.agreement, Agreement::TooStrong | Agreement::TooWeak);
        self.rows.iter().filter(is_wrong)
    }
}

/// Computes the tolerance for a hazard from the lock's formula, without simulating. `None` if there is no
/// formula.
pub fn formula(
    catalogue: &Catalogue,
    advice: &Advice,
    hazard: Hazard,
    options: AdviseOptions,
) -> Result<Option<Tolerance>, ReplayError> {
    Ok(Study::begin(catalogue, advice, options, &StopFlag::new())?.formula(hazard))
}

/// Works out the advice for an advice file, and calls `on_progress` with each hazard before it is tried.
///
/// Fails if fencepost itself panics in a run.
pub fn advise(
    catalogue: &Catalogue,
    advice: &Advice,
    options: AdviseOptions,
    stop: &StopFlag,
    on_progress: &mut dyn FnMut(Hazard),
) -> Result<AdviceResult, ReplayError> {
    advise_on(Study::begin(catalogue, advice, options, stop)?, advice, &|_| true, on_progress)
}

/// Like [`advise`], for these hazards alone. The result says nothing about the others, and so nothing about the whole lock.
pub fn advise_about(
    catalogue: &Catalogue,
    advice: &Advice,
    hazards: &[Hazard],
    options: AdviseOptions,
    stop: &StopFlag,
) -> Result<AdviceResult, ReplayError> {
    advise_on(
        Study::begin(catalogue, advice, options, stop)?,
        advice,
        &|it| hazards.contains(&it),
        &mut |_| {},
    )
}

pub(crate) fn advise_on(
    study: Study<'_>,
    advice: &Advice,
    is_wanted: &dyn Fn(Hazard) -> bool,
    on_progress: &mut dyn FnMut(Hazard),
) -> Result<AdviceResult, ReplayError> {
    let stop = study.stop;
    let long_work = long_work(&study).map_err(ReplayError::Internal)?;
    let (mut rows, mut runs) = (Vec::new(), 0);
    for (hazard, ..) in Hazard::ALL.iter().filter(|(hazard, ..)| is_wanted(*hazard)) {
        on_progress(*hazard);
        let (row, made) = study.row(*hazard, long_work.as_ref()).map_err(ReplayError::Internal)?;
        if stop.is_raised() {
            // Discard the result of the interrupted search, which could wrongly look safe.
            break;
        }
        rows.push(row);
        runs += made;
    }
    let remedy = |row: &HazardResult, outages| -> Result<_, ReplayError> {
        Ok(Goal { study: &study, advice, row, outages }.remedy()?.filter(|_| !stop.is_raised()))
    };
    for row in &mut rows {
        row.remedy = remedy(row, None)?;
    }
    let may_keep_lock = is_wanted(Hazard::Unreachable) && long_work.is_none();
    let kept = (may_keep_lock && !stop.is_raised()).then(|| keeps_lock::measure(&study));
    let mut keeps_lock = None;
    if let Some(kept) =
        kept.transpose().map_err(ReplayError::Internal)?.flatten().filter(|_| !stop.is_raised())
    {
        runs += kept.runs;
        keeps_lock = Some(HazardResult { remedy: remedy(&kept.row, Some(kept.worst))?, ..kept.row });
    }
    let losses = losses::losses(advice, &rows);
    let Study { calm, scenario, advice: simulated, .. } = study;
    let (unused, stopped) = (Vec::new(), stop.is_raised());
    let advised = AdviceResult { calm, scenario, long_work, rows, keeps_lock, losses, unused, runs, stopped };
    Ok(AdviceResult { unused: unused::unused_values(advice, &simulated.variant, &advised), ..advised })
}

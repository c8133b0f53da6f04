//! Tries remedies for a lock: repeats the same hazards with one thing changed at a time, and
//! reports what still breaks and what the change costs.
//!
//! Each change is tested at every point of its own fault-free run, because a change that only moves the
//! failure elsewhere is no remedy.

mod change;
mod contention;

pub use crate::margins::hazard::REPORTED_PROPERTIES;
pub use change::RemedyChange;
pub use contention::{CROWD, StressRuns, WorkCost};

use super::advise::AdviceResult;
use crate::margins::hazard::harmful_properties;
use crate::margins::hazard_result::HazardResult;
use crate::margins::headroom::{Headroom, MeasuredTolerance};
use crate::margins::long_work::{LongWork, long_work};
use crate::margins::study::{AdviseOptions, HazardOutcome, Study, ToleranceDoubt};
use crate::missing::has_replicas;
use crate::rows::untested_workload;
use change::{NO_LOCK, changes};
use contention::Contention;
use fencepost_model::{Gate, Hazard, Span, UseCase};
use fencepost_scenario::Advice;
use fencepost_sweep::{Catalogue, ReplayError, StopFlag};

/// The effect of each possible change to a lock on the hazards that it faces.
pub struct Remedies {
    /// The hazards that were tried, each with its size (nanoseconds, parts per million or a count); 0 for the
    /// holder's death.
    pub hazards: Vec<(Hazard, u64)>,
    /// The result for the unchanged lock, followed by one for each change that was fully tested.
    pub rows: Vec<RemedyResult>,
    pub stopped: bool,
    /// The workload that the file names, if the runs have another one. No change is then known to be enough.
    pub untested_workload: Option<&'static str>,
}

/// The hazards that still do harm after one change to the lock, and what the change costs.
#[derive(Clone, Debug)]
pub struct RemedyResult {
    pub change: RemedyChange,
    pub gate: Gate,
    /// The check at the external provider, such as a payment service; `None` if there is no provider.
    pub provider: Option<Gate>,
    /// Set if the work still outlives its lease.
    pub long_work: Option<LongWork>,
    /// The effect of each hazard, in the order of [`Remedies::hazards`].
    pub cells: Vec<HazardOutcome>,
    /// The cost of the work: for one client alone, and for [`CROWD`] clients that compete.
    pub costs: [WorkCost; 2],
    /// The longest wait for the lock after its holder dies; `None` if it never becomes free.
    pub free_after: Option<Span>,
    /// The results of stress runs with many faults. Set only if the change removes the lock, so that the
    /// resource alone must prevent damage.
    pub stress_runs: Option<StressRuns>,
}

impl RemedyResult {
    /// The properties that still break and do harm in spite of the resource's check.
    pub fn harm(&self) -> Vec<&'static str> {
        let all = self.cells.iter().flat_map(|cell| &cell.broken);
        let stress_runs = self.stress_runs.iter().flat_map(|days| &days.broken);
        let without_fault = self.long_work.iter().flat_map(|work| &work.harm).map(|(property, _)| property);
        let mut left: Vec<&str> = all
            .chain(stress_runs)
            .chain(without_fault)
            .copied()
            .filter(|property| self.is_harm(property))
            .collect();
        left.sort_by_key(|property| REPORTED_PROPERTIES.iter().position(|text| text == property));
        left.dedup();
        left
    }

    /// Whether a violation of this property does harm in spite of the resource's check.
    pub fn is_harm(&self, property: &str) -> bool {
        harmful_properties(self.gate).contains(&property)
    }

    /// Reasons why the change may not be enough, although nothing harmful broke.
    pub fn doubts(&self) -> impl Iterator<Item = ToleranceDoubt> {
        self.cells.iter().filter_map(|cell| cell.doubt)
    }

    /// Whether the work outlives its lease, and is never completed or does harm.
    pub fn is_too_long(&self) -> bool {
        self.long_work.as_ref().is_some_and(|work| !work.is_harmless)
    }

    /// Whether the change is known to prevent all harm that was tested.
    pub fn is_enough(&self) -> bool {
        self.harm().is_empty() && self.doubts().next().is_none() && !self.is_too_long()
    }
}

/// Tries the possible changes. `on_progress` is called with each change before it is tried.
///
/// Fails if fencepost itself panics in a run.
pub fn remedies(
    catalogue: &Catalogue,
    advice: &Advice,
    advised: &AdviceResult,
    options: AdviseOptions,
    stop: &StopFlag,
    on_progress: &mut dyn FnMut(&RemedyChange),
) -> Result<Remedies, ReplayError> {
    let trial =
        RemedyTrial { catalogue, advised, options, stop, has_replicas: has_replicas(&advice.variant) };
    let hazards: Vec<(Hazard, u64)> =
        advised.rows.iter().filter_map(|row| Some((row.hazard, size(row)?))).collect();
    let mut rows: Vec<RemedyResult> = Vec::new();
    for (change, advice) in changes(catalogue, advice, advised) {
        // If the lock is already safe, try only the remedies that remove it, to see whether it is needed at
        // all.
        let is_safe = rows.first().is_some_and(RemedyResult::is_enough);
        if is_safe && !matches!(change, RemedyChange::NoLock(_)) {
            continue;
        }
        on_progress(&change);
        let row = match trial.row(change, &advice, &hazards) {
            // Skip a change whose combination of settings the lock rejects.
            Err(ReplayError::Refused(_)) if !rows.is_empty() => continue,
            row => row?,
        };
        if stop.is_raised() {
            break;
        }
        rows.push(row);
    }
    let untested_workload = untested_workload(&advice.job)
        .filter(|name| !(advice.variant.is_semaphore() && *name == UseCase::Pool.word()));
    if untested_workload.is_some() {
        rows.iter_mut().for_each(|row| put_in_doubt(&mut row.cells));
    }
    Ok(Remedies { hazards, rows, stopped: stop.is_raised(), untested_workload })
}

fn put_in_doubt(cells: &mut [HazardOutcome]) {
    for cell in cells {
        cell.doubt.get_or_insert(ToleranceDoubt::NotPromised);
    }
}

/// The amount of a hazard to test: the user's figure, or else the smallest that did harm, or 0.
/// `None` if there is nothing to test.
fn size(row: &HazardResult) -> Option<u64> {
    match (row.hazard, row.headroom) {
        (Hazard::Death, _) => Some(0),
        (Hazard::LostReply, _) => Some(1),
        (_, Headroom::None | Headroom::Short(_) | Headroom::NotPromised | Headroom::NotKnown(_)) => {
            let smallest = match row.measured {
                MeasuredTolerance::UpTo { breaks, .. } => breaks,
                _ => 0,
            };
            Some(row.user_amount.unwrap_or(smallest))
        }
        _ => row.user_amount,
    }
}

struct RemedyTrial<'a> {
    catalogue: &'a Catalogue,
    advised: &'a AdviceResult,
    options: AdviseOptions,
    stop: &'a StopFlag,
    /// Whether the unchanged lock has replicas. If so, the size of a failover is given as replication lag.
    has_replicas: bool,
}

impl RemedyTrial<'_> {
    fn row(
        &self,
        change: RemedyChange,
        advice: &Advice,
        hazards: &[(Hazard, u64)],
    ) -> Result<RemedyResult, ReplayError> {
        let mut study = Study::begin(self.catalogue, advice, self.options, self.stop)?;
        study.is_deployed = change.settles_deployment(advice);
        let long_work = long_work(&study).map_err(ReplayError::Internal)?;
        let is_broken = long_work.as_ref().is_some_and(LongWork::does_harm);
        let harm: &[&str] = if is_broken { &[] } else { &REPORTED_PROPERTIES };
        let killed = study.killed(harm).map_err(ReplayError::Internal)?;
        let is_comparable = has_replicas(&advice.variant) == self.has_replicas;
        let outcome = |(hazard, amount): &(Hazard, u64)| match hazard {
            Hazard::Death => Ok(HazardOutcome::of_death(&killed)),
            _ => {
                let amount = if *hazard == Hazard::Failover && !is_comparable { 0 } else { *amount };
                let amount = study.amount(*hazard, amount);
                study.outcome(*hazard, amount, &REPORTED_PROPERTIES)
            }
        };
        let cells: Result<Vec<HazardOutcome>, String> = hazards.iter().map(outcome).collect();
        let mut cells = cells.map_err(ReplayError::Internal)?;
        // A value that was not used as given leaves every result in doubt, unless the lock is replaced.
        let keeps_lock = !matches!(change, RemedyChange::Lock { .. } | RemedyChange::NoLock(_));
        if keeps_lock && self.advised.not_as_given().next().is_some() {
            put_in_doubt(&mut cells);
        }
        let crowd = |count| Contention::of(self.catalogue, advice, &study.calm, count, self.options);
        let (alone, all) = (crowd(1)?, crowd(CROWD)?);
        let cost = |crowd: &Contention<'_>| crowd.cost().map_err(ReplayError::Internal);
        let has_lock = advice.variant.descriptor.name != NO_LOCK;
        let stress_runs = (!has_lock).then(|| all.stress_runs(self.stop)).transpose();
        Ok(RemedyResult {
            change,
            gate: advice.variant.gate,
            provider: advice.variant.provider,
            long_work,
            cells,
            costs: [cost(&alone)?, cost(&all)?],
            free_after: killed.longest,
            stress_runs: stress_runs.map_err(ReplayError::Internal)?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::row;

    #[test]
    fn a_remedy_is_tried_with_an_amount_that_does_harm() {
        let broken = row(Hazard::Pause, MeasuredTolerance::UpTo { safe: 7, breaks: 8 }, Headroom::None);
        assert_eq!(size(&broken), Some(8), "the smallest that did harm");
        assert_eq!(size(&HazardResult { user_amount: Some(20), ..broken }), Some(20));
        let safe = row(Hazard::Pause, MeasuredTolerance::Everything { tried: 7 }, Headroom::NotAsked);
        assert_eq!(size(&safe), None, "there is nothing to remedy");
        assert_eq!(
            size(&HazardResult { user_amount: Some(20), ..safe }),
            Some(20),
            "another lock may not tolerate it"
        );
        let by_hazard = |hazard| size(&row(hazard, MeasuredTolerance::Nothing, Headroom::NotAsked));
        assert_eq!((by_hazard(Hazard::Death), by_hazard(Hazard::LostReply)), (Some(0), Some(1)));
    }
}

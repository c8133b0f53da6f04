//! Finds the owners that were late through the lock's own failure. Their lateness excuses nothing.
//!
//! An owner that works past its lease usually breaks an assumption. But if the lock should have renewed that lease,
//! or said that it had, the owner would have been in time under a correct lock.

use super::{AssumptionCheck, Scope};
use crate::state::UpkeepFailure;
use fencepost_model::{Evidence, Instant, TenureId};

/// The tenures of a violation of exclusion that the lock has let down.
pub(super) fn tenures(scope: &Scope<'_>) -> Vec<TenureId> {
    let Some(met) = scope.met else { return Vec::new() };
    let failures = scope.state.upkeep_failures().iter().filter(|it| scope.tenures.contains(&it.tenure));
    let decisive = failures.filter(|it| breaks_a_claim(scope, it) && !is_lost_anyway(scope, it, met));
    decisive.map(|failure| failure.tenure).collect()
}

/// Whether the lock promises to avoid this failure under the faults up to then.
fn breaks_a_claim(scope: &Scope<'_>, failure: &UpkeepFailure) -> bool {
    let rules = scope.state.rules();
    let then = Scope { to: failure.at, ..Scope::of(scope.state, &failure.evidence, &[failure.tenure]) };
    let claim = rules.claim(failure.property).filter(|_| rules.observes(failure.property));
    claim.is_some_and(|alternatives| then.check(alternatives) == AssumptionCheck::Inside)
}

/// Whether the owner was stopped for so long before `met` that even a lease that was renewed in time can have run out.
fn is_lost_anyway(scope: &Scope<'_>, failure: &UpkeepFailure, met: Instant) -> bool {
    let state = scope.state;
    let Evidence::Lease { owner, since, .. } = failure.evidence else { return false };
    let process = state.process_of(owner).and_then(|process| state.process(process));
    let spare = state.renewal_interval().map(|interval| state.rules().needs.lease.saturating_sub(interval));
    process.zip(spare).is_some_and(|(process, spare)| process.stops.longest(since, met) > spare)
}

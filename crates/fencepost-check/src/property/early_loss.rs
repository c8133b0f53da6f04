//! Two properties about a holder that loses its lease too early. `usable-lease` is about the lease
//! that it was given, and `keeps-renewing` about the renewals that should have followed.

use super::{EventSource, Property};
use crate::state::{Loss, LossCause};
use crate::{Findings, LockState, Rules};
use fencepost_model::{Event, LeaseFlaw, Roster, ServiceLevel, Span, property_name};

/// Checks that a lease has not already expired when the owner gets it. Without faults, at least half of it
/// must be left.
#[derive(Default)]
pub struct UsableLease;

/// Checks that a lease with background renewal ends only if faults left no time for a renewal.
#[derive(Default)]
pub struct KeepsRenewing {
    applied: bool,
}

impl Property for UsableLease {
    fn name(&self) -> &'static str {
        property_name::USABLE_LEASE
    }

    fn offered(&self, rules: &Rules, _: &Roster) -> bool {
        rules.features.service_level.is_some_and(|level| level.has_lease())
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        matches!(source, EventSource::Owner | EventSource::Tenure)
    }

    #[inline(always)]
    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        if let Some(loss) = Loss::at(event, state) {
            UsableLease::check(&loss, state, findings);
        }
    }
}

impl UsableLease {
    #[cold]
    fn check(loss: &Loss<'_>, state: &LockState, findings: &mut Findings) {
        let ServiceLevel { lease, renewal, recovery, .. } = loss.level;
        let left = state.now().since(loss.notified);
        let used = Span(lease.0 / 2).max(renewal.unwrap_or_default()) + state.rules().call_time;
        let (health, now) = (state.health(), state.now());
        let is_calm = health.longest_calm(now, lease, recovery) == lease && !health.was_disturbed_at(now);
        let is_new = loss.tenure.belief.since == Some(state.now());
        if is_new && (is_calm && used < lease || loss.cause == LossCause::Deadline) {
            findings.violated(state, loss.evidence(LeaseFlaw::Expired), &[loss.id]);
        } else if is_calm && left + used < loss.shortest_lease(state) {
            findings.violated(state, loss.evidence(LeaseFlaw::Short), &[loss.id]);
        }
    }
}

impl Property for KeepsRenewing {
    fn name(&self) -> &'static str {
        property_name::KEEPS_RENEWING
    }

    fn offered(&self, rules: &Rules, _: &Roster) -> bool {
        rules.has_time_to_renew()
    }

    fn applied(&self) -> bool {
        self.applied
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        matches!(source, EventSource::Call | EventSource::Owner | EventSource::Tenure)
    }

    #[inline(always)]
    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        self.applied = state.renewal_interval().is_some();
        let just_now = state.upkeep_failures().last().filter(|failure| failure.event == event.n);
        if let Some(failure) = just_now.filter(|failure| failure.property == self.name()) {
            findings.violated(state, failure.evidence.clone(), &[failure.tenure]);
        }
    }
}

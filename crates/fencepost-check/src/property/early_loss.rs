//! Two properties about a holder that loses its lease too early. `usable-lease` is about the lease
//! that it was given, and `keeps-renewing` about the renewals that should have followed.

use super::{EventSource, Property};
use crate::state::Boundary;
use crate::{Findings, LockState, Rules, Tenure};
use fencepost_model::{
    AfterOutage, BeliefEnd, ClientEvent, EndReason, Event, EventKind, Evidence, Instant, LeaseFlaw, Roster,
    ServiceLevel, Span, TenureEvent, TenureId, property_name,
};

/// Checks that a lease has not already expired when the owner gets it. Without faults, at least half of it
/// must be left.
#[derive(Default)]
pub struct UsableLease;

/// Checks that a lease with background renewal ends only if faults left no time for a renewal.
#[derive(Default)]
pub struct KeepsRenewing {
    /// The renewal interval inferred from the first observed renewal, if the lock does not declare one.
    observed: Option<Span>,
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
        let is_calm = state.health().longest_calm(state.now(), lease, recovery) == lease;
        let is_new = loss.tenure.belief.since == Some(state.now());
        if is_new && (is_calm && used < lease || loss.cause == LossCause::Deadline) {
            loss.report(LeaseFlaw::Expired, state, findings);
        } else if is_calm && left + used < loss.shortest_lease(state) {
            loss.report(LeaseFlaw::Short, state, findings);
        }
    }
}

impl Property for KeepsRenewing {
    fn name(&self) -> &'static str {
        property_name::KEEPS_RENEWING
    }

    fn offered(&self, rules: &Rules, _: &Roster) -> bool {
        let fits = |level: ServiceLevel| level.renewal.unwrap_or_default() + rules.call_time < level.lease;
        rules.features.service_level.filter(ServiceLevel::has_lease).is_some_and(fits)
    }

    fn applied(&self) -> bool {
        self.applied
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        matches!(source, EventSource::Call | EventSource::Owner | EventSource::Tenure)
    }

    #[inline(always)]
    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        let stated = state.rules().features.service_level.as_ref().and_then(|level| level.renewal);
        let Some(interval) = stated.or(self.observed) else {
            self.observed = background_renewal(event, state);
            return;
        };
        self.applied = true;
        let Some(loss) = Loss::at(event, state).filter(|loss| !loss.is_excused(state)) else { return };

        // Find the longest fault-free period within the last lease duration. If a renewal fitted into it, the
        // lease should not have been lost.
        // A lease that ran out could not be renewed before its owner had it.
        let since = loss.tenure.belief.since.filter(|_| loss.cause != LossCause::Notice);
        let held = since.map_or(Span::LONGEST, |since| state.now().since(since));
        let calm = state.health().longest_calm(
            state.now(),
            loss.shortest_lease(state).min(held),
            loss.level.recovery,
        );
        if calm > interval + state.health().clock_error(interval) + state.rules().call_time {
            loss.report(LeaseFlaw::NotRenewed, state, findings);
        }
    }
}

/// If the event is a renewal that the owner did not ask for, returns the age of the grant.
#[inline(always)]
fn background_renewal(event: &Event, state: &LockState) -> Option<Span> {
    let EventKind::Tenure(TenureEvent::Extended { tenure, node, .. }) = event.kind else { return None };
    let tenure = state.tenure(tenure).filter(|tenure| tenure.belief.is_open())?;
    // A background renewal carries the tag of the acquire that spawned its task. A delayed request of that
    // acquire has the same tag, so `is_calm` and `is_later` rule it out by its timing.
    let is_by_task = state.operation_behind(node) == Some(tenure.attempt);
    let is_calm = state.health().since() <= state.attempt(tenure.attempt)?.invoked;
    let is_later = state.now().since(tenure.belief.since?) > state.rules().call_time;
    (is_by_task && is_calm && is_later).then_some(state.now().since(tenure.promised?))
}

/// A lease that ended before its owner released the lock.
struct Loss<'a> {
    id: TenureId,
    tenure: &'a Tenure,
    cause: LossCause,
    /// When the owner was last told that its lease was granted or extended.
    notified: Instant,
    level: ServiceLevel,
}

#[derive(Clone, Copy, PartialEq)]
enum LossCause {
    /// The deadline passed on the owner's clock.
    Deadline,
    /// The lock's code told the owner of the loss.
    Notice,
    /// The lease ran out at the lock service.
    Expiry,
}

impl<'a> Loss<'a> {
    #[inline(always)]
    fn at(event: &Event, state: &'a LockState) -> Option<Loss<'a>> {
        let (id, cause) = match event.kind {
            EventKind::Client(ClientEvent::DeadlineReached { tenure }) => (tenure, LossCause::Deadline),
            EventKind::Client(ClientEvent::BeliefEnded { tenure, why: BeliefEnd::Lost }) => {
                (tenure, LossCause::Notice)
            }
            // Also catch a lease that had expired on arrival. The owner may notice that and release the lock
            // before the deadline timer fires.
            EventKind::Client(ClientEvent::HeldBack { tag }) => {
                let tenure = state.tenure_of_guard(tag)?;
                let is_new = state.tenure(tenure)?.belief.since == Some(state.now());
                let is_paused = state.process(state.process_of(tag.owner)?)?.stops.is_open();
                (is_new && !is_paused).then_some((tenure, LossCause::Deadline))?
            }
            EventKind::Client(ClientEvent::BeliefStarted { tenure, .. }) => {
                let known = state.tenure(tenure)?;
                let ran_out = !known.granted && known.promises.iter().count() >= state.rules().quorum.max(1);
                return ran_out.then(|| Loss::of(tenure, LossCause::Expiry, state))?;
            }
            EventKind::Tenure(
                TenureEvent::PromiseEnded { tenure, .. }
                | TenureEvent::Gone { tenure, reason: EndReason::Expired | EndReason::SessionEnded, .. },
            ) if state.changes().grant == Some((tenure, Boundary::End)) => (tenure, LossCause::Expiry),
            _ => return None,
        };
        Loss::of(id, cause, state)
    }

    #[cold]
    fn of(id: TenureId, cause: LossCause, state: &'a LockState) -> Option<Loss<'a>> {
        let (tenure, level) = (state.tenure(id)?, state.rules().features.service_level?);
        let belief = &tenure.belief;
        // Count each lost lease once, at the first event that shows it. Locks deleted from the store are left
        // to other properties.
        let is_intact = tenure.granted && tenure.presence.is_there();
        let is_first = match cause {
            LossCause::Deadline => is_intact || belief.since == Some(state.now()),
            LossCause::Notice => is_intact && belief.deadline_passed_at.is_none(),
            LossCause::Expiry => {
                belief.is_open() && belief.deadline_passed_at.is_none() && !tenure.was_removed
            }
        };
        is_first.then_some(Loss { id, tenure, cause, notified: belief.extended.or(belief.since)?, level })
    }

    /// The shortest real time that a lease can last, given the clock drift in this run.
    fn shortest_lease(&self, state: &LockState) -> Span {
        self.level.lease.saturating_sub(state.health().clock_error(self.level.lease))
    }

    /// Whether the lost lease is not the renewal code's fault, for example because the maximum hold time was
    /// reached or a clock jumped.
    fn is_excused(&self, state: &LockState) -> bool {
        let Some(promised) = self.tenure.promised else { return true };
        let health = state.health();
        self.tenure.belief.since == Some(state.now())
            || self.level.max_hold.is_some_and(|limit| state.now().since(promised) >= limit)
            // Any earlier power cut excuses the loss: it leaves dead connections in the pool, and each can
            // make a later renewal fail.
            || health.has_lost_power
            || !health.hung.is_empty()
            || health.hang_ended >= Some(promised)
            || health.clock_changed.is_some_and(|at| at + self.level.lease >= promised)
            || (self.cause == LossCause::Notice && self.level.after_outage == AfterOutage::MayGiveUp)
    }

    fn report(&self, flaw: LeaseFlaw, state: &LockState, findings: &mut Findings) {
        let (lock, owner) = (self.tenure.lock, self.tenure.owner());
        let evidence = Evidence::Lease { lock, tenure: self.id, owner, flaw, since: self.notified };
        findings.violated(state, evidence, &[self.id]);
    }
}

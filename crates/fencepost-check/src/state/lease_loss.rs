//! Finds the leases that end before their release, and tells whether the faults left time to renew them.

use super::{Boundary, LockState, Tenure};
use fencepost_model::{
    AfterOutage, BeliefEnd, ClientEvent, EndReason, Event, EventKind, Evidence, Instant, LeaseFlaw,
    ServiceLevel, Span, TenureEvent, TenureId,
};

/// A lease that ended before its owner released the lock.
pub(crate) struct Loss<'a> {
    pub id: TenureId,
    pub tenure: &'a Tenure,
    pub cause: LossCause,
    /// When the owner was last told that its lease was granted or extended.
    pub notified: Instant,
    pub level: ServiceLevel,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum LossCause {
    /// The deadline passed on the owner's clock.
    Deadline,
    /// The lock's code told the owner of the loss.
    Notice,
    /// The lease ran out at the lock service.
    Expiry,
}

impl<'a> Loss<'a> {
    #[inline(always)]
    pub fn at(event: &Event, state: &'a LockState) -> Option<Loss<'a>> {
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
    pub fn shortest_lease(&self, state: &LockState) -> Span {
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

    /// Whether the lock's code had the chance to prevent this loss, with a renewal every `interval`.
    pub(super) fn was_avoidable(&self, state: &LockState, interval: Span) -> bool {
        let (health, rules, now) = (state.health(), state.rules(), state.now());
        let lease = self.shortest_lease(state);
        // The next renewal is due one interval after the owner has heard of the last one.
        let window =
            if self.cause == LossCause::Notice { lease } else { lease.min(now.since(self.notified)) };
        let one_renewal = interval + health.clock_error(interval) + rules.call_time;
        let calm_at_end = now.since(health.since() + self.level.recovery).min(window);
        // A fault can catch a renewal that is being retried, which may go on until its time-out.
        let with_retries = one_renewal + rules.request_timeout();
        let had_time =
            calm_at_end > one_renewal || health.longest_calm(now, window, self.level.recovery) > with_retries;
        had_time && !self.is_excused(state)
    }

    pub fn evidence(&self, flaw: LeaseFlaw) -> Evidence {
        let (lock, owner) = (self.tenure.lock, self.tenure.owner());
        Evidence::Lease { lock, tenure: self.id, owner, flaw, since: self.notified }
    }
}

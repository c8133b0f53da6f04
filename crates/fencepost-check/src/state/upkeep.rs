//! Records where a lock's own code has failed to keep up a lease: it missed a renewal, or made one up.

use super::LockState;
use super::lease_loss::Loss;
use fencepost_model::property_name::{KEEPS_RENEWING, TRUTHFUL};
use fencepost_model::{
    Call, ClientEvent, Event, EventKind, Evidence, Instant, LeaseFlaw, LockId, OpTag, Outcome, Span,
    TenureEvent, TenureId,
};

#[derive(Debug, Default)]
pub(super) struct Upkeep {
    /// The renewal interval inferred from the first observed renewal, if the lock does not declare one.
    observed_interval: Option<Span>,
    failures: Vec<UpkeepFailure>,
}

/// A lease that the lock did not renew although the faults left time for it, or falsely reported as extended.
#[derive(Debug)]
pub(crate) struct UpkeepFailure {
    pub tenure: TenureId,
    pub at: Instant,
    pub event: u64,
    /// The property whose claim promises that this does not happen.
    pub property: &'static str,
    pub evidence: Evidence,
}

/// The start of a call to extend a lease.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ExtendCall {
    pub since: Instant,
    pub event: u64,
}

impl LockState {
    /// The time between two renewals in the background; `None` if none is stated or has been seen.
    #[inline]
    pub(crate) fn renewal_interval(&self) -> Option<Span> {
        self.rules.features.service_level.as_ref()?.renewal.or(self.upkeep.observed_interval)
    }

    /// All failures so far, in their order.
    #[inline]
    pub(crate) fn upkeep_failures(&self) -> &[UpkeepFailure] {
        &self.upkeep.failures
    }

    /// Looks for a failure in an event that the rest of the state has taken in.
    #[inline(always)]
    pub(super) fn follow_upkeep(&mut self, event: &Event) {
        match event.kind {
            EventKind::Client(ClientEvent::Invoked { tag, call: Call::Extend, .. }) => {
                let call = ExtendCall { since: self.now, event: self.event };
                self.attempt_mut(tag).into_iter().for_each(|attempt| attempt.extend_call = Some(call));
            }
            EventKind::Client(ClientEvent::Returned {
                tag,
                call: Call::Extend,
                lock,
                outcome: outcome @ Outcome::Extended { .. },
            }) => self.upkeep.failures.extend(self.false_extension(tag, lock, outcome)),
            _ => match self.renewal_interval() {
                Some(interval) => self.upkeep.failures.extend(self.missed_renewal(event, interval)),
                None => self.upkeep.observed_interval = background_renewal(event, self),
            },
        }
    }

    #[inline(always)]
    fn missed_renewal(&self, event: &Event, interval: Span) -> Option<UpkeepFailure> {
        let loss = Loss::at(event, self)?;
        let is_missed = self.rules.has_time_to_renew() && loss.was_avoidable(self, interval);
        is_missed.then(|| self.failure(loss.id, KEEPS_RENEWING, loss.evidence(LeaseFlaw::NotRenewed)))
    }

    fn false_extension(&self, tag: OpTag, lock: LockId, outcome: Outcome) -> Option<UpkeepFailure> {
        let (id, call) = (self.tenure_of_guard(tag)?, self.attempt(tag)?.extend_call?);
        let is_false = self.has_store(lock) && !self.tenure(id)?.presence.was_there(call.event);
        let evidence = || Evidence::FalseReply { lock, tag, call: Call::Extend, outcome, since: call.since };
        is_false.then(|| self.failure(id, TRUTHFUL, evidence()))
    }

    fn failure(&self, tenure: TenureId, property: &'static str, evidence: Evidence) -> UpkeepFailure {
        UpkeepFailure { tenure, at: self.now, event: self.event, property, evidence }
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

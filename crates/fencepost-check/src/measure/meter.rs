//! Measures a run, event by event.

use super::contention::ContentionMeter;
use super::lease_age::LeaseAge;
use super::overlaps::Overlaps;
use super::recoveries::RecoveryTracker;
use super::shares::StateDurations;
use super::windows::FaultWindows;
use super::{GrantTaken, Measures};
use crate::LockState;
use crate::property::ExclusiveEffect;
use fencepost_model::{
    Call, ClientEvent, Event, EventKind, Instant, LockId, LogChange, OpTag, Outcome, ProcessRole, Refusal,
    ResourceEvent, Roster, StoreEvent, TenureId,
};

#[derive(Debug)]
pub struct Meter {
    /// Whether only the acquires and the overruns are measured.
    is_lean: bool,
    /// Whether the first election is over. The time before it is neither idle nor blocked.
    has_leader: bool,
    measures: Measures,
    /// The tenure whose belief has last begun or was last extended, and the time of that.
    last_renewal: Option<(TenureId, Instant)>,
    lease_age: LeaseAge,
    /// For each lock, the start of the current hand-over: when the holder called release while another owner
    /// was waiting.
    released: Vec<Option<Instant>>,
    /// For each owner that is retrying after an optimistic conflict: when its first attempt began.
    repeating_since: Vec<Option<Instant>>,
    durations: StateDurations,
    grants: Overlaps,
    beliefs: Overlaps,
    effects: ExclusiveEffect,
    recoveries: RecoveryTracker,
    windows: FaultWindows,
    contention: ContentionMeter,
}

impl Meter {
    pub fn new(roster: &Roster) -> Meter {
        let locks = roster.locks.len();
        let probes = |process: &usize| matches!(roster.processes.get(*process), Some(it) if it.role == ProcessRole::Probe);
        let owners = roster.owners.iter().filter(|owner| !probes(&owner.process.index())).count();
        Meter {
            is_lean: false,
            has_leader: false,
            measures: Measures { owners: owners as u32, ..Measures::default() },
            last_renewal: None,
            lease_age: LeaseAge::default(),
            released: vec![None; locks],
            repeating_since: vec![None; roster.owners.len()],
            durations: StateDurations::new(locks),
            grants: Overlaps::new(locks),
            beliefs: Overlaps::new(locks),
            effects: ExclusiveEffect::default(),
            recoveries: RecoveryTracker::default(),
            windows: FaultWindows::default(),
            contention: ContentionMeter::default(),
        }
    }

    pub(crate) fn lean(roster: &Roster) -> Meter {
        Meter { is_lean: true, ..Meter::new(roster) }
    }

    fn note_renewal(&mut self, event: &Event) {
        let EventKind::Client(
            ClientEvent::BeliefStarted { tenure, .. } | ClientEvent::BeliefExtended { tenure, .. },
        ) = event.kind
        else {
            return;
        };
        let before = self.last_renewal.replace((tenure, event.at));
        if let Some((_, since)) = before.filter(|(same, _)| *same == tenure) {
            self.measures.longest_unrenewed = self.measures.longest_unrenewed.max(event.at.since(since));
        }
    }

    /// Processes an event before it is applied to `state`.
    pub fn before(&mut self, event: &Event, state: &LockState) {
        if !self.is_lean && state.calm_tail_start().is_none() {
            self.recoveries.before(event, state);
        }
    }

    /// Processes an event after it was applied to `state`. Measuring stops when the final fault-free period
    /// begins.
    pub fn observe(&mut self, event: &Event, state: &LockState) {
        self.measures.overruns.note(event, state);
        self.note_renewal(event);
        if let Some(age) = self.lease_age.note(event, state) {
            self.measures.oldest_lease = self.measures.oldest_lease.max(age);
        }
        if state.calm_tail_start().is_some() {
            return;
        }
        if let EventKind::Client(client) = &event.kind {
            self.client(client, state);
        }
        if let EventKind::Resource(ResourceEvent::Decided { tag, accepted: false, .. }) = event.kind
            && state.rules().features.optimistic
        {
            self.lost_conflict(tag, state);
        }
        if self.is_lean {
            return;
        }
        if let Some((tenure, _)) = state.changes().ranked {
            self.recoveries.began(tenure, state);
        }
        self.windows.note(event, state, &self.recoveries);
        if !self.has_leader
            && matches!(
                event.kind,
                EventKind::Store(StoreEvent::Log { change: LogChange::Elected { .. }, .. })
            )
        {
            self.has_leader = true;
            self.durations.forget_past(state.now());
        }
        self.durations.note(state);
        self.contention.note(event, state);
        self.grants.note(state.changes().grant, LockState::granted, state);
        self.beliefs.note(state.changes().belief, LockState::believed, state);
        if self.effects.late_write(event, state).is_some() {
            self.measures.stale_writes += 1;
        }
    }

    fn client(&mut self, event: &ClientEvent, state: &LockState) {
        match *event {
            ClientEvent::Returned { tag, call: Call::Acquire, outcome, .. } => {
                self.returned(tag, outcome, state);
            }
            ClientEvent::Invoked { call: Call::Release, lock, .. } => {
                let is_wanted = state.open_acquires(lock) > 0;
                if let Some(released) = self.released.get_mut(lock.index()) {
                    *released = is_wanted.then(|| state.now());
                }
            }
            ClientEvent::BeliefStarted { lock, .. } => self.taken_over(lock, state),
            _ => {}
        }
    }

    fn returned(&mut self, tag: OpTag, outcome: Outcome, state: &LockState) {
        let measures = &mut self.measures;
        match outcome {
            Outcome::Granted { .. } => {
                let Some(invoked) = state.attempt(tag).map(|attempt| attempt.invoked) else { return };
                let invoked = self.repeating_since[tag.owner.index()].take().unwrap_or(invoked);
                measures.grants.push(GrantTaken {
                    at_us: state.now().0 / 1_000,
                    took_us: state.now().since(invoked).0 / 1_000,
                    owner: tag.owner.0,
                    under_fault: self.windows.was_active_since(invoked),
                });
            }
            Outcome::Refused { reason: Refusal::TimedOut | Refusal::Cancelled } => measures.gave_up += 1,
            Outcome::Refused { .. } => measures.refused += 1,
            _ => measures.unknown += 1,
        }
    }

    /// Handles an optimistic lock's write conflict: the attempt counts as refused instead of granted, and its
    /// duration is added to the waiting time of the retry.
    fn lost_conflict(&mut self, tag: OpTag, state: &LockState) {
        let is_current = state.attempt(tag).is_some_and(|attempt| attempt.release_called.is_none());
        let (grants, since) = (&mut self.measures.grants, &mut self.repeating_since[tag.owner.index()]);
        if is_current
            && since.is_none()
            && let Some(place) = grants.iter().rposition(|grant| grant.owner == tag.owner.0)
        {
            let grant = grants.remove(place);
            *since = Some(Instant((grant.at_us - grant.took_us) * 1_000));
            self.measures.refused += 1;
        }
    }

    fn taken_over(&mut self, lock: LockId, state: &LockState) {
        let released = self.released.get_mut(lock.index()).and_then(Option::take);
        if let Some(released) = released {
            self.measures.hand_overs_us.push(state.now().since(released).0 / 1_000);
        }
    }

    /// `ready` is the time of the first election.
    pub fn finish(self, state: &LockState, ready: Instant) -> Measures {
        let until = state.calm_tail_start().unwrap_or_else(|| state.now());
        if self.is_lean {
            return Measures { until_us: until.0 / 1_000, ..self.measures };
        }
        Measures {
            ready_us: ready.0 / 1_000,
            until_us: until.0 / 1_000,
            time: self.durations.close(until),
            grant_overlaps_us: self.grants.close(until),
            belief_overlaps_us: self.beliefs.close(until),
            recoveries: self.recoveries.close(),
            windows: self.windows.close(until),
            contention: self.contention.close(state, until),
            ..self.measures
        }
    }
}

//! Finds outages: times in which a client asks for a lock, nobody gets it, and no healthy client has it.

use crate::LockState;
use crate::state::{Boundary, ChangedLocks, Condition};
use fencepost_model::{
    Call, ClientEvent, Event, EventKind, Instant, LockId, LogChange, Outcome, OwnerId, Refusal, Span,
    StoreEvent,
};

/// The time between two failed acquires counts up to this length. Nobody knows what a client would have been told
/// in the rest of it.
const LONGEST_GAP: Span = Span::from_secs(1);

/// The clients whose waiting counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Askers {
    Healthy,
    /// Healthy clients that can reach enough servers. A hung holder is left to `bounded-hold`.
    Connected,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Outage {
    pub lock: LockId,
    pub since: Instant,
    pub lasted: Span,
    /// The owner that was last seen asking.
    pub asker: OwnerId,
    is_asking: bool,
    /// The time without an acquire before the open one. It counts only if that one fails too.
    gap: Span,
    /// The time up to which `lasted` and `gap` are counted.
    counted: Instant,
}

#[derive(Debug)]
pub(crate) struct Outages {
    askers: Askers,
    /// Indexed by [`LockId`].
    current: Vec<Option<Outage>>,
}

impl Outages {
    pub const fn of(askers: Askers) -> Outages {
        Outages { askers, current: Vec::new() }
    }

    /// Follows an event that was applied to `state`, and passes each outage that it ends to `on_end`.
    #[inline(always)]
    pub fn observe(&mut self, event: &Event, state: &LockState, on_end: &mut dyn FnMut(Outage)) {
        changed_locks(event, state).for_each(|lock| self.update(lock, event, state, on_end));
    }

    pub fn of_lock(&self, lock: LockId) -> Option<&Outage> {
        self.current.get(lock.index())?.as_ref()
    }

    /// The outages that have not ended, counted up to `now`.
    pub fn ongoing(&self, now: Instant) -> impl Iterator<Item = Outage> {
        self.current.iter().flatten().map(move |outage| outage.counted_to(now))
    }

    fn update(&mut self, lock: LockId, event: &Event, state: &LockState, on_end: &mut dyn FnMut(Outage)) {
        if self.current.len() <= lock.index() {
            self.current.resize(lock.index() + 1, None);
        }
        let (now, known) = (state.now(), self.current[lock.index()].take());
        let known = known.map(|outage| outage.counted_to(now));
        if matches!(state.changes().belief, Some((_, Boundary::Start))) || self.is_in_use(lock, state) {
            return known.into_iter().for_each(on_end);
        }
        let asker = self.asker(lock, known.as_ref(), event, state);
        self.current[lock.index()] = match (known, asker) {
            (None, None) => None,
            (None, Some(asker)) => Some(Outage {
                lock,
                since: now,
                lasted: Span::ZERO,
                asker,
                is_asking: true,
                gap: Span::ZERO,
                counted: now,
            }),
            (Some(outage), Some(asker)) => Some(Outage { asker, is_asking: true, ..outage }),
            (Some(outage), None) if !self.counts(outage.asker, state) => return on_end(outage),
            (Some(outage), None) if has_failed(event) && outage.is_asking => {
                let lasted = outage.lasted + outage.gap.min(LONGEST_GAP);
                Some(Outage { lasted, is_asking: false, gap: Span::ZERO, ..outage })
            }
            (Some(outage), None) => Some(Outage { is_asking: false, ..outage }),
        };
    }

    fn is_in_use(&self, lock: LockId, state: &LockState) -> bool {
        let hangs =
            |owner| self.askers == Askers::Healthy && state.health().hung.iter().any(|(it, _)| *it == owner);
        state.holders(lock).any(|owner| state.condition_of(owner) >= Condition::Healthy && !hangs(owner))
    }

    fn counts(&self, owner: OwnerId, state: &LockState) -> bool {
        let least = if self.askers == Askers::Healthy { Condition::Healthy } else { Condition::Connected };
        state.condition_of(owner) >= least
    }

    /// An owner that asks for the lock and counts. All owners are looked at only if the event can concern them.
    fn asker(
        &self,
        lock: LockId,
        known: Option<&Outage>,
        event: &Event,
        state: &LockState,
    ) -> Option<OwnerId> {
        let is_one = |owner: &OwnerId| state.asks(*owner, lock) && self.counts(*owner, state);
        let search = || (0..state.roster().owners.len() as u32).map(OwnerId).find(is_one);
        match (known.filter(|outage| outage.is_asking), &event.kind) {
            _ if !state.is_asked(lock) => None,
            (Some(outage), _) => Some(outage.asker).filter(is_one).or_else(search),
            (None, EventKind::Client(ClientEvent::Invoked { tag, .. })) => Some(tag.owner).filter(is_one),
            (None, EventKind::Client(ClientEvent::BeliefEnded { .. }) | EventKind::World(_)) => search(),
            (None, _) => None,
        }
    }
}

impl Outage {
    fn counted_to(mut self, now: Instant) -> Outage {
        *(if self.is_asking { &mut self.lasted } else { &mut self.gap }) += now.since(self.counted);
        Outage { counted: now, ..self }
    }
}

/// The locks whose holders or askers the event can have changed. A new leader may be out of an asker's reach.
#[inline(always)]
pub(crate) fn changed_locks(event: &Event, state: &LockState) -> impl Iterator<Item = LockId> + use<> {
    let indices = match (&event.kind, state.changes().touched) {
        (
            EventKind::World(_) | EventKind::Store(StoreEvent::Log { change: LogChange::Elected { .. }, .. }),
            _,
        )
        | (_, ChangedLocks::All) => 0..state.roster().locks.len(),
        (_, ChangedLocks::One(lock)) => lock.index()..lock.index() + 1,
        (_, ChangedLocks::Nothing) => 0..0,
    };
    indices.map(|index| LockId(index as u16))
}

/// Whether the lock has turned an acquire down. A caller that cancels it has learnt nothing about the lock.
fn has_failed(event: &Event) -> bool {
    let EventKind::Client(ClientEvent::Returned { call: Call::Acquire, outcome, .. }) = event.kind else {
        return false;
    };
    match outcome {
        Outcome::Refused { reason } => reason != Refusal::Cancelled,
        other => other == Outcome::Unknown,
    }
}

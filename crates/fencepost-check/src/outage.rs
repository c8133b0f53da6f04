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

    /// The outages that have not ended, counted up to `now`.
    pub fn ongoing(&self, now: Instant) -> impl Iterator<Item = Outage> {
        self.current.iter().flatten().copied().map(move |mut outage| {
            outage.count_to(now);
            outage
        })
    }

    /// Follows an event that was applied to `state`, for one of its [`changed_locks`]. If it ends an outage, that is
    /// passed to `on_end`. Returns the outage that goes on.
    #[inline(always)]
    pub fn update(
        &mut self,
        lock: LockId,
        event: &Event,
        state: &LockState,
        on_end: impl FnOnce(&Outage),
    ) -> Option<&Outage> {
        if self.current.len() <= lock.index() {
            self.current.resize(lock.index() + 1, None);
        }
        let (askers, slot) = (self.askers, &mut self.current[lock.index()]);
        let is_granted = matches!(state.changes().belief, Some((_, Boundary::Start)));
        let is_served = is_granted || askers.is_in_use(lock, state);
        if let Some(outage) = slot {
            outage.count_to(state.now());
            if is_served || !outage.follow_askers(askers, event, state) {
                on_end(outage);
                *slot = None;
            }
        } else if !is_served && let Some(asker) = askers.find(lock, None, event, state) {
            *slot = Some(Outage::begin(lock, asker, state.now()));
        }
        slot.as_ref()
    }
}

impl Askers {
    #[inline(always)]
    fn is_in_use(self, lock: LockId, state: &LockState) -> bool {
        let hangs = |owner| self == Askers::Healthy && state.health().hung.iter().any(|(it, _)| *it == owner);
        state.holders(lock).any(|owner| state.condition_of(owner) >= Condition::Healthy && !hangs(owner))
    }

    fn counts(self, owner: OwnerId, state: &LockState) -> bool {
        let least = if self == Askers::Healthy { Condition::Healthy } else { Condition::Connected };
        state.condition_of(owner) >= least
    }

    /// An owner that asks for the lock and counts. All owners are looked at only if the event can concern them.
    #[inline(always)]
    fn find(self, lock: LockId, known: Option<&Outage>, event: &Event, state: &LockState) -> Option<OwnerId> {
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
    const fn begin(lock: LockId, asker: OwnerId, now: Instant) -> Outage {
        Outage { lock, since: now, lasted: Span::ZERO, asker, is_asking: true, gap: Span::ZERO, counted: now }
    }

    fn count_to(&mut self, now: Instant) {
        *(if self.is_asking { &mut self.lasted } else { &mut self.gap }) += now.since(self.counted);
        self.counted = now;
    }

    /// Notes who asks after this event. Returns whether the outage goes on.
    #[inline(always)]
    fn follow_askers(&mut self, askers: Askers, event: &Event, state: &LockState) -> bool {
        if let Some(asker) = askers.find(self.lock, Some(self), event, state) {
            self.asker = asker;
            self.is_asking = true;
            return true;
        }
        if !askers.counts(self.asker, state) {
            return false;
        }
        if self.is_asking && has_failed(event) {
            self.lasted += self.gap.min(LONGEST_GAP);
            self.gap = Span::ZERO;
        }
        self.is_asking = false;
        true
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

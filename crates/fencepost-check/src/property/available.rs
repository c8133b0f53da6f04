//! `available`: while no fault is in force, a lock that nobody holds is handed to somebody who asks.
//!
//! This is the clients' view, so the cause does not matter: a leftover key, a lost wake-up, a long back-off,
//! or grants that never reach their owner. The run's final fault-free period is checked by `progress`
//! instead.

use super::{EventSource, Property};
use crate::state::ChangedLocks;
use crate::{Findings, LockState, Rules};
use fencepost_model::{
    Bounds, Event, EventKind, Evidence, Instant, LockId, OwnerId, Roster, Span, property_name,
};

/// Checks that clients do not wait too long for a lock that nobody holds.
#[derive(Default)]
pub struct Available {
    /// The ongoing wait for each lock that nobody holds, indexed by [`LockId`].
    waits: Vec<Option<Wait>>,
    /// Whether the final fault-free period has begun.
    is_over: bool,
}

/// A period in which clients want a lock that nobody holds. The fields are as of the previous event.
#[derive(Clone, Copy)]
struct Wait {
    began: Instant,
    /// When the last fault ended. Only the waiting time after this counts.
    healthy_since: Instant,
    /// Since when no client has had an acquire pending for the lock; `None` while an acquire is pending.
    unasked_since: Option<Instant>,
    /// Whether the lock was blocked by a leftover entry that no client can remove, so that it has to expire.
    needs_expiry: bool,
    /// The owner whose leftover entry in the store blocks the lock; `None` if there is no such entry.
    kept_for: Option<OwnerId>,
}

impl Property for Available {
    fn name(&self) -> &'static str {
        property_name::AVAILABLE
    }

    fn offered(&self, rules: &Rules, _: &Roster) -> bool {
        rules.features.service_level.is_some() && rules.healthy_bounds().is_some()
    }

    fn subscribes_to(&self, source: EventSource, _: &Roster) -> bool {
        matches!(source, EventSource::Call | EventSource::Owner | EventSource::Tenure | EventSource::World)
    }

    #[inline(always)]
    fn observe(&mut self, event: &Event, state: &LockState, findings: &mut Findings) {
        if self.is_over {
            return;
        }
        match (&event.kind, state.changes().touched) {
            (EventKind::World(_), _) | (_, ChangedLocks::All) => {
                self.update_all(state, findings);
                self.is_over = state.calm_tail_start().is_some();
            }
            (_, ChangedLocks::One(lock)) => self.update_lock(lock, state, findings),
            (_, ChangedLocks::Nothing) => {}
        }
    }
}

impl Available {
    #[inline(never)]
    fn update_all(&mut self, state: &LockState, findings: &mut Findings) {
        state.locks().for_each(|lock| self.update_lock(lock, state, findings));
    }

    fn update_lock(&mut self, lock: LockId, state: &LockState, findings: &mut Findings) {
        if self.waits.len() <= lock.index() {
            self.waits.resize(lock.index() + 1, None);
        }
        let slot = &mut self.waits[lock.index()];
        if let Some(wait) = &slot
            && let Some(bounds) = state.rules().healthy_bounds()
            && !wait.check(lock, bounds, state, findings)
        {
            *slot = None;
        }
        if !state.believed(lock).is_empty() {
            *slot = None;
        } else if slot.is_some() || state.is_asked(lock) {
            slot.get_or_insert(Wait::new(state.now())).update(lock, state);
        }
    }
}

impl Wait {
    const fn new(began: Instant) -> Wait {
        Wait { began, healthy_since: began, unasked_since: None, needs_expiry: false, kept_for: None }
    }

    /// Reports a violation if clients have waited too long for a lock that nobody holds. Returns whether to
    /// keep tracking the wait: `false` after a violation, or once the clients have stopped asking.
    fn check(&self, lock: LockId, bounds: Bounds, state: &LockState, findings: &mut Findings) -> bool {
        if let Some(unasked) = self.unasked_since {
            // A short gap between a refused acquire and its retry does not end the wait.
            return state.now().since(unasked) <= Span(bounds.hand_over.0 / 2);
        }
        let since = self.began.max(self.healthy_since);
        let waited = state.now().since(since);
        let expiry = if self.needs_expiry { bounds.dead_holder } else { Span::ZERO };
        let bound = bounds.hand_over + bounds.orphan.max(expiry) + state.rules().call_time;
        if waited <= bound || waited <= bound + state.health().clock_error(bound) {
            return true;
        }
        findings.violated(state, Evidence::Blocked { lock, kept_for: self.kept_for, since, bound }, &[]);
        false
    }

    fn update(&mut self, lock: LockId, state: &LockState) {
        let health = state.health();
        // Do not count waiting time while a worker hangs. The `bounded-hold` property covers that case.
        self.healthy_since = if health.hung.is_empty() { health.since() } else { Instant::NEVER };
        self.unasked_since = (!state.is_asked(lock)).then(|| self.unasked_since.unwrap_or(state.now()));
        self.kept_for = None;
        for tenure in state.stored(lock) {
            self.kept_for = Some(tenure.owner());
            self.needs_expiry = self.needs_expiry || state.is_left_to_expire(tenure);
        }
    }
}

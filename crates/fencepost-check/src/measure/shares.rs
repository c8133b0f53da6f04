//! Measures how long each lock was held, free or blocked.

use super::TimeShares;
use crate::LockState;
use crate::state::ChangedLocks;
use fencepost_model::{Instant, LockId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Occupancy {
    Held,
    Free,
    Blocked,
}

impl Occupancy {
    fn of(lock: LockId, state: &LockState) -> Occupancy {
        if !state.believed(lock).is_empty() {
            Occupancy::Held
        } else if state.is_asked(lock) {
            Occupancy::Blocked
        } else {
            Occupancy::Free
        }
    }
}

#[derive(Debug)]
pub struct StateDurations {
    locks: Vec<(Occupancy, Instant)>,
    spent: TimeShares,
}

impl StateDurations {
    pub fn new(locks: usize) -> StateDurations {
        StateDurations { locks: vec![(Occupancy::Free, Instant::START); locks], spent: TimeShares::default() }
    }

    pub fn note(&mut self, state: &LockState) {
        match state.changes().touched {
            ChangedLocks::Nothing => {}
            ChangedLocks::One(lock) => self.update_lock(lock, state),
            ChangedLocks::All => state.locks().for_each(|lock| self.update_lock(lock, state)),
        }
    }

    fn update_lock(&mut self, lock: LockId, state: &LockState) {
        let Some((spent, since)) = self.locks.get_mut(lock.index()) else { return };
        let now = Occupancy::of(lock, state);
        if now != *spent {
            let was = std::mem::replace(spent, now);
            let from = std::mem::replace(since, state.now());
            self.spent.add(was, from, state.now());
        }
    }

    /// Counts from this instant on.
    pub fn forget_past(&mut self, now: Instant) {
        self.locks.iter_mut().for_each(|(_, since)| *since = now);
        self.spent = TimeShares::default();
    }

    pub fn close(mut self, at: Instant) -> TimeShares {
        for (spent, since) in &self.locks {
            self.spent.add(*spent, *since, at);
        }
        self.spent
    }
}

impl TimeShares {
    fn add(&mut self, spent: Occupancy, from: Instant, until: Instant) {
        // Round to microseconds before subtracting, so that held, free and blocked time add up exactly to the
        // total.
        let micros = until.0 / 1_000 - from.0 / 1_000;
        match spent {
            Occupancy::Held => self.held_us += micros,
            Occupancy::Free => self.free_us += micros,
            Occupancy::Blocked => self.blocked_us += micros,
        }
    }
}

//! Measures how long each lock was held, free or blocked.

use super::TimeShares;
use crate::LockState;
use crate::state::ChangedLocks;
use fencepost_model::{Instant, LockId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Spent {
    Held,
    Free,
    Blocked,
}

impl Spent {
    fn of(lock: LockId, state: &LockState) -> Spent {
        if !state.believed(lock).is_empty() {
            Spent::Held
        } else if state.is_asked(lock) {
            Spent::Blocked
        } else {
            Spent::Free
        }
    }
}

#[derive(Debug)]
pub struct StateDurations {
    locks: Vec<(Spent, Instant)>,
    spent: TimeShares,
}

impl StateDurations {
    pub fn new(locks: usize) -> StateDurations {
        StateDurations { locks: vec![(Spent::Free, Instant::START); locks], spent: TimeShares::default() }
    }

    pub fn note(&mut self, state: &LockState) {
        match state.changes().touched {
            ChangedLocks::Nothing => {}
            ChangedLocks::One(lock) => self.look_at(lock, state),
            ChangedLocks::All => state.locks().for_each(|lock| self.look_at(lock, state)),
        }
    }

    fn look_at(&mut self, lock: LockId, state: &LockState) {
        let Some((spent, since)) = self.locks.get_mut(lock.index()) else { return };
        let now = Spent::of(lock, state);
        if now != *spent {
            let was = std::mem::replace(spent, now);
            let from = std::mem::replace(since, state.now());
            self.spent.add(was, from, state.now());
        }
    }

    pub fn close(mut self, at: Instant) -> TimeShares {
        for (spent, since) in &self.locks {
            self.spent.add(*spent, *since, at);
        }
        self.spent
    }
}

impl TimeShares {
    fn add(&mut self, spent: Spent, from: Instant, until: Instant) {
        // Round to microseconds before subtracting, so that held, free and blocked time add up exactly to the
        // total.
        let micros = until.0 / 1_000 - from.0 / 1_000;
        match spent {
            Spent::Held => self.held_us += micros,
            Spent::Free => self.free_us += micros,
            Spent::Blocked => self.blocked_us += micros,
        }
    }
}

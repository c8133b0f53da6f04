//! Follows what operators do to the store and to the clients.

use super::LockState;
use fencepost_model::{Assumption, Instant, ProcessId};
use std::sync::Arc;

/// An operation that has broken an assumption of every lock.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Intervention {
    pub assumption: Assumption,
    pub at: Instant,
    /// The first of its targets.
    pub target: ProcessId,
}

impl LockState {
    /// From now on, the changes of a model's store no longer tell who holds the lock. So the rest of the run is judged
    /// like that of a real system, by what the clients and the resource see.
    pub(super) fn intervene(&mut self, assumption: Assumption, target: ProcessId) {
        self.intervention = Some(Intervention { assumption, at: self.now, target });
        if self.rules.has_unseen_grants() {
            return;
        }
        Arc::make_mut(&mut self.rules).hide_store();
        for lock in &mut self.locks {
            lock.has_store = false;
            lock.granted.clear();
            lock.kept.clear();
            lock.present.clear();
        }
    }

    /// Clients may have to find another leader after a cluster has changed.
    pub(super) fn reconfigure(&mut self, members: usize) {
        let hand_over = self.rules.bounds_in_force().hand_over;
        self.health.disturb(self.now, hand_over);
        self.reach.steady_since = self.reach.steady_since.max(self.now);
        if members < self.rules.needs.members() {
            Arc::make_mut(&mut self.rules).needs.shrink_to(members);
            self.reach.update(&self.roster, &self.rules.needs);
        }
    }
}

//! Makes the clients that a fault has left without the lock ask again once all faults are over. The probe is a new
//! client, so it proves nothing about them.

use super::SimEnv;
use crate::world::WorldState;
use fencepost_lock::{Env, Owner, probe};
use fencepost_model::{EventKind, LockId, OwnerId, Span, WorldEvent};

/// The number of owners that ask again in one run. More would test contention instead of recovery.
const MAX_RECOVERING: u32 = 16;

/// Runs after an owner's work. If its last acquire or release has failed, it asks until it gets that lock.
pub(crate) async fn recover(owner: Owner<SimEnv>, id: OwnerId) {
    let env = owner.env();
    let Some(lock) = env.with(|state| state.lock_to_recover(id).filter(|_| env.is_alive(state))) else {
        return;
    };
    while let Some(rest) = env.with(|state| (!state.in_tail).then(|| state.tail_began.since(state.now))) {
        env.sleep(rest.max(Span::from_millis(1))).await;
    }
    if env.with(|state| state.begin_recovery(id, lock)) {
        probe(owner, lock).await;
    }
}

impl WorldState {
    fn lock_to_recover(&self, owner: OwnerId) -> Option<LockId> {
        // An early tail waits for the tasks of clients, so they cannot wait for it.
        let is_due = self.plan.rules.clients_recover && (self.in_tail || !self.has_early_tail);
        self.clients.owners[owner.index()].failed_at.filter(|_| is_due && self.faults.has_fired())
    }

    /// Gives the owner a whole calm period. Returns `false` if enough others ask again already.
    fn begin_recovery(&mut self, owner: OwnerId, lock: LockId) -> bool {
        if self.recovering == MAX_RECOVERING {
            return false;
        }
        self.recovering += 1;
        self.outlast(Span::ZERO);
        self.emit(EventKind::World(WorldEvent::Probing { owner, lock }));
        true
    }
}

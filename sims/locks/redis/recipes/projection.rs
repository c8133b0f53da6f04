//! Derives tenures and waiting writers from the keys `NAME/KIND/RANDOM`.

use super::lock::{PERMIT, READ, WAITS};
use crate::redis_failover::FailoverProjection;
use crate::stores::{granted, removed};
use fencepost_model::{LockEntry, LockId, Mode, OpTag, Roster, RowChange, StoreEvent};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) struct HolderKeys {
    locks: Vec<LockEntry>,
    /// The acquire that created each key. Entries outlive their keys, because a restart may restore a deleted
    /// key.
    creators: BTreeMap<Arc<str>, OpTag>,
    /// The projection that tracks the holders' keys across failovers; `None` if there are no replicas.
    replicated: Option<FailoverProjection>,
}

impl HolderKeys {
    pub fn new(roster: &Roster, replicated: Option<FailoverProjection>) -> HolderKeys {
        HolderKeys { locks: roster.locks.clone(), creators: BTreeMap::new(), replicated }
    }

    fn change(&mut self, event: &StoreEvent) -> Option<TenureChange> {
        let StoreEvent::Row { node, ref key, change, tag, .. } = *event else { return None };
        let mut parts = key.split('/');
        let (name, kind) = (parts.next()?, parts.next()?);
        let lock = LockId(self.locks.iter().position(|lock| *lock.name == *name)? as u16);
        let by = tag.as_ref().map(OpTag::of_attempt);

        let mode = match kind {
            PERMIT => Mode::Permit,
            READ => Mode::Shared,
            _ => Mode::Exclusive,
        };
        if let (RowChange::Created { .. }, Some(by)) = (change, by) {
            let is_new_holder = self.creators.insert(key.clone(), by).is_none() && kind != WAITS;
            if let Some(replicated) = self.replicated.as_mut().filter(|_| is_new_holder) {
                replicated.watch(lock, mode, key.clone(), Arc::default());
            }
        }
        let created_by = *self.creators.get(key)?;
        Some(match (kind, change) {
            (WAITS, RowChange::Created { .. }) => TenureChange::Waits { node, created_by, lock },
            (WAITS, RowChange::Removed { .. }) => TenureChange::WaitsNoMore { node, created_by, lock },
            (WAITS, _) | (_, RowChange::Attempted) => return None,
            (_, RowChange::Created { lives: promised, .. }) => {
                granted(node, created_by, lock, mode, promised, None)
            }
            (_, RowChange::Changed { lives: promised, .. }) => {
                TenureChange::Extended { node, created_by, promised }
            }
            (_, RowChange::Removed { reason }) => removed(node, created_by, reason, by),
        })
    }
}

impl Projection for HolderKeys {
    fn project(&mut self, event: &StoreEvent, wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        let on_one_server = self.change(event);
        match &mut self.replicated {
            Some(replicated) => replicated.project(event, wall, changes),
            None => changes.extend(on_one_server),
        }
    }
}

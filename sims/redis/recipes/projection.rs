//! Derives tenures and waiting writers from the keys `NAME/KIND/RANDOM`.

use super::lock::{PERMIT, READ, WAITS};
use crate::stores::classify_end;
use fencepost_model::{Cast, LockEntry, LockId, Mode, OpTag, RowChange, Slot, StoreEvent};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::collections::BTreeMap;
use std::sync::Arc;

pub(super) struct HolderKeys {
    locks: Vec<LockEntry>,
    /// The acquire behind each key. It is kept, because a restart may bring a deleted key back.
    makers: BTreeMap<Arc<str>, OpTag>,
}

impl HolderKeys {
    pub fn new(cast: &Cast) -> HolderKeys {
        HolderKeys { locks: cast.locks.clone(), makers: BTreeMap::new() }
    }

    fn change(&mut self, event: &StoreEvent) -> Option<TenureChange> {
        let StoreEvent::Row { node, ref key, change, tag, .. } = *event else { return None };
        let mut parts = key.split('/');
        let (name, kind) = (parts.next()?, parts.next()?);
        let lock = LockId(self.locks.iter().position(|lock| *lock.name == *name)? as u16);
        let by = tag.as_ref().map(OpTag::of_attempt);
        if let (RowChange::Created { .. }, Some(by)) = (change, by) {
            self.makers.insert(key.clone(), by);
        }
        let created_by = *self.makers.get(key)?;
        let mode = match kind {
            PERMIT => Mode::Permit,
            READ => Mode::Shared,
            _ => Mode::Exclusive,
        };
        Some(match (kind, change) {
            (WAITS, RowChange::Created { .. }) => TenureChange::Waits { node, created_by, lock },
            (WAITS, RowChange::Removed { .. }) => TenureChange::WaitsNoMore { node, created_by, lock },
            (WAITS, _) | (_, RowChange::Attempted) => return None,
            (_, RowChange::Created { lives: promised, .. }) => {
                TenureChange::Granted { node, created_by, lock, slot: Slot(0), mode, promised, token: None }
            }
            (_, RowChange::Changed { lives: promised, .. }) => {
                TenureChange::Extended { node, created_by, promised }
            }
            (_, RowChange::Removed { reason }) => {
                TenureChange::Gone { node, created_by, reason: classify_end(reason, by, created_by) }
            }
        })
    }
}

impl Projection for HolderKeys {
    fn project(&mut self, event: &StoreEvent, _: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        changes.extend(self.change(event));
    }
}

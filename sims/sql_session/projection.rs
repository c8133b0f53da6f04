//! Derives tenures from the locks that sessions take and give back.

use crate::holder_rows::mode_of_row;
use crate::stores::classify_end;
use fencepost_model::{Cast, LockEntry, LockId, NodeId, OpTag, RowChange, Slot, StoreEvent};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::sync::Arc;

/// Reads each time that a session takes a lock as a tenure. A session may take a lock that it has, so
/// two owners that share a session get two tenures.
pub(super) struct SessionProjection {
    locks: Vec<LockEntry>,
    holds: Vec<(NodeId, Arc<str>, OpTag)>,
}

impl SessionProjection {
    pub fn new(cast: &Cast) -> SessionProjection {
        SessionProjection { locks: cast.locks.clone(), holds: Vec::new() }
    }
}

impl Projection for SessionProjection {
    fn project(&mut self, event: &StoreEvent, _: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        if matches!(event, StoreEvent::Promoted { .. }) {
            // The old primary goes on promising its locks, which its successor does not have.
            for &(node, _, created_by) in &self.holds {
                changes.push(TenureChange::Extended { node, created_by, promised: None });
            }
        }
        let StoreEvent::Row { node, key, change, tag, .. } = event else { return };
        let Some(index) = self.locks.iter().position(|lock| key.split('#').next() == Some(&lock.name)) else {
            return;
        };
        let (node, lock, by) = (*node, LockId(index as u16), tag.as_ref().map(OpTag::of_attempt));
        match (*change, by) {
            (RowChange::Created { .. }, Some(created_by)) => {
                self.holds.push((node, key.clone(), created_by));
                let (slot, mode) = (Slot(0), mode_of_row(key));
                changes.push(TenureChange::Granted {
                    node,
                    created_by,
                    lock,
                    slot,
                    mode,
                    promised: None,
                    token: None,
                });
            }
            (RowChange::Removed { reason }, _) => {
                let here = self.holds.iter().enumerate().filter(|(_, hold)| (hold.0, &hold.1) == (node, key));
                let Some((place, _)) = here.min_by_key(|(_, hold)| Some(hold.2) != by) else { return };
                let (.., created_by) = self.holds.remove(place);
                changes.push(TenureChange::Gone {
                    node,
                    created_by,
                    reason: classify_end(reason, by, created_by),
                });
            }
            _ => {}
        }
    }
}

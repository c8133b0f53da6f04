//! Derives tenures (who held which lock, and when) from the locks that database sessions acquire and release.

use crate::stores::holder_keys::mode_of_row;
use crate::stores::{granted, removed};
use fencepost_model::{LockEntry, LockId, NodeId, OpTag, Roster, RowChange, StoreEvent};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::sync::Arc;

/// Treats every lock acquisition by a database session as a separate tenure. Sessions are re-entrant, so two
/// owners that share one can both hold the lock.
pub(crate) struct SessionProjection {
    locks: Vec<LockEntry>,
    holds: Vec<(NodeId, Arc<str>, OpTag)>,
}

impl SessionProjection {
    pub fn new(roster: &Roster) -> SessionProjection {
        SessionProjection { locks: roster.locks.clone(), holds: Vec::new() }
    }
}

impl Projection for SessionProjection {
    fn project(&mut self, event: &StoreEvent, _: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        if matches!(event, StoreEvent::Promoted { .. }) {
            // Keep the old primary's grants in force after a failover, although the new primary does not know
            // them.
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
                changes.push(granted(node, created_by, lock, mode_of_row(key), None, None));
            }
            (RowChange::Removed { reason }, _) => {
                let here = self.holds.iter().enumerate().filter(|(_, hold)| (hold.0, &hold.1) == (node, key));
                let Some((place, _)) = here.min_by_key(|(_, hold)| Some(hold.2) != by) else { return };
                let (.., created_by) = self.holds.remove(place);
                changes.push(removed(node, created_by, reason, by));
            }
            _ => {}
        }
    }
}

//! Derives tenures from the client names that the nodes store.

use crate::stores::{ReportedRow, gone, granted, locks_of, removed};
use fencepost_model::{EndReason, LockId, Mode, NodeId, OpTag, Roster, RowChange, StoreEvent, StoreValue};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::collections::VecDeque;
use std::sync::Arc;

/// The number of a key's past values to remember, each with the acquire that wrote it. A restarted node
/// may restore an old value from its log, and the grant must be attributed to the original writer.
const HISTORY_LIMIT: usize = 64;

/// Treats a client name stored on a node as that node's grant to the acquire that wrote it, until the name is
/// removed.
pub(super) struct NaiveProjection {
    locks: Vec<TrackedLock>,
}

struct TrackedLock {
    lock: LockId,
    key: Arc<str>,
    present: Vec<StoredName>,
    creators: VecDeque<(StoreValue, OpTag)>,
    /// The counter for `StoredName::state`, an id that groups the nodes that vote for the same client.
    last_state: u64,
}

/// The client name that a node stores, and the acquire that wrote it.
#[derive(Clone, Copy)]
struct StoredName {
    node: NodeId,
    creator: OpTag,
    value: StoreValue,
    /// An id shared by all nodes that store this value, so that their votes are counted together. A value
    /// that disappears from all nodes gets a new id if it is written again.
    state: u64,
}

impl NaiveProjection {
    pub fn new(roster: &Roster) -> NaiveProjection {
        let watched = locks_of(roster).map(|(lock, name)| TrackedLock {
            lock,
            key: name.clone(),
            present: Vec::new(),
            creators: VecDeque::new(),
            last_state: 0,
        });
        NaiveProjection { locks: watched.collect() }
    }
}

impl Projection for NaiveProjection {
    fn project(&mut self, event: &StoreEvent, _wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        let Some(row) = ReportedRow::of(event) else { return };
        for watched in self.locks.iter_mut().filter(|watched| *watched.key == *row.key) {
            watched.changed(row, changes);
        }
    }

    fn state(&self, node: NodeId, created_by: OpTag) -> u64 {
        let mut present = self.locks.iter().flat_map(|watched| &watched.present);
        let state = present.find(|at| (at.node, at.creator) == (node, created_by));
        state.map_or(0, |present| present.state)
    }
}

impl TrackedLock {
    fn changed(&mut self, row: ReportedRow<'_>, changes: &mut Vec<TenureChange>) {
        let ReportedRow { node, change, by, .. } = row;
        let before = self.present.iter().position(|at| at.node == node);
        match change {
            RowChange::Created { value, .. } | RowChange::Changed { value, .. } => {
                let before = before.map(|index| self.present[index]);
                if before.is_some_and(|before| before.value == value) {
                    return;
                }
                // Find the acquire that wrote the key's value. If the event names none, the node restored the
                // value from its log after a restart, so look up the original writer.
                let Some(creator) = by.or_else(|| self.creator_of(value)) else { return };
                self.present.retain(|at| at.node != node);
                changes.extend(before.map(|before| gone(node, before.creator, EndReason::Overwritten)));
                changes.push(self.granted(node, creator, value));
            }
            RowChange::Removed { reason } => {
                let Some(index) = before else { return };
                let created_by = self.present.swap_remove(index).creator;
                changes.push(removed(node, created_by, reason, by));
            }
            RowChange::Attempted => {}
        }
    }

    fn granted(&mut self, node: NodeId, created_by: OpTag, value: StoreValue) -> TenureChange {
        let elsewhere = self.present.iter().find(|at| (at.creator, at.value) == (created_by, value));
        let state = match elsewhere {
            Some(present) => present.state,
            None => {
                self.last_state += 1;
                self.last_state
            }
        };
        self.present.push(StoredName { node, creator: created_by, value, state });
        self.creators.push_back((value, created_by));
        if self.creators.len() > HISTORY_LIMIT {
            self.creators.pop_front();
        }

        granted(node, created_by, self.lock, Mode::Exclusive, None, None)
    }

    fn creator_of(&self, value: StoreValue) -> Option<OpTag> {
        self.creators.iter().rev().find(|(made, _)| *made == value).map(|(_, creator)| *creator)
    }
}

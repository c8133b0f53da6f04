//! Derives tenures from what happened to the keys of each node.

use crate::redis::{Keys, RedisProjection};
use fencepost_model::{NodeId, OpTag, ProcessId, ProcessRole, Roster, StoreEvent};
use fencepost_sim::{Projection, TenureChange, WallClocks};

/// Treats each node's key as that node's grant, and keys with the same value as one tenure. Each attempt has
/// its own value, so leftover keys never count towards the next attempt's majority.
pub(super) struct RedlockProjection {
    nodes: Vec<(NodeId, RedisProjection)>,
}

impl RedlockProjection {
    pub fn new(roster: &Roster, keys: Keys) -> RedlockProjection {
        let processes = (0..).map(ProcessId).zip(&roster.processes);
        let servers = processes.filter(|(_, process)| process.role == ProcessRole::Server);
        RedlockProjection {
            nodes: servers.map(|(node, _)| (node, RedisProjection::of_keys(roster, keys))).collect(),
        }
    }
}

impl Projection for RedlockProjection {
    fn project(&mut self, event: &StoreEvent, wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        let StoreEvent::Row { node, .. } = event else { return };
        if let Some((_, projection)) = self.nodes.iter_mut().find(|(id, _)| id == node) {
            projection.project(event, wall, changes);
        }
    }

    fn state(&self, node: NodeId, created_by: OpTag) -> u64 {
        let at_node = self.nodes.iter().find(|(id, _)| *id == node);
        at_node.and_then(|(_, projection)| projection.value_of(created_by)).unwrap_or_default()
    }
}

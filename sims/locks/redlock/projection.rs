//! Derives tenures from what happened to the keys of each node.

use crate::redis::{Keys, RedisProjection};
use crate::redis_failover::FailoverProjection;
use fencepost_model::{NodeId, OpTag, ProcessId, ProcessRole, Roster, StoreEvent, StoreValue};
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

/// Like [`RedlockProjection`], for nodes with replicas. Each node has the grants of its current primary.
pub(super) struct ReplicatedProjection {
    nodes: Vec<(Vec<ProcessId>, FailoverProjection)>,
}

impl ReplicatedProjection {
    /// `nodes` has the processes of each node, beginning with its primary.
    pub fn new(nodes: Vec<Vec<ProcessId>>, roster: &Roster, keys: Keys) -> ReplicatedProjection {
        let watch = |group: Vec<ProcessId>| {
            let projection = FailoverProjection::of_primary(group[0]).watching(roster, keys);
            (group, projection)
        };
        ReplicatedProjection { nodes: nodes.into_iter().map(watch).collect() }
    }
}

impl Projection for ReplicatedProjection {
    fn project(&mut self, event: &StoreEvent, wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        let (StoreEvent::Row { node, .. }
        | StoreEvent::Answered { node, .. }
        | StoreEvent::Promoted { node }
        | StoreEvent::Demoted { node, .. }
        | StoreEvent::NodeUp { node, .. }
        | StoreEvent::NodeDown { node, .. }
        | StoreEvent::Log { node, .. }
        | StoreEvent::Invariant { node, .. }) = event;
        if let Some((_, projection)) = self.nodes.iter_mut().find(|(group, _)| group.contains(node)) {
            projection.project(event, wall, changes);
        }
    }

    fn state(&self, node: NodeId, created_by: OpTag) -> u64 {
        let of_node = self.nodes.iter().find(|(group, _)| group.contains(&node));
        match of_node.and_then(|(_, projection)| projection.value_of(node, created_by)) {
            Some(StoreValue::Opaque(bits)) => bits,
            Some(StoreValue::Integer(number)) => number as u64,
            None => 0,
        }
    }
}

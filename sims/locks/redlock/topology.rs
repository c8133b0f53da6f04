//! The servers of Redlock. Each node is one server, or a primary with its own replicas and monitors.

use super::RedlockSettings;
use crate::redis_failover::{PromotedBy, ReplicaSettings};
use fencepost_model::{MachineSpec, Plan, ProcessId, Settings};

/// The replication settings of each node; `None` if the nodes have no replicas.
pub(super) fn replication(settings: &Settings) -> Option<ReplicaSettings> {
    (settings.parse_cached(RedlockSettings::of).replicas > 0).then(|| ReplicaSettings::of(settings))
}

/// The machines, node by node: the primary, its replicas, and then whatever promotes one of them.
pub(super) fn machines(settings: &Settings) -> Vec<MachineSpec> {
    let primaries = MachineSpec::numbered("node", "node", RedlockSettings::of(settings).nodes);
    let Some(replication) = replication(settings) else { return primaries };
    let of_node = |primary: MachineSpec| {
        let numbered = |role, count| MachineSpec::numbered(&format!("{}-{role}", primary.name), role, count);
        let monitors = match replication.promotion {
            PromotedBy::Sentinel => numbered("sentinel", 3),
            PromotedBy::Managed => numbered("manager", 1),
        };
        [vec![primary.clone()], numbered("replica", replication.replicas as u64), monitors].concat()
    };
    primaries.into_iter().flat_map(of_node).collect()
}

/// The processes of each node, in the order of [`machines`].
pub(super) fn nodes(plan: &Plan) -> Vec<Vec<ProcessId>> {
    let settings = &plan.variant.settings;
    let processes = crate::redis_failover::processes_of(plan, &machines(settings));
    let size = processes.len() / RedlockSettings::of_plan(plan).nodes as usize;
    processes.chunks(size).map(<[ProcessId]>::to_vec).collect()
}

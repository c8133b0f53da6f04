//! Runs Redlock in the simulator.

use super::projection::{RedlockProjection, ReplicatedProjection};
use super::{DESCRIPTOR, RedlockDefect, RedlockLock, RedlockSettings, settings, topology};
use crate::ExternalSystem;
use crate::redis::Keys;
use crate::redis_failover::group_member;
use crate::shared::system_parts::{SystemParts, Systems, with_deployed_nodes};
use crate::stores::kv::failover::SimFailoverKeyValue;
use crate::stores::kv::{KvDefects, KvServer, SimKeyValue};
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::{Plan, Roster};
use fencepost_sim::{ClientContext, Projection, Server, SimEnv};
use std::rc::Rc;

pub(crate) const SYSTEMS: Systems = &[shipped];

/// Sets up your own lock to run on independent simulated Redis nodes. `make` builds the lock's code for one
/// client process, with one port for each node.
///
/// Your lock has the settings of the built-in lock, except those for replicas. It is held to the same claims,
/// unless you state others with `SimSystem::with_descriptor`.
pub fn system<L: Lock>(
    make: impl Fn(SimEnv, Vec<SimKeyValue>, RedlockSettings) -> L + Send + Sync + 'static,
) -> ExternalSystem {
    let lock = move |client: ClientContext| on_plain_nodes(client, &make);
    let is_of_replicas =
        |name: &str| name == "replicas" || settings::OF_REPLICAS.iter().any(|it| it.name == name);
    let system = shipped().with_own_lock("your own lock on independent Redis nodes", lock);
    system.on_redis(projection).keeping(|name| !is_of_replicas(name))
}

/// The built-in lock, whose defects scenarios can switch on.
pub fn shipped() -> SystemParts {
    SystemParts {
        descriptor: DESCRIPTOR,
        server,
        lock: |client| match failover_ports(&client) {
            Some(ports) => lock(&client, ports, RedlockLock::new),
            None => on_plain_nodes(client, RedlockLock::new),
        },
        projection: |plan, roster| projection(plan, roster, Keys::SHIPPED),
        properties: Vec::new,
        unused_settings: settings::unused,
        is_self_contained: true,
    }
}

/// One of the independent servers.
#[doc(hidden)]
pub fn node(plan: &Plan) -> KvServer {
    let settings = RedlockSettings::of_plan(plan);
    let defects =
        KvDefects { keeps_torn_tail: settings.has(RedlockDefect::TornTailKept), ..KvDefects::default() };
    let node = KvServer::new(settings.persistence.of_server(), settings.eviction).with_defects(defects);
    match settings.silence() {
        Some(silence) => node.with_delayed_restarts(silence),
        None => node,
    }
}

fn server(plan: &Plan, index: usize) -> Box<dyn Server> {
    let node = node(plan);
    let Some(replication) = topology::replication(&plan.variant.settings) else { return Box::new(node) };
    let nodes = topology::nodes(plan);
    let size = nodes[0].len();
    group_member(&replication, &nodes[index / size], index % size, node)
}

fn on_plain_nodes<L: Lock>(
    client: ClientContext,
    make: impl Fn(SimEnv, Vec<SimKeyValue>, RedlockSettings) -> L,
) -> Rc<dyn AnyLock> {
    let client = with_deployed_nodes(client);
    let ports = client.servers.iter().map(|node| SimKeyValue::new(client.env.clone(), *node)).collect();
    lock(&client, ports, make)
}

/// A connection to the current primary of each node; `None` if the nodes have no replicas.
fn failover_ports(client: &ClientContext) -> Option<Vec<SimFailoverKeyValue>> {
    let servers = topology::replication(&client.plan.variant.settings)?.servers();
    let port = |group: &Vec<_>| SimFailoverKeyValue::new(client.env.clone(), group[servers..].into(), None);
    Some(topology::nodes(&client.plan).iter().map(port).collect())
}

fn lock<P, L: Lock>(
    client: &ClientContext,
    ports: Vec<P>,
    make: impl Fn(SimEnv, Vec<P>, RedlockSettings) -> L,
) -> Rc<dyn AnyLock> {
    let settings = RedlockSettings::of_plan(&client.plan);
    let lock = ErasedLock::boxed(make(client.env.clone(), ports, settings.clone()));
    settings.with_renewal(client.env.clone(), lock)
}

/// Reads the grants from the keys of the servers.
#[doc(hidden)]
pub fn projection(plan: &Plan, roster: &Roster, keys: Keys) -> Box<dyn Projection> {
    if RedlockSettings::of_plan(plan).replicas > 0 {
        return Box::new(ReplicatedProjection::new(topology::nodes(plan), roster, keys));
    }
    Box::new(RedlockProjection::new(roster, keys))
}

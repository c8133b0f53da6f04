//! Runs the lock on a Redis with replicas in the simulator.

use super::{DESCRIPTOR, FailoverProjection, FailoverSettings, PromotedBy, ReplicaSettings, unused};
use crate::ExternalSystem;
use crate::redis::{Keys, RedisLock, RedisSettings};
use crate::shared::system_parts::{SystemParts, Systems};
use crate::stores::kv::KvServer;
use crate::stores::kv::failover::{FailoverManager, Sentinel, SimFailoverKeyValue};
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::{MachineSpec, Plan, ProcessId, Roster};
use fencepost_sim::{ClientContext, Projection, Server, SimEnv};
use std::rc::Rc;

pub(crate) const SYSTEMS: Systems = &[shipped];

/// Sets up your own lock to run on a simulated Redis with replicas. `make` builds the lock's code for one
/// client process, as for one Redis: the lock does not see that its primary changes.
///
/// Your lock has the basic settings of the built-in lock: see [`ExternalSystem::with_settings`]. It is held to
/// the same claims, unless you state others with `SimSystem::with_descriptor`.
pub fn system<L: Lock>(
    make: impl Fn(SimEnv, SimFailoverKeyValue, RedisSettings) -> L + Send + Sync + 'static,
) -> ExternalSystem {
    let lock = move |client| lock(client, &make);
    shipped()
        .with_own_lock("your own lock on a Redis with replicas", lock)
        .on_redis(projection)
        .with_basic_settings()
}

/// Returns what the simulator needs to run the built-in lock on a Redis with replicas.
pub fn shipped() -> SystemParts {
    SystemParts {
        descriptor: DESCRIPTOR,
        server,
        lock: |client| lock(client, RedisLock::new),
        projection: |plan, roster| projection(plan, roster, Keys::SHIPPED),
        properties: Vec::new,
        unused_settings: |settings| unused(settings).list(),
        is_self_contained: true,
    }
}

fn server(plan: &Plan, index: usize) -> Box<dyn Server> {
    let settings = FailoverSettings::of_plan(plan);
    let store = KvServer::new(settings.redis.persistence, settings.redis.eviction);
    group_member(&settings.replicas, &processes(plan), index, store)
}

/// Creates the process at `index` of `group`: the primary, its replicas, and then their monitors. The primary
/// and each replica is made from `store`.
pub(crate) fn group_member(
    settings: &ReplicaSettings,
    group: &[ProcessId],
    index: usize,
    store: KvServer,
) -> Box<dyn Server> {
    let (servers, monitors) = group.split_at(settings.servers());
    if let Some(index) = index.checked_sub(servers.len()) {
        return match settings.promotion {
            PromotedBy::Managed => Box::new(FailoverManager::new(settings.failover_times(), servers)),
            PromotedBy::Sentinel => {
                let others: Vec<_> = monitors.iter().filter(|it| **it != monitors[index]).copied().collect();
                Box::new(Sentinel::new(settings.sentinel(), servers, &others))
            }
        };
    }
    let follows = (index > 0).then_some(servers[0]);
    let store = store.waiting_if_alone(settings.wait_if_alone);
    Box::new(store.with_replication(follows, settings.backlog, settings.fence_epoch))
}

fn lock<L: Lock>(
    client: ClientContext,
    make: impl Fn(SimEnv, SimFailoverKeyValue, RedisSettings) -> L,
) -> Rc<dyn AnyLock> {
    let (store, settings) = (connect(&client), FailoverSettings::of_plan(&client.plan));
    ErasedLock::boxed(make(client.env, store, settings.redis))
}

fn projection(plan: &Plan, roster: &Roster, keys: Keys) -> Box<dyn Projection> {
    Box::new(FailoverProjection::new(plan).watching(roster, keys))
}

/// Creates a client's connection to whichever server is the primary.
pub(crate) fn connect(client: &ClientContext) -> SimFailoverKeyValue {
    let replicas = FailoverSettings::of_plan(&client.plan).replicas;
    let monitors = client.servers[replicas.servers()..].into();
    let fixed = client.env.deployed_servers().map(|servers| servers[0]);
    SimFailoverKeyValue::at(fixed, client.env.clone(), monitors, replicas.required_copies())
}

/// The system's processes, in the order of `Descriptor::machines`.
pub(super) fn processes(plan: &Plan) -> Vec<ProcessId> {
    processes_of(plan, &(DESCRIPTOR.machines)(&plan.variant.settings))
}

/// The process on each of these machines.
pub(crate) fn processes_of(plan: &Plan, machines: &[MachineSpec]) -> Vec<ProcessId> {
    let place = |name: &str| plan.machines.iter().position(|machine| machine.name == name);
    let places = machines.iter().map(|machine| place(&machine.name));
    places.map(|place| ProcessId(place.expect("every machine is in the plan") as u32)).collect()
}

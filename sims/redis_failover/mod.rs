//! The lock of [`redis`](crate::redis) on a primary with replicas. The key, scripts, extension and
//! watchdog are the same, but the store may replace its primary by a replica.

mod claims;
mod descriptor;
mod projection;
mod settings;
mod tolerance;

pub use descriptor::DESCRIPTOR;
pub use settings::{FailoverSettings, PromotedBy, Promotion, ReplicaSettings};

use crate::external;
use crate::redis::{Keys, RedisLock, RedisSettings};
use crate::stores::kv::KvServer;
use crate::stores::kv::failover::{FailoverManager, Sentinel, SimFailoverKeyValue};
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::{Cast, Descriptor, Plan, ProcessId};
use fencepost_sim::{ClientContext, Projection, Server, SimEnv, SimSystem};
pub(crate) use projection::FailoverProjection;
use std::rc::Rc;

/// Sets up your own lock to run on a simulated Redis with replicas. `make` builds the lock's code for one
/// client process, as for one Redis: the lock does not see that its primary changes.
///
/// Your lock has the basic settings of the built-in lock: see [`RedisFailover::with_settings`]. It is held to
/// the same claims, unless you state others with [`SimSystem::with_descriptor`].
pub fn system<L, F>(make: F) -> RedisFailover<F>
where
    L: Lock,
    F: Fn(SimEnv, SimFailoverKeyValue, RedisSettings) -> L + Send + Sync,
{
    RedisFailover {
        make,
        descriptor: external::redis_descriptor(
            DESCRIPTOR,
            "your own lock on a Redis with replicas",
            RedisSettings::SPECS,
        ),
        keys: Keys::SHIPPED,
    }
}

/// The built-in lock.
pub fn shipped() -> impl SimSystem {
    RedisFailover { make: RedisLock::new, descriptor: DESCRIPTOR, keys: Keys::SHIPPED }
}

/// A lock on a simulated Redis with replicas.
pub struct RedisFailover<F> {
    make: F,
    descriptor: Descriptor,
    keys: Keys,
}

impl<F> RedisFailover<F> {
    /// Sets the names of the lock's keys, if they differ from those of the built-in locks: see
    /// [`Redis::keyed`](crate::redis::Redis::keyed).
    #[must_use]
    pub fn keyed(self, keys: Keys) -> RedisFailover<F> {
        RedisFailover { keys, ..self }
    }

    /// Declares which further settings of the built-in lock your lock supports. Without this, it has only the
    /// lease, its reserve and drift allowance, the time-out of commands, and the pauses between attempts.
    ///
    /// A lock with the setting `fencing` issues tokens if that is on, one with `renew` renews in the
    /// background, and so on: `fencepost explain redis-failover` lists them.
    ///
    /// # Panics
    ///
    /// Panics if the built-in lock has no such setting.
    #[must_use]
    #[track_caller]
    pub fn with_settings(self, names: &[&str]) -> RedisFailover<F> {
        RedisFailover { descriptor: external::add_settings(self.descriptor, &DESCRIPTOR, names), ..self }
    }
}

impl<L, F> SimSystem for RedisFailover<F>
where
    L: Lock,
    F: Fn(SimEnv, SimFailoverKeyValue, RedisSettings) -> L + Send + Sync,
{
    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        let settings = FailoverSettings::of_plan(plan);
        let machines = processes_of(plan);
        let (servers, guides) = machines.split_at(settings.replicas.servers());
        if let Some(index) = index.checked_sub(servers.len()) {
            return match settings.replicas.promotion() {
                Promotion::Managed(times) => Box::new(FailoverManager::new(times, servers)),
                Promotion::Sentinel(times) => {
                    let others: Vec<_> = guides.iter().filter(|it| **it != guides[index]).copied().collect();
                    Box::new(Sentinel::new(times, servers, &others))
                }
            };
        }
        let follows = (index > 0).then_some(servers[0]);
        let server = KvServer::new(settings.redis.persistence, settings.redis.eviction);
        Box::new(server.with_replication(follows, settings.replicas.backlog, settings.replicas.fence_epoch))
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let (store, settings) = (connect(&client), FailoverSettings::of_plan(&client.plan));
        ErasedLock::boxed((self.make)(client.env, store, settings.redis))
    }

    fn projection(&self, plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Box::new(FailoverProjection::new(plan).watching(cast, self.keys))
    }

    fn is_self_contained(&self) -> bool {
        external::is_shipped(&self.descriptor, &DESCRIPTOR)
    }
}

/// Creates a client's connection to whichever server is the primary.
pub(crate) fn connect(client: &ClientContext) -> SimFailoverKeyValue {
    let replicas = FailoverSettings::of_plan(&client.plan).replicas;
    let guides = client.servers[replicas.servers()..].into();
    SimFailoverKeyValue::new(client.env.clone(), guides, replicas.required_copies())
}

/// The system's processes, in the order of [`Descriptor::machines`].
fn processes_of(plan: &Plan) -> Vec<ProcessId> {
    let machines = (DESCRIPTOR.machines)(&plan.variant.settings);
    let place = |name: &str| plan.machines.iter().position(|machine| machine.name == name);
    let places = machines.iter().map(|machine| place(&machine.name));
    places.map(|place| ProcessId(place.expect("every machine is in the plan") as u32)).collect()
}

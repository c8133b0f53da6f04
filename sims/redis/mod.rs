//! The lock on a single Redis: `SET key random NX PX ttl`, released and extended by scripts that compare the
//! random value.

pub(crate) mod claims;
mod commands;
mod defective;
mod defects;
mod descriptor;
mod keys;
mod lock;
pub(crate) mod projection;
mod recipes;
mod reentry;
mod retry;
mod settings;
pub(crate) mod tolerance;
mod waiting;
mod watchdog;

pub use defects::RedisDefect;
pub use descriptor::DESCRIPTOR;
pub(crate) use descriptor::libraries;
pub use keys::Keys;
pub use lock::{RedisLock, RedisProof};
pub(crate) use projection::RedisProjection;
pub(crate) use settings::unused;
pub use settings::{FailedRenewal, RedisSettings, WaitBy};

use crate::ExternalSystem;
use crate::stores::kv::{KvServer, SimKeyValue};
use crate::system_parts::{SystemParts, Systems};
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::{Plan, Roster};
use fencepost_sim::{ClientContext, Projection, Server, SimEnv};
use std::rc::Rc;

pub(crate) const SYSTEMS: Systems = &[shipped, recipes::semaphore, recipes::read_write];

/// Sets up your own lock to run on one simulated Redis. `make` builds the lock's code for one client process:
/// a type that implements [`Lock`] on [`KeyValue`](crate::stores::kv::KeyValue). A closure
/// `|env, store, settings| …` is enough.
///
/// Your lock has the basic settings of the built-in lock: see [`ExternalSystem::with_settings`]. It is held to
/// the same claims, unless you state others with `SimSystem::with_descriptor`. Its grants are read from its
/// keys: see [`ExternalSystem::keyed`].
pub fn system<L: Lock>(
    make: impl Fn(SimEnv, SimKeyValue, RedisSettings) -> L + Send + Sync + 'static,
) -> ExternalSystem {
    let lock = move |client| lock(client, &make);
    shipped().with_own_lock("your own lock on one Redis", lock).on_redis(projection).with_basic_settings()
}

/// The built-in lock, whose defects scenarios can switch on.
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

fn server(plan: &Plan, _index: usize) -> Box<dyn Server> {
    let settings = RedisSettings::of_plan(plan);
    Box::new(KvServer::new(settings.persistence, settings.eviction))
}

fn lock<L: Lock>(
    client: ClientContext,
    make: impl Fn(SimEnv, SimKeyValue, RedisSettings) -> L,
) -> Rc<dyn AnyLock> {
    let settings = RedisSettings::of_plan(&client.plan);
    let store = SimKeyValue::new(client.env.clone(), client.servers[0]);
    ErasedLock::boxed(make(client.env, store, settings))
}

fn projection(plan: &Plan, roster: &Roster, keys: Keys) -> Box<dyn Projection> {
    let settings = RedisSettings::of_plan(plan);
    let agreed = settings.key_ttl().filter(|_| settings.has(RedisDefect::WallClockExpiry));
    Box::new(RedisProjection::with_agreed_lease(roster, keys, agreed))
}

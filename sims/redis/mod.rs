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
pub(crate) mod recipes;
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
pub use settings::{FailedRenewal, RedisSettings, WaitBy};

use crate::external;
use crate::stores::kv::{KvServer, SimKeyValue};
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::{Cast, Descriptor, Plan};
use fencepost_sim::{ClientContext, Projection, Server, SimEnv, SimSystem};
use std::rc::Rc;

/// Sets up your own lock to run on one simulated Redis. `make` builds the lock's code for one client process:
/// a type that implements [`Lock`] on [`KeyValue`](crate::stores::kv::KeyValue). A closure
/// `|env, store, settings| …` is enough.
///
/// Your lock has the basic settings of the built-in lock: see [`Redis::with_settings`]. It is held to the
/// same claims, unless you state others with [`SimSystem::with_descriptor`]. Its grants are read from its
/// keys: see [`Redis::keyed`].
pub fn system<L, F>(make: F) -> Redis<F>
where
    L: Lock,
    F: Fn(SimEnv, SimKeyValue, RedisSettings) -> L + Send + Sync,
{
    Redis {
        make,
        descriptor: external::redis_descriptor(
            DESCRIPTOR,
            "your own lock on one Redis",
            RedisSettings::SPECS,
        ),
        keys: Keys::SHIPPED,
    }
}

/// The built-in lock, whose defects scenarios can switch on.
pub fn shipped() -> impl SimSystem {
    Redis { make: RedisLock::new, descriptor: DESCRIPTOR, keys: Keys::SHIPPED }
}

/// A lock on one simulated Redis.
pub struct Redis<F> {
    make: F,
    descriptor: Descriptor,
    keys: Keys,
}

impl<F> Redis<F> {
    /// Sets the names of the lock's keys, if they differ from those of the built-in lock.
    ///
    /// A key that exists is a promise to the client that set it, for as long as the key lives. A
    /// new value in the key is a promise to the client that wrote it. A lock that keeps its state
    /// in another way (several keys, a list of waiters, a counter of permits) needs its own
    /// projection: see [`SimSystem::with_projection`].
    #[must_use]
    pub fn keyed(self, keys: Keys) -> Redis<F> {
        Redis { keys, ..self }
    }

    /// Declares which further settings of the built-in lock your lock supports. Without this, it has only the
    /// lease, its reserve and drift allowance, the time-out of commands, the pauses between attempts, and
    /// `max-hold`, which limits any renewal.
    ///
    /// A lock with the setting `fencing` issues tokens if that is on, one with `renew` renews in the
    /// background, and so on: `fencepost explain redis` lists them.
    ///
    /// # Panics
    ///
    /// Panics if the built-in lock has no such setting.
    #[must_use]
    #[track_caller]
    pub fn with_settings(self, names: &[&str]) -> Redis<F> {
        Redis { descriptor: external::add_settings(self.descriptor, &DESCRIPTOR, names), ..self }
    }
}

impl<L, F> SimSystem for Redis<F>
where
    L: Lock,
    F: Fn(SimEnv, SimKeyValue, RedisSettings) -> L + Send + Sync,
{
    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn server(&self, plan: &Plan, _index: usize) -> Box<dyn Server> {
        let settings = RedisSettings::of_plan(plan);
        Box::new(KvServer::new(settings.persistence, settings.eviction))
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let settings = RedisSettings::of_plan(&client.plan);
        let store = SimKeyValue::new(client.env.clone(), client.servers[0]);
        ErasedLock::boxed((self.make)(client.env, store, settings))
    }

    fn projection(&self, plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        let settings = RedisSettings::of_plan(plan);
        let agreed = settings.key_ttl().filter(|_| settings.has(RedisDefect::WallClockExpiry));
        Box::new(RedisProjection::with_agreed_lease(cast, self.keys, agreed))
    }

    fn is_self_contained(&self) -> bool {
        external::is_shipped(&self.descriptor, &DESCRIPTOR)
    }
}

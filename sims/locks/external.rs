//! Users' own locks that run on the built-in servers.

use crate::SystemParts;
use crate::redis::{Keys, RedisSettings};
use fencepost_check::Property;
use fencepost_lock::AnyLock;
use fencepost_model::{Descriptor, Plan, Roster, SettingSpec, UnusedSettings};
use fencepost_sim::{ClientContext, Projection, Server, SimSystem};
use std::rc::Rc;

/// The settings that every user-written Redis lock has: those of the server, and the basic client settings.
const BASIC: [&str; 9] = [
    "ttl",
    "max-hold",
    "reserve",
    "drift-allowance",
    "command-timeout",
    "retry-min",
    "retry-max",
    "persistence",
    "eviction",
];

type KeyProjection = fn(&Plan, &Roster, Keys) -> Box<dyn Projection>;

/// A user's own lock on the servers of a built-in lock.
pub struct ExternalSystem {
    shipped: SystemParts,
    descriptor: Descriptor,
    lock: Box<dyn Fn(ClientContext) -> Rc<dyn AnyLock> + Send + Sync>,
    keys: Keys,
    /// Creates the projection that derives grants from the lock's Redis keys; `None` if the store is not
    /// Redis.
    key_projection: Option<KeyProjection>,
}

impl SystemParts {
    /// Replaces the built-in client code with a user's lock. That lock has the same claims until its author
    /// states others. It has no defects, because those are part of the built-in algorithm.
    pub(crate) fn with_own_lock(
        self,
        about: &'static str,
        lock: impl Fn(ClientContext) -> Rc<dyn AnyLock> + Send + Sync + 'static,
    ) -> ExternalSystem {
        let (descriptor, lock) = (Descriptor { about, defects: &[], ..self.descriptor }, Box::new(lock));
        ExternalSystem { shipped: self, descriptor, lock, keys: Keys::SHIPPED, key_projection: None }
    }
}

impl ExternalSystem {
    pub(crate) fn on_redis(self, projection: KeyProjection) -> ExternalSystem {
        ExternalSystem { key_projection: Some(projection), ..self }
    }

    /// Drops the optional settings of the Redis client, because few locks support all its features.
    pub(crate) fn with_basic_settings(self) -> ExternalSystem {
        self.keeping(|name| BASIC.contains(&name) || !has(RedisSettings::SPECS, name))
    }

    pub(crate) fn keeping(mut self, is_kept: impl Fn(&str) -> bool) -> ExternalSystem {
        let all = self.shipped.descriptor.settings.iter().copied();
        // The leak is harmless, because a process builds only one small catalogue.
        self.descriptor.settings = Vec::from_iter(all.filter(|spec| is_kept(spec.name))).leak();
        self
    }

    /// Sets the names of the lock's keys, if they differ from those of the built-in lock.
    ///
    /// A key that exists is a promise to the client that set it, for as long as the key lives. A
    /// new value in the key is a promise to the client that wrote it. A lock that keeps its state
    /// in another way (several keys, a list of waiters, a counter of permits) needs its own
    /// projection: see [`SimSystem::with_projection`].
    #[must_use]
    pub fn keyed(self, keys: Keys) -> ExternalSystem {
        ExternalSystem { keys, ..self }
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
    pub fn with_settings(self, names: &[&str]) -> ExternalSystem {
        let (own, shipped) = (self.descriptor, self.shipped.descriptor);
        if let Some(unknown) = names.iter().find(|name| !has(shipped.settings, name)) {
            let known: Vec<&str> = shipped.settings.iter().map(|spec| spec.name).collect();
            panic!("`{}` has no setting `{unknown}`; its settings are: {}", shipped.name, known.join(", "));
        }
        self.keeping(|name| has(own.settings, name) || names.contains(&name))
    }
}

fn has(specs: &[SettingSpec], name: &str) -> bool {
    specs.iter().any(|spec| spec.name == name)
}

/// Keeps the default `false` for `is_self_contained`, because a user's lock may have state outside the
/// simulation, such as statics or Lua scripts.
impl SimSystem for ExternalSystem {
    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        self.shipped.server(plan, index)
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        (self.lock)(client)
    }

    fn properties(&self) -> Vec<Box<dyn Property>> {
        self.shipped.properties()
    }

    fn unused_settings(&self) -> UnusedSettings {
        self.shipped.unused_settings
    }

    fn projection(&self, plan: &Plan, roster: &Roster) -> Box<dyn Projection> {
        match self.key_projection {
            Some(of_keys) => of_keys(plan, roster, self.keys),
            None => self.shipped.projection(plan, roster),
        }
    }
}

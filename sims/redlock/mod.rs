//! Redlock: one key on each of N independent Redis nodes. A client that has a majority of them
//! holds the lock.

mod broadcast;
mod claims;
mod defects;
mod descriptor;
mod lock;
mod projection;
mod settings;
mod tolerance;
mod votes;

pub use defects::RedlockDefect;
pub use descriptor::DESCRIPTOR;
pub use lock::{RedlockLock, RedlockProof};
pub use settings::{NodePersistence, RedlockSettings, RequestOrder};

use crate::background_renewal::renewed_with_retries;
use crate::external;
use crate::redis::Keys;
use crate::stores::kv::{Eviction, KvServer, SimKeyValue};
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::{Cast, Descriptor, Plan};
use fencepost_sim::{ClientContext, Projection, Server, SimEnv, SimSystem};
use projection::RedlockProjection;
use std::rc::Rc;

/// Sets up your own lock to run on independent simulated Redis nodes. `make` builds the lock's code for one
/// client process, with one port for each node.
///
/// Your lock has the settings of the built-in lock and is held to its claims, unless you state others with
/// [`SimSystem::with_descriptor`].
pub fn system<L, F>(make: F) -> Redlock<F>
where
    L: Lock,
    F: Fn(SimEnv, Vec<SimKeyValue>, RedlockSettings) -> L + Send + Sync,
{
    Redlock {
        make,
        descriptor: external::descriptor(DESCRIPTOR, "your own lock on independent Redis nodes"),
        keys: Keys::SHIPPED,
    }
}

/// The built-in lock, whose defects scenarios can switch on.
pub fn shipped() -> impl SimSystem {
    Redlock { make: RedlockLock::new, descriptor: DESCRIPTOR, keys: Keys::SHIPPED }
}

/// A lock on independent simulated Redis nodes.
pub struct Redlock<F> {
    make: F,
    descriptor: Descriptor,
    keys: Keys,
}

impl<F> Redlock<F> {
    /// Sets the names of the lock's keys, if they differ from those of the built-in locks: see
    /// [`Redis::keyed`](crate::redis::Redis::keyed).
    #[must_use]
    pub fn keyed(self, keys: Keys) -> Redlock<F> {
        Redlock { keys, ..self }
    }
}

impl<L, F> SimSystem for Redlock<F>
where
    L: Lock,
    F: Fn(SimEnv, Vec<SimKeyValue>, RedlockSettings) -> L + Send + Sync,
{
    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn server(&self, plan: &Plan, _index: usize) -> Box<dyn Server> {
        let settings = RedlockSettings::of_plan(plan);
        let node = KvServer::new(settings.persistence.of_server(), Eviction::Never);
        Box::new(match settings.silence() {
            Some(silence) => node.with_delayed_restarts(silence),
            None => node,
        })
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let settings = RedlockSettings::of_plan(&client.plan);
        let ports = client.servers.iter().map(|node| SimKeyValue::new(client.env.clone(), *node)).collect();
        let (every, loss_notice, retries) = (settings.renew, settings.loss_notice, settings.retries());
        let lock = ErasedLock::boxed((self.make)(client.env.clone(), ports, settings));
        renewed_with_retries(lock, client.env, every, loss_notice, retries)
    }

    fn projection(&self, _plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Box::new(RedlockProjection::new(cast, self.keys))
    }

    fn is_self_contained(&self) -> bool {
        external::is_shipped(&self.descriptor, &DESCRIPTOR)
    }
}

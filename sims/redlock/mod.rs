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

use crate::ExternalSystem;
use crate::background_renewal::renewed;
use crate::redis::Keys;
use crate::stores::kv::{Eviction, KvServer, SimKeyValue};
use crate::system_parts::{SystemParts, Systems};
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::{Plan, Roster};
use fencepost_sim::{ClientContext, Projection, Server, SimEnv};
use projection::RedlockProjection;
use std::rc::Rc;

pub(crate) const SYSTEMS: Systems = &[shipped];

/// Sets up your own lock to run on independent simulated Redis nodes. `make` builds the lock's code for one
/// client process, with one port for each node.
///
/// Your lock has the settings of the built-in lock and is held to its claims, unless you state others with
/// `SimSystem::with_descriptor`.
pub fn system<L: Lock>(
    make: impl Fn(SimEnv, Vec<SimKeyValue>, RedlockSettings) -> L + Send + Sync + 'static,
) -> ExternalSystem {
    let lock = move |client| lock(client, &make);
    shipped().with_own_lock("your own lock on independent Redis nodes", lock).on_redis(projection)
}

/// The built-in lock, whose defects scenarios can switch on.
pub fn shipped() -> SystemParts {
    SystemParts {
        descriptor: DESCRIPTOR,
        server,
        lock: |client| lock(client, RedlockLock::new),
        projection: |plan, roster| projection(plan, roster, Keys::SHIPPED),
        properties: Vec::new,
        is_self_contained: true,
    }
}

fn server(plan: &Plan, _index: usize) -> Box<dyn Server> {
    let settings = RedlockSettings::of_plan(plan);
    let node = KvServer::new(settings.persistence.of_server(), Eviction::Never);
    Box::new(match settings.silence() {
        Some(silence) => node.with_delayed_restarts(silence),
        None => node,
    })
}

fn lock<L: Lock>(
    client: ClientContext,
    make: impl Fn(SimEnv, Vec<SimKeyValue>, RedlockSettings) -> L,
) -> Rc<dyn AnyLock> {
    let settings = RedlockSettings::of_plan(&client.plan);
    let ports = client.servers.iter().map(|node| SimKeyValue::new(client.env.clone(), *node)).collect();
    let (every, loss_notice, retries) = (settings.renew, settings.loss_notice, settings.retries());
    let lock = ErasedLock::boxed(make(client.env.clone(), ports, settings));
    renewed(lock, client.env, every, loss_notice, retries)
}

fn projection(_plan: &Plan, roster: &Roster, keys: Keys) -> Box<dyn Projection> {
    Box::new(RedlockProjection::new(roster, keys))
}

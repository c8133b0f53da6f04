//! A lock stored in a register that is replicated with Paxos. Every later client must see, and respect, what
//! an earlier majority has accepted.

mod claims;
mod defective;
mod defects;
mod descriptor;
mod lock;
mod observed_versions;
mod projection;
mod proposal;
mod round;
mod settings;
mod waiting;

pub use defects::QuorumDefect;
pub use descriptor::DESCRIPTOR;
pub use lock::{QuorumLock, QuorumProof};
pub use settings::QuorumSettings;

use crate::shared::background_renewal::renewed;
use crate::shared::system_parts::{SystemParts, Systems, with_deployed_nodes};
use crate::stores::register::{BallotCheck, RegisterServer, SimRegisters, SyncPolicy};
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::Plan;
use fencepost_sim::{ClientContext, Server, SimEnv, SimSystem};
use projection::QuorumProjection;
use settings::Durability;
use std::rc::Rc;

pub(crate) const SYSTEMS: Systems = &[shipped];

/// Sets up your own lock to run on simulated nodes with registers. `make` builds the lock's code for one
/// client process, written against [`Registers`](crate::stores::register::Registers).
///
/// Your lock has the settings of the built-in lock and is held to its claims, unless you state others with
/// [`SimSystem::with_descriptor`].
pub fn system<L: Lock>(
    make: impl Fn(SimEnv, Vec<SimRegisters>, QuorumSettings) -> L + Send + Sync + 'static,
) -> impl SimSystem {
    let lock = move |client| lock(client, &make);
    shipped().with_own_lock("your own lock on registers of which a majority decides", lock)
}

/// The built-in lock, whose defects scenarios can switch on.
pub fn shipped() -> SystemParts {
    SystemParts {
        descriptor: DESCRIPTOR,
        server,
        lock: shipped_lock,
        projection: |plan, roster| Box::new(QuorumProjection::new(roster, &QuorumSettings::of_plan(plan))),
        properties: Vec::new,
        unused_settings: crate::data_sheet::unused::with_background_renewal,
        is_self_contained: true,
    }
}

fn server(plan: &Plan, _index: usize) -> Box<dyn Server> {
    let settings = QuorumSettings::of_plan(plan);
    let durability = match settings.durability {
        Durability::Always if settings.has(QuorumDefect::AcceptedNotDurable) => SyncPolicy::PromisesOnly,
        Durability::Always => SyncPolicy::Always,
        Durability::None => SyncPolicy::None,
    };
    let ignored = settings.has(QuorumDefect::StaleBallotAccepted);
    let ballots = if ignored { BallotCheck::Ignored } else { BallotCheck::Enforced };
    let keeps_old_promise = settings.has(QuorumDefect::AcceptKeepsOldPromise);
    Box::new(RegisterServer::new(durability, ballots).keeping_old_promise(keeps_old_promise))
}

fn shipped_lock(client: ClientContext) -> Rc<dyn AnyLock> {
    let holder_backs_off = !client.plan.rules.exact_timers;
    lock(client, |env, nodes, settings| {
        let mut lock = QuorumLock::new(env, nodes, settings);
        lock.holder_backs_off = holder_backs_off;
        lock
    })
}

fn lock<L: Lock>(
    client: ClientContext,
    make: impl Fn(SimEnv, Vec<SimRegisters>, QuorumSettings) -> L,
) -> Rc<dyn AnyLock> {
    let client = with_deployed_nodes(client);
    let settings = QuorumSettings::of_plan(&client.plan);
    let node = |server: &_| SimRegisters::new(client.env.clone(), *server);
    let nodes = client.servers.iter().map(node).collect();
    let (every, loss_notice) = (settings.renew, settings.loss_notice);
    let lock = ErasedLock::boxed(make(client.env.clone(), nodes, settings));
    renewed(lock, client.env, every, loss_notice, None)
}

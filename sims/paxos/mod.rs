//! A lock stored in a register that is replicated with Paxos. Every later client must see, and respect, what
//! an earlier majority has accepted.

mod claims;
mod clean_up;
mod defective;
mod defects;
mod descriptor;
mod lock;
mod observed_versions;
mod projection;
mod proposal;
mod round;
mod settings;

pub use defects::PaxosDefect;
pub use descriptor::DESCRIPTOR;
pub use lock::{PaxosLock, PaxosProof};
pub use settings::PaxosSettings;

use crate::background_renewal::renewed;
use crate::external;
use crate::stores::register::{BallotCheck, RegisterServer, SimRegisters, SyncPolicy};
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::{Cast, Descriptor, Plan};
use fencepost_sim::{ClientContext, Projection, Server, SimEnv, SimSystem};
use projection::PaxosProjection;
use settings::Durability;
use std::rc::Rc;

/// Sets up your own lock to run on simulated nodes with registers. `make` builds the lock's code for one
/// client process, written against [`Registers`](crate::stores::register::Registers).
///
/// Your lock has the settings of the built-in lock and is held to its claims, unless you state others with
/// [`SimSystem::with_descriptor`].
pub fn system<L, F>(make: F) -> Paxos<F>
where
    L: Lock,
    F: Fn(SimEnv, Vec<SimRegisters>, PaxosSettings) -> L + Send + Sync,
{
    Paxos {
        make,
        descriptor: external::descriptor(
            DESCRIPTOR,
            "your own lock on registers of which a majority decides",
        ),
    }
}

/// The built-in lock, whose defects scenarios can switch on.
pub fn shipped() -> impl SimSystem {
    Paxos { make: PaxosLock::new, descriptor: DESCRIPTOR }
}

/// A lock on simulated nodes with registers.
pub struct Paxos<F> {
    make: F,
    descriptor: Descriptor,
}

impl<L, F> SimSystem for Paxos<F>
where
    L: Lock,
    F: Fn(SimEnv, Vec<SimRegisters>, PaxosSettings) -> L + Send + Sync,
{
    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn server(&self, plan: &Plan, _index: usize) -> Box<dyn Server> {
        let settings = PaxosSettings::of_plan(plan);
        let durability = match settings.durability {
            Durability::Always if settings.has(PaxosDefect::AcceptedNotDurable) => SyncPolicy::PromisesOnly,
            Durability::Always => SyncPolicy::Always,
            Durability::None => SyncPolicy::None,
        };
        let ignored = settings.has(PaxosDefect::StaleBallotAccepted);
        let ballots = if ignored { BallotCheck::Ignored } else { BallotCheck::Enforced };
        Box::new(RegisterServer::new(durability, ballots))
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let settings = PaxosSettings::of_plan(&client.plan);
        let node = |server: &_| SimRegisters::new(client.env.clone(), *server);
        let nodes = client.servers.iter().map(node).collect();
        let (every, loss_notice) = (settings.renew, settings.loss_notice);
        let lock = ErasedLock::boxed((self.make)(client.env.clone(), nodes, settings));
        renewed(lock, client.env, every, loss_notice)
    }

    fn projection(&self, plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Box::new(PaxosProjection::new(cast, &PaxosSettings::of_plan(plan)))
    }

    fn is_self_contained(&self) -> bool {
        external::is_shipped(&self.descriptor, &DESCRIPTOR)
    }
}

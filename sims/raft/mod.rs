//! The lock on a replicated log: the smallest state machine that is a lock, and the reference for
//! all other locks.

mod claims;
mod clean_up;
mod commands;
mod defects;
mod descriptor;
mod lock;
mod projection;
mod settings;
mod table;

pub use commands::{Deadline, HolderQuery, LockView, RaftCommand, RaftOutcome, TurnWatch};
pub use defects::RaftDefect;
pub use descriptor::DESCRIPTOR;
pub use lock::{RaftLock, RaftProof};
pub use settings::RaftSettings;
pub use table::LockTable;

use crate::background_renewal::renewed;
use crate::external;
use crate::stores::log::{LogServer, SimMembers, members_of, properties};
use fencepost_check::Property;
use fencepost_lock::{AnyLock, ErasedLock, Lock};
use fencepost_model::{Cast, Descriptor, Plan};
use fencepost_sim::{ClientContext, Projection, Server, SimEnv, SimSystem};
use projection::RaftProjection;
use std::rc::Rc;

/// Sets up your own lock to run on a simulated log. `make` builds the lock's code for one client process,
/// written against [`Members`](crate::stores::log::Members).
///
/// Your lock has the settings of the built-in lock and is held to its claims, unless you state others with
/// [`SimSystem::with_descriptor`].
pub fn system<L, F>(make: F) -> Raft<F>
where
    L: Lock,
    F: Fn(SimEnv, SimMembers, RaftSettings) -> L + Send + Sync,
{
    Raft {
        make,
        descriptor: external::descriptor(
            DESCRIPTOR,
            "a client of somebody's own for a lock table on a replicated log",
        ),
    }
}

/// The built-in lock, whose defects scenarios can switch on.
pub fn shipped() -> impl SimSystem {
    Raft { make: RaftLock::new, descriptor: DESCRIPTOR }
}

/// A lock on a simulated replicated log.
pub struct Raft<F> {
    make: F,
    descriptor: Descriptor,
}

impl<L, F> SimSystem for Raft<F>
where
    L: Lock,
    F: Fn(SimEnv, SimMembers, RaftSettings) -> L + Send + Sync,
{
    fn descriptor(&self) -> Descriptor {
        self.descriptor
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        let settings = RaftSettings::of_plan(plan);
        let machine = LockTable::new(Rc::new(settings.clone()));
        Box::new(LogServer::new(settings.log(), members_of(plan), index, machine))
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let members = SimMembers::new(client.env.clone(), client.servers.clone());
        let settings = RaftSettings::of_plan(&client.plan);
        let (every, loss_notice) = (settings.renew, settings.loss_notice);
        let lock = ErasedLock::boxed((self.make)(client.env.clone(), members, settings));
        renewed(lock, client.env, every, loss_notice)
    }

    fn properties(&self) -> Vec<Box<dyn Property>> {
        properties::all()
    }

    fn projection(&self, _plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Box::new(RaftProjection::new(cast))
    }
}

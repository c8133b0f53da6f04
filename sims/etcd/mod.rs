//! The mutex of etcd's client package `concurrency`: a key under a lease for each contender, in the
//! order of their create revisions.

mod claims;
mod commands;
mod defective;
mod defects;
mod descriptor;
mod lock;
pub(crate) mod read_write;
mod settings;
mod tolerance;

pub use defects::EtcdDefect;
pub use descriptor::DESCRIPTOR;
pub use lock::{EtcdLock, EtcdProof};
pub use settings::EtcdSettings;

use crate::external;
use crate::session::{SessionSettings, SessionSystem};
use crate::stores::etcd::EtcdKeyspace;
use crate::stores::log::{LogSettings, SimMembers};
use fencepost_lock::Lock;
use fencepost_model::Plan;
use fencepost_sim::{SimEnv, SimSystem};

/// Sets up your own lock to run on a simulated etcd. `make` builds the lock's code for one client process,
/// written against [`Members`](crate::stores::log::Members) of a [`EtcdKeyspace`].
///
/// Your lock has the settings of the built-in lock and is held to its claims, unless you state others with
/// [`SimSystem::with_descriptor`]. Its grants are read from the keys below `NAME/`: the one with the smallest
/// create revision holds the lock `NAME`.
pub fn system<L, F>(make: F) -> impl SimSystem
where
    L: Lock,
    F: Fn(SimEnv, SimMembers, EtcdSettings) -> L + Send + Sync,
{
    let descriptor = external::descriptor(DESCRIPTOR, "your own lock on etcd");
    SessionSystem::<EtcdKeyspace, EtcdSettings, F>::new(make, descriptor)
}

/// The built-in lock, whose defects scenarios can switch on.
pub fn shipped() -> impl SimSystem {
    SessionSystem::<EtcdKeyspace, EtcdSettings, _>::new(EtcdLock::new, DESCRIPTOR)
}

impl SessionSettings for EtcdSettings {
    fn of_plan(plan: &Plan) -> EtcdSettings {
        EtcdSettings::of_plan(plan)
    }

    fn log(&self) -> LogSettings {
        EtcdSettings::log(self)
    }
}

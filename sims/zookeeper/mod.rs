//! Curator's `InterProcessMutex` on ZooKeeper: an ephemeral sequential node for each contender, in the
//! order of their creation.

mod claims;
mod clean_up;
mod client;
mod contender;
mod defects;
mod descriptor;
mod lock;
pub(crate) mod recipes;
mod settings;
mod tolerance;

pub use defects::ZooKeeperDefect;
pub use descriptor::DESCRIPTOR;
pub use lock::{ZooKeeperLock, ZooKeeperProof};
pub use settings::ZooKeeperSettings;
pub(crate) use settings::ping_interval;

use crate::external;
use crate::session::{SessionSettings, SessionSystem};
use crate::stores::log::{LogSettings, SimMembers};
use crate::stores::zookeeper::Tree;
use fencepost_lock::Lock;
use fencepost_model::Plan;
use fencepost_sim::{SimEnv, SimSystem};

/// Sets up your own lock to run on a simulated ZooKeeper. `make` builds the lock's code for one client
/// process, written against [`Members`](crate::stores::log::Members) of a [`Tree`].
///
/// Your lock has the settings of the built-in lock and is held to its claims, unless you state others with
/// [`SimSystem::with_descriptor`]. Its grants are read from the nodes below `NAME/`: the one that was created
/// first holds the lock `NAME`.
pub fn system<L, F>(make: F) -> impl SimSystem
where
    L: Lock,
    F: Fn(SimEnv, SimMembers, ZooKeeperSettings) -> L + Send + Sync,
{
    let descriptor = external::descriptor(DESCRIPTOR, "your own lock on ZooKeeper");
    SessionSystem::<Tree, ZooKeeperSettings, F>::new(make, descriptor)
}

/// The built-in lock, whose defects scenarios can switch on.
pub fn shipped() -> impl SimSystem {
    SessionSystem::<Tree, ZooKeeperSettings, _>::new(ZooKeeperLock::new, DESCRIPTOR)
}

impl SessionSettings for ZooKeeperSettings {
    fn of_plan(plan: &Plan) -> ZooKeeperSettings {
        ZooKeeperSettings::of_plan(plan)
    }

    fn log(&self) -> LogSettings {
        ZooKeeperSettings::log(self)
    }
}

//! The lock of Consul's Go client: a key that a session locks, and a delay before the next session gets it.

mod claims;
mod commands;
mod defects;
mod descriptor;
mod lock;
mod monitor;
pub(crate) mod semaphore;
mod settings;
mod tolerance;

pub use defects::ConsulDefect;
pub use descriptor::DESCRIPTOR;
pub use lock::{ConsulLock, ConsulProof};
pub use settings::ConsulSettings;

use crate::external;
use crate::session::{SessionSettings, SessionSystem};
use crate::stores::consul::ConsulState;
use crate::stores::log::{LogSettings, SimMembers};
use fencepost_lock::Lock;
use fencepost_model::Plan;
use fencepost_sim::{SimEnv, SimSystem};

/// Sets up your own lock to run on a simulated Consul. `make` builds the lock's code for one client process,
/// written against [`Members`](crate::stores::log::Members) of [`ConsulState`].
///
/// Your lock has the settings of the built-in lock and is held to its claims, unless you state others with
/// [`SimSystem::with_descriptor`]. Its grants are read from the session that has locked the key `NAME`.
pub fn system<L, F>(make: F) -> impl SimSystem
where
    L: Lock,
    F: Fn(SimEnv, SimMembers, ConsulSettings) -> L + Send + Sync,
{
    let descriptor = external::descriptor(DESCRIPTOR, "your own lock on Consul");
    SessionSystem::<ConsulState, ConsulSettings, F>::new(make, descriptor)
}

/// The built-in lock, whose defects scenarios can switch on.
pub fn shipped() -> impl SimSystem {
    SessionSystem::<ConsulState, ConsulSettings, _>::new(ConsulLock::new, DESCRIPTOR)
}

impl SessionSettings for ConsulSettings {
    fn of_plan(plan: &Plan) -> ConsulSettings {
        ConsulSettings::of_plan(plan)
    }

    fn log(&self) -> LogSettings {
        ConsulSettings::log(self)
    }
}

//! The lock on a replicated log: the smallest state machine that is a lock, and the reference for
//! all other locks.

mod claims;
mod commands;
mod defective;
mod defects;
mod descriptor;
mod lock;
mod own_state;
mod projection;
mod reentry;
mod settings;
mod table;

pub use commands::{Deadline, HolderQuery, LockView, RaftCommand, RaftOutcome, TurnWatch};
pub use defects::RaftDefect;
pub use descriptor::DESCRIPTOR;
pub use lock::{RaftLock, RaftProof};
pub use own_state::{RaftLog, ReplicatedState, service};
pub use settings::RaftSettings;
pub use table::LockTable;

use crate::shared::background_renewal::renewed;
use crate::shared::system_parts::{SystemParts, Systems};
use crate::stores::log::{LogServer, ProtocolDefects, SimMembers, connect};
use fencepost_lock::{AnyLock, Lock};
use fencepost_model::Plan;
use fencepost_sim::{ClientContext, Server, SimEnv, SimSystem};
use projection::RaftProjection;
use std::rc::Rc;

pub(crate) const SYSTEMS: Systems = &[shipped];

/// Sets up your own lock to run on a simulated log. `make` builds the lock's code for one client process,
/// written against [`Members`](crate::stores::log::Members).
///
/// Your lock has the settings of the built-in lock and is held to its claims, unless you state others with
/// [`SimSystem::with_descriptor`].
pub fn system<L: Lock>(
    make: impl Fn(SimEnv, SimMembers, RaftSettings) -> L + Send + Sync + 'static,
) -> impl SimSystem {
    let lock = move |client| lock(client, &make);
    shipped().with_own_lock("your own client for a lock table on a replicated log", lock)
}

/// The built-in lock, whose defects scenarios can switch on.
pub fn shipped() -> SystemParts {
    SystemParts {
        projection: |_, roster| Box::new(RaftProjection::new(roster)),
        unused_settings: settings::unused,
        ..SystemParts::on_a_log(DESCRIPTOR, server, |client| lock(client, RaftLock::new))
    }
}

fn server(plan: &Plan, index: usize) -> Box<dyn Server> {
    let settings = RaftSettings::of_plan(plan);
    let machine = LockTable::new(Rc::new(settings.clone()));
    let defects = ProtocolDefects {
        commits_unmatched: settings.has(RaftDefect::CommitsUnmatchedEntries),
        counts_stale_votes: settings.has(RaftDefect::StaleVoteCounted),
        reads_early: settings.has(RaftDefect::NewLeaderReadsEarly),
        removes_at_once: settings.has(RaftDefect::RemovalNotCommitted),
        forgets_members: settings.has(RaftDefect::MembersFromConfig),
        joiner_counts_itself: settings.has(RaftDefect::JoinerFoundsCluster),
    };
    LogServer::with_defects(settings.log(), plan, index, machine, defects)
}

fn lock<L: Lock>(
    client: ClientContext,
    make: impl Fn(SimEnv, SimMembers, RaftSettings) -> L,
) -> Rc<dyn AnyLock> {
    let RaftSettings { renew, loss_notice, .. } = RaftSettings::of_plan(&client.plan);
    let lock = connect(client.clone(), RaftSettings::of_plan, make);
    renewed(lock, client.env, renew, loss_notice, None)
}

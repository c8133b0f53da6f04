//! The leader election of Kubernetes' `client-go`: a `Lease` object that its holder updates again and
//! again, and that others take over when they have not seen an update for some time.

mod candidate;
mod claims;
mod defects;
mod descriptor;
mod lock;
mod settings;
mod tolerance;

pub use defects::KubernetesDefect;
pub use descriptor::DESCRIPTOR;
pub use lock::{KubernetesLock, LeaderProof};
pub use settings::KubernetesSettings;

use crate::holder_rows::HolderRows;
use crate::stores::kubernetes::LeaseObjects;
use crate::stores::log::{LogServer, SimMembers, members_of, properties};
use crate::system_parts::SystemParts;
use fencepost_lock::ErasedLock;
use fencepost_sim::SimSystem;

/// The leader election on a simulated cluster.
pub fn shipped() -> impl SimSystem {
    SystemParts {
        descriptor: DESCRIPTOR,
        server: |plan, index| {
            let log = KubernetesSettings::of_plan(plan).log();
            Box::new(LogServer::new(log, members_of(plan), index, LeaseObjects::default()))
        },
        lock: |client| {
            let members = SimMembers::new(client.env.clone(), client.servers.clone());
            ErasedLock::boxed(KubernetesLock::new(
                client.env,
                members,
                KubernetesSettings::of_plan(&client.plan),
            ))
        },
        projection: |plan, cast| {
            Box::new(HolderRows::on_a_log(cast, KubernetesSettings::of_plan(plan).renew_deadline))
        },
        properties: properties::all,
        is_self_contained: false,
    }
}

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
use fencepost_check::Property;
use fencepost_lock::{AnyLock, ErasedLock};
use fencepost_model::{Cast, Descriptor, Plan};
use fencepost_sim::{ClientContext, Projection, Server, SimSystem};
use std::rc::Rc;

/// The leader election on a simulated cluster.
pub struct Kubernetes;

impl SimSystem for Kubernetes {
    fn descriptor(&self) -> Descriptor {
        DESCRIPTOR
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        let log = KubernetesSettings::of_plan(plan).log();
        Box::new(LogServer::new(log, members_of(plan), index, LeaseObjects::default()))
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let members = SimMembers::new(client.env.clone(), client.servers.clone());
        ErasedLock::boxed(KubernetesLock::new(client.env, members, KubernetesSettings::of_plan(&client.plan)))
    }

    fn properties(&self) -> Vec<Box<dyn Property>> {
        properties::all()
    }

    fn projection(&self, plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Box::new(HolderRows::on_a_log(cast, KubernetesSettings::of_plan(plan).renew_deadline))
    }
}

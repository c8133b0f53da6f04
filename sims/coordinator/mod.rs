//! A central coordinator: one durable server with compare-and-swap, which ends leases by its own clock.

mod claims;
mod defects;
mod descriptor;
mod lock;
mod settings;
mod tolerance;

pub use defects::CoordinatorDefect;
pub use descriptor::DESCRIPTOR;
pub use settings::CoordinatorSettings;

use crate::background_renewal::renewed;
use crate::holder_rows::HolderRows;
use crate::stores::items::ItemServer;
use fencepost_lock::{AnyLock, ErasedLock};
use fencepost_model::{Cast, Descriptor, Plan};
use fencepost_sim::{ClientContext, Projection, Server, SimSystem};
use lock::CoordinatorLock;
use std::rc::Rc;

/// The lock on a simulated coordinator.
pub struct CoordinatorSystem;

impl SimSystem for CoordinatorSystem {
    fn descriptor(&self) -> Descriptor {
        DESCRIPTOR
    }

    fn server(&self, _plan: &Plan, _index: usize) -> Box<dyn Server> {
        Box::new(ItemServer::default())
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let lock = CoordinatorLock::new(&client);
        let CoordinatorSettings { renew, loss_notice, .. } = lock.settings;
        renewed(ErasedLock::boxed(lock), client.env, renew, loss_notice)
    }

    fn projection(&self, _plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Box::new(HolderRows::on_one_server(cast, None))
    }

    fn is_self_contained(&self) -> bool {
        true
    }
}

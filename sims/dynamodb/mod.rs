//! The DynamoDB lock client: an item whose holder keeps changing its record version number. Others take
//! it over when they have seen the same number for a whole lease.

mod claims;
mod defects;
mod descriptor;
mod lock;
mod lock_item;
mod settings;
mod tolerance;

pub use defects::DynamoDbDefect;
pub use descriptor::DESCRIPTOR;
pub use settings::DynamoDbSettings;

use crate::holder_rows::HolderRows;
use crate::stores::items::ItemServer;
use fencepost_lock::{AnyLock, ErasedLock};
use fencepost_model::{Cast, Descriptor, Plan};
use fencepost_sim::{ClientContext, Projection, Server, SimSystem};
use lock::DynamoDbLock;
use std::rc::Rc;

/// The lock client on a simulated table.
pub struct DynamoDbSystem;

impl SimSystem for DynamoDbSystem {
    fn descriptor(&self) -> Descriptor {
        DESCRIPTOR
    }

    fn server(&self, _plan: &Plan, _index: usize) -> Box<dyn Server> {
        Box::new(ItemServer::default())
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        ErasedLock::boxed(DynamoDbLock::new(&client))
    }

    fn projection(&self, plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Box::new(HolderRows::on_one_server(cast, Some(DynamoDbSettings::of_plan(plan).ttl)))
    }

    fn is_self_contained(&self) -> bool {
        true
    }
}

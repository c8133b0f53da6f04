//! Locks stored as committed table rows. One kind relies on the primary key alone; the other adds an expiry,
//! as in ShedLock and Spring's `JdbcLockRegistry`.

mod claims;
mod commands;
mod defects;
mod descriptor;
mod lock;
mod projection;
mod settings;
mod tolerance;

use crate::stores::sql::{SqlDriver, SqlServer};
use fencepost_lock::{AnyLock, ErasedLock};
use fencepost_model::{Cast, Descriptor, Plan};
use fencepost_sim::{ClientContext, Projection, Server, SimSystem};
use settings::Setup;
use std::rc::Rc;

/// A kind of table-based lock on a simulated SQL server.
#[derive(Clone, Copy)]
pub enum SqlTableLock {
    /// The row stays until its owner deletes it.
    Row,
    /// Others may take over the row once its lease has expired.
    Lease,
}

impl SimSystem for SqlTableLock {
    fn descriptor(&self) -> Descriptor {
        match self {
            SqlTableLock::Row => descriptor::ROW,
            SqlTableLock::Lease => descriptor::LEASE,
        }
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        SqlServer::boxed(Setup::of(&plan.variant.settings).server, plan, index)
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let setup = Setup::of_plan(&client.plan);
        ErasedLock::boxed(lock::TableLock(Rc::new(commands::LockRows::new(SqlDriver::new(client), setup))))
    }

    fn projection(&self, plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Box::new(projection::TableProjection::new(cast, Setup::of_plan(plan)))
    }

    fn is_self_contained(&self) -> bool {
        true
    }
}

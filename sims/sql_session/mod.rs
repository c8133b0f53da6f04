//! Locks that a relational server keeps for a session or a transaction: PostgreSQL's advisory locks,
//! MySQL's `GET_LOCK`, and `SELECT … FOR UPDATE`.

mod claims;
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

/// A kind of session-bound SQL lock on a simulated database. The kinds differ in the statement that takes the
/// lock.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SqlSessionLock {
    Advisory,
    GetLock,
    ForUpdate,
}

impl SimSystem for SqlSessionLock {
    fn descriptor(&self) -> Descriptor {
        match self {
            SqlSessionLock::Advisory => descriptor::ADVISORY,
            SqlSessionLock::GetLock => descriptor::GET_LOCK,
            SqlSessionLock::ForUpdate => descriptor::FOR_UPDATE,
        }
    }

    fn server(&self, plan: &Plan, index: usize) -> Box<dyn Server> {
        SqlServer::boxed(Setup::of(&plan.variant.settings).server, plan, index)
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let variant = &client.plan.variant;
        let defects = defects::SqlSessionDefect::switches(&variant.defects);
        let settings = Setup::of(&variant.settings).client.with(defects);
        ErasedLock::boxed(lock::SessionLock::new(*self, SqlDriver::new(client), settings))
    }

    fn projection(&self, _: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Box::new(projection::SessionProjection::new(cast))
    }

    fn is_self_contained(&self) -> bool {
        true
    }
}

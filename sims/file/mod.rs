//! A lock file: locked with `flock` or created with `O_EXCL`, on a local disk or on NFS.

mod claims;
mod defects;
mod descriptor;
mod lock;
mod settings;
mod tolerance;

pub use defects::FileDefect;
pub use descriptor::DESCRIPTOR;
pub use settings::FileSettings;

use crate::holder_rows::HolderRows;
use crate::stores::files::FileServer;
use fencepost_lock::{AnyLock, ErasedLock};
use fencepost_model::{Cast, Descriptor, Plan};
use fencepost_sim::{ClientContext, Projection, Server, SimSystem};
use lock::FileLock;
use std::rc::Rc;

/// The lock on a simulated file system.
pub struct LockFile;

impl SimSystem for LockFile {
    fn descriptor(&self) -> Descriptor {
        DESCRIPTOR
    }

    fn server(&self, plan: &Plan, _index: usize) -> Box<dyn Server> {
        Box::new(FileServer::new(FileSettings::of_plan(plan).file_system(plan.network.retransmit)))
    }

    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock> {
        let settings = FileSettings::of_plan(&client.plan);
        ErasedLock::boxed(FileLock { env: client.env, server: client.servers[0], settings })
    }

    fn projection(&self, _plan: &Plan, cast: &Cast) -> Box<dyn Projection> {
        Box::new(HolderRows::on_one_server(cast, None))
    }

    fn is_self_contained(&self) -> bool {
        true
    }
}

//! A workload with one read-modify-write, the simplest use that needs a lock.

use super::common;
use fencepost_lock::{Guard, LocalBoxFuture, LockLost, ObservedEnv, Owner, Workload};
use fencepost_model::WorkloadSpec;

/// Owners take the lock, read a register, work, write a new version made from the one that they
/// read, and release the lock. If there is a provider, it does the job before the write. If the
/// plan says that owners obey their deadline, they check it before each operation.
#[derive(Clone, Copy, Debug)]
pub struct RegisterWorkload;

impl<E: ObservedEnv> Workload<E> for RegisterWorkload {
    fn spec(&self) -> WorkloadSpec {
        WorkloadSpec { name: "register", about: "read-modify-write of a register under the lock" }
    }

    fn is_self_contained(&self) -> bool {
        true
    }

    fn owner(&self, owner: Owner<E>) -> LocalBoxFuture<()> {
        Box::pin(common::run_owner(owner, update))
    }
}

async fn update<E: ObservedEnv>(owner: &Owner<E>, guard: &mut Guard<'_, E>) -> Result<(), LockLost> {
    let parent = guard.read().await?;
    common::work(owner, guard, owner.draw_hold()).await?;
    common::update(guard, parent).await
}

//! A workload whose functions take a lock that their caller already holds.

use super::common;
use fencepost_lock::{Guard, LocalBoxFuture, LockLost, ObservedEnv, Owner, Workload};
use fencepost_model::{Span, WorkloadSpec};

/// Owners take the lock and do two updates under it. Each update takes the lock once more and gives
/// it back, like code that does not know whether its caller has the lock. If the lock is not
/// reentrant, the updates are done all the same.
#[derive(Clone, Copy, Debug)]
pub struct NestedWorkload;

impl<E: ObservedEnv> Workload<E> for NestedWorkload {
    fn spec(&self) -> WorkloadSpec {
        WorkloadSpec { name: "nested", about: "two updates under the lock, each of which takes it once more" }
    }

    fn is_self_contained(&self) -> bool {
        true
    }

    fn owner(&self, owner: Owner<E>) -> LocalBoxFuture<()> {
        Box::pin(common::run_owner(owner, update_twice))
    }
}

async fn update_twice<E: ObservedEnv>(owner: &Owner<E>, guard: &mut Guard<'_, E>) -> Result<(), LockLost> {
    let half = Span(owner.draw_hold().0 / 2);
    for _ in 0..2 {
        let entered = guard.enter().await.is_ok();
        let value = guard.read().await?;
        common::work(owner, guard, half).await?;
        common::update(guard, value).await?;
        if entered {
            guard.leave().await?;
        }
    }
    Ok(())
}

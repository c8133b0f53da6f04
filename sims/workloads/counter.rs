//! A workload with several short read-modify-writes under one tenure.

use super::common;
use fencepost_lock::{Guard, LocalBoxFuture, LockLost, ObservedEnv, Owner, Workload};
use fencepost_model::{Span, WorkloadSpec};

const INCREMENTS: u32 = 3;

/// Owners take the lock, increment a counter three times, and release the lock. The counter's value
/// is its version: each increment reads it and writes the next one. If the plan says that owners
/// obey their deadline, they check it before both. The hold is divided evenly among the increments.
///
/// So a tenure can be lost between two of its updates, and another owner's increment can come
/// between them. A gate that accepts one write for each token refuses all but the first.
#[derive(Clone, Copy, Debug)]
pub struct CounterWorkload;

impl<E: ObservedEnv> Workload<E> for CounterWorkload {
    fn spec(&self) -> WorkloadSpec {
        WorkloadSpec { name: "counter", about: "three increments of a counter under the lock" }
    }

    fn is_self_contained(&self) -> bool {
        true
    }

    fn owner(&self, owner: Owner<E>) -> LocalBoxFuture<()> {
        Box::pin(common::run_owner(owner, count_up))
    }
}

async fn count_up<E: ObservedEnv>(owner: &Owner<E>, guard: &mut Guard<'_, E>) -> Result<(), LockLost> {
    let share = Span(owner.draw_hold().0 / u64::from(INCREMENTS));
    for _ in 0..INCREMENTS {
        let value = guard.read().await?;
        common::work(owner, guard, share).await?;
        common::update(guard, value).await?;
    }
    Ok(())
}

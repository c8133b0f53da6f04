//! Generic workloads that model no particular application.
//!
//! If the plan says that owners obey their deadline, they check it before each operation. If the plan has an
//! external provider, such as a payment service, owners call it before each write.

use super::common::{run_owner, run_paced, update, wait_for_job, work};
use fencepost_lock::{Env, Guard, LocalBoxFuture, LockLost, Owner, Workload};
use fencepost_model::{LockId, Span, WorkloadSpec};
use fencepost_sim::SimEnv;

/// A workload in which owners run the same routine under each lock that they take.
pub struct BasicWorkload {
    name: &'static str,
    about: &'static str,
    owner: fn(Owner<SimEnv>) -> LocalBoxFuture<()>,
}

/// The generic workloads that a scenario can choose. The first, `register`, is the default.
pub const BASIC: [BasicWorkload; 3] = [
    BasicWorkload {
        name: "register",
        about: "read-modify-write of a register under the lock",
        owner: |owner| Box::pin(run_owner(owner, update_once)),
    },
    BasicWorkload {
        name: "counter",
        about: "three increments of a counter under the lock",
        owner: |owner| Box::pin(run_owner(owner, count_up)),
    },
    BasicWorkload {
        name: "nested",
        about: "two updates under the lock, each of which takes it once more",
        owner: |owner| Box::pin(run_owner(owner, update_twice)),
    },
];

/// Owners that ask together, so that each hand-over is a race.
pub(crate) const IN_STEP: BasicWorkload = BasicWorkload {
    name: "in-step",
    about: "like `register`, but all owners ask at the same instant, once in each `think`",
    owner: |owner| Box::pin(run_paced(owner, async |owner| _ = wait_for_job(owner, None).await, update_once)),
};

/// Owners that rely on status calls.
pub(crate) const STATUS_CALLS: BasicWorkload = BasicWorkload {
    name: "status-calls",
    about: "owners write nothing, and ask whether they hold the lock before, during and after each turn",
    owner: |owner| Box::pin(run_paced(owner, ask_and_think, ask_while_holding)),
};

impl Workload<SimEnv> for BasicWorkload {
    fn spec(&self) -> WorkloadSpec {
        WorkloadSpec { name: self.name, about: self.about }
    }

    fn is_self_contained(&self) -> bool {
        true
    }

    fn owner(&self, owner: Owner<SimEnv>) -> LocalBoxFuture<()> {
        (self.owner)(owner)
    }
}

/// Reads a register, works, and writes a new version made from the one that it read.
async fn update_once(owner: &Owner<SimEnv>, guard: &mut Guard<'_, SimEnv>) -> Result<(), LockLost> {
    let parent = guard.read().await?;
    work(owner, guard, owner.draw_hold()).await?;
    update(guard, parent).await
}

async fn ask_and_think(owner: &Owner<SimEnv>) {
    owner.status(LockId(0)).await;
    owner.think().await;
}

/// Lets the whole hold pass even after a loss, like work that cannot be interrupted.
async fn ask_while_holding(owner: &Owner<SimEnv>, guard: &mut Guard<'_, SimEnv>) -> Result<(), LockLost> {
    let hold = owner.draw_hold();
    let end = owner.env().mono() + hold;
    guard.status().await;
    let result = guard.work(hold).await;
    owner.env().sleep_until(end).await;
    guard.status().await;
    result
}

const INCREMENTS: u32 = 3;

/// Increments a counter several times in one tenure, so the lock can be lost between two increments. The
/// register's version serves as the counter. A gate that allows one write per token accepts only the first.
async fn count_up(owner: &Owner<SimEnv>, guard: &mut Guard<'_, SimEnv>) -> Result<(), LockLost> {
    let share = Span(owner.draw_hold().0 / u64::from(INCREMENTS));
    for _ in 0..INCREMENTS {
        let value = guard.read().await?;
        work(owner, guard, share).await?;
        update(guard, value).await?;
    }
    Ok(())
}

/// Makes two updates, and re-enters the lock for each, like code that does not know whether its caller holds
/// the lock. If the lock is not re-entrant, the updates are still made.
async fn update_twice(owner: &Owner<SimEnv>, guard: &mut Guard<'_, SimEnv>) -> Result<(), LockLost> {
    let half = Span(owner.draw_hold().0 / 2);
    for _ in 0..2 {
        let entered = guard.enter().await.is_ok();
        let value = guard.read().await?;
        work(owner, guard, half).await?;
        update(guard, value).await?;
        if entered {
            guard.leave().await?;
        }
    }
    Ok(())
}

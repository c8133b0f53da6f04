//! Workloads modelled on real applications. A register's version represents the application's data: a queue
//! offset, the number of items sold, a balance, or a document's revision.

use super::common::{
    acquire_all, give_all_back, give_back, happens, read_by_chance, read_twice, update, wait_for_job,
    wall_time, work,
};
use fencepost_lock::{Guard, LocalBoxFuture, LockLost, Owner, Workload};
use fencepost_model::{Mode, Span, UseCase, WorkloadSpec};
use fencepost_sim::SimEnv;

/// The time for which an entry of the cache is valid.
const CACHE_LIFE: Span = Span::from_secs(1);
const DECISIONS: u64 = 10;
const STEPS: u64 = 2;
/// The share of turns in which an owner wants to cancel the order, per million.
const CANCELLATIONS: u32 = 250_000;

/// A workload that simulates one [`UseCase`].
#[derive(Clone, Copy, Debug)]
pub struct UseCaseWorkload(pub UseCase);

impl Workload<SimEnv> for UseCaseWorkload {
    fn spec(&self) -> WorkloadSpec {
        WorkloadSpec { name: self.0.word(), about: self.0.meaning() }
    }

    fn is_self_contained(&self) -> bool {
        true
    }

    fn owner(&self, owner: Owner<SimEnv>) -> LocalBoxFuture<()> {
        Box::pin(run(self.0, owner))
    }
}

/// The state that an owner keeps from one turn to the next.
#[derive(Default)]
struct Memory {
    /// The scheduled job that was last due.
    job: Option<u64>,
    /// The version of the owner's own copy of the data.
    copy: u64,
}

async fn run(use_case: UseCase, owner: Owner<SimEnv>) {
    let mode = match use_case {
        UseCase::Pool => Mode::Permit,
        UseCase::Upgrade => Mode::Shared,
        _ => Mode::Exclusive,
    };
    let mut memory = Memory::default();
    for _ in 0..owner.plan().per_owner.unwrap_or(u32::MAX) {
        match use_case.is_scheduled() {
            true => memory.job = Some(wait_for_job(&owner, memory.job).await),
            false => owner.think().await,
        }
        if !owner.may_begin() {
            return;
        }
        if read_by_chance(&owner).await {
            continue;
        }
        let (mut held, has_all) = acquire_all(&owner, mode).await;
        let done = has_all && do_work(use_case, &owner, &mut held, &mut memory).await.is_ok();
        give_all_back(&owner, held, done).await;
    }
}

/// Runs one iteration of the use case under the locks in `held`. Only a money transfer accesses data under a
/// second lock.
async fn do_work(
    use_case: UseCase,
    owner: &Owner<SimEnv>,
    held: &mut [Guard<'_, SimEnv>],
    memory: &mut Memory,
) -> Result<(), LockLost> {
    let (hold, last) = (owner.draw_hold(), held.len() - 1);
    let guard = &mut held[0];
    match use_case {
        UseCase::Queue => {
            let message = guard.read().await?;
            guard.charge(message).await?;
            work(owner, guard, hold).await?;
            guard.write(message).await.map(drop)
        }
        UseCase::FlashSale | UseCase::Create | UseCase::Uninterrupted => edit(owner, guard, hold, 1).await,
        UseCase::PackageManager => edit(owner, guard, hold, 2).await,
        UseCase::Document => edit(owner, guard, hold, 3).await,
        UseCase::Leader => edit(owner, guard, hold, DECISIONS).await,
        UseCase::Transfer => {
            edit(owner, guard, Span(hold.0 / 2), 1).await?;
            edit(owner, &mut held[last], Span(hold.0 / 2), 1).await
        }
        UseCase::TransferWithId => {
            let job = guard.read().await?;
            for key in job..job + STEPS {
                work(owner, guard, Span(hold.0 / STEPS)).await?;
                update(guard, key).await?;
            }
            Ok(())
        }
        UseCase::Scheduler | UseCase::Tick => {
            work(owner, guard, hold).await?;
            update(guard, memory.job.expect("a job is due")).await
        }
        UseCase::ResumableSteps => {
            let steps_done = guard.read().await?;
            for step in steps_done..(steps_done + 1).next_multiple_of(STEPS) {
                work(owner, guard, Span(hold.0 / STEPS)).await?;
                update(guard, step).await?;
            }
            Ok(())
        }
        UseCase::ClaimFirst => {
            let job = guard.read().await?;
            work(owner, guard, hold).await?;
            guard.write(job).await?;
            guard.charge(job).await
        }
        UseCase::Call => {
            let order = guard.read().await?;
            work(owner, guard, hold).await?;
            match happens(owner, CANCELLATIONS) {
                true => guard.cancel(order).await,
                false => update(guard, order).await,
            }
        }
        UseCase::ClaimCallRecord => claim_call_record(owner, guard, hold).await,
        UseCase::ReadBeforeLock => {
            work(owner, guard, hold).await?;
            memory.copy = match guard.write(memory.copy).await {
                Ok(version) => version,
                Err(_) => guard.read().await?,
            };
            Ok(())
        }
        UseCase::CacheRefill => {
            let refills = guard.read().await?;
            if refills > wall_time(owner) / CACHE_LIFE.0 {
                return Ok(());
            }
            work(owner, guard, hold).await?;
            update(guard, refills).await
        }
        UseCase::Pool | UseCase::Repeatable => work(owner, guard, hold).await,
        UseCase::Recursive if guard.enter().await.is_ok() => {
            edit(owner, guard, hold, 1).await?;
            guard.leave().await
        }
        UseCase::Recursive | UseCase::Upgrade => {
            change_mode(owner, guard, Mode::Exclusive).await?;
            edit(owner, guard, hold, 1).await
        }
        UseCase::Downgrade => {
            edit(owner, guard, hold, 1).await?;
            change_mode(owner, guard, Mode::Shared).await?;
            read_twice(owner, guard).await
        }
    }
}

/// Edits the data in several steps under one lock: reads it once, and then writes a new version after each
/// step.
async fn edit(
    owner: &Owner<SimEnv>,
    guard: &mut Guard<'_, SimEnv>,
    hold: Span,
    steps: u64,
) -> Result<(), LockLost> {
    let mut version = guard.read().await?;
    for step in 0..steps {
        // Extend the lease between steps, because a single step may be too short to trigger a periodic
        // extension.
        if step > 0 && owner.plan().extend_every.is_some() {
            guard.extend().await?;
        }
        work(owner, guard, Span(hold.0 / steps)).await?;
        guard.charge(version).await?;
        version = guard.write(version).await?;
    }
    Ok(())
}

/// An even version is a pending order, and the odd one after it is that order with a claim. The even version is also
/// the idempotency key.
async fn claim_call_record(
    owner: &Owner<SimEnv>,
    guard: &mut Guard<'_, SimEnv>,
    hold: Span,
) -> Result<(), LockLost> {
    let version = guard.read().await?;
    let order = version - version % 2;
    let (claimed, half) = (order + 1, Span(hold.0 / 2));
    work(owner, guard, half).await?;
    if version == order {
        if happens(owner, CANCELLATIONS) {
            return guard.cancel(order).await;
        }
        if guard.write(order).await? != claimed {
            return Err(LockLost::Notified);
        }
    }
    work(owner, guard, half).await?;
    guard.charge(order).await?;
    guard.write(claimed).await.map(drop)
}

/// Upgrades or downgrades a lock: acquires it in the new mode before releasing the old one.
async fn change_mode(
    owner: &Owner<SimEnv>,
    guard: &mut Guard<'_, SimEnv>,
    mode: Mode,
) -> Result<(), LockLost> {
    if !owner.may_begin() {
        return Err(LockLost::Unknown);
    }
    let new = guard.acquire_also(guard.lock(), mode).await.map_err(|_| LockLost::Unknown)?;
    give_back(owner, std::mem::replace(guard, new), true).await;
    Ok(())
}

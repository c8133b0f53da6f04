//! The common part of all workloads. An owner takes as many locks as the plan says, one after the
//! other, holds them together, works under each, and releases them in reverse
//! order. The work under a lock may be one transaction at the resource.

use fencepost_lock::{Env, Guard, LockLost, ObservedEnv, Owner};
use fencepost_model::{Commit, LockId, Mode, Span};
use fencepost_sim::{EPOCH, SimEnv};

const MILLION: u64 = 1_000_000;

/// Runs an owner for as many iterations as the plan says. Each one pauses, takes its locks, and runs `work`
/// under each of them. Losing a lock ends the iteration.
pub(super) async fn run_owner<E, W>(owner: Owner<E>, work: W)
where
    E: ObservedEnv,
    W: AsyncFn(&Owner<E>, &mut Guard<'_, E>) -> Result<(), LockLost>,
{
    run_paced(owner, async |owner| owner.think().await, work).await;
}

/// Like [`run_owner`], with this pause before each iteration.
pub(super) async fn run_paced<E: ObservedEnv>(
    owner: Owner<E>,
    pause: impl AsyncFn(&Owner<E>),
    work: impl AsyncFn(&Owner<E>, &mut Guard<'_, E>) -> Result<(), LockLost>,
) {
    for _ in 0..owner.plan().per_owner.unwrap_or(u32::MAX) {
        pause(&owner).await;
        if !owner.may_begin() {
            return;
        }
        if read_by_chance(&owner).await {
            continue;
        }
        let (mut held, mut done) = acquire_all(&owner, Mode::Exclusive).await;
        for guard in &mut held {
            done = done && work(&owner, guard).await.is_ok();
        }
        give_all_back(&owner, held, done).await;
    }
}

/// With the plan's `readers` probability, runs one read-only iteration under shared locks. Returns whether it
/// did.
pub(super) async fn read_by_chance<E: ObservedEnv>(owner: &Owner<E>) -> bool {
    if !happens(owner, owner.plan().readers) {
        return false;
    }
    let (mut held, mut done) = acquire_all(owner, Mode::Shared).await;
    for guard in &mut held {
        done = done && read_twice(owner, guard).await.is_ok();
    }
    give_all_back(owner, held, done).await;
    true
}

/// Reads at the beginning and at the end of the work, like a report that needs several queries.
pub(super) async fn read_twice<E: ObservedEnv>(
    owner: &Owner<E>,
    guard: &mut Guard<'_, E>,
) -> Result<(), LockLost> {
    guard.read().await?;
    work(owner, guard, owner.draw_hold()).await?;
    guard.read().await.map(drop)
}

/// Ends an iteration. It counts as a finished job if its work is `done` and committed.
pub(super) async fn give_all_back<E: ObservedEnv>(owner: &Owner<E>, mut held: Vec<Guard<'_, E>>, done: bool) {
    let mut is_finished = done;
    while let Some(guard) = held.pop() {
        is_finished &= give_back(owner, guard, done).await;
    }
    if is_finished {
        owner.finish_job();
    }
}

/// Releases the lock, and commits the tenure's transaction, if any, or rolls it back unless `done`. The plan
/// decides which comes first. Even a lost lock is released, because the store may still have it.
/// Returns whether the work is done and committed.
pub(super) async fn give_back<E: ObservedEnv>(owner: &Owner<E>, guard: Guard<'_, E>, done: bool) -> bool {
    let transaction = guard.transaction();
    if owner.plan().commit == Commit::AfterRelease {
        guard.release().await;
        let Some(transaction) = transaction else { return done };
        if done {
            return transaction.commit().await.is_ok();
        }
        transaction.roll_back().await;
        return false;
    }
    let committed = done && guard.commit().await.is_ok();
    if let Some(transaction) = transaction.filter(|_| !committed) {
        transaction.roll_back().await;
    }
    guard.release().await;
    committed
}

/// Randomly chooses the locks to take next, and their order. Uses no random numbers if there is no choice.
fn draw_order<E: ObservedEnv>(owner: &Owner<E>) -> Vec<LockId> {
    let count = owner.plan().locks.len();
    let mut locks: Vec<LockId> = (0..count).map(|index| LockId(index as u16)).collect();
    let takes = owner.plan().takes.clamp(1, count);
    for place in 0..takes.min(count - 1) {
        let chosen = place + random_below(owner, (count - place) as u64) as usize;
        locks.swap(place, chosen);
    }
    locks.truncate(takes);
    if owner.plan().ordered {
        locks.sort_unstable();
    }
    locks
}

/// Acquires the locks for one iteration, stopping at the first failure. Returns their guards, and whether all
/// were granted.
pub(super) async fn acquire_all<E: ObservedEnv>(owner: &Owner<E>, mode: Mode) -> (Vec<Guard<'_, E>>, bool) {
    let order = draw_order(owner);
    let mut held: Vec<Guard<'_, E>> = Vec::with_capacity(order.len());
    for lock in &order {
        if !owner.may_begin() {
            break;
        }
        let acquired = match held.last() {
            Some(last) => last.acquire_also(*lock, mode).await,
            None => owner.acquire(*lock, mode).await,
        };
        let Ok(guard) = acquired else { break };
        held.push(guard);
    }
    let has_all = held.len() == order.len();
    (held, has_all)
}

/// Works under a lock for `span`. With the probability set in the plan, first queries the lock's status, only
/// so that the checkers can verify the reply.
pub(super) async fn work<E: ObservedEnv>(
    owner: &Owner<E>,
    guard: &mut Guard<'_, E>,
    span: Span,
) -> Result<(), LockLost> {
    if happens(owner, owner.plan().ask_status) {
        guard.status().await;
    }
    guard.work(span).await
}

/// Writes the resource's next version after `parent`. If there is an external provider, such as a payment
/// service, calls it first.
pub(super) async fn update<E: ObservedEnv>(guard: &Guard<'_, E>, parent: u64) -> Result<(), LockLost> {
    guard.charge(parent).await?;
    guard.write(parent).await?;
    Ok(())
}

/// Returns `true` with a probability of `rate` per million. Consumes no random number if `rate` is zero.
pub(super) fn happens<E: ObservedEnv>(owner: &Owner<E>, rate: u32) -> bool {
    rate > 0 && random_below(owner, MILLION) < u64::from(rate)
}

/// Draws a number below `end`; all are equally likely.
fn random_below<E: ObservedEnv>(owner: &Owner<E>, end: u64) -> u64 {
    ((u128::from(owner.env().random()) * u128::from(end)) >> 64) as u64
}

/// Waits until the next scheduled job is due, and returns its number. Like cron, it skips jobs that it has
/// missed.
pub(super) async fn wait_for_job(owner: &Owner<SimEnv>, last: Option<u64>) -> u64 {
    let (now, period) = (wall_time(owner), owner.plan().period().0);
    let job = (now / period).max(last.map_or(0, |last| last + 1));
    owner.env().sleep(Span((job + 1) * period - now)).await;
    job
}

/// Nanoseconds since the start of the run, by the owner's wall clock.
pub(super) fn wall_time(owner: &Owner<SimEnv>) -> u64 {
    (owner.env().wall().0 - EPOCH).max(0) as u64
}

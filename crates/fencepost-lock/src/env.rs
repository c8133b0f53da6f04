//! The environment of simulated code: everything that a lock may use of the machine it runs on.

use crate::{Reply, ResourceReply, ResourceRequest};
use fencepost_model::{Call, LockId, Mode, Mono, OpTag, Outcome, OwnerId, Span, TenureId, Wall};
use std::future::Future;

/// The machine that a client's code runs on. Clones refer to the same machine.
///
/// Futures need not be `Send`, because a client runs on one thread.
pub trait Env: Clone + 'static {
    type Task: TaskHandle;

    /// Reads the wall clock. It may be wrong, and it may be set forward or back.
    fn wall(&self) -> Wall;

    /// Reads the monotonic clock. It never goes back, but it may run slightly fast or slow, and it
    /// stands still while the machine is suspended.
    fn mono(&self) -> Mono;

    fn random(&self) -> u64;

    /// An id under which to hold a lock. It is random, unless a scenario gives several clients the same one.
    fn holder_id(&self) -> u64 {
        self.random()
    }

    /// A random time from `least` to `most`, uniformly distributed; `least` if `most` is smaller.
    #[inline(always)]
    fn random_span(&self, least: Span, most: Span) -> Span {
        if most <= least {
            // Consume a random number even though none is needed, so that later random numbers do not depend
            // on this range.
            self.random();
            return least;
        }
        let width = u128::from(most.saturating_sub(least).0) + 1;
        least + Span(((u128::from(self.random()) * width) >> 64) as u64)
    }

    /// Waits until the monotonic clock reads at least `at`.
    fn sleep_until(&self, at: Mono) -> impl Future<Output = ()> + 'static;

    /// Waits for this long on the monotonic clock.
    fn sleep(&self, span: Span) -> impl Future<Output = ()> + 'static {
        self.sleep_until(self.mono() + span)
    }

    /// Like [`sleep_until`](Env::sleep_until), for the pause between two attempts of an acquire or a clean-up. In a search, the
    /// simulator lengthens this pause while nothing else happens, which makes long leases much faster to test.
    fn sleep_until_retry(&self, at: Mono) -> impl Future<Output = ()> + 'static {
        self.sleep_until(at)
    }

    /// Whether the simulator skips idle time under a long lease. Background retries may then slow down too.
    #[doc(hidden)]
    fn skips_long_waits(&self) -> bool {
        false
    }

    /// Starts a task in the client process. It outlives the call that started it, but not the
    /// process.
    fn spawn(&self, task: impl Future<Output = ()> + 'static) -> Self::Task;
}

/// A task that was started with [`Env::spawn`]. It keeps running if this handle is dropped.
pub trait TaskHandle {
    /// Drops the task's future at its next await. Has no effect on a finished task.
    fn cancel(&self);
}

/// The hook through which [`Owner`](crate::Owner) and [`Guard`](crate::Guard) report their calls to the
/// simulator for checking. Workloads and locks only need [`Env`].
pub trait ObservedEnv: Env {
    /// A connection opened with [`ObservedEnv::session`]. It closes when it is dropped.
    type Session: 'static;

    /// Reports that an owner starts a call to the lock, and returns the call's tag for
    /// [`ObservedEnv::run_tagged`]. If the owner holds the lock, `attempt` is the operation number of the
    /// acquire that got it.
    fn begin(&self, owner: OwnerId, call: Call, lock: LockId, attempt: Option<u32>) -> OpTag;

    /// Returns the tag that identifies a new operation at the resource. `attempt` is the operation number of
    /// the acquire that got the lock.
    fn tag_operation(&self, owner: OwnerId, attempt: u32) -> OpTag;

    /// Reports that a call returned to the owner's code. After a granted acquire, the owner thinks
    /// that it holds the lock; then the new tenure is returned.
    fn end(&self, tag: OpTag, call: Call, lock: LockId, mode: Mode, outcome: Outcome) -> Option<TenureId>;

    /// Waits while a fault keeps the owner's process paused. The simulator can pause code only at an await,
    /// so calls await this wherever a pause may have begun.
    fn while_stopped(&self) -> impl Future<Output = ()>;

    /// Runs `work`, and attributes its messages and spawned tasks to the operation `tag`.
    fn run_tagged<F: Future>(
        &self,
        tag: OpTag,
        tenure: Option<TenureId>,
        work: F,
    ) -> impl Future<Output = F::Output>;

    /// Like [`ObservedEnv::run_tagged`], for an acquire that may be cancelled. Returns `None` if it was.
    fn run_cancellable<F: Future + Unpin>(
        &self,
        tag: OpTag,
        work: F,
    ) -> impl Future<Output = Option<F::Output>>;

    /// Reports that the owner has learned that its lock is lost.
    fn report_loss(&self, tenure: TenureId);

    /// Reports that the owner's code learned of a later deadline.
    fn report_renewal(&self, tenure: TenureId, deadline: Option<Mono>);

    /// Reports that the owner did not send an operation, because it could not rely on its lock.
    fn report_held_back(&self, tag: OpTag);

    /// Reports that a guard was dropped without a release.
    fn report_abandoned(&self, tenure: TenureId);

    /// Reports that an owner has done all steps of a job.
    fn report_job(&self);

    /// Whether owners may start new acquires; `false` during the fault-free period at the end of a run.
    fn may_begin(&self) -> bool;

    /// Draws the duration of the owner's next hold or pause, as the plan specifies.
    fn draw(&self, owner: OwnerId, what: DrawnTime) -> Span;

    /// Returns a dedicated connection to the resource for one transaction. The first request opens the
    /// connection. A request with an unknown outcome closes it, which ends the transaction.
    fn session(&self) -> Self::Session;

    /// Sends a request to the resource or the provider, over this session or over any connection.
    /// The outcome is unknown if no answer arrives by `deadline`. A pause before the sending postpones it.
    fn resource(
        &self,
        session: Option<&Self::Session>,
        request: ResourceRequest,
        deadline: Mono,
    ) -> impl Future<Output = Reply<ResourceReply>>;
}

/// A kind of random duration that the plan specifies for an owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DrawnTime {
    /// The time for which the owner works while it holds the lock.
    Hold,
    /// The time for which the owner waits before its next acquire.
    Think,
}

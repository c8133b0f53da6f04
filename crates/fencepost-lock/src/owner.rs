//! The handle of a contender for locks. Together with [`Guard`], it is all that a workload sees of
//! a lock.

use crate::env::DrawnTime;
use crate::{AcquireRequest, Acquired, AnyLock, AnyProof, Guard, ObservedEnv, Status};
use fencepost_model::{Call, LockId, Mode, Mono, Outcome, OwnerId, Refusal, Span, TenureId, WorkloadPlan};
use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;

/// A contender for locks, as a workload uses it. Reports each call to the observer.
pub struct Owner<E: ObservedEnv> {
    pub(crate) env: E,
    pub(crate) id: OwnerId,
    pub(crate) lock: Rc<dyn AnyLock>,
    names: Arc<[Arc<str>]>,
    pub(crate) plan: Arc<WorkloadPlan>,
    /// When the owner last went on without any think time.
    last_turn: Cell<Option<Mono>>,
}

/// The reason why an acquire returned no guard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AcquireError {
    /// The lock was definitely not granted.
    Refused(Refusal),
    /// It is unknown whether the store granted the lock. The caller need not clean up, because the lock's
    /// implementation undoes a possible grant.
    Unknown,
}

impl<E: ObservedEnv> Owner<E> {
    /// Creates the handle of owner `id`. `names` holds the names of the locks, in the order of
    /// their ids.
    pub fn new(
        env: E,
        id: OwnerId,
        lock: Rc<dyn AnyLock>,
        names: Arc<[Arc<str>]>,
        plan: Arc<WorkloadPlan>,
    ) -> Self {
        Owner { env, id, lock, names, plan, last_turn: Cell::new(None) }
    }

    /// The machine that the owner runs on.
    pub fn env(&self) -> &E {
        &self.env
    }

    pub fn plan(&self) -> &WorkloadPlan {
        &self.plan
    }

    /// Whether the owner may start a new acquire; `false` during the fault-free period at the end of a run.
    pub fn may_begin(&self) -> bool {
        self.env.may_begin()
    }

    /// Counts a job that has done all its steps.
    pub fn finish_job(&self) {
        self.env.report_job();
    }

    /// Sleeps for the workload's think time before the next acquire. Code takes no time, so an owner who is refused at
    /// once and never thinks would stop the clock. Such a turn takes a millisecond.
    pub async fn think(&self) {
        let span = self.env.draw(self.id, DrawnTime::Think);
        if span > Span::ZERO {
            self.env.sleep(span).await;
        } else if self.last_turn.replace(Some(self.env.mono())) == self.last_turn.get() {
            self.env.sleep(Span::from_millis(1)).await;
        }
    }

    /// Draws how long the owner will hold the lock next, as the plan specifies.
    pub fn draw_hold(&self) -> Span {
        self.env.draw(self.id, DrawnTime::Hold)
    }

    /// Asks for a lock, and waits for it no longer than the plan allows.
    pub fn acquire(
        &self,
        lock: LockId,
        mode: Mode,
    ) -> impl Future<Output = Result<Guard<'_, E>, AcquireError>> {
        self.acquire_beside(lock, mode, None, self.plan.patience)
    }

    /// Like [`Owner::acquire`], but for nested acquires and upgrades. `held` identifies the lock that the
    /// owner already holds, if any.
    pub(crate) async fn acquire_beside(
        &self,
        lock: LockId,
        mode: Mode,
        held: Option<AnyProof>,
        patience: Span,
    ) -> Result<Guard<'_, E>, AcquireError> {
        let tag = self.env.begin(self.id, Call::Acquire, lock, None);
        let ask = AcquireRequest {
            name: self.names[lock.index()].clone(),
            mode,
            wait_until: self.env.mono() + patience,
            held,
        };
        let asked = self.env.run_cancellable(tag, self.lock.acquire(ask)).await;
        let acquired = asked.unwrap_or(Acquired::Refused(Refusal::Cancelled));
        let outcome = match &acquired {
            Acquired::Granted(grant) => {
                Outcome::Granted { deadline: grant.lease.deadline(), token: grant.token }
            }
            Acquired::Refused(reason) => Outcome::Refused { reason: *reason },
            Acquired::Unknown => Outcome::Unknown,
        };
        let tenure = self.env.end(tag, Call::Acquire, lock, mode, outcome);
        let result = match (acquired, tenure) {
            (Acquired::Granted(grant), Some(tenure)) => Ok(Guard::new(self, lock, mode, tag, tenure, grant)),
            (Acquired::Refused(reason), _) => Err(AcquireError::Refused(reason)),
            _ => Err(AcquireError::Unknown),
        };
        self.env.while_stopped().await;
        result
    }

    /// Asks who holds a lock. To find out whether the caller does, use [`Guard::status`].
    pub async fn status(&self, lock: LockId) -> Status {
        self.ask_status(lock, None).await
    }

    /// Asks who holds a lock. `guard` identifies the caller's own tenure, if it has one.
    pub(crate) async fn ask_status(&self, lock: LockId, guard: Option<(u32, TenureId, AnyProof)>) -> Status {
        let (attempt, tenure, proof) = match guard {
            Some((attempt, tenure, proof)) => (Some(attempt), Some(tenure), Some(proof)),
            None => (None, None, None),
        };
        let tag = self.env.begin(self.id, Call::Status, lock, attempt);
        let asked = self.lock.status(self.names[lock.index()].clone(), proof);
        let status = self.env.run_tagged(tag, tenure, asked).await;
        let outcome = match status {
            Status::Free => Outcome::Free,
            Status::Held { by_me } => Outcome::Held { by_me },
            Status::Unknown => Outcome::Unknown,
        };
        self.env.end(tag, Call::Status, lock, Mode::Exclusive, outcome);
        status
    }
}

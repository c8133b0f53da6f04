//! The handle of a granted lock, through which the owner does its work and learns of a loss.

use crate::{
    AcquireError, AnyProof, Either, Extended, Grant, Lease, LeaseChange, LocalBoxFuture, ObservedEnv, Owner,
    ReentryResult, Released, Reply, ResourceOperation, ResourceReply, ResourceRequest, Status, Transaction,
    race,
};
use fencepost_model::{Call, LockId, Mode, Mono, OpTag, Outcome, Refusal, Span, TenureId, Token};
use std::cell::Cell;
use std::rc::Rc;

/// The reason why an owner cannot rely on its lock any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockLost {
    DeadlinePassed,
    /// The store or the resource reported the loss.
    Notified,
    Unknown,
}

/// The handle of a granted lock. Dropping it without [`Guard::release`] abandons the lock: the
/// owner no longer thinks that it holds the lock, but the store is not told.
pub struct Guard<'a, E: ObservedEnv> {
    owner: &'a Owner<E>,
    lock: LockId,
    mode: Mode,
    tag: OpTag,
    tenure: TenureId,
    proof: AnyProof,
    lease: Lease,
    token: Option<Token>,
    sequence: Cell<u32>,
    /// The transaction that contains the operations under this guard; `None` if the plan uses no
    /// transactions.
    transaction: Option<Rc<Transaction<E>>>,
    /// Whether `release` has not been called yet.
    open: bool,
}

impl<'a, E: ObservedEnv> Guard<'a, E> {
    pub(crate) fn new(
        owner: &'a Owner<E>,
        lock: LockId,
        mode: Mode,
        tag: OpTag,
        tenure: TenureId,
        grant: Grant<AnyProof>,
    ) -> Self {
        let Grant { proof, lease, token, .. } = grant;
        let env = owner.env.clone();
        lease.listen(move |change| match change {
            LeaseChange::Renewed(deadline) => env.report_renewal(tenure, deadline),
            LeaseChange::Lost => env.report_loss(tenure),
        });
        if lease.is_lost() {
            owner.env.report_loss(tenure);
        }
        let begin = || Rc::new(Transaction::new(owner, (lock, tenure, tag), token));
        let transaction = owner.plan.commit.is_transaction().then(begin);
        let (sequence, open) = (Cell::new(0), true);
        Guard { owner, lock, mode, tag, tenure, proof, lease, token, sequence, transaction, open }
    }

    pub fn lock(&self) -> LockId {
        self.lock
    }

    /// The fencing token; `None` if the lock issues none.
    pub fn token(&self) -> Option<Token> {
        self.token
    }

    /// The deadline on the owner's monotonic clock; `None` if there is none.
    pub fn deadline(&self) -> Option<Mono> {
        self.lease.deadline()
    }

    fn has_expired(&self) -> bool {
        self.deadline().is_some_and(|deadline| self.owner.env.mono() >= deadline)
    }

    fn is_past_deadline(&self) -> bool {
        self.has_expired() && self.owner.plan.obeys_deadline
    }

    /// Checks whether an operation may be sent. It may not if the owner was told of a loss, or if
    /// the deadline has passed and the owner obeys deadlines.
    fn check_still_held(&self) -> Result<(), LockLost> {
        let reason = if self.lease.is_lost() {
            LockLost::Notified
        } else if self.is_past_deadline() {
            LockLost::DeadlinePassed
        } else {
            return Ok(());
        };
        self.owner.env.report_held_back(self.tag);
        Err(reason)
    }

    /// Returns the current version of the register that the lock protects.
    pub async fn read(&self) -> Result<u64, LockLost> {
        match self.at_resource(ResourceOperation::Read).await? {
            ResourceReply::Read { version } => Ok(version),
            _ => Err(LockLost::Notified),
        }
    }

    /// Writes a new version of the register, based on `parent`, and returns it.
    pub async fn write(&self, parent: u64) -> Result<u64, LockLost> {
        match self.at_resource(ResourceOperation::Write { parent }).await? {
            ResourceReply::Written { version } => Ok(version),
            _ => Err(LockLost::Notified),
        }
    }

    /// Cancels the order that is pending at version `parent`, so that nobody may have the provider do its job.
    #[doc(hidden)]
    pub async fn cancel(&self, parent: u64) -> Result<(), LockLost> {
        match self.at_resource(ResourceOperation::Cancel { parent }).await? {
            ResourceReply::Written { .. } => Ok(()),
            _ => Err(LockLost::Notified),
        }
    }

    /// Asks the external provider, such as a payment service, to do a job. The job is identified by `job`,
    /// the version that the owner read from the resource. A rollback cannot undo it. Does nothing if there is
    /// no provider.
    pub async fn charge(&self, job: u64) -> Result<(), LockLost> {
        if self.owner.plan.provider.is_none() {
            return Ok(());
        }
        self.check_still_held()?;
        match self.operate_outside_transaction(ResourceOperation::Charge { job }).await? {
            ResourceReply::Written { .. } => Ok(()),
            _ => Err(LockLost::Notified),
        }
    }

    fn next_sequence(&self) -> u32 {
        if let Some(transaction) = &self.transaction {
            return transaction.next_sequence();
        }
        self.sequence.set(self.sequence.get() + 1);
        self.sequence.get()
    }

    async fn at_resource(&self, operation: ResourceOperation) -> Result<ResourceReply, LockLost> {
        self.check_still_held()?;
        match &self.transaction {
            Some(transaction) => transaction.operate(operation).await,
            None => self.operate_outside_transaction(operation).await,
        }
    }

    /// Sends an operation that takes effect immediately, even if the guard has a transaction.
    async fn operate_outside_transaction(
        &self,
        operation: ResourceOperation,
    ) -> Result<ResourceReply, LockLost> {
        let (lock, token, sequence) = (self.lock, self.token, self.next_sequence());
        let request = ResourceRequest { lock, operation, token, sequence, transaction: None };
        let env = &self.owner.env;
        let deadline = env.mono() + self.owner.plan.resource_timeout;
        let tag = env.tag_operation(self.owner.id, self.tag.attempt);
        let reply = match self.owner.lock.access_data(&self.proof, request, deadline) {
            Some(access) => env.run_tagged(tag, Some(self.tenure), access).await,
            None => env.run_tagged(tag, Some(self.tenure), env.resource(None, request, deadline)).await,
        };
        match reply {
            Reply::Done(reply) => Ok(reply),
            Reply::Refused | Reply::Unknown => Err(LockLost::Unknown),
        }
    }

    /// Commits what was written under the guard, if that is a transaction. Checks the deadline
    /// first, as before every operation.
    pub async fn commit(&self) -> Result<(), LockLost> {
        let Some(transaction) = &self.transaction else { return Ok(()) };
        self.check_still_held()?;
        transaction.commit().await
    }

    /// The transaction for the operations under this lock; `None` if the workload uses no transactions. It
    /// outlives the guard, so an owner can commit after the release, without any deadline check.
    pub fn transaction(&self) -> Option<Rc<Transaction<E>>> {
        self.transaction.clone()
    }

    /// Asks to keep the lock for another full lease.
    pub async fn extend(&mut self) -> Result<(), LockLost> {
        let env = &self.owner.env;
        let tag = env.begin(self.owner.id, Call::Extend, self.lock, Some(self.tag.attempt));
        let extended =
            env.run_tagged(tag, Some(self.tenure), self.owner.lock.extend(self.proof.clone())).await;
        let too_late = self.is_past_deadline();
        let outcome = match extended {
            Extended::Until(deadline) => Outcome::Extended { deadline },
            Extended::NotHeld => Outcome::NotHeld,
            Extended::Unreachable => Outcome::Refused { reason: Refusal::Unreachable },
            Extended::Unknown => Outcome::Unknown,
        };
        env.end(tag, Call::Extend, self.lock, self.mode, outcome);
        match extended {
            // Treat an extension that succeeds after the deadline as a lost lock, because the owner has
            // already stopped relying on the lock.
            Extended::Until(_) if too_late => {
                self.lease.lose();
                Err(LockLost::DeadlinePassed)
            }
            Extended::Until(deadline) => {
                self.lease.set_deadline(deadline);
                Ok(())
            }
            Extended::NotHeld => {
                self.lease.lose();
                Err(LockLost::Notified)
            }
            Extended::Unreachable | Extended::Unknown => Err(LockLost::Unknown),
        }
    }

    /// Re-enters the lock within the same tenure. Each call needs a matching [`Guard::leave`].
    pub async fn enter(&mut self) -> Result<(), LockLost> {
        let entered = self.owner.lock.enter(self.proof.clone());
        if let Some(token) = self.change_hold_count(Call::Enter, entered).await? {
            // Adopt the fencing token returned on re-entry, even if a buggy lock has changed it.
            self.token = Some(token);
            self.transaction.iter().for_each(|transaction| transaction.set_token(token));
        }
        Ok(())
    }

    /// Acquires a second lock while this guard is held. To downgrade or upgrade a read-write lock, pass the
    /// same lock with the other mode.
    pub async fn acquire_also(&self, lock: LockId, mode: Mode) -> Result<Guard<'a, E>, AcquireError> {
        self.owner.acquire_beside(lock, mode, Some(self.proof.clone()), self.owner.plan.patience).await
    }

    /// Undoes one [`Guard::enter`].
    pub async fn leave(&mut self) -> Result<(), LockLost> {
        let left = self.owner.lock.leave(self.proof.clone());
        self.change_hold_count(Call::Leave, left).await.map(drop)
    }

    /// Runs an `enter` or a `leave` of a re-entrant lock. Returns the fencing token if the lock returned it.
    async fn change_hold_count(
        &self,
        call: Call,
        work: LocalBoxFuture<ReentryResult>,
    ) -> Result<Option<Token>, LockLost> {
        let env = &self.owner.env;
        let tag = env.begin(self.owner.id, call, self.lock, Some(self.tag.attempt));
        let counted = env.run_tagged(tag, Some(self.tenure), work).await;
        let (outcome, result) = match counted {
            ReentryResult::Holds(holds) => (Outcome::Counted { holds }, Ok(None)),
            ReentryResult::HoldsWithToken(holds, token) => {
                (Outcome::CountedWithToken { holds, token }, Ok(Some(token)))
            }
            ReentryResult::NotHeld => (Outcome::NotHeld, Err(LockLost::Notified)),
            ReentryResult::Unreachable => {
                (Outcome::Refused { reason: Refusal::Unreachable }, Err(LockLost::Unknown))
            }
            ReentryResult::Unknown => (Outcome::Unknown, Err(LockLost::Unknown)),
        };
        env.end(tag, call, self.lock, self.mode, outcome);
        result
    }

    /// Asks whether the lock is held, and whether this guard holds it. Also allowed after the deadline,
    /// because it changes nothing.
    pub async fn status(&self) -> Status {
        let guard = (self.tag.attempt, self.tenure, self.proof.clone());
        self.owner.ask_status(self.lock, Some(guard)).await
    }

    /// Works for `span` under the lock, and extends it as often as the plan says. Ends early if the
    /// owner learns that the lock is lost.
    pub async fn work(&mut self, span: Span) -> Result<(), LockLost> {
        let until = self.owner.env.mono() + span;
        if let Some(every) = self.owner.plan.extend_every {
            while self.owner.env.mono() + every < until {
                self.wait_until(self.owner.env.mono() + every).await?;
                match self.extend().await {
                    // The plan tells this owner to work past its deadline. Stop renewing once the deadline
                    // has passed, as leader election does, or a "lock lost" reply would end the work.
                    Err(LockLost::Unknown) if !self.owner.plan.obeys_deadline && self.has_expired() => break,
                    Err(LockLost::Unknown) | Ok(()) => {}
                    Err(lost) => return Err(lost),
                }
            }
        }
        self.wait_until(until).await
    }

    async fn wait_until(&self, until: Mono) -> Result<(), LockLost> {
        match race(self.lease.lost(), self.owner.env.sleep_until(until)).await {
            Either::First(()) => Err(LockLost::Notified),
            Either::Second(()) => Ok(()),
        }
    }

    pub async fn release(mut self) -> Released {
        self.open = false;
        let env = &self.owner.env;
        let tag = env.begin(self.owner.id, Call::Release, self.lock, Some(self.tag.attempt));
        self.lease.stop_listening();
        env.while_stopped().await;
        let released =
            env.run_tagged(tag, Some(self.tenure), self.owner.lock.release(self.proof.clone())).await;
        let outcome = match released {
            Released::Released => Outcome::Released,
            Released::NotHeld => Outcome::NotHeld,
            Released::Unreachable => Outcome::Refused { reason: Refusal::Unreachable },
            Released::Unknown => Outcome::Unknown,
        };
        env.end(tag, Call::Release, self.lock, self.mode, outcome);
        released
    }
}

impl<E: ObservedEnv> Drop for Guard<'_, E> {
    fn drop(&mut self) {
        if self.open {
            self.lease.stop_listening();
            self.owner.env.report_abandoned(self.tenure);
        }
    }
}

//! Adds renewal in the background to any lock that can be extended.

use fencepost_lock::{
    AcquireRequest, Acquired, AnyLock, AnyProof, Env, ErasedLock, Extended, Grant, Lease, Lock,
    ReentryResult, Released, Status, TaskHandle, race,
};
use fencepost_model::{Mono, Span};
use std::rc::Rc;
use std::sync::Arc;

/// Wraps `lock` so that each lease is extended at the interval `every`, until it is released or lost. With
/// `loss_notice`, the owner is notified of a loss. With `retries`, failed renewals are retried as in
/// node-redlock, which also gives the owner no deadline. Returns `lock` unchanged if `every` is `None`.
pub(crate) fn renewed<E: Env>(
    lock: Rc<dyn AnyLock>,
    env: E,
    every: Option<Span>,
    loss_notice: bool,
    retries: Option<RenewalRetries>,
) -> Rc<dyn AnyLock> {
    let Some(every) = every else { return lock };
    ErasedLock::boxed(RenewedLock { lock, env, every, loss_notice, retries })
}

/// Renewal as in node-redlock: the owner gets no deadline, and only a failed renewal tells it of a loss.
#[derive(Clone)]
pub(crate) struct RenewalRetries {
    /// The time before the end of the lease at which a renewal begins.
    pub lead: Span,
    /// The pause before each retry.
    pub pauses: Vec<Span>,
}

#[derive(Clone)]
struct RenewedLock<E> {
    lock: Rc<dyn AnyLock>,
    env: E,
    every: Span,
    loss_notice: bool,
    retries: Option<RenewalRetries>,
}

/// A background task that is cancelled on drop.
pub(crate) struct OwnedTask<T: TaskHandle>(pub T);

impl<T: TaskHandle> Drop for OwnedTask<T> {
    fn drop(&mut self) {
        self.0.cancel();
    }
}

/// Waits until the lease's deadline passes without a renewal. Never returns if there is no deadline.
pub(crate) async fn until_expired(env: &impl Env, lease: &Lease) {
    loop {
        match lease.deadline() {
            Some(deadline) if env.mono() >= deadline => return,
            Some(deadline) => env.sleep_until(deadline).await,
            None => std::future::pending().await,
        }
    }
}

impl<E: Env> RenewedLock<E> {
    /// Keeps renewing the lease, and gives up when a round of failed retries has run past the lease's `end`.
    /// No timer signals the expiry, so the owner keeps working while a renewal waits for its answer.
    async fn renew_without_timer(
        self,
        proof: AnyProof,
        lease: Lease,
        mut end: Mono,
        retries: RenewalRetries,
    ) {
        loop {
            self.env.sleep(end.since(self.env.mono() + retries.lead)).await;
            if self.env.mono() >= end {
                break;
            }
            // Make one last attempt after the configured retry pauses, and wait 1 ms if it fails too. Without
            // that wait, renewals that fail immediately could loop forever without time advancing.
            for pause in retries.pauses.iter().chain(&[Span::from_millis(1)]) {
                if let Extended::Until(Some(deadline)) = self.lock.extend(proof.clone()).await {
                    end = deadline;
                    lease.renew(None);
                    break;
                }
                self.env.sleep(*pause).await;
            }
        }
        if self.loss_notice {
            lease.lose();
        }
    }

    async fn renew(self, proof: AnyProof, lease: Lease) {
        let until_lost = async {
            loop {
                self.env.sleep(self.every).await;
                match self.lock.extend(proof.clone()).await {
                    // Stop renewing once the deadline has passed: the owner already considers the lock lost.
                    _ if lease.deadline().is_some_and(|deadline| self.env.mono() >= deadline) => return,
                    Extended::Until(deadline) => lease.renew(deadline.max(lease.deadline())),
                    Extended::NotHeld => return,
                    Extended::Unreachable | Extended::Unknown => {}
                }
            }
        };
        race(until_expired(&self.env, &lease), until_lost).await;
        if self.loss_notice {
            lease.lose();
        }
    }
}

impl<E: Env> Lock for RenewedLock<E> {
    type Proof = (AnyProof, OwnedTask<E::Task>);

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Self::Proof> {
        match self.lock.acquire(ask).await {
            Acquired::Granted(Grant { proof, mut lease, token, slot }) => {
                let (lock, held) = (self.clone(), proof.clone());
                let renewal = if let Some((end, retries)) = lease.deadline().zip(self.retries.clone()) {
                    lease = Lease::until(None);
                    self.env.spawn(lock.renew_without_timer(held, lease.clone(), end, retries))
                } else {
                    self.env.spawn(lock.renew(held, lease.clone()))
                };
                Acquired::Granted(Grant { proof: (proof, OwnedTask(renewal)), lease, token, slot })
            }
            Acquired::Refused(refusal) => Acquired::Refused(refusal),
            Acquired::Unknown => Acquired::Unknown,
        }
    }

    async fn extend(&self, (proof, _): &Self::Proof) -> Extended {
        match self.lock.extend(proof.clone()).await {
            Extended::Until(_) if self.retries.is_some() => Extended::Until(None),
            other => other,
        }
    }

    fn enter(&self, (proof, _): &Self::Proof) -> impl Future<Output = ReentryResult> {
        self.lock.enter(proof.clone())
    }

    fn leave(&self, (proof, _): &Self::Proof) -> impl Future<Output = ReentryResult> {
        self.lock.leave(proof.clone())
    }

    fn release(&self, (proof, renewal): &Self::Proof) -> impl Future<Output = Released> {
        renewal.0.cancel();
        self.lock.release(proof.clone())
    }

    fn status(&self, name: Arc<str>, proof: Option<&Self::Proof>) -> impl Future<Output = Status> {
        self.lock.status(name, proof.map(|(proof, _)| proof.clone()))
    }
}

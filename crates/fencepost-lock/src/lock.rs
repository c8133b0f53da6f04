//! The [`Lock`] trait, which the author of a lock implements, and the results of its calls.

use crate::{Lease, LocalBoxFuture, Reply, ResourceReply, ResourceRequest};
use fencepost_model::{Mode, Mono, Refusal, Slot, Token};
use std::any::Any;
use std::future::Future;
use std::rc::Rc;
use std::sync::Arc;

/// The arguments of an acquire.
#[derive(Clone, Debug)]
pub struct AcquireRequest {
    pub name: Arc<str>,
    pub mode: Mode,
    /// When the owner stops waiting for the lock, on its own monotonic clock.
    pub wait_until: Mono,
    /// The `Lock::Proof` of a lock that the owner already holds, as in an upgrade or a nested acquire; `None`
    /// if it holds none.
    pub held: Option<AnyProof>,
}

/// The client side of a lock algorithm, as it runs in one client process.
///
/// The caller may drop any call at any await. If the call may have changed the store, dropping it must start
/// a background task ([`Env::spawn`](crate::Env::spawn)) that undoes the change.
pub trait Lock: 'static {
    /// The data that the algorithm needs to extend and release a tenure.
    type Proof: 'static;

    /// Asks for the lock until it is granted or refused, or until `wait_until` has passed. If that has passed
    /// already, this is a try-lock: it makes one whole attempt, and does not wait for a holder.
    fn acquire(&self, ask: AcquireRequest) -> impl Future<Output = Acquired<Self::Proof>>;

    /// Asks to keep the lock for another full lease.
    fn extend(&self, proof: &Self::Proof) -> impl Future<Output = Extended>;

    /// Enters a re-entrant lock that the caller already holds. By default, a lock is not
    /// re-entrant.
    fn enter(&self, _proof: &Self::Proof) -> impl Future<Output = ReentryResult> {
        async { ReentryResult::Unreachable }
    }

    /// Undoes one `enter` of a re-entrant lock.
    fn leave(&self, _proof: &Self::Proof) -> impl Future<Output = ReentryResult> {
        async { ReentryResult::Unreachable }
    }

    fn release(&self, proof: &Self::Proof) -> impl Future<Output = Released>;

    /// Asks who holds the lock. Given a proof, also reports whether the proof belongs to the holder.
    /// By default, a lock cannot tell.
    fn status(&self, _name: Arc<str>, _proof: Option<&Self::Proof>) -> impl Future<Output = Status> {
        async { Status::Unknown }
    }

    /// Reads or writes the protected data over the lock's own connection. `None` if the data is at the resource.
    #[doc(hidden)]
    fn access_data(
        &self,
        _proof: &Self::Proof,
        _request: ResourceRequest,
        _deadline: Mono,
    ) -> Option<DataAccess> {
        None
    }
}

#[doc(hidden)]
pub type DataAccess = LocalBoxFuture<Reply<ResourceReply>>;

/// The result of a successful acquire.
#[derive(Clone)]
pub struct Grant<P> {
    pub proof: P,
    /// The deadline, and the means by which the lock tells the owner of a renewal or a loss.
    pub lease: Lease,
    /// The fencing token; `None` if the lock issues none.
    pub token: Option<Token>,
    /// The number of the semaphore's permit that was granted; 0 for all other locks.
    pub slot: Slot,
}

impl<P> Grant<P> {
    /// A grant with this lease and fencing token.
    pub fn new(proof: P, lease: Lease, token: Option<Token>) -> Grant<P> {
        Grant { proof, lease, token, slot: Slot(0) }
    }

    /// A grant by a lock without tokens. `deadline` is on the owner's monotonic clock.
    pub fn until(deadline: Mono, proof: P) -> Grant<P> {
        Grant::new(proof, Lease::until(Some(deadline)), None)
    }
}

#[derive(Clone)]
pub enum Acquired<P> {
    Granted(Grant<P>),
    Refused(Refusal),
    /// It is unknown whether the store granted the lock. The lock's implementation must undo a possible grant
    /// by itself.
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extended {
    /// The lock is now held until this deadline; `None` if there is none.
    Until(Option<Mono>),
    NotHeld,
    /// No request was sent to the store.
    Unreachable,
    Unknown,
}

/// The result of `Lock::enter` or `Lock::leave` on a re-entrant lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReentryResult {
    /// The caller's new hold count.
    Holds(u32),
    /// The new hold count, and a fencing token that must equal the one from the original grant.
    HoldsWithToken(u32, Token),
    NotHeld,
    /// No request was sent to the store, or the lock is not re-entrant.
    Unreachable,
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Released {
    /// The caller held the lock and has released it.
    Released,
    NotHeld,
    /// No request was sent to the store.
    Unreachable,
    Unknown,
}

impl<T> Reply<T> {
    /// Converts the store's reply to a release request into a `Released`. `was_held` inspects the reply, and
    /// returns whether the caller still held the lock.
    pub fn released_if(self, was_held: impl FnOnce(T) -> bool) -> Released {
        match self.map(was_held) {
            Reply::Done(true) => Released::Released,
            Reply::Done(false) => Released::NotHeld,
            Reply::Refused => Released::Unreachable,
            Reply::Unknown => Released::Unknown,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Status {
    Free,
    Held {
        /// Whether the caller of `status` is the holder.
        by_me: bool,
    },
    Unknown,
}

/// A type-erased `Lock::Proof`: the data that a lock needs to extend and release a tenure.
pub type AnyProof = Rc<dyn Any>;

/// A [`Lock`] whose type is erased, so that every workload runs on every lock.
///
/// This costs one boxed future for each call, which is little compared with the call's messages.
pub trait AnyLock {
    fn acquire(&self, ask: AcquireRequest) -> LocalBoxFuture<Acquired<AnyProof>>;
    fn extend(&self, proof: AnyProof) -> LocalBoxFuture<Extended>;
    fn enter(&self, proof: AnyProof) -> LocalBoxFuture<ReentryResult>;
    fn leave(&self, proof: AnyProof) -> LocalBoxFuture<ReentryResult>;
    fn release(&self, proof: AnyProof) -> LocalBoxFuture<Released>;
    fn status(&self, name: Arc<str>, proof: Option<AnyProof>) -> LocalBoxFuture<Status>;
    #[doc(hidden)]
    fn access_data(
        &self,
        _proof: &AnyProof,
        _request: ResourceRequest,
        _deadline: Mono,
    ) -> Option<DataAccess> {
        None
    }
}

/// Adapts a [`Lock`] to [`AnyLock`].
pub struct ErasedLock<L>(Rc<L>);

impl<L: Lock> ErasedLock<L> {
    pub fn boxed(lock: L) -> Rc<dyn AnyLock> {
        Rc::new(ErasedLock(Rc::new(lock)))
    }
}

/// Returns the proof as the lock's own type. Panics if the proof came from another lock; the
/// handles never mix them up.
fn downcast_proof<P: 'static>(proof: &AnyProof) -> &P {
    proof.downcast_ref().expect("a proof goes back to the lock that made it")
}

impl<L: Lock> AnyLock for ErasedLock<L> {
    fn acquire(&self, ask: AcquireRequest) -> LocalBoxFuture<Acquired<AnyProof>> {
        let lock = self.0.clone();
        Box::pin(async move {
            match lock.acquire(ask).await {
                Acquired::Granted(Grant { proof, lease, token, slot }) => {
                    Acquired::Granted(Grant { proof: Rc::new(proof) as AnyProof, lease, token, slot })
                }
                Acquired::Refused(reason) => Acquired::Refused(reason),
                Acquired::Unknown => Acquired::Unknown,
            }
        })
    }

    fn extend(&self, proof: AnyProof) -> LocalBoxFuture<Extended> {
        let lock = self.0.clone();
        Box::pin(async move { lock.extend(downcast_proof(&proof)).await })
    }

    fn enter(&self, proof: AnyProof) -> LocalBoxFuture<ReentryResult> {
        let lock = self.0.clone();
        Box::pin(async move { lock.enter(downcast_proof(&proof)).await })
    }

    fn leave(&self, proof: AnyProof) -> LocalBoxFuture<ReentryResult> {
        let lock = self.0.clone();
        Box::pin(async move { lock.leave(downcast_proof(&proof)).await })
    }

    fn release(&self, proof: AnyProof) -> LocalBoxFuture<Released> {
        let lock = self.0.clone();
        Box::pin(async move { lock.release(downcast_proof(&proof)).await })
    }

    fn status(&self, name: Arc<str>, proof: Option<AnyProof>) -> LocalBoxFuture<Status> {
        let lock = self.0.clone();
        Box::pin(async move { lock.status(name, proof.as_ref().map(downcast_proof)).await })
    }

    fn access_data(&self, proof: &AnyProof, request: ResourceRequest, deadline: Mono) -> Option<DataAccess> {
        self.0.access_data(downcast_proof(proof), request, deadline)
    }
}

//! The task in which a lock runs. It serves the calls of [`Locks`] and [`LockGuard`].

use crate::guard::SharedLease;
use crate::{AcquireError, LockGuard, LockLost, Locks, TokioEnv};
use fencepost_lock::{
    AcquireRequest, Acquired, AnyLock, AnyProof, Either, Env, Extended, Grant, Lease, LeaseChange, Released,
    race,
};
use fencepost_model::{Mode, Mono, Span};
use slab::Slab;
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use tokio::sync::{mpsc, oneshot};

/// The interval at which a wait for releases checks the lock's tasks. Polling keeps that cost out of the other calls.
const IDLE_POLL: Span = Span::from_millis(2);

pub(crate) enum Request {
    Acquire(Acquire),
    Extend { place: usize, reply: oneshot::Sender<bool> },
    Release { place: usize, reply: Option<oneshot::Sender<Released>> },
    WaitForReleases { until: Mono, reply: oneshot::Sender<bool> },
}

pub(crate) struct Acquire {
    pub name: Arc<str>,
    pub wait_until: Mono,
    /// The handle for the guard. The service keeps none, so that it ends when the program has dropped all.
    pub locks: Locks,
    pub reply: oneshot::Sender<Result<LockGuard, AcquireError>>,
}

struct Service {
    env: TokioEnv,
    lock: Rc<dyn AnyLock>,
    counter_prefix: Option<String>,
    /// One entry for each guard.
    tenures: RefCell<Slab<Tenure>>,
}

struct Tenure {
    proof: AnyProof,
    lease: Lease,
    shared: Arc<SharedLease>,
}

pub(crate) async fn serve(
    env: TokioEnv,
    lock: Rc<dyn AnyLock>,
    counter_prefix: Option<String>,
    mut requests: mpsc::UnboundedReceiver<Request>,
) {
    let service = Rc::new(Service { env, lock, counter_prefix, tenures: RefCell::default() });
    while let Some(request) = requests.recv().await {
        match request {
            Request::Acquire(acquire) => drop(service.env.spawn(service.clone().acquire(acquire))),
            Request::Extend { place, reply } => service.extend(place, reply),
            Request::Release { place, reply } => service.release(place, reply),
            Request::WaitForReleases { until, reply } => {
                service.env.spawn_daemon(service.clone().wait_for_releases(until, reply));
            }
        }
    }
}

impl Service {
    async fn acquire(self: Rc<Self>, Acquire { name, wait_until, locks, mut reply }: Acquire) {
        if let Some(lock) = self.counter_prefix.as_deref().and_then(|prefix| name.strip_prefix(prefix)) {
            reply.send(Err(AcquireError::ReservedName { counter_of: lock.to_owned() })).ok();
            return;
        }
        let began = self.env.mono();
        let ask = AcquireRequest { name: name.clone(), mode: Mode::Exclusive, wait_until, held: None };
        // If the caller stops waiting, the lock's future is dropped, and undoes what it has sent.
        let Either::First(acquired) = race(self.lock.acquire(ask), reply.closed()).await else { return };
        let cause = || self.env.error_since(began);
        let result = match acquired {
            Acquired::Granted(grant) => Ok(self.guard(name, grant, locks)),
            Acquired::Refused(reason) => Err(AcquireError::Refused { reason, cause: cause() }),
            Acquired::Unknown => Err(AcquireError::Unknown { cause: cause() }),
        };
        // A guard that nobody receives is dropped, which releases the lock.
        reply.send(result).ok();
    }

    fn guard(
        &self,
        name: Arc<str>,
        Grant { proof, lease, token, .. }: Grant<AnyProof>,
        locks: Locks,
    ) -> LockGuard {
        let shared = Arc::new(SharedLease::new(self.env.clock(), lease.deadline()));
        if lease.is_lost() {
            shared.end(LockLost::Notified);
        }
        let copy = shared.clone();
        lease.listen(move |change| {
            copy.apply(change);
            if change == LeaseChange::Lost {
                tracing::warn!(lock = &*name, "the lock is lost");
            }
        });
        let place = self.tenures.borrow_mut().insert(Tenure { proof, lease, shared: shared.clone() });
        LockGuard::new(locks, place, shared, token)
    }

    fn extend(&self, place: usize, reply: oneshot::Sender<bool>) {
        let tenure = &self.tenures.borrow()[place];
        let (extension, lease) = (self.lock.extend(tenure.proof.clone()), tenure.lease.clone());
        self.env.spawn(async move {
            let extended = extension.await;
            match extended {
                Extended::Until(deadline) => lease.renew(deadline),
                Extended::NotHeld => lease.lose(),
                Extended::Unreachable | Extended::Unknown => {}
            }
            reply.send(matches!(extended, Extended::Until(_))).ok();
        });
    }

    fn release(&self, place: usize, reply: Option<oneshot::Sender<Released>>) {
        let release = self.lock.release(self.tenures.borrow_mut().remove(place).proof);
        self.env.spawn(async move {
            let released = release.await;
            if let Some(reply) = reply {
                reply.send(released).ok();
            }
        });
    }

    async fn wait_for_releases(self: Rc<Self>, until: Mono, reply: oneshot::Sender<bool>) {
        let is_done = || self.tenures.borrow().is_empty() && self.env.is_idle();
        while !is_done() && !reply.is_closed() && self.env.mono() < until {
            self.env.sleep(IDLE_POLL).await;
        }
        reply.send(is_done()).ok();
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        self.tenures.get_mut().iter().for_each(|(_, tenure)| tenure.shared.end(LockLost::Stopped));
    }
}

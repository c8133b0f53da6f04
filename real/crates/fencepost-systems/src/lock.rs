//! The lock that the workload uses. Its calls are requests to the client's program.

use crate::conversation::{Notice, Reply};
use crate::protocol::OwnerAndLock;
use crate::run::SharedRun;
use fencepost_lock::{
    AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Receiver, ReentryResult, Released, Status,
};
use fencepost_model::{Call, Mode, Mono, Offer, Refusal, Span};
use fencepost_sim::SimEnv;
use std::cell::Cell;
use std::sync::Arc;

/// The wait after an acquire that failed at once. Without it, no time would pass between attempts.
const PAUSE_AFTER_FAILURE: Span = Span::from_millis(10);
/// The wait that a holder's second acquire asks for.
const WAIT_TO_ENTER: Span = Span::from_secs(1);

const NO_WAIT: Mono = Mono(0);

#[derive(Clone)]
pub(crate) struct ClientLock {
    pub env: SimEnv,
    pub run: SharedRun,
    pub obeys_deadline: bool,
}

pub(crate) struct Held {
    of: OwnerAndLock,
    lease: Lease,
    holds: Cell<u32>,
}

/// Cancels an acquire whose future is dropped before the answer.
struct CancelOnDrop<'a> {
    lock: &'a ClientLock,
    of: Option<OwnerAndLock>,
}

impl Drop for CancelOnDrop<'_> {
    fn drop(&mut self) {
        if let Some(of) = self.of.take() {
            self.lock.run.borrow_mut().cancel(self.lock.env.process(), of);
            self.lock.env.wake_program();
        }
    }
}

impl ClientLock {
    fn offers(&self, offer: Offer) -> bool {
        self.run.borrow().client.offers(offer)
    }

    /// Enters or leaves, after which the lock is held this many times.
    async fn count(&self, held: &Held, call: Call, holds: u32) -> ReentryResult {
        match self.ask(&held.of, call, self.env.mono() + WAIT_TO_ENTER).await {
            _ if !self.offers(Offer::Reentry) => ReentryResult::Unreachable,
            Reply::Done(_) => {
                held.holds.set(holds);
                ReentryResult::Holds(holds)
            }
            Reply::No => ReentryResult::NotHeld,
            Reply::Granted { .. } | Reply::Error => ReentryResult::Unknown,
        }
    }

    async fn ask(&self, of: &OwnerAndLock, call: Call, wait_until: Mono) -> Reply {
        let mut reply =
            self.run.borrow_mut().conversation(self.env.process()).ask(of.clone(), call, wait_until);
        self.env.wake_program();
        reply.receive().await.unwrap_or(Reply::Error)
    }
}

/// Passes the client's notices on to the owner, until the lock is released.
async fn pass_on(
    mut notices: Receiver<Notice>,
    lease: Lease,
    ClientLock { env, run, obeys_deadline }: ClientLock,
) {
    while let Some(notice) = notices.receive().await {
        run.borrow_mut().has_renewed |= matches!(notice, Notice::Renewed(_));
        // An owner that has stopped at its deadline does not begin again.
        let has_stopped = obeys_deadline && lease.deadline().is_some_and(|deadline| deadline <= env.mono());
        match notice {
            Notice::Renewed(until) if !has_stopped => lease.renew(Some(until)),
            Notice::Renewed(_) | Notice::Lost => lease.lose(),
        }
    }
}

impl Lock for ClientLock {
    type Proof = Held;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Held> {
        if ask.mode != Mode::Exclusive {
            self.run.borrow_mut().cannot_give("a workload with shared locks");
        }
        let (asked, of) = (self.env.mono(), (self.env.running_owner_number(), ask.name));
        let mut pending = CancelOnDrop { lock: self, of: self.offers(Offer::Cancel).then(|| of.clone()) };
        let reply = self.ask(&of, Call::Acquire, ask.wait_until).await;
        pending.of = None;
        let failure = match reply {
            // An owner that obeys its deadline never thinks that it holds a lock whose lease is already over.
            Reply::Granted { until: Some(until), .. } if self.obeys_deadline && until <= self.env.mono() => {
                self.ask(&of, Call::Release, NO_WAIT).await;
                Acquired::Refused(Refusal::Cancelled)
            }
            Reply::Granted { token, until, notices } => {
                let lease = Lease::until(until);
                self.env.spawn(pass_on(notices, lease.clone(), self.clone()));
                let held = Held { of, lease: lease.clone(), holds: Cell::new(1) };
                return Acquired::Granted(Grant::new(held, lease, token));
            }
            Reply::No => Acquired::Refused(Refusal::TimedOut),
            Reply::Done(_) | Reply::Error => Acquired::Unknown,
        };
        self.env.sleep_until(asked + PAUSE_AFTER_FAILURE).await;
        failure
    }

    async fn extend(&self, Held { of, lease, .. }: &Held) -> Extended {
        if self.offers(Offer::Extend) {
            return match self.ask(of, Call::Extend, NO_WAIT).await {
                Reply::Done(until) => Extended::Until(until),
                Reply::No => Extended::NotHeld,
                Reply::Granted { .. } | Reply::Error => Extended::Unknown,
            };
        }
        // This client renews its lock by itself, so the owner only learns what the client last said.
        self.run.borrow_mut().needs_renewal |= lease.deadline().is_some();
        match lease.deadline() {
            _ if lease.is_lost() => Extended::NotHeld,
            Some(deadline) if deadline <= self.env.mono() => Extended::Unknown,
            deadline => Extended::Until(deadline),
        }
    }

    async fn enter(&self, held: &Held) -> ReentryResult {
        let is_held = !held.lease.is_lost() && held.lease.deadline().is_none_or(|it| it > self.env.mono());
        if !is_held || !self.run.borrow().client.can_enter() {
            return ReentryResult::Unreachable;
        }
        self.count(held, Call::Enter, held.holds.get() + 1).await
    }

    async fn leave(&self, held: &Held) -> ReentryResult {
        held.holds.set(held.holds.get() - 1);
        self.count(held, Call::Leave, held.holds.get()).await
    }

    async fn status(&self, name: Arc<str>, _: Option<&Held>) -> Status {
        if !self.offers(Offer::Status) {
            return Status::Unknown;
        }
        match self.ask(&(self.env.running_owner_number(), name), Call::Status, NO_WAIT).await {
            Reply::Done(_) => Status::Held { by_me: true },
            Reply::No => Status::Held { by_me: false },
            Reply::Granted { .. } | Reply::Error => Status::Unknown,
        }
    }

    async fn release(&self, held: &Held) -> Released {
        // An owner whose work has failed still undoes each acquire, as a `finally` does.
        while held.holds.get() > 1 {
            self.leave(held).await;
        }
        match self.ask(&held.of, Call::Release, NO_WAIT).await {
            Reply::Done(_) => Released::Released,
            Reply::No => Released::NotHeld,
            Reply::Granted { .. } | Reply::Error => Released::Unknown,
        }
    }
}

//! The lock that the workload uses. Its calls are requests to the client's program.

use crate::conversation::{Notice, Reply};
use crate::run::SharedRun;
use fencepost_lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Receiver, Released};
use fencepost_model::{Mode, Mono, Refusal, Span};
use fencepost_sim::SimEnv;
use std::sync::Arc;

/// The wait after an acquire that failed at once. Without it, no time would pass between attempts.
const PAUSE_AFTER_FAILURE: Span = Span::from_millis(10);

#[derive(Clone)]
pub(crate) struct ClientLock {
    pub env: SimEnv,
    pub run: SharedRun,
    pub obeys_deadline: bool,
}

pub(crate) struct Held {
    lock: Arc<str>,
    lease: Lease,
}

impl ClientLock {
    async fn ask(&self, lock: Arc<str>, wait_until: Option<Mono>) -> Reply {
        let mut reply = self.run.borrow_mut().conversation(self.env.process()).ask(lock, wait_until);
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
        let asked = self.env.mono();
        let failure = match self.ask(ask.name.clone(), Some(ask.wait_until)).await {
            // An owner that obeys its deadline never thinks that it holds a lock whose lease is already over.
            Reply::Granted { until: Some(until), .. } if self.obeys_deadline && until <= self.env.mono() => {
                self.ask(ask.name, None).await;
                Acquired::Refused(Refusal::TimedOut)
            }
            Reply::Granted { token, until, notices } => {
                let lease = Lease::until(until);
                self.env.spawn(pass_on(notices, lease.clone(), self.clone()));
                let held = Held { lock: ask.name, lease: lease.clone() };
                return Acquired::Granted(Grant::new(held, lease, token));
            }
            Reply::No => Acquired::Refused(Refusal::TimedOut),
            Reply::Released | Reply::Error => Acquired::Unknown,
        };
        self.env.sleep_until(asked + PAUSE_AFTER_FAILURE).await;
        failure
    }

    /// A client renews its lock by itself, so the owner only learns what the client last said.
    async fn extend(&self, Held { lease, .. }: &Held) -> Extended {
        self.run.borrow_mut().needs_renewal |= lease.deadline().is_some();
        match lease.deadline() {
            _ if lease.is_lost() => Extended::NotHeld,
            Some(deadline) if deadline <= self.env.mono() => Extended::Unknown,
            deadline => Extended::Until(deadline),
        }
    }

    async fn release(&self, Held { lock, .. }: &Held) -> Released {
        match self.ask(lock.clone(), None).await {
            Reply::Released => Released::Released,
            Reply::No => Released::NotHeld,
            Reply::Granted { .. } | Reply::Error => Released::Unknown,
        }
    }
}

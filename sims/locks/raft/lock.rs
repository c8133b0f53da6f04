//! The client of the Raft lock. The lock is a state machine on a replicated log, and every change is a log entry.
//!
//! - **Acquire.** Append `Acquire`. Once a majority has committed it, it grants a free lock, or else joins the lock's
//!   queue. A waiter watches for its turn, and then extends the lease, because it cannot know when that began.
//!   Without a queue, a refused client tries again after a random pause.
//! - **Deadline.** The owner may rely on the lock for `ttl`, less an allowance for clock drift and a reserve. That
//!   time counts from before the command was sent. A grant that arrives after its deadline is a failed attempt.
//! - **Expiry.** The leader times a lease from when it applied the entry or began to lead, so the owner's deadline
//!   passes first. It then appends `Expire`, which has no effect if the lease was extended in the meantime.
//! - **Token.** The fencing token is the index of the log entry that granted the lock.
//! - **Extend.** Append `Extend`, which gives a new deadline if the tenure still holds the lock.
//! - **Release.** Append `Release`, which hands the lock to the first waiter.
//! - **No answer.** A command is repeated under the same id, and applied at most once. An acquire that is given up,
//!   or a release that fails, is followed by releases in the background.
//!
//! The state machine is in `table.rs`, and the log in `stores/log`. The client's planted bug is in `defective.rs`.

use super::commands::{HolderQuery, LockView, RaftCommand, RaftOutcome, TurnWatch};
use super::settings::{RaftSettings, Waiting};
use super::table::LockTable;
use crate::shared::polling::{TimedAcquire, UndoOnDrop, pause_in_background, repeat_attempts};
use crate::stores::Purpose;
use crate::stores::log::{CommandOutcome, LogClient, Members, PendingCommand};
use fencepost_lock::{
    AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, ReentryResult, Released, Reply, Status,
};
use fencepost_model::{Mono, Refusal, Span, Token};
use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;

impl<E: Env, P: Members<LockTable>> Lock for RaftLock<E, P> {
    type Proof = RaftProof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<RaftProof> {
        let ask = TimedAcquire::begin(&self.env, ask, self.settings.call_timeout);
        let pause = || self.env.random_span(self.settings.retry_min, self.settings.retry_max);
        repeat_attempts(&self.env, pause, ask.wait_until, async || self.try_acquire(&ask).await).await
    }

    async fn extend(&self, proof: &RaftProof) -> Extended {
        let sent_at = self.env.mono();
        let command = RaftCommand::Extend { lock: proof.lock.clone(), tenure: proof.tenure.name() };
        match self.call(Purpose::Extend, command, sent_at + self.settings.call_timeout).await {
            Reply::Done(CommandOutcome::Done(RaftOutcome::Granted { .. })) => {
                Extended::Until(self.settings.deadline(sent_at))
            }
            Reply::Done(CommandOutcome::Done(_)) => Extended::NotHeld,
            Reply::Done(CommandOutcome::NotApplied) | Reply::Unknown => Extended::Unknown,
            Reply::Refused => Extended::Unreachable,
        }
    }

    async fn release(&self, proof: &RaftProof) -> Released {
        let clean_up = self.release_on_drop(&proof.lock, &proof.tenure);
        let holds = proof.holds.get();
        let command = RaftCommand::Release { lock: proof.lock.clone(), tenure: proof.tenure.name(), holds };
        let until = self.env.mono() + self.settings.call_timeout;
        match self.call(Purpose::Release, command, until).await {
            Reply::Done(CommandOutcome::Done(outcome)) => {
                clean_up.settled();
                if outcome == RaftOutcome::Released { Released::Released } else { Released::NotHeld }
            }
            Reply::Done(CommandOutcome::NotApplied) | Reply::Unknown => {
                self.release_in_background(clean_up, Released::Unknown)
            }
            Reply::Refused => self.release_in_background(clean_up, Released::Unreachable),
        }
    }

    async fn status(&self, name: Arc<str>, proof: Option<&RaftProof>) -> Status {
        let until = self.env.mono() + self.settings.call_timeout;
        match self.log.query(Purpose::Status, HolderQuery { lock: name }, until).await {
            Reply::Done(LockView::Holder(Some(tenure))) => {
                Status::Held { by_me: proof.is_some_and(|proof| proof.tenure.name() == tenure) }
            }
            Reply::Done(LockView::Holder(None)) => Status::Free,
            _ => Status::Unknown,
        }
    }

    async fn enter(&self, proof: &RaftProof) -> ReentryResult {
        let command = RaftCommand::Enter { lock: proof.lock.clone(), tenure: proof.tenure.name() };
        self.count(proof, command, 1).await
    }

    async fn leave(&self, proof: &RaftProof) -> ReentryResult {
        let command = RaftCommand::Leave { lock: proof.lock.clone(), tenure: proof.tenure.name() };
        self.count(proof, command, -1).await
    }
}

/// The result of one attempt to acquire the lock. After an error, the caller pauses and retries.
type Attempt = Result<Acquired<RaftProof>, Refusal>;

impl<E: Env, P: Members<LockTable>> RaftLock<E, P> {
    /// Makes one attempt. Leaving without `settled` releases the lock, or the place in its queue, in the background.
    async fn try_acquire(&self, ask: &TimedAcquire) -> Attempt {
        let tenure = match self.log.begin_command(Purpose::Acquire, ask.answer_by).await {
            Reply::Done(pending) => Rc::new(pending),
            Reply::Refused | Reply::Unknown => return Ok(Acquired::Refused(Refusal::Unreachable)),
        };
        let clean_up = self.release_on_drop(&ask.name, &tenure);
        let sent_at = self.env.mono();
        let wait = ask.waits && self.settings.waiting == Waiting::Queue;
        let command = RaftCommand::Acquire { lock: ask.name.clone(), wait };
        let called = self.log.call(Purpose::Acquire, &tenure, None, command, ask.answer_by).await;
        let proof = RaftProof { lock: ask.name.clone(), tenure, holds: Cell::new(1) };
        match called {
            Reply::Done(CommandOutcome::Done(RaftOutcome::Granted { .. })) if self.is_too_slow(sent_at) => {
                self.wait_for_turn(ask, proof, clean_up).await
            }
            Reply::Done(CommandOutcome::Done(RaftOutcome::Granted { token })) => {
                self.granted(proof, token, sent_at, clean_up)
            }
            Reply::Done(CommandOutcome::Done(RaftOutcome::Queued)) => {
                self.wait_for_turn(ask, proof, clean_up).await
            }
            Reply::Done(CommandOutcome::Done(_)) => {
                clean_up.settled();
                Err(Refusal::Held)
            }
            Reply::Done(CommandOutcome::NotApplied) => {
                clean_up.settled();
                Err(Refusal::TimedOut)
            }
            Reply::Refused => {
                clean_up.settled();
                Ok(Acquired::Refused(Refusal::Unreachable))
            }
            Reply::Unknown => Ok(Acquired::Unknown),
        }
    }

    /// Waits in the lock's queue until the lock is granted. The client cannot know when the lease began, so
    /// it then extends the lease to get a reliable deadline.
    async fn wait_for_turn(&self, ask: &TimedAcquire, proof: RaftProof, clean_up: UndoOnDrop) -> Attempt {
        let (sent_at, token) = loop {
            let watch = TurnWatch { lock: ask.name.clone(), tenure: proof.tenure.name() };
            if !matches!(self.log.watch(Purpose::Acquire, watch, ask.wait_until).await, Reply::Done(_)) {
                return Ok(Acquired::Refused(Refusal::TimedOut));
            }
            let sent_at = self.env.mono();
            let until = ask.wait_until.max(sent_at + self.settings.command_timeout);
            let command = RaftCommand::Extend { lock: ask.name.clone(), tenure: proof.tenure.name() };
            match self.call(Purpose::Acquire, command, until).await {
                Reply::Done(CommandOutcome::Done(RaftOutcome::Granted { .. }))
                    if self.is_too_slow(sent_at) => {}
                Reply::Done(CommandOutcome::Done(RaftOutcome::Granted { token })) => break (sent_at, token),
                Reply::Done(CommandOutcome::Done(RaftOutcome::Queued)) => {}
                Reply::Done(_) => return Err(Refusal::TimedOut),
                Reply::Refused | Reply::Unknown => return Ok(Acquired::Unknown),
            }
        };
        self.granted(proof, token, sent_at, clean_up)
    }

    /// Turns a successful reply into a grant, whose lease counts from `sent_at`, when the command was sent.
    /// Fails if that lease is already over.
    fn granted(&self, proof: RaftProof, token: u64, sent_at: Mono, clean_up: UndoOnDrop) -> Attempt {
        let until = self.settings.deadline(sent_at);
        if until.is_some_and(|until| self.env.mono() >= until) {
            return Err(Refusal::TimedOut);
        }
        clean_up.settled();
        Ok(Acquired::Granted(Grant::new(proof, Lease::until(until), Some(Token(token)))))
    }

    /// Whether a grant took longer than `grant-timeout`. The client then extends it before it relies on it.
    fn is_too_slow(&self, sent_at: Mono) -> bool {
        self.settings.grant_timeout.is_some_and(|limit| self.env.mono() > sent_at + limit)
    }

    /// Sends a command under a new sequence number, so that it is carried out once at most.
    pub(super) async fn call(
        &self,
        purpose: Purpose,
        command: RaftCommand,
        until: Mono,
    ) -> Reply<CommandOutcome<RaftOutcome>> {
        match self.log.begin_command(purpose, until).await {
            Reply::Done(pending) => self.log.call(purpose, &pending, None, command, until).await,
            // Opening the session failed, so the command was never sent and cannot have affected the lock.
            Reply::Refused | Reply::Unknown => Reply::Refused,
        }
    }

    /// Returns a guard that, when dropped, releases the lock or leaves its queue in the background. The
    /// release also cancels the acquire command, in case that command is delayed and arrives later.
    fn release_on_drop(&self, name: &Arc<str>, tenure: &Rc<PendingCommand>) -> UndoOnDrop {
        let (RaftLock { env, log, settings }, tenure) = (self.clone(), tenure.clone());
        let release = RaftCommand::Release { lock: name.clone(), tenure: tenure.name(), holds: u32::MAX };
        UndoOnDrop::spawning(&self.env, async move {
            loop {
                let (until, cancels) = (env.mono() + settings.call_timeout, Some(tenure.name()));
                if let Reply::Done(pending) = log.begin_command(Purpose::Release, until).await
                    && let Reply::Done(_) =
                        log.call(Purpose::Release, &pending, cancels, release.clone(), until).await
                {
                    return;
                }
                pause_in_background(&env, Span::ZERO).await;
            }
        })
    }
}

/// The client of a lock that is a state machine on a replicated log. Every operation is a log entry, so all members
/// agree on who holds the lock and who is next.
#[derive(Clone)]
pub struct RaftLock<E, P> {
    pub(super) env: E,
    pub(super) log: LogClient<E, P, LockTable>,
    pub(super) settings: Rc<RaftSettings>,
}

impl<E: Env, P: Members<LockTable>> RaftLock<E, P> {
    pub fn new(env: E, members: P, settings: RaftSettings) -> RaftLock<E, P> {
        let log = LogClient::new(env.clone(), members, settings.command_timeout, settings.retry_min);
        RaftLock { env, log, settings: Rc::new(settings) }
    }
}

/// The data that a client needs to extend and release a tenure.
pub struct RaftProof {
    lock: Arc<str>,
    /// The acquire command, whose id also identifies the tenure.
    tenure: Rc<PendingCommand>,
    /// The re-entrant hold count; close to `IN_DOUBT` if the real count is unknown.
    pub(super) holds: Cell<u32>,
}

//! The client's side of the lock on a replicated log.

use super::RaftDefect;
use super::commands::{HolderQuery, LockView, RaftCommand, RaftOutcome, TurnWatch};
use super::settings::{RaftSettings, Waiting};
use super::table::LockTable;
use crate::shared::polling::{UndoOnDrop, pause_in_background, repeat_attempts};
use crate::stores::Purpose;
use crate::stores::log::{CommandOutcome, LogClient, Members, PendingCommand};
use fencepost_lock::{
    AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, ReentryResult, Released, Reply, Status,
};
use fencepost_model::{Mono, Refusal, Span, Token};
use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;

/// The client of a lock that is a state machine on a replicated log.
///
/// Every operation is a log entry, so all members agree on who holds the lock and who is next. The owner
/// starts its lease timer before it sends the command; a leader starts its timer only at the resulting log
/// entry. So the owner's deadline passes before the leader expires the lease.
#[derive(Clone)]
pub struct RaftLock<E, P> {
    pub(super) env: E,
    pub(super) log: LogClient<E, P, LockTable>,
    pub(super) settings: Rc<RaftSettings>,
}

/// The result of one attempt to acquire the lock. After an error, the caller pauses and retries.
type Attempt = Result<Acquired<RaftProof>, Refusal>;

/// Placeholder for an unknown hold count. It is mid-range, so that it can still be incremented and
/// decremented.
const IN_DOUBT: u32 = u32::MAX / 2;

/// The data that a client needs to extend and release a tenure.
pub struct RaftProof {
    lock: Arc<str>,
    /// The acquire command, whose id also identifies the tenure.
    tenure: Rc<PendingCommand>,
    /// The re-entrant hold count; close to `IN_DOUBT` if the real count is unknown.
    holds: Cell<u32>,
}

impl<E: Env, P: Members<LockTable>> RaftLock<E, P> {
    pub fn new(env: E, members: P, settings: RaftSettings) -> RaftLock<E, P> {
        let log = LogClient::new(env.clone(), members, settings.command_timeout, settings.retry_min);
        RaftLock { env, log, settings: Rc::new(settings) }
    }

    /// Sends a command under a new sequence number, so that it is carried out once at most.
    async fn call(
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

    fn is_too_slow(&self, sent_at: Mono) -> bool {
        self.settings.grant_timeout.is_some_and(|limit| self.env.mono() > sent_at + limit)
    }

    async fn try_acquire(&self, ask: &AcquireRequest) -> Attempt {
        let tenure = match self.log.begin_command(Purpose::Acquire, ask.wait_until).await {
            Reply::Done(pending) => Rc::new(pending),
            Reply::Refused | Reply::Unknown => return Ok(Acquired::Refused(Refusal::Unreachable)),
        };
        let clean_up = self.release_on_drop(&ask.name, &tenure);
        let sent_at = self.env.mono();
        let command =
            RaftCommand::Acquire { lock: ask.name.clone(), wait: self.settings.waiting == Waiting::Queue };
        let called = self.log.call(Purpose::Acquire, &tenure, None, command, ask.wait_until).await;
        let proof = RaftProof { lock: ask.name.clone(), tenure, holds: Cell::new(1) };
        match called {
            Reply::Done(CommandOutcome::Done(RaftOutcome::Granted { .. })) if self.is_too_slow(sent_at) => {
                self.wait(ask, proof, clean_up).await
            }
            Reply::Done(CommandOutcome::Done(RaftOutcome::Granted { token })) => {
                self.granted(proof, token, sent_at, clean_up)
            }
            Reply::Done(CommandOutcome::Done(RaftOutcome::Queued)) => self.wait(ask, proof, clean_up).await,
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
    async fn wait(&self, ask: &AcquireRequest, proof: RaftProof, clean_up: UndoOnDrop) -> Attempt {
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

    /// Sends a command that changes the number of holds by `by`, which is 1 or -1.
    async fn count(&self, proof: &RaftProof, command: RaftCommand, by: i32) -> ReentryResult {
        if !self.settings.reentrant {
            return ReentryResult::Unreachable;
        }
        match self.call(Purpose::Extend, command, self.env.mono() + self.settings.call_timeout).await {
            Reply::Done(CommandOutcome::Done(RaftOutcome::Holds(holds))) => {
                proof.holds.set(proof.holds.get().saturating_add_signed(by));
                ReentryResult::Holds(holds)
            }
            Reply::Done(CommandOutcome::Done(_)) => ReentryResult::NotHeld,
            Reply::Refused => ReentryResult::Unreachable,
            Reply::Done(CommandOutcome::NotApplied) | Reply::Unknown => {
                proof.holds.set(IN_DOUBT);
                ReentryResult::Unknown
            }
        }
    }
}

impl<E: Env, P: Members<LockTable>> Lock for RaftLock<E, P> {
    type Proof = RaftProof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<RaftProof> {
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

    async fn enter(&self, proof: &RaftProof) -> ReentryResult {
        let command = RaftCommand::Enter { lock: proof.lock.clone(), tenure: proof.tenure.name() };
        self.count(proof, command, 1).await
    }

    async fn leave(&self, proof: &RaftProof) -> ReentryResult {
        let command = RaftCommand::Leave { lock: proof.lock.clone(), tenure: proof.tenure.name() };
        self.count(proof, command, -1).await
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
            _ if self.settings.has(RaftDefect::ReleaseNotRetried) => {
                clean_up.settled();
                Released::Unknown
            }
            Reply::Done(CommandOutcome::NotApplied) | Reply::Unknown => Released::Unknown,
            Reply::Refused => Released::Unreachable,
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
}

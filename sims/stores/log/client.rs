//! The client of a replicated log. It finds the leader, and retries commands without applying them twice.

use super::message::{LogAnswer, LogAnswerOf, LogRequest, LogRequestOf, Proposal};
use super::port::Members;
use super::{CommandId, StateMachine};
use crate::stores::Purpose;
use fencepost_lock::{Env, Reply};
use fencepost_model::{Mono, Span};
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::marker::PhantomData;
use std::rc::Rc;

/// The result of a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommandOutcome<A> {
    /// The command was applied, once.
    Done(A),
    /// The command was not applied and never will be: it was cancelled, or its session had ended before it
    /// was first sent.
    NotApplied,
}

/// The client of a log with the state machine `M`. Clones share one session.
pub struct LogClient<E, P, M> {
    env: E,
    members: P,
    /// Longest wait for the answer of one member.
    timeout: Span,
    /// Pause before the next try while no leader is known.
    pause: Span,
    state: Rc<State>,
    machine: PhantomData<fn() -> M>,
}

#[derive(Default)]
struct State {
    /// Index of the member to ask next: the leader, as far as is known.
    member: Cell<usize>,
    session: Cell<Option<u64>>,
    last: Cell<u64>,
    /// The sequence numbers of commands that may still be retried, whose answers the servers must keep.
    open: RefCell<BTreeSet<u64>>,
}

/// The sequence number of a command that may still be retried. Dropping this allows the servers to discard
/// the cached reply.
pub struct PendingCommand {
    name: CommandId,
    state: Rc<State>,
}

impl PendingCommand {
    /// The command's unique id: its session and sequence number.
    pub fn name(&self) -> CommandId {
        self.name
    }
}

impl Drop for PendingCommand {
    fn drop(&mut self) {
        self.state.open.borrow_mut().remove(&self.name.sequence);
    }
}

impl<E: Clone, P: Clone, M> Clone for LogClient<E, P, M> {
    fn clone(&self) -> Self {
        let (env, members, state) = (self.env.clone(), self.members.clone(), self.state.clone());
        LogClient { env, members, timeout: self.timeout, pause: self.pause, state, machine: PhantomData }
    }
}

impl<E: Env, P: Members<M>, M: StateMachine> LogClient<E, P, M> {
    /// Creates a client without a session. `timeout` limits the wait for one member; `pause` is the
    /// time between tries while no leader is known.
    pub fn new(env: E, members: P, timeout: Span, pause: Span) -> Self {
        let state = Rc::new(State::default());
        state.member.set((env.random() % members.count() as u64) as usize);
        LogClient { env, members, timeout, pause, state, machine: PhantomData }
    }

    /// Reserves the sequence number for a new command, first opening a session if needed. If that fails
    /// (`Refused` or `Unknown`), nothing was reserved and nothing has to be undone.
    pub async fn begin_command(&self, purpose: Purpose, until: Mono) -> Reply<PendingCommand> {
        let session = match self.state.session.get() {
            Some(session) => session,
            None => match self.ask(purpose, &LogRequest::Propose(Proposal::Open), until).await {
                Reply::Done(LogAnswer::Opened(session)) => {
                    // Keep a session that another call has opened meanwhile: only it can cancel that call's commands.
                    let session = self.state.session.get().unwrap_or(session);
                    self.state.session.set(Some(session));
                    session
                }
                Reply::Done(_) | Reply::Unknown => return Reply::Unknown,
                Reply::Refused => return Reply::Refused,
            },
        };
        let sequence = self.state.last.get() + 1;
        self.state.last.set(sequence);
        self.state.open.borrow_mut().insert(sequence);
        Reply::Done(PendingCommand { name: CommandId { session, sequence }, state: self.state.clone() })
    }

    /// Sends a command, and retries until the result is known or `until` has passed. It is applied at most
    /// once. `void` is an earlier command of the session to cancel.
    pub async fn call(
        &self,
        purpose: Purpose,
        pending: &PendingCommand,
        cancels: Option<CommandId>,
        command: M::Command,
        until: Mono,
    ) -> Reply<CommandOutcome<M::Answer>> {
        let name = pending.name;
        let acked = self.state.open.borrow().first().copied().unwrap_or(name.sequence);
        let cancels =
            cancels.filter(|cancels| cancels.session == name.session).map(|cancels| cancels.sequence);
        let ask = LogRequest::Propose(Proposal::Call { name, acked, cancels, command });
        let mut was_sent = false;
        match self.ask_leader(purpose, &ask, until, &mut was_sent).await {
            Reply::Done(LogAnswer::Done(answer)) => Reply::Done(CommandOutcome::Done(answer)),
            Reply::Done(LogAnswer::NoSession) => {
                if self.state.session.get() == Some(name.session) {
                    self.state.session.set(None);
                }
                // The session has ended. If an earlier try reached a server, the command may have been
                // applied before that, so its outcome is unknown.
                if was_sent { Reply::Unknown } else { Reply::Done(CommandOutcome::NotApplied) }
            }
            Reply::Done(_) => Reply::Done(CommandOutcome::NotApplied),
            Reply::Refused => Reply::Refused,
            Reply::Unknown => Reply::Unknown,
        }
    }

    /// Sends a command without a session. It is not retried if a member may have acted on it, so it is
    /// applied at most once. After `Unknown`, it may have been applied, or may still be.
    pub async fn send(&self, purpose: Purpose, command: M::Command, until: Mono) -> Reply<M::Answer> {
        let name = CommandId { session: self.env.random(), sequence: 0 };
        match self.ask(purpose, &LogRequest::Propose(Proposal::Plain { name, command }), until).await {
            Reply::Done(LogAnswer::Done(answer)) => Reply::Done(answer),
            Reply::Done(_) | Reply::Unknown => Reply::Unknown,
            Reply::Refused => Reply::Refused,
        }
    }

    /// Like [`send`](Self::send), but waits for the leader's answer for all of `timeout`, whatever the caller's
    /// patience is. With `None`, it is the same.
    pub async fn send_patiently(
        &self,
        purpose: Purpose,
        command: M::Command,
        until: Mono,
        timeout: Option<Span>,
    ) -> Reply<M::Answer> {
        let Some(timeout) = timeout else { return self.send(purpose, command, until).await };
        let patient = LogClient { timeout, ..self.clone() };
        patient.send(purpose, command, self.env.mono() + timeout).await
    }

    /// Sends a read-only query, which is answered from the newest state of the state machine.
    pub async fn query(&self, purpose: Purpose, query: M::Query, until: Mono) -> Reply<M::View> {
        match self.ask(purpose, &LogRequest::Query(query), until).await {
            Reply::Done(LogAnswer::View(view)) => Reply::Done(view),
            Reply::Done(_) | Reply::Unknown => Reply::Unknown,
            Reply::Refused => Reply::Refused,
        }
    }

    /// Waits until the watched event has happened. Returns `Unknown` if it has not by `until`.
    pub async fn watch(&self, purpose: Purpose, watch: M::Watch, until: Mono) -> Reply<M::View> {
        loop {
            match self.watch_once(purpose, &watch, until).await {
                Reply::Done(Some(view)) => return Reply::Done(view),
                Reply::Done(None) if self.env.mono() >= until => return Reply::Unknown,
                Reply::Done(None) if purpose == Purpose::Acquire => {
                    self.env.sleep_until_retry(self.env.mono()).await
                }
                Reply::Done(None) => {}
                _ => return Reply::Unknown,
            }
        }
    }

    /// Waits for the watched event until the server's watch time-out. Returns `None` if it has not happened
    /// yet.
    pub async fn watch_once(
        &self,
        purpose: Purpose,
        watch: &M::Watch,
        until: Mono,
    ) -> Reply<Option<M::View>> {
        match self.ask(purpose, &LogRequest::Watch(watch.clone()), until).await {
            Reply::Done(LogAnswer::View(view)) => Reply::Done(Some(view)),
            Reply::Done(_) => Reply::Done(None),
            _ => Reply::Unknown,
        }
    }

    async fn ask(&self, purpose: Purpose, ask: &LogRequestOf<M>, until: Mono) -> Reply<LogAnswerOf<M>> {
        self.ask_leader(purpose, ask, until, &mut false).await
    }

    /// Tries the members in turn until a leader answers. `Refused` means that no member acted on the request.
    /// `was_sent` is set if a member may have acted on an earlier try.
    async fn ask_leader(
        &self,
        purpose: Purpose,
        ask: &LogRequestOf<M>,
        until: Mono,
        was_sent: &mut bool,
    ) -> Reply<LogAnswerOf<M>> {
        let waits_for_turn = matches!((purpose, ask), (Purpose::Acquire, LogRequest::Watch(_)));
        let mut hops = 0;
        if let Some(member) = self.members.entry_point() {
            self.state.member.set(member);
        }
        while self.env.mono() < until {
            let member = self.state.member.get();
            let deadline = until.min(self.env.mono() + self.timeout);
            let hint = match self.members.ask(member, purpose, ask.clone(), deadline).await {
                Reply::Done(LogAnswer::NotLeader { hint }) => hint,
                // A healthy leader is silent during a watch, so the end of the caller's patience is no reason to leave it.
                Reply::Unknown if waits_for_turn && self.env.mono() >= until => return Reply::Unknown,
                Reply::Done(LogAnswer::Deposed) | Reply::Unknown => {
                    *was_sent = true;
                    None
                }
                Reply::Done(answer) => return Reply::Done(answer),
                Reply::Refused => None,
            };
            self.state.member.set(hint.unwrap_or((member + 1) % self.members.count()));
            if *was_sent && matches!(ask, LogRequest::Propose(Proposal::Plain { .. })) {
                return Reply::Unknown;
            }
            hops += 1;
            // Pause if no leader is known, or if the members keep redirecting to each other.
            if hint.is_none() || hops > 2 {
                let next = until.min(self.env.mono() + self.pause);
                let ends_round = hops % self.members.count() == 0;
                let has_asked_all = !*was_sent && hint.is_none() && ends_round;
                if has_asked_all && purpose == Purpose::Acquire {
                    self.env.sleep_until_retry(next).await;
                } else if ends_round && self.env.skips_long_waits() {
                    fencepost_lock::race(self.env.sleep_until_retry(next), self.env.sleep_until(until)).await;
                } else {
                    self.env.sleep_until(next).await;
                }
            }
        }
        if *was_sent { Reply::Unknown } else { Reply::Refused }
    }
}

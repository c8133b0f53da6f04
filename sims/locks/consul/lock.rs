//! The client side of Consul's lock: acquiring, extending and releasing it, and querying its status.

use super::monitor::{Monitor, send_node_heartbeats};
use super::{ConsulDefect, ConsulSettings};
use crate::shared::background_renewal::OwnedTask;
use crate::shared::polling::{TimedAcquire, UndoOnDrop, repeat_attempts};
use crate::shared::session::{Session, SessionRules};
use crate::stores::Purpose;
use crate::stores::consul::{
    ConsulAnswer, ConsulCommand, ConsulKey, ConsulQuery, ConsulState, ConsulView, KeyChange,
};
use crate::stores::log::{LogClient, Members};
use fencepost_lock::{
    AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Reply, Status, TaskHandle,
};
use fencepost_model::{Refusal, Token};
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;

type ConsulSession<E, P> = Session<E, P, ConsulState>;

/// The lock of Consul's Go client (`api.Lock`).
///
/// Each contender has a session. It waits until no session has the key, and locks it. If a session ends
/// while it has the key, nobody gets the key for a while.
pub struct ConsulLock<E: Env, P> {
    pub(super) env: E,
    pub(super) log: LogClient<E, P, ConsulState>,
    pub(super) settings: Rc<ConsulSettings>,
    rules: Rc<SessionRules>,
    /// The session that all owners in the process share if the defect `identity-per-session` is on.
    shared: RefCell<Option<Rc<ConsulSession<E, P>>>>,
}

/// The session that holds the key, and the task that monitors the key.
pub struct ConsulProof<E: Env, P: Members<ConsulState>> {
    pub(super) monitor: OwnedTask<E::Task>,
    pub(super) session: Rc<ConsulSession<E, P>>,
    pub(super) name: Arc<str>,
    pub(super) key: ConsulKey,
}

impl<E: Env, P: Members<ConsulState>> ConsulLock<E, P> {
    pub fn new(env: E, members: P, settings: ConsulSettings) -> ConsulLock<E, P> {
        let log = LogClient::new(env.clone(), members, settings.command_timeout, settings.retry);
        let rules = Rc::new(settings.session_rules());
        ConsulLock { env, log, settings: Rc::new(settings), rules, shared: RefCell::default() }
    }

    fn shares_session(&self) -> bool {
        self.settings.has(ConsulDefect::IdentityPerSession)
    }

    /// Opens a session, and keeps it alive.
    pub(super) async fn session(&self, ask: &TimedAcquire) -> Reply<Rc<ConsulSession<E, P>>> {
        let known = self.shared.borrow().clone().filter(|session| !session.has_ended());
        if let Some(session) = known {
            return Reply::Done(session);
        }
        let opening = ConsulCommand::Open(self.settings.session_options());
        let logs = (&self.log, &self.log);
        let opened = Session::open(&self.env, logs, &self.rules, opening, ask.answer_by).await;
        if let Reply::Done(session) = &opened {
            session.keep_alive();
            let (env, log, settings) = (self.env.clone(), self.log.clone(), self.settings.clone());
            self.env.spawn(send_node_heartbeats(env, log, settings, session.id));
            if self.shares_session() {
                self.shared.replace(Some(session.clone()));
            }
        }
        opened
    }

    /// Tries once to acquire the lock. Returns an error if the caller should pause and retry.
    async fn try_acquire(&self, ask: &TimedAcquire) -> Result<Acquired<ConsulProof<E, P>>, Refusal> {
        let session = match self.session(ask).await {
            Reply::Done(session) => session,
            Reply::Refused => return Ok(Acquired::Refused(Refusal::Unreachable)),
            Reply::Unknown => return Err(Refusal::Unreachable),
        };
        let clean_up = (!self.shares_session()).then(|| session.close_on_drop());
        let key = loop {
            self.wait_until_free(ask, &session).await?;
            let acquire = ConsulCommand::Acquire { key: ask.name.clone(), session: session.id };
            let timeout = self.settings.acquire_timeout;
            match self.log.send_patiently(Purpose::Acquire, acquire, ask.answer_by, timeout).await {
                Reply::Done(ConsulAnswer::Acquired(key)) => break key,
                Reply::Done(ConsulAnswer::Held) => {}
                Reply::Done(ConsulAnswer::Delayed) => {
                    let next = self.env.mono() + self.settings.delayed_retry;
                    self.env.sleep_until(next.min(ask.wait_until)).await;
                }
                Reply::Done(_) => return Err(Refusal::TimedOut),
                Reply::Refused => return Ok(Acquired::Refused(Refusal::Unreachable)),
                Reply::Unknown => return Ok(Acquired::Unknown),
            }
            if self.env.mono() >= ask.wait_until {
                return Err(Refusal::TimedOut);
            }
        };
        clean_up.into_iter().for_each(UndoOnDrop::settled);
        let (lease, name) = (Lease::until(None), ask.name.clone());
        let monitor = self.monitor(&name, key, &lease);
        let proof = ConsulProof { session, name, key, monitor };
        Ok(Acquired::Granted(Grant::new(proof, lease, Some(Token(key.lock_index)))))
    }

    /// Waits until no other session has the key.
    async fn wait_until_free(
        &self,
        ask: &TimedAcquire,
        session: &ConsulSession<E, P>,
    ) -> Result<(), Refusal> {
        let read = ConsulQuery::Key(ask.name.clone());
        let mut found = self.log.query(Purpose::Acquire, read, ask.answer_by).await;
        while let Reply::Done(ConsulView::Key(key)) = found {
            if key.session.is_none_or(|holder| holder == session.id) {
                return Ok(());
            }
            let change = KeyChange { key: ask.name.clone(), after: key.modified };
            found = self.log.watch(Purpose::Acquire, change, ask.wait_until).await;
        }
        Err(Refusal::TimedOut)
    }

    pub(super) fn monitor(&self, name: &Arc<str>, key: ConsulKey, lease: &Lease) -> OwnedTask<E::Task> {
        let (env, log, settings) = (self.env.clone(), self.log.clone(), self.settings.clone());
        let (monitor, lease) = (Monitor { env, log, settings, name: name.clone(), key }, lease.clone());
        OwnedTask(self.env.spawn(monitor.run(lease)))
    }
}

impl<E: Env, P: Members<ConsulState>> Lock for ConsulLock<E, P> {
    type Proof = ConsulProof<E, P>;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<ConsulProof<E, P>> {
        let ask = TimedAcquire::begin(&self.env, ask, self.settings.call_timeout);
        let attempt = async || self.try_acquire(&ask).await;
        repeat_attempts(&self.env, || self.settings.retry, ask.wait_until, attempt).await
    }

    async fn extend(&self, proof: &ConsulProof<E, P>) -> Extended {
        proof.session.renew(self.env.mono() + self.settings.call_timeout).await
    }

    async fn release(&self, proof: &ConsulProof<E, P>) -> Released {
        proof.monitor.0.cancel();
        // Close the session afterwards, whether or not the release succeeds.
        let _clean_up = (!self.shares_session()).then(|| proof.session.close_on_drop());
        let until = self.env.mono() + self.settings.call_timeout;
        let release = ConsulCommand::Release { key: proof.name.clone(), session: proof.session.id };
        let reply = self.log.send(Purpose::Release, release, until).await;
        reply.released_if(|answer| answer == ConsulAnswer::Released)
    }

    async fn status(&self, name: Arc<str>, proof: Option<&ConsulProof<E, P>>) -> Status {
        let until = self.env.mono() + self.settings.call_timeout;
        let read = ConsulQuery::Key(name);
        match self.log.query(Purpose::Status, read, until).await {
            Reply::Done(ConsulView::Key(ConsulKey { session: Some(holder), lock_index, .. })) => {
                let is_mine = |proof: &ConsulProof<E, P>| {
                    (proof.session.id, proof.key.lock_index) == (holder, lock_index)
                };
                Status::Held { by_me: proof.is_some_and(is_mine) }
            }
            Reply::Done(_) => Status::Free,
            _ => Status::Unknown,
        }
    }
}

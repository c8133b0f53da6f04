//! Acquire, extend, release and status of the mutex.

use super::commands::{self, Place};
use super::settings::SessionTiming;
use super::{EtcdDefect, EtcdSettings, read_write};
use crate::shared::polling::{TimedAcquire, repeat_attempts};
use crate::shared::session::{Session, SessionRules};
use crate::stores::Purpose;
use crate::stores::etcd::{
    EtcdCommand, EtcdKeyspace, EtcdQuery, EtcdView, KeyDeletion, KeySelection, Revision,
};
use crate::stores::log::{LogClient, Members};
use fencepost_lock::{AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, Released, Reply, Status};
use fencepost_model::{Mono, Refusal, Token};
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;

pub(super) type EtcdSession<E, P> = Session<E, P, EtcdKeyspace>;
type IdleSessions<E, P> = Rc<RefCell<Vec<Rc<EtcdSession<E, P>>>>>;

/// The mutex of etcd's package `concurrency`.
///
/// Each contender creates a key under the lease of its session. The key with the smallest create
/// revision has the lock, and each of the others waits until the key before its own is deleted.
#[derive(Clone)]
pub struct EtcdLock<E: Env, P> {
    pub(super) env: E,
    pub(super) log: LogClient<E, P, EtcdKeyspace>,
    pub(super) settings: Rc<EtcdSettings>,
    pub(super) rules: Rc<SessionRules>,
    /// Sessions that no acquire uses at the moment.
    pub(super) idle: IdleSessions<E, P>,
    /// Whether this is `RWMutex`, whose readers share the lock.
    pub(super) has_readers: bool,
}

/// The holder's etcd key, and the session that keeps it alive.
pub struct EtcdProof<E: Env, P: Members<EtcdKeyspace>> {
    pub(super) session: Rc<EtcdSession<E, P>>,
    pub(super) key: Arc<str>,
    created: Revision,
    /// Whether the owner has not released the lock yet.
    is_held: Cell<bool>,
}

/// If the lock was not released, stops the keep-alives so that the key expires with its lease.
impl<E: Env, P: Members<EtcdKeyspace>> Drop for EtcdProof<E, P> {
    fn drop(&mut self) {
        if self.is_held.get() {
            self.session.stop_keep_alive();
        }
    }
}

impl<E: Env, P: Members<EtcdKeyspace>> EtcdLock<E, P> {
    pub fn new(env: E, members: P, settings: EtcdSettings) -> EtcdLock<E, P> {
        let log = LogClient::new(env.clone(), members, settings.command_timeout, settings.retry);
        let rules = Rc::new(settings.session_rules());
        EtcdLock { env, log, settings: Rc::new(settings), rules, idle: Rc::default(), has_readers: false }
    }

    /// Takes an idle session from the pool or opens a new one, and starts its keep-alives.
    async fn session(&self, ask: &TimedAcquire) -> Reply<Rc<EtcdSession<E, P>>> {
        if self.settings.has(EtcdDefect::IdentityPerSession) {
            return self.shared_session(ask).await;
        }
        // An idle session is not kept alive, and only a lock with a deadline renews it at the grant.
        let idle = self
            .idle
            .borrow_mut()
            .pop()
            .filter(|it| !it.is_over() && (self.settings.deadline || !it.is_overdue()));
        let session = match idle {
            Some(session) => Reply::Done(session),
            None => self.open_session(ask).await,
        };
        if let Reply::Done(session) = &session
            && self.settings.keeps_alive()
        {
            session.keep_alive();
        }
        session
    }

    pub(super) async fn open_session(&self, ask: &TimedAcquire) -> Reply<Rc<EtcdSession<E, P>>> {
        let grant = EtcdCommand::Grant { ttl: self.settings.ttl };
        Session::open(&self.env, (&self.log, &self.log), &self.rules, grant, ask.answer_by).await
    }

    pub(super) fn return_to_pool(&self, session: &Rc<EtcdSession<E, P>>) {
        // Stop the session's keep-alives and put it back in the pool. Skip this with the defect
        // `identity-per-session`: the shared session never left the pool, and another owner may be using it.
        // A lease without keep-alives serves only one acquire.
        if !self.settings.has(EtcdDefect::IdentityPerSession) && self.settings.keeps_alive() {
            session.stop_keep_alive();
            self.idle.borrow_mut().push(session.clone());
        }
    }

    /// Tries once to acquire the lock. Returns an error if the caller should pause and retry.
    async fn try_acquire(&self, ask: &TimedAcquire) -> Result<Acquired<EtcdProof<E, P>>, Refusal> {
        let session = match self.session(ask).await {
            Reply::Done(session) => session,
            Reply::Refused => return Ok(Acquired::Refused(Refusal::Unreachable)),
            Reply::Unknown => return Err(Refusal::Unreachable),
        };
        let clean_up = session.close_on_drop();
        let prefix = commands::prefix_of(&ask.name);
        let (own, rivals) = match self.has_readers {
            true => read_write::prefixes(&prefix, ask.mode),
            false => (prefix.clone(), prefix.clone()),
        };
        let key = commands::key_of(&own, session.id);
        let queue_up = commands::queue_up(&prefix, &key, session.id);
        let until = self.end_of_wait_for_answer(ask);
        let Place { created, is_first } = match self.log.send(Purpose::Acquire, queue_up, until).await {
            Reply::Done(answer) => commands::place(answer).ok_or(Refusal::TimedOut)?,
            Reply::Refused => return Ok(Acquired::Refused(Refusal::Unreachable)),
            Reply::Unknown => return Ok(Acquired::Unknown),
        };
        if !is_first {
            self.wait_for_turn(ask, &rivals, created).await?;
        }
        let has_key = is_first || self.has_key(ask, &key, created).await;
        if !has_key || !self.is_renewed(ask, &session).await || session.is_given_up() {
            return Err(Refusal::TimedOut);
        }
        clean_up.settled();
        let lease = Lease::until(session.deadline());
        session.register_lease(created, &lease);
        let proof = EtcdProof { session, key, created, is_held: Cell::new(true) };
        let token = (!self.has_readers).then_some(Token(created));
        Ok(Acquired::Granted(Grant::new(proof, lease, token)))
    }

    /// etcd's Go client waits for as long as its connection lives, so it can get a grant after the end of its session.
    fn end_of_wait_for_answer(&self, ask: &TimedAcquire) -> Mono {
        match self.settings.timing {
            SessionTiming::Exact => ask.answer_by,
            SessionTiming::GoClient => ask.answer_by.max(self.env.mono() + self.settings.command_timeout),
        }
    }

    /// Waits until every key with this prefix that is older than the revision `created` has been deleted.
    async fn wait_for_turn(
        &self,
        ask: &TimedAcquire,
        prefix: &Arc<str>,
        created: Revision,
    ) -> Result<(), Refusal> {
        loop {
            let before = KeySelection::LastBefore { prefix: prefix.clone(), revision: created };
            let found = self.log.query(Purpose::Acquire, EtcdQuery::Get(before), ask.answer_by).await;
            let Reply::Done(EtcdView::Found(before)) = found else { return Err(Refusal::TimedOut) };
            let Some(before) = before else { return Ok(()) };
            let deleted = KeyDeletion { key: before.key, created: before.created };
            if !matches!(self.log.watch(Purpose::Acquire, deleted, ask.wait_until).await, Reply::Done(_)) {
                return Err(Refusal::TimedOut);
            }
            if self.settings.has(EtcdDefect::WaitsForOneKey) {
                return Ok(());
            }
        }
    }

    /// Checks that the contender's own key still exists. Its session may have expired while it waited in the
    /// queue.
    async fn has_key(&self, ask: &TimedAcquire, key: &Arc<str>, created: Revision) -> bool {
        if self.settings.campaign || self.settings.has(EtcdDefect::WaitIgnoresOwnLease) {
            return true;
        }
        let mine = EtcdQuery::Get(KeySelection::Key(key.clone()));
        let found = self.log.query(Purpose::Acquire, mine, ask.answer_by).await;
        matches!(found, Reply::Done(EtcdView::Found(Some(mine))) if mine.created == created)
    }

    /// Renews the session right after a grant, and returns whether it is still alive. This gives the owner a
    /// fresh deadline; the old one may be wrong, because the monotonic clock stops while the machine sleeps.
    /// Returns `true` without renewing if the `deadline` setting is off, or if there are no keep-alives.
    async fn is_renewed(&self, ask: &TimedAcquire, session: &EtcdSession<E, P>) -> bool {
        !self.settings.deadline
            || !self.settings.keeps_alive()
            || (matches!(session.renew(ask.answer_by).await, Extended::Until(_)) && !session.has_ended())
    }
}

impl<E: Env, P: Members<EtcdKeyspace>> Lock for EtcdLock<E, P> {
    type Proof = EtcdProof<E, P>;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<EtcdProof<E, P>> {
        let ask = TimedAcquire::begin(&self.env, ask, self.settings.call_timeout);
        let attempt = async || self.try_acquire(&ask).await;
        repeat_attempts(&self.env, || self.settings.retry, ask.wait_until, attempt).await
    }

    async fn extend(&self, proof: &EtcdProof<E, P>) -> Extended {
        proof.session.renew(self.env.mono() + self.settings.call_timeout).await
    }

    async fn release(&self, proof: &EtcdProof<E, P>) -> Released {
        proof.is_held.set(false);
        if self.settings.has(EtcdDefect::UnlockByName) {
            return self.unlock_by_name(proof).await;
        }
        let clean_up = proof.session.close_on_drop();
        let until = self.env.mono() + self.settings.call_timeout;
        let delete = commands::delete(&proof.key, proof.created);
        match self.log.send(Purpose::Release, delete, until).await {
            Reply::Done(answer) if commands::was_deleted(&answer) => {
                clean_up.settled();
                self.return_to_pool(&proof.session);
                Released::Released
            }
            Reply::Done(_) => Released::NotHeld,
            Reply::Refused => Released::Unreachable,
            Reply::Unknown => Released::Unknown,
        }
    }

    async fn status(&self, name: Arc<str>, proof: Option<&EtcdProof<E, P>>) -> Status {
        let until = self.env.mono() + self.settings.call_timeout;
        let first = KeySelection::First { prefix: commands::prefix_of(&name) };
        match self.log.query(Purpose::Status, EtcdQuery::Get(first), until).await {
            Reply::Done(EtcdView::Found(Some(first))) => {
                Status::Held { by_me: proof.is_some_and(|proof| proof.created == first.created) }
            }
            Reply::Done(EtcdView::Found(None)) => Status::Free,
            _ => Status::Unknown,
        }
    }
}

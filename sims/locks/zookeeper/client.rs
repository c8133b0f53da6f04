//! The client of a process: one session for all its locks, and the order of its requests.

use super::ZooKeeperSettings;
use crate::shared::session::{Session, SessionRules, SessionStore};
use crate::stores::Purpose;
use crate::stores::log::{LogClient, Members};
use crate::stores::zookeeper::{
    RequestId, Tree, ZooKeeperAnswer, ZooKeeperCommand, ZooKeeperQuery, ZooKeeperSessionId, ZooKeeperView,
};
use fencepost_lock::{Env, Reply};
use fencepost_model::Mono;
use std::cell::{Cell, RefCell};
use std::rc::Rc;

pub(super) type ZooKeeperSession<E, P> = Session<E, P, Tree>;

pub(super) struct Client<E: Env, P> {
    pub env: E,
    pub log: LogClient<E, P, Tree>,
    /// The client for session pings, which may go to a follower as well as to the leader.
    pings: LogClient<E, P, Tree>,
    pub settings: ZooKeeperSettings,
    rules: Rc<SessionRules>,
    session: RefCell<Option<Rc<ZooKeeperSession<E, P>>>>,
    /// The sequence number (`xid`) of the last request sent.
    last: Cell<u64>,
}

impl<E: Env, P: Members<Tree>> Client<E, P> {
    pub fn new(env: E, members: P, settings: ZooKeeperSettings) -> Client<E, P> {
        let connect =
            || LogClient::new(env.clone(), members.clone(), settings.command_timeout, settings.retry);
        let (log, pings) = (connect(), connect());
        let rules = Rc::new(settings.session_rules());
        Client { env, log, pings, settings, rules, session: RefCell::default(), last: Cell::default() }
    }

    /// Returns the session of the process. Opens one if there is none, or if the last one is lost.
    pub async fn session(&self, until: Mono) -> Reply<Rc<ZooKeeperSession<E, P>>> {
        if let Some(session) = self.current() {
            return Reply::Done(session);
        }
        let opening = ZooKeeperCommand::Open { timeout: self.settings.ttl };
        match Session::open(&self.env, (&self.log, &self.pings), &self.rules, opening, until).await {
            // If another owner has opened a session meanwhile, use that one and let ours expire.
            Reply::Done(opened) => Reply::Done(self.current().unwrap_or_else(|| {
                opened.keep_alive();
                self.session.replace(Some(opened.clone()));
                opened
            })),
            failed => failed,
        }
    }

    fn current(&self) -> Option<Rc<ZooKeeperSession<E, P>>> {
        self.session.borrow().clone().filter(|session| !session.has_ended())
    }

    /// Sends a command in a session, with the next request number. It is retried only if the server rejects
    /// it because a later request arrived first.
    pub async fn send(
        &self,
        purpose: Purpose,
        session: &ZooKeeperSession<E, P>,
        until: Mono,
        command: impl Fn(RequestId) -> ZooKeeperCommand,
    ) -> Reply<ZooKeeperAnswer> {
        loop {
            self.last.set(self.last.get() + 1);
            let request = RequestId { session: session.id, xid: self.last.get() };
            match self.log.send(purpose, command(request), until).await {
                Reply::Done(ZooKeeperAnswer::SessionMoved) if self.env.mono() < until => {}
                // The rejection says nothing about the node, so the caller has to try again.
                Reply::Done(ZooKeeperAnswer::SessionMoved) => return Reply::Unknown,
                Reply::Done(ZooKeeperAnswer::SessionExpired) => {
                    session.mark_expired();
                    return Reply::Done(ZooKeeperAnswer::SessionExpired);
                }
                reply => return reply,
            }
        }
    }
}

impl SessionStore for Tree {
    fn opened(answer: &ZooKeeperAnswer) -> Option<ZooKeeperSessionId> {
        match answer {
            ZooKeeperAnswer::Opened { session } => Some(*session),
            _ => None,
        }
    }

    fn keep_alive(session: ZooKeeperSessionId) -> ZooKeeperQuery {
        ZooKeeperQuery::Ping { session }
    }

    fn is_alive(view: &ZooKeeperView) -> bool {
        *view == ZooKeeperView::Alive
    }

    fn close(session: ZooKeeperSessionId) -> ZooKeeperCommand {
        ZooKeeperCommand::Close { session }
    }
}

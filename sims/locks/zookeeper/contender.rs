//! Joins a lock's queue by creating a znode exactly once, even if connections break.

use super::ZooKeeperDefect;
use super::clean_up::UnusedNode;
use super::client::{Client, ZooKeeperSession};
use crate::shared::polling::UndoOnDrop;
use crate::stores::Purpose;
use crate::stores::log::Members;
use crate::stores::zookeeper::{Tree, Znode, ZooKeeperAnswer, ZooKeeperCommand};
use fencepost_lock::{Env, Reply};
use fencepost_model::Mono;
use std::rc::Rc;
use std::sync::Arc;

/// An acquire that has a node in the queue of a lock, or may have one.
pub(super) struct Contender<E: Env, P: Members<Tree>> {
    client: Rc<Client<E, P>>,
    parent: Arc<str>,
    /// The number in the node's name, by which the contender recognises its node (`withProtection`).
    pub id: u64,
    /// The id of the session in which the znode must be created; `None` if any session will do.
    pub required_session: Option<u64>,
    /// Whether an earlier request may have created the node.
    may_exist: bool,
    /// The id of the session used for the last create request, and a guard that deletes the znode when it is
    /// dropped.
    clean_up: Option<(u64, UndoOnDrop)>,
}

/// A contender's znode in the lock's queue, and the session that keeps it alive.
pub(super) struct Queued<E: Env, P> {
    pub session: Rc<ZooKeeperSession<E, P>>,
    pub node: Znode,
}

impl<E: Env, P: Members<Tree>> Contender<E, P> {
    pub fn new(client: &Rc<Client<E, P>>, parent: Arc<str>) -> Contender<E, P> {
        Contender {
            client: client.clone(),
            parent,
            id: client.env.random(),
            required_session: None,
            may_exist: false,
            clean_up: None,
        }
    }

    /// Cancels the clean-up, so that the contender's znode stays in the lock's queue.
    pub fn settled(mut self) {
        self.clean_up.take().into_iter().for_each(|(_, undo)| undo.settled());
    }

    /// Creates the node. If an answer is lost, looks for the node before it is created again.
    pub async fn queue_up(&mut self, until: Mono) -> Reply<Queued<E, P>> {
        while self.client.env.mono() < until {
            let Reply::Done(session) = self.client.session(until).await else { continue };
            if self.required_session.is_some_and(|id| id != session.id) {
                break;
            }
            // Limit this attempt to Curator's read time-out. After that, the connection counts as lost and
            // the session may have expired.
            let until = until.min(self.client.env.mono() + self.client.settings.read_timeout());
            let existing = match self.may_exist && !self.has(ZooKeeperDefect::DuplicateCreate) {
                true => self.find(&session, until).await,
                false => Reply::Done(None),
            };
            let created = match existing {
                Reply::Done(None) => self.create(&session, until).await,
                known => known,
            };
            if let Reply::Done(Some(node)) = created {
                return Reply::Done(Queued { session, node });
            }
            self.client.env.sleep(self.client.settings.retry).await;
        }
        if self.may_exist { Reply::Unknown } else { Reply::Refused }
    }

    fn has(&self, defect: ZooKeeperDefect) -> bool {
        self.client.settings.has(defect)
    }

    /// Looks for the node that an earlier request may have created.
    async fn find(&self, session: &ZooKeeperSession<E, P>, until: Mono) -> Reply<Option<Znode>> {
        let (parent, id) = (&self.parent, self.id);
        let find = |request| ZooKeeperCommand::Find { request, parent: parent.clone(), id };
        match self.client.send(Purpose::Acquire, session, until, find).await {
            Reply::Done(ZooKeeperAnswer::Found(found)) => {
                // Ignore a znode of an earlier session, because it is about to be deleted with that session.
                let adopts_all = self.has(ZooKeeperDefect::AdoptsDyingNode);
                Reply::Done(found.filter(|node| adopts_all || node.owner == session.id))
            }
            _ => Reply::Unknown,
        }
    }

    async fn create(&mut self, session: &Rc<ZooKeeperSession<E, P>>, until: Mono) -> Reply<Option<Znode>> {
        if self.has(ZooKeeperDefect::DuplicateCreate) {
            self.id = self.client.env.random();
        }
        let (parent, id) = (self.parent.clone(), self.id);
        let unused =
            UnusedNode { client: self.client.clone(), session: session.clone(), parent: parent.clone(), id };
        // An earlier attempt may have left a guard that deletes its znode. Disarm it if it is for this
        // session, because the new guard replaces it. Otherwise drop it, which starts the deletion.
        let earlier = self.clean_up.take().filter(|(id, _)| *id == session.id);
        earlier.into_iter().for_each(|(_, undo)| undo.settled());
        self.clean_up =
            (!self.has(ZooKeeperDefect::GhostAfterInterrupt)).then(|| (session.id, unused.delete_on_drop()));
        let create = |request| ZooKeeperCommand::Create { request, parent: parent.clone(), id };
        match self.client.send(Purpose::Acquire, session, until, create).await {
            Reply::Done(ZooKeeperAnswer::Created(node)) => Reply::Done(Some(node)),
            Reply::Refused => Reply::Refused,
            _ => {
                self.may_exist = true;
                Reply::Unknown
            }
        }
    }
}

//! Acquire, extend, release and status of the mutex.

use super::clean_up::UnusedNode;
use super::client::{Client, ZooKeeperSession};
use super::contender::{Contender, Queued};
use super::{ZooKeeperDefect, ZooKeeperSettings};
use crate::shared::polling::{TimedAcquire, repeat_attempts};
use crate::stores::Purpose;
use crate::stores::log::Members;
use crate::stores::zookeeper::{
    Tree, Znode, ZooKeeperAnswer, ZooKeeperCommand, ZooKeeperQuery, ZooKeeperView,
};
use fencepost_lock::{
    AcquireRequest, Acquired, Env, Extended, Grant, Lease, Lock, ReentryResult, Released, Reply, Status,
};
use fencepost_model::{Refusal, Token};
use std::cell::Cell;
use std::rc::Rc;
use std::sync::Arc;

/// Curator's `InterProcessMutex`.
///
/// Each contender creates an ephemeral sequential node. The first node has the lock, and each of the
/// others waits until the node before its own is deleted.
pub struct ZooKeeperLock<E: Env, P> {
    pub(super) client: Rc<Client<E, P>>,
}

/// The holder's znode, and the session that keeps it alive.
pub struct ZooKeeperProof<E: Env, P> {
    pub(super) session: Rc<ZooKeeperSession<E, P>>,
    pub(super) node: Znode,
    /// The re-entrant hold count, which Curator keeps in the client.
    holds: Cell<u32>,
}

impl<E: Env, P: Members<Tree>> ZooKeeperLock<E, P> {
    pub fn new(env: E, members: P, settings: ZooKeeperSettings) -> ZooKeeperLock<E, P> {
        ZooKeeperLock { client: Rc::new(Client::new(env, members, settings)) }
    }

    /// Tries once to acquire the lock. Returns an error if the caller should pause and retry.
    async fn try_acquire(&self, ask: &TimedAcquire) -> Result<Acquired<ZooKeeperProof<E, P>>, Refusal> {
        let mut contender = Contender::new(&self.client, ask.name.clone());
        let Queued { session, node } = match contender.queue_up(ask.answer_by).await {
            Reply::Done(queued) => queued,
            Reply::Refused => return Ok(Acquired::Refused(Refusal::Unreachable)),
            Reply::Unknown => return Ok(Acquired::Unknown),
        };
        self.wait_for_turn(ask, &session, &node).await?;
        if session.has_ended() {
            return Err(Refusal::TimedOut);
        }
        contender.settled();
        Ok(Acquired::Granted(Self::grant(Queued { session, node })))
    }

    pub(super) fn grant(Queued { session, node }: Queued<E, P>) -> Grant<ZooKeeperProof<E, P>> {
        let lease = Lease::until(None);
        session.register_lease(node.created, &lease);
        let token = Some(Token(node.created));
        Grant::new(ZooKeeperProof { session, node, holds: Cell::new(1) }, lease, token)
    }

    fn count(&self, proof: &ZooKeeperProof<E, P>, by: i32) -> ReentryResult {
        if !self.client.settings.reentrant {
            return ReentryResult::Unreachable;
        }
        proof.holds.set(proof.holds.get().saturating_add_signed(by));
        ReentryResult::Holds(proof.holds.get())
    }

    /// Waits until the contender's znode is first in the lock's queue.
    pub(super) async fn wait_for_turn(
        &self,
        ask: &TimedAcquire,
        session: &ZooKeeperSession<E, P>,
        node: &Znode,
    ) -> Result<(), Refusal> {
        let log = &self.client.log;
        loop {
            let sent_at = self.client.env.mono();
            let place = ZooKeeperQuery::Place { session: session.id, path: node.path.clone() };
            let found = log.query(Purpose::Acquire, place, ask.answer_by).await;
            let Reply::Done(ZooKeeperView::After(before)) = found else { return Err(Refusal::TimedOut) };
            session.record_renewal(sent_at);
            let Some(mut before) = before else { return Ok(()) };
            // Overflow sequence numbers at 8 bits instead of ZooKeeper's 32, so that a short run triggers the
            // defect.
            if self.client.settings.has(ZooKeeperDefect::SequenceOverflow)
                && (node.path.sequence as i8) < (before.sequence as i8)
            {
                return Ok(());
            }
            if self.client.settings.has(ZooKeeperDefect::Herd) {
                let holder = ZooKeeperQuery::First { parent: before.parent.clone() };
                if let Reply::Done(ZooKeeperView::First(Some(holder))) =
                    log.query(Purpose::Acquire, holder, ask.answer_by).await
                {
                    before = holder.path;
                }
            }
            if !matches!(log.watch(Purpose::Acquire, before, ask.wait_until).await, Reply::Done(_)) {
                return Err(Refusal::TimedOut);
            }
        }
    }
}

impl<E: Env, P: Members<Tree>> Lock for ZooKeeperLock<E, P> {
    type Proof = ZooKeeperProof<E, P>;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<ZooKeeperProof<E, P>> {
        let ask = TimedAcquire::begin(&self.client.env, ask, self.client.settings.call_timeout);
        let attempt = async || self.try_acquire(&ask).await;
        repeat_attempts(&self.client.env, || self.client.settings.retry, ask.wait_until, attempt).await
    }

    async fn extend(&self, proof: &ZooKeeperProof<E, P>) -> Extended {
        if proof.session.has_ended() {
            return Extended::Unreachable;
        }
        proof.session.renew(self.client.env.mono() + self.client.settings.call_timeout).await
    }

    async fn enter(&self, proof: &ZooKeeperProof<E, P>) -> ReentryResult {
        self.count(proof, 1)
    }

    async fn leave(&self, proof: &ZooKeeperProof<E, P>) -> ReentryResult {
        self.count(proof, -1)
    }

    async fn release(&self, proof: &ZooKeeperProof<E, P>) -> Released {
        let ZooKeeperProof { session, node, .. } = proof;
        session.unregister_lease(node.created);
        let (client, parent) = (self.client.clone(), node.path.parent.clone());
        let clean_up = UnusedNode { client, session: session.clone(), parent, id: node.id }.delete_on_drop();
        let until = self.client.env.mono() + self.client.settings.call_timeout;
        let delete = |request| ZooKeeperCommand::Delete { request, path: node.path.clone() };
        let mut reply = self.client.send(Purpose::Release, session, until, delete).await;
        if reply == Reply::Unknown && self.client.settings.has(ZooKeeperDefect::DeleteAfterParentReset) {
            self.client.env.sleep(self.client.settings.command_timeout).await;
            reply = self.client.send(Purpose::Release, session, until, delete).await;
        }
        let released = match reply {
            Reply::Done(ZooKeeperAnswer::Deleted) => Released::Released,
            Reply::Done(ZooKeeperAnswer::NoNode | ZooKeeperAnswer::SessionExpired) => Released::NotHeld,
            Reply::Refused => return Released::Unreachable,
            _ => return Released::Unknown,
        };
        clean_up.settled();
        released
    }

    async fn status(&self, name: Arc<str>, proof: Option<&ZooKeeperProof<E, P>>) -> Status {
        let until = self.client.env.mono() + self.client.settings.call_timeout;
        let first = ZooKeeperQuery::First { parent: name };
        match self.client.log.query(Purpose::Status, first, until).await {
            Reply::Done(ZooKeeperView::First(Some(first))) => {
                Status::Held { by_me: proof.is_some_and(|proof| proof.node.created == first.created) }
            }
            Reply::Done(ZooKeeperView::First(None)) => Status::Free,
            _ => Status::Unknown,
        }
    }
}

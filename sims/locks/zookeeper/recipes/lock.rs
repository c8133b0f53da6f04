//! Acquiring Curator's `InterProcessSemaphoreV2` and `InterProcessReadWriteLock`. Sessions and releases are
//! those of the mutex.

use super::ReadWriteDefect;
use super::node_name::{DOWNGRADED, READER};
use crate::shared::polling::TimedAcquire;
use crate::stores::Purpose;
use crate::stores::log::SimMembers;
use crate::stores::zookeeper::{Znode, ZooKeeperQuery, ZooKeeperView};
use crate::zookeeper::contender::{Contender, Queued};
use crate::zookeeper::{ZooKeeperLock, ZooKeeperProof, ZooKeeperSettings};
use fencepost_lock::{AcquireRequest, Acquired, AnyLock, Env, ErasedLock, Extended, Grant, Lock, Released};
use fencepost_model::{Mode, Refusal};
use fencepost_sim::{ClientContext, SimEnv};
use std::future::poll_fn;
use std::rc::Rc;
use std::task::Poll;

type Proof = ZooKeeperProof<SimEnv, SimMembers>;

pub(super) struct SharedLock {
    mutex: ZooKeeperLock<SimEnv, SimMembers>,
    /// The semaphore's number of permits; `None` for a read-write lock.
    permits: Option<usize>,
    downgrade_keeps_place: bool,
}

impl SharedLock {
    pub fn boxed(permits: Option<usize>, client: ClientContext) -> Rc<dyn AnyLock> {
        let (variant, members) = (&client.plan.variant, SimMembers::new(client.env.clone(), client.servers));
        let mutex =
            ZooKeeperLock::new(client.env, members, variant.settings.parse_cached(ZooKeeperSettings::of));
        let is_overtaken = ReadWriteDefect::switches(&variant.defects)
            .contains(ReadWriteDefect::DowngradeOvertaken as usize);
        ErasedLock::boxed(SharedLock { mutex, permits, downgrade_keeps_place: !is_overtaken })
    }

    /// Queues for a permit or lock, and waits for it. `None` on time-out or session loss, in which case the
    /// znode is deleted.
    async fn take(&self, ask: &TimedAcquire) -> Option<Grant<Proof>> {
        let client = &self.mutex.client;
        let reads = self.permits.is_none() && ask.mode == Mode::Shared;
        let held = ask.held.as_ref().and_then(|proof| proof.downcast_ref::<Proof>());
        let writer =
            held.filter(|held| reads && held.node.path.parent == ask.name && held.node.id & READER == 0);
        let session = match writer {
            Some(writer) => writer.session.id,
            None => client.session(ask.answer_by).await.done()?.id,
        };
        let mut inner_mutex = Contender::new(client, format!("{}:locks", ask.name).into());
        if self.permits.is_some() {
            let queued = inner_mutex.queue_up(ask.answer_by).await.done()?;
            self.mutex.wait_for_turn(ask, &queued.session, &queued.node).await.ok()?;
        }
        let mut contender = Contender::new(client, ask.name.clone());
        let kind = match writer {
            Some(_) if self.downgrade_keeps_place => READER | DOWNGRADED,
            _ if reads => READER,
            _ => 0,
        };
        contender.id = (contender.id & !(READER | DOWNGRADED)) | kind;
        contender.required_session = Some(session);
        let queued = contender.queue_up(ask.answer_by).await.done()?;
        self.wait_for_room(ask, &queued, writer.is_some()).await?;
        if queued.session.has_ended() {
            return None;
        }
        contender.settled();
        Some(Grant { token: None, ..ZooKeeperLock::grant(queued) })
    }

    async fn wait_for_room(
        &self,
        ask: &TimedAcquire,
        own: &Queued<SimEnv, SimMembers>,
        downgrades: bool,
    ) -> Option<()> {
        let client = &self.mutex.client;
        loop {
            let sent_at = client.env.mono();
            let list = ZooKeeperQuery::Children { session: own.session.id, parent: ask.name.clone() };
            let ZooKeeperView::Children(nodes) =
                client.log.query(Purpose::Acquire, list, ask.answer_by).await.done()?
            else {
                return None;
            };
            let blockers = self.blockers(nodes, &own.node)?;
            own.session.record_renewal(sent_at);
            if downgrades || blockers.is_empty() {
                return Some(());
            }
            let watch = |node: Znode| Box::pin(client.log.watch(Purpose::Acquire, node.path, ask.wait_until));
            let mut watches: Vec<_> = blockers.into_iter().map(watch).collect();
            let first = poll_fn(|context| {
                watches
                    .iter_mut()
                    .map(|watch| watch.as_mut().poll(context))
                    .find(Poll::is_ready)
                    .unwrap_or(Poll::Pending)
            });
            first.await.done()?;
        }
    }

    /// The znodes to watch: `own` cannot get the lock until one of them is deleted. `None` if `own` no longer
    /// exists.
    fn blockers(&self, mut nodes: Vec<Znode>, own: &Znode) -> Option<Vec<Znode>> {
        if let Some(place) = nodes.iter().position(|node| node.id & DOWNGRADED != 0) {
            nodes[..=place].rotate_right(1);
        }
        let before = &nodes[..nodes.iter().position(|node| node == own)?];
        let blocker = match self.permits {
            Some(permits) if nodes.len() > permits => return Some(nodes),
            Some(_) => None,
            None if own.id & READER != 0 => before.iter().find(|node| node.id & READER == 0),
            None => before.last(),
        };
        Some(blocker.cloned().into_iter().collect())
    }
}

impl Lock for SharedLock {
    type Proof = Proof;

    async fn acquire(&self, ask: AcquireRequest) -> Acquired<Proof> {
        let ask = TimedAcquire::begin(&self.mutex.client.env, ask, self.mutex.client.settings.call_timeout);
        match self.take(&ask).await {
            Some(grant) => Acquired::Granted(grant),
            None if self.mutex.client.env.mono() >= ask.wait_until => Acquired::Refused(Refusal::TimedOut),
            None => Acquired::Unknown,
        }
    }

    async fn extend(&self, proof: &Proof) -> Extended {
        self.mutex.extend(proof).await
    }

    async fn release(&self, proof: &Proof) -> Released {
        self.mutex.release(proof).await
    }
}

//! Compares the ZooKeeper model's sessions, ephemeral sequential nodes and watches with a real server.

mod wire;

use crate::lockstep::{Agreed, Sequence, Servers, compare};
use crate::sequences::{Choices, sequence_count};
use fencepost_catalogue::stores::zookeeper::{
    NodePath, RequestId, Tree, Znode, ZooKeeperAnswer, ZooKeeperCommand, ZooKeeperQuery, ZooKeeperSessionId,
    ZooKeeperView,
};
use fencepost_model::Span;
use fencepost_try::store::{ServerKind, StoreLink};
use std::sync::Arc;
use wire::{CHILDREN, CLOSE, CREATE, DELETE, EXISTS, PING, RealSession, ZooKeeperError, int, node, sized};

struct ZooKeeperSequence {
    parent: Arc<str>,
    /// Pairs of a model session and a real session. The first pair only reads and never expires; the others
    /// may have ended.
    sessions: Vec<(ZooKeeperSessionId, RealSession)>,
    /// All nodes that were created, by their sequence number, each with the real server's zxid.
    nodes: Vec<(Znode, u64)>,
    requests: u64,
    watch: Option<(NodePath, StoreLink)>,
}

type ZooKeeper = Servers<Tree>;

fn real_path(path: &NodePath) -> String {
    format!("{}/lock-{:010}", path.parent, path.sequence)
}

fn sequence_in(name: &str) -> u64 {
    name[name.len() - 10..].parse().expect("a sequential node")
}

impl ZooKeeperSequence {
    async fn open(&mut self, both: &mut ZooKeeper, seconds: u64) -> Agreed {
        let timeout = Span::from_secs(seconds);
        let answer = both.model_command(ZooKeeperCommand::Open { timeout }).await?;
        let ZooKeeperAnswer::Opened { session } = answer else {
            return Err(format!("no session: {answer:?}"));
        };
        self.sessions.push((session, RealSession::open(&mut both.real, timeout)));
        Ok(())
    }

    /// Lists the parent node's children on the real server through session `by`, sorted by sequence number.
    fn children(&mut self, both: &mut ZooKeeper, by: usize) -> Result<Vec<Znode>, ZooKeeperError> {
        let mut reply =
            self.sessions[by].1.call(&mut both.real, CHILDREN, &[sized(&*self.parent), vec![0]].concat())?;
        let mut numbers: Vec<u64> = (0..reply.int()).map(|_| sequence_in(&reply.text())).collect();
        numbers.sort_unstable();
        Ok(numbers.iter().map(|number| self.nodes[*number as usize].0.clone()).collect())
    }

    /// Creates an ephemeral sequential node on the real server, and returns the answer in the model's format.
    /// Real and model zxids differ, so only their order is checked.
    fn create(
        &mut self,
        both: &mut ZooKeeper,
        by: usize,
        id: u64,
        model: &ZooKeeperAnswer,
    ) -> Result<ZooKeeperAnswer, ZooKeeperError> {
        let (owner, session) = &mut self.sessions[by];
        let mut reply =
            session.call(&mut both.real, CREATE, &node(&format!("{}/lock-", self.parent), true))?;
        let (path, zxid) =
            (NodePath { parent: self.parent.clone(), sequence: sequence_in(&reply.text()) }, reply.long());
        let created = if let ZooKeeperAnswer::Created(node) = model { node.created } else { u64::MAX };
        assert!(
            self.nodes.last().is_none_or(|(last, real)| last.created < created && *real < zxid),
            "zxids grow"
        );
        let node = Znode { path, id, created, owner: *owner };
        self.nodes.push((node.clone(), zxid));
        Ok(ZooKeeperAnswer::Created(node))
    }

    async fn command(&mut self, both: &mut ZooKeeper, by: usize, command: ZooKeeperCommand) -> Agreed {
        let model = both.model_command(command.clone()).await?;
        let mut call = |kind, arguments: &[u8]| self.sessions[by].1.call(&mut both.real, kind, arguments);
        let real = match &command {
            ZooKeeperCommand::Close { .. } => call(CLOSE, &[]).map(|_| ZooKeeperAnswer::Closed),
            ZooKeeperCommand::Delete { path, .. } => {
                call(DELETE, &[sized(real_path(path)), int(-1)].concat()).map(|_| ZooKeeperAnswer::Deleted)
            }
            ZooKeeperCommand::Create { id, .. } => self.create(both, by, *id, &model),
            // The server only lists the children. The choice among them is the client's.
            ZooKeeperCommand::Find { request, id, .. } => self.children(both, by).map(|all| {
                let named = all.into_iter().filter(|node| node.id == *id);
                ZooKeeperAnswer::Found(named.min_by_key(|node| node.owner != request.session))
            }),
            other => unreachable!("no sequence sends {other:?}"),
        };
        let real = real.unwrap_or_else(|failure| match failure {
            ZooKeeperError::Expired => ZooKeeperAnswer::SessionExpired,
            ZooKeeperError::NoNode => ZooKeeperAnswer::NoNode,
        });
        both.same(&command, real, model)
    }

    async fn query(
        &mut self,
        both: &mut ZooKeeper,
        by: usize,
        query: ZooKeeperQuery,
    ) -> Result<ZooKeeperView, String> {
        let real = match &query {
            ZooKeeperQuery::Ping { .. } => {
                self.sessions[by].1.call(&mut both.real, PING, &[]).map(|_| ZooKeeperView::Alive)
            }
            ZooKeeperQuery::Children { .. } => self.children(both, by).map(ZooKeeperView::Children),
            ZooKeeperQuery::First { .. } => {
                self.children(both, by).map(|all| ZooKeeperView::First(all.first().cloned()))
            }
            ZooKeeperQuery::Place { path, .. } => self.children(both, by).map(|all| {
                let before =
                    |place: usize| ZooKeeperView::After(all[..place].last().map(|node| node.path.clone()));
                all.iter().position(|node| node.path == *path).map_or(ZooKeeperView::NoNode, before)
            }),
        };
        let model = both.model_query(query.clone()).await?;
        both.same(&query, &real.unwrap_or(ZooKeeperView::SessionExpired), &model).map(|()| model)
    }

    async fn watch_first_node(&mut self, both: &mut ZooKeeper) -> Agreed {
        let first = self.query(both, 0, ZooKeeperQuery::First { parent: self.parent.clone() }).await?;
        if let (ZooKeeperView::First(Some(Znode { path, .. })), None) = (first, &self.watch) {
            let watcher = &mut self.sessions[0].1;
            assert!(
                watcher.call(&mut both.real, EXISTS, &[sized(real_path(&path)), vec![1]].concat()).is_ok()
            );
            self.watch = Some((path, watcher.link));
        }
        Ok(())
    }

    async fn compare_watch(&mut self, both: &mut ZooKeeper) -> Agreed {
        let Some((path, link)) = self.watch.take().filter(|(_, link)| both.real.is_open(*link)) else {
            return Ok(());
        };
        let has_fired = self.sessions[0].1.was_notified(&mut both.real, &real_path(&path));
        self.watch = (!has_fired).then(|| (path.clone(), link));
        both.same_watch(path, has_fired).await
    }
}

impl Sequence for ZooKeeperSequence {
    type Machine = Tree;
    const SERVER: ServerKind = ServerKind::Zookeeper;
    const LOCK: &str = "zookeeper";
    /// The time between rounds of commands. Sessions time out after 4, 5 or 8 s, and no round may fall in the
    /// following 2 s, in which ZooKeeper may not have noticed yet.
    const ROUND: Span = Span::from_millis(3_700);

    fn new(number: u64) -> ZooKeeperSequence {
        let parent = format!("/{number}").into();
        ZooKeeperSequence { parent, sessions: Vec::new(), nodes: Vec::new(), requests: 0, watch: None }
    }

    fn probe() -> ZooKeeperQuery {
        ZooKeeperQuery::Ping { session: 0 }
    }

    async fn step(&mut self, both: &mut ZooKeeper, choices: &mut Choices) -> Agreed {
        if self.sessions.is_empty() {
            self.open(both, 40).await?;
            assert!(self.sessions[0].1.call(&mut both.real, CREATE, &node(&self.parent, false)).is_ok());
        }
        if self.sessions.len() == 1 || choices.below(8) == 0 {
            return self.open(both, choices.one_of(&[4, 5, 8])).await;
        }
        self.requests += 1;
        let by = (self.sessions.len() - choices.one_of(&[1, 1, 2])).max(1);
        let (session, parent, id) = (self.sessions[by].0, self.parent.clone(), choices.below(3));
        let request = RequestId { session, xid: self.requests };
        let path = NodePath { parent: parent.clone(), sequence: choices.below(self.nodes.len() as u64 + 1) };
        match choices.below(20) {
            0 => self.command(both, by, ZooKeeperCommand::Close { session }).await?,
            1..=7 => self.command(both, by, ZooKeeperCommand::Create { request, parent, id }).await?,
            8..=9 => self.command(both, by, ZooKeeperCommand::Find { request, parent, id }).await?,
            10..=11 => self.command(both, by, ZooKeeperCommand::Delete { request, path }).await?,
            12..=14 => drop(self.query(both, by, ZooKeeperQuery::Ping { session }).await?),
            15 => drop(self.query(both, by, ZooKeeperQuery::Children { session, parent }).await?),
            16..=17 => drop(self.query(both, by, ZooKeeperQuery::Place { session, path }).await?),
            _ => self.watch_first_node(both).await?,
        }
        self.compare_watch(both).await
    }

    async fn compare_state(&mut self, both: &mut ZooKeeper) -> Agreed {
        if let Some(&(session, _)) = self.sessions.first() {
            self.query(both, 0, ZooKeeperQuery::Children { session, parent: self.parent.clone() }).await?;
        }
        for by in 1..self.sessions.len() {
            self.query(both, by, ZooKeeperQuery::Ping { session: self.sessions[by].0 }).await?;
        }
        self.compare_watch(both).await
    }
}

#[test]
#[ignore = "needs tracing, zookeeper"]
fn zookeeper_and_its_model_agree() {
    let kinds = [
        "Created",
        "Deleted",
        "Closed",
        "Found",
        "NoNode",
        "Alive",
        "SessionExpired",
        "After",
        "fired",
        "waits",
    ];
    compare::<ZooKeeperSequence>(sequence_count(60), 0, &kinds)
        .unwrap_or_else(|difference| panic!("{difference}"));
}

//! The state machine: sessions and their nodes.

use super::command::{
    NodePath, RequestId, Znode, ZooKeeperAnswer, ZooKeeperCommand, ZooKeeperQuery, ZooKeeperSessionId,
    ZooKeeperView,
};
use crate::stores::log::{AppliedEntry, StateMachine, from_snapshot, to_bytes};
use fencepost_model::{EndReason, RowChange, Span, StoreValue};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The nodes and sessions of one server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tree {
    parents: BTreeMap<Arc<str>, Parent>,
    sessions: BTreeMap<ZooKeeperSessionId, OpenSession>,
    /// Whether the defect `delete-after-parent-reset` is planted.
    #[serde(skip)]
    reuses_numbers: bool,
    /// Whether the defect `create-after-session-end` is planted.
    #[serde(skip)]
    creates_orphans: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Parent {
    /// The number that the next child gets.
    next: u64,
    /// The children, by sequence number.
    children: BTreeMap<u64, Znode>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct OpenSession {
    timeout: Span,
    /// The sequence number of the session's last applied request.
    last: u64,
}

/// A znode's name in Curator's format, including the id by which the client recognises it.
fn name_of(node: &Znode) -> Arc<str> {
    Arc::from(format!("{}/_c_{:x}-lock-{:010}", node.path.parent, node.id, node.path.sequence))
}

const fn value_of(node: &Znode) -> StoreValue {
    StoreValue::Integer(node.created as i64)
}

impl Tree {
    pub fn new(reuses_numbers: bool) -> Tree {
        Tree { reuses_numbers, ..Tree::default() }
    }

    pub(crate) fn creating_orphans(self, creates_orphans: bool) -> Tree {
        Tree { creates_orphans, ..self }
    }

    /// Records a request as its session's latest. Fails if the session has ended or a newer request has
    /// overtaken it.
    fn accept(&mut self, request: RequestId) -> Result<(), ZooKeeperAnswer> {
        let session = self.sessions.get_mut(&request.session).ok_or(ZooKeeperAnswer::SessionExpired)?;
        if request.xid <= session.last {
            return Err(ZooKeeperAnswer::SessionMoved);
        }
        session.last = request.xid;
        Ok(())
    }

    fn create(
        &mut self,
        owner: ZooKeeperSessionId,
        parent: Arc<str>,
        id: u64,
        entry: &mut AppliedEntry,
    ) -> ZooKeeperAnswer {
        let siblings = self.parents.entry(parent.clone()).or_default();
        if self.reuses_numbers && siblings.children.is_empty() {
            siblings.next = 0;
        }
        let path = NodePath { parent, sequence: siblings.next };
        let node = Znode { path, id, created: entry.index, owner };
        siblings.next += 1;
        siblings.children.insert(node.path.sequence, node.clone());
        entry.row(&name_of(&node), RowChange::Created { value: value_of(&node), lives: None });
        ZooKeeperAnswer::Created(node)
    }

    fn delete(&mut self, path: &NodePath, entry: &mut AppliedEntry) -> ZooKeeperAnswer {
        match self.parents.get_mut(&path.parent).and_then(|parent| parent.children.remove(&path.sequence)) {
            Some(node) => {
                entry.row(&name_of(&node), RowChange::Removed { reason: EndReason::Deleted });
                ZooKeeperAnswer::Deleted
            }
            None => ZooKeeperAnswer::NoNode,
        }
    }

    /// Ends a session, and deletes its nodes.
    fn end(&mut self, session: ZooKeeperSessionId, entry: &mut AppliedEntry) -> ZooKeeperAnswer {
        if self.sessions.remove(&session).is_none() {
            return ZooKeeperAnswer::SessionExpired;
        }
        for parent in self.parents.values_mut() {
            parent.children.retain(|_, node| {
                let is_kept = node.owner != session;
                if !is_kept {
                    entry.ended_with_session(&name_of(node), value_of(node), EndReason::SessionEnded);
                }
                is_kept
            });
        }
        ZooKeeperAnswer::Closed
    }

    fn children(&self, parent: &str) -> Option<&BTreeMap<u64, Znode>> {
        self.parents.get(parent).map(|parent| &parent.children)
    }

    fn place(&self, path: &NodePath) -> ZooKeeperView {
        let siblings = self.children(&path.parent).filter(|children| children.contains_key(&path.sequence));
        match siblings {
            Some(siblings) => {
                let before = siblings.range(..path.sequence).next_back();
                ZooKeeperView::After(before.map(|(_, node)| node.path.clone()))
            }
            None => ZooKeeperView::NoNode,
        }
    }
}

impl StateMachine for Tree {
    type Command = ZooKeeperCommand;
    type Answer = ZooKeeperAnswer;
    type Query = ZooKeeperQuery;
    /// A node whose deletion a client waits for.
    type Watch = NodePath;
    type View = ZooKeeperView;
    type Deadline = ZooKeeperSessionId;

    fn apply(&mut self, command: ZooKeeperCommand, entry: &mut AppliedEntry) -> ZooKeeperAnswer {
        let skips_session_check = self.creates_orphans && matches!(command, ZooKeeperCommand::Create { .. });
        if let Some(request) = command.request()
            && let Err(refusal) = self.accept(request)
            && !(skips_session_check && refusal == ZooKeeperAnswer::SessionExpired)
        {
            return refusal;
        }
        match command {
            ZooKeeperCommand::Open { timeout } => {
                self.sessions.insert(entry.fresh_id(), OpenSession { timeout, last: 0 });
                ZooKeeperAnswer::Opened { session: entry.fresh_id() }
            }
            ZooKeeperCommand::Close { session } | ZooKeeperCommand::Expire { session } => {
                self.end(session, entry)
            }
            ZooKeeperCommand::Create { request, parent, id } => {
                self.create(request.session, parent, id, entry)
            }
            ZooKeeperCommand::Find { request, parent, id } => {
                let children = self.children(&parent).into_iter().flat_map(BTreeMap::values);
                let named = children.filter(|node| node.id == id);
                ZooKeeperAnswer::Found(named.min_by_key(|node| node.owner != request.session).cloned())
            }
            ZooKeeperCommand::Delete { path, .. } => self.delete(&path, entry),
        }
    }

    fn query(&self, query: &ZooKeeperQuery) -> ZooKeeperView {
        match query {
            _ if query.session().is_some_and(|id| !self.sessions.contains_key(&id)) => {
                ZooKeeperView::SessionExpired
            }
            ZooKeeperQuery::Ping { .. } => ZooKeeperView::Alive,
            ZooKeeperQuery::Place { path, .. } => self.place(path),
            ZooKeeperQuery::Children { parent, .. } => ZooKeeperView::Children(
                self.children(parent).into_iter().flat_map(BTreeMap::values).cloned().collect(),
            ),
            ZooKeeperQuery::First { parent } => {
                let first = self.children(parent).and_then(|children| children.values().next());
                ZooKeeperView::First(first.cloned())
            }
        }
    }

    fn watch(&self, path: &NodePath) -> Option<ZooKeeperView> {
        // A lagging server that has not yet created the znode must not report it as deleted.
        let parent = self.parents.get(&path.parent).filter(|parent| parent.next > path.sequence)?;
        (!parent.children.contains_key(&path.sequence)).then_some(ZooKeeperView::Deleted)
    }

    fn deadlines(&self) -> Vec<(ZooKeeperSessionId, Span)> {
        self.sessions.iter().map(|(id, session)| (*id, session.timeout)).collect()
    }

    fn renewed_by(&self, query: &ZooKeeperQuery) -> Option<ZooKeeperSessionId> {
        query.session().filter(|session| self.sessions.contains_key(session))
    }

    fn renewed_by_command(&self, command: &ZooKeeperCommand) -> Option<ZooKeeperSessionId> {
        command.request().map(|request| request.session)
    }

    /// Followers answer pings without waiting for the leader.
    fn is_answered_by_followers(&self, query: &ZooKeeperQuery) -> bool {
        matches!(query, ZooKeeperQuery::Ping { .. })
    }

    fn ended_by(&self, command: &ZooKeeperCommand) -> Option<ZooKeeperSessionId> {
        match command {
            ZooKeeperCommand::Expire { session } => Some(*session),
            _ => None,
        }
    }

    fn command_at_deadline(&self, session: ZooKeeperSessionId) -> ZooKeeperCommand {
        ZooKeeperCommand::Expire { session }
    }

    fn delete_locks(&mut self, _index: u64) {
        self.parents.values_mut().for_each(|parent| parent.children.clear());
    }

    fn adds_data(&self, command: &ZooKeeperCommand) -> bool {
        matches!(command, ZooKeeperCommand::Create { .. })
    }

    fn refills_empty_members(&self) -> bool {
        true
    }

    fn snapshot(&self) -> Vec<u8> {
        to_bytes(self)
    }

    fn restore(&mut self, snapshot: &[u8]) {
        *self = Tree {
            reuses_numbers: self.reuses_numbers,
            creates_orphans: self.creates_orphans,
            ..from_snapshot(snapshot)
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn apply(tree: &mut Tree, index: u64, command: ZooKeeperCommand) -> ZooKeeperAnswer {
        tree.apply(command, &mut AppliedEntry::at(index))
    }

    fn create(session: ZooKeeperSessionId, xid: u64, id: u64) -> ZooKeeperCommand {
        ZooKeeperCommand::Create { request: RequestId { session, xid }, parent: "x".into(), id }
    }

    fn path(sequence: u64) -> NodePath {
        NodePath { parent: "x".into(), sequence }
    }

    /// Builds a test tree in which session 1 owns a znode with id 7, and session 2 owns one with id 8.
    fn tree() -> Tree {
        let mut tree = Tree::default();
        for index in [1, 2] {
            apply(&mut tree, index, ZooKeeperCommand::Open { timeout: Span::from_secs(2) });
        }
        for session in [1, 2] {
            apply(&mut tree, 2 + session, create(session, 5, 6 + session));
        }
        tree
    }

    #[test]
    fn nodes_stand_in_the_order_of_their_creation_and_end_with_their_session() {
        let mut tree = tree();
        let place =
            |tree: &Tree, sequence| tree.query(&ZooKeeperQuery::Place { session: 2, path: path(sequence) });
        assert_eq!(place(&tree, 1), ZooKeeperView::After(Some(path(0))));
        assert_eq!(tree.watch(&path(0)), None);
        assert_eq!(apply(&mut tree, 5, ZooKeeperCommand::Expire { session: 1 }), ZooKeeperAnswer::Closed);
        assert_eq!(place(&tree, 1), ZooKeeperView::After(None));
        assert_eq!(place(&tree, 0), ZooKeeperView::NoNode);
        assert_eq!(tree.watch(&path(0)), Some(ZooKeeperView::Deleted));
        assert_eq!(Tree::default().watch(&path(0)), None, "a server that lags");
        assert_eq!(apply(&mut tree, 6, create(1, 6, 9)), ZooKeeperAnswer::SessionExpired);
    }

    /// Once a client has searched for its znode, a delayed earlier request to create it is rejected.
    #[test]
    fn a_request_that_was_overtaken_has_no_effect() {
        let mut tree = tree();
        let request = RequestId { session: 1, xid: 7 };
        let find = |id| ZooKeeperCommand::Find { request, parent: "x".into(), id };
        assert_eq!(apply(&mut tree, 5, find(9)), ZooKeeperAnswer::Found(None));
        assert_eq!(apply(&mut tree, 6, create(1, 6, 9)), ZooKeeperAnswer::SessionMoved);
        let ZooKeeperAnswer::Created(node) = apply(&mut tree, 7, create(1, 8, 9)) else {
            panic!("a newer request must create the node")
        };
        assert_eq!((node.path.sequence, node.created, node.owner), (2, 7, 1));
    }
}

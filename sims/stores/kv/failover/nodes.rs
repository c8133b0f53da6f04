//! The servers as a sentinel or a manager sees them.

use super::{FailoverMessage, ReplicationReport};
use fencepost_model::{Mono, ProcessId, Span};
use fencepost_sim::ServerContext;

pub(super) struct Nodes {
    nodes: Vec<Node>,
}

pub(super) struct Node {
    pub id: ProcessId,
    /// When the first ping without an answer was sent; `None` if the last ping was answered.
    waits_since: Option<Mono>,
    pub heard: Mono,
    pub report: Option<ReplicationReport>,
    /// When the server was first seen following the wrong primary; `None` if it follows the right one.
    wrong_since: Option<Mono>,
    /// When the server first reported its current role and primary.
    role_since: Mono,
}

impl Nodes {
    pub fn new(ids: &[ProcessId]) -> Nodes {
        let node = |id: &ProcessId| Node {
            id: *id,
            waits_since: None,
            heard: Mono(0),
            report: None,
            wrong_since: None,
            role_since: Mono(0),
        };
        Nodes { nodes: ids.iter().map(node).collect() }
    }

    pub fn ping(&mut self, world: &mut ServerContext<'_>) {
        let now = world.mono();
        for node in &mut self.nodes {
            node.waits_since.get_or_insert(now);
            world.send(node.id, "ping", FailoverMessage::Ping);
        }
    }

    pub fn answered(&mut self, id: ProcessId, report: ReplicationReport, now: Mono) {
        for node in self.nodes.iter_mut().filter(|node| node.id == id) {
            if node.report.is_some_and(|before| before.follows != report.follows) {
                (node.wrong_since, node.role_since) = (None, now);
            }
            (node.waits_since, node.heard, node.report) = (None, now, Some(report));
        }
    }

    pub fn ids(&self) -> Vec<ProcessId> {
        self.nodes.iter().map(|node| node.id).collect()
    }

    pub fn get(&self, id: ProcessId) -> &Node {
        self.nodes.iter().find(|node| node.id == id).expect("the server is one of those being monitored")
    }

    pub fn others(&mut self, than: ProcessId) -> impl Iterator<Item = &mut Node> {
        self.nodes.iter_mut().filter(move |node| node.id != than)
    }

    /// The best replica to promote among those that answered within `heard_within`: the highest replication
    /// offset wins, then the lowest id. Redis compares priorities first, but here they are all equal.
    pub fn best_replica(&self, of: ProcessId, now: Mono, heard_within: Span) -> Option<ProcessId> {
        let fit = |node: &&Node| {
            let follows = node.report.and_then(|report| report.follows);
            node.id != of && follows.is_some() && now <= node.heard + heard_within
        };
        let replicas = self.nodes.iter().filter(fit);
        let best =
            replicas.max_by_key(|node| (node.report.map(|report| report.offset), std::cmp::Reverse(node.id)));
        best.map(|node| node.id)
    }
}

impl Node {
    /// Whether the server has not answered for longer than `span`.
    pub fn is_silent(&self, now: Mono, span: Span) -> bool {
        self.waits_since.is_some_and(|since| now > since + span)
    }

    /// Whether the server reports that it is a primary.
    pub fn says_primary(&self) -> bool {
        self.report.is_some_and(|report| report.follows.is_none())
    }

    /// Whether the server has reported being a replica for longer than `span`.
    pub fn has_been_replica_for(&self, span: Span, now: Mono) -> bool {
        self.report.is_some() && !self.says_primary() && now > self.role_since + span
    }

    /// Whether the server has been misconfigured for at least `span` without interruption. `condition` says
    /// whether it is misconfigured now; `false` resets the timer.
    pub fn has_lasted(&mut self, condition: bool, now: Mono, span: Span) -> bool {
        if !condition {
            self.wrong_since = None;
            return false;
        }
        now >= *self.wrong_since.get_or_insert(now) + span
    }
}

//! Derives tenures from the versions that nodes accepted.

use super::QuorumSettings;
use crate::stores::{ReportedRow, gone, granted, locks_of};
use fencepost_model::{
    EndReason, LockId, Mode, NodeId, OpTag, Roster, RowChange, Span, StoreEvent, StoreValue, Wall,
};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::collections::VecDeque;
use std::sync::Arc;

/// The number of past values of a register to remember, with the acquires that wrote them.
const HISTORY_LIMIT: usize = 256;

/// Derives grants from the register values that Paxos nodes accept. A node grants a full lease, on its own
/// clock, when it accepts a value from the client that first proposed it. If another client proposes the same
/// value again, the lease is not extended.
///
/// A contender can begin to time a version as soon as one node has it. So the nodes that accept it later are bound only
/// until the lease of the first has run out.
pub(super) struct QuorumProjection {
    locks: Vec<TrackedLock>,
}

struct TrackedLock {
    lock: LockId,
    key: Arc<str>,
    number_key: String,
    promised: Span,
    majority: usize,
    nodes: Vec<NodeState>,
    known: VecDeque<KnownContent>,
}

struct NodeState {
    node: NodeId,
    number: u64,
    /// Whether the node's next value belongs to a new version. A node reports a version in two events: first
    /// the number, then the value.
    is_new: bool,
    holds: Option<Held>,
}

#[derive(Clone, Copy)]
struct Held {
    content: StoreValue,
    creator: OpTag,
    number: u64,
    /// `None` if the node has only copied the value.
    lease: Option<NodeLease>,
}

/// The first acceptance of a version, with the time on that node's clock.
#[derive(Clone, Copy)]
struct FirstAcceptance {
    node: NodeId,
    at: Wall,
}

/// The lease that a node has granted last.
#[derive(Clone, Copy)]
struct NodeLease {
    first: FirstAcceptance,
    /// When this node accepted the version, on the clock of the first.
    joined: Wall,
}

impl NodeLease {
    /// Whether the lease is over at the first node, but not yet at this one.
    fn is_over_elsewhere(self, ttl: Span, wall: &WallClocks<'_>) -> bool {
        let one_lease_ago = wall(self.first.node).0.saturating_sub_unsigned(ttl.0);
        (self.first.at.0..self.joined.0).contains(&one_lease_ago)
    }
}

/// A register value, and the acquire that first proposed it.
struct KnownContent {
    content: StoreValue,
    creator: OpTag,
    /// The newest accepted version number with this value, and the nodes that accepted it.
    number: u64,
    accepted_by: Vec<NodeId>,
    first: FirstAcceptance,
    /// The newest version number with this value that a majority accepted; `None` if no majority ever did.
    chosen: Option<u64>,
    /// The number of the version that released the lock; `None` if it was not released.
    released_by: Option<u64>,
}

impl QuorumProjection {
    pub fn new(roster: &Roster, settings: &QuorumSettings) -> QuorumProjection {
        let watched = locks_of(roster).map(|(lock, name)| TrackedLock {
            lock,
            key: name.clone(),
            number_key: format!("version:{name}"),
            promised: settings.ttl,
            majority: settings.majority(),
            nodes: Vec::new(),
            known: VecDeque::new(),
        });
        QuorumProjection { locks: watched.collect() }
    }
}

impl Projection for QuorumProjection {
    fn project(&mut self, event: &StoreEvent, wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        let Some(row) = ReportedRow::of(event) else { return };
        for watched in &mut self.locks {
            if *watched.number_key == *row.key {
                watched.number_changed(row.node, row.change);
            } else if *watched.key == *row.key {
                watched.content_changed(row, wall, changes);
            }
        }
    }

    fn state(&self, node: NodeId, created_by: OpTag) -> u64 {
        let at_node = self.locks.iter().flat_map(|watched| &watched.nodes).filter(|at| at.node == node);
        let mut held = at_node.filter_map(|at| at.holds).filter(|held| held.creator == created_by);
        held.next().map_or(0, |held| match held.content {
            StoreValue::Opaque(bits) => bits.max(1),
            StoreValue::Integer(number) => number as u64,
        })
    }
}

impl TrackedLock {
    fn at(&mut self, node: NodeId) -> &mut NodeState {
        let index = self.nodes.iter().position(|at| at.node == node).unwrap_or_else(|| {
            self.nodes.push(NodeState { node, number: 0, is_new: false, holds: None });
            self.nodes.len() - 1
        });
        &mut self.nodes[index]
    }

    fn number_changed(&mut self, node: NodeId, change: RowChange) {
        let at = self.at(node);
        match change {
            RowChange::Created { value: StoreValue::Integer(number), .. }
            | RowChange::Changed { value: StoreValue::Integer(number), .. } => {
                (at.number, at.is_new) = (number as u64, true);
            }
            _ => (at.number, at.is_new) = (0, false),
        }
    }

    fn content_changed(
        &mut self,
        row: ReportedRow<'_>,
        wall: &WallClocks<'_>,
        changes: &mut Vec<TenureChange>,
    ) {
        let ReportedRow { node, change, by, .. } = row;
        let at = self.at(node);
        let (number, is_new) = (at.number, std::mem::take(&mut at.is_new));
        match change {
            RowChange::Created { value, .. } | RowChange::Changed { value, .. } => {
                self.accepted(row, value, wall, changes);
            }
            RowChange::Removed { reason: EndReason::Deleted } => {
                self.released(number, by);
                let left = self.at(node).holds.take();
                changes.extend(left.map(|held| self.replaced(node, held, number, by, wall)));
            }
            RowChange::Removed { reason } => {
                let left = self.at(node).holds.take();
                changes.extend(left.map(|held| gone(node, held.creator, reason)));
            }
            RowChange::Attempted if is_new => self.released(number, by),
            RowChange::Attempted => {}
        }
    }

    /// Handles a node's report that it accepted a non-empty version.
    fn accepted(
        &mut self,
        row: ReportedRow<'_>,
        content: StoreValue,
        wall: &WallClocks<'_>,
        changes: &mut Vec<TenureChange>,
    ) {
        let (node, by, number) = (row.node, row.by, self.at(row.node).number);
        let Some(creator) = self.creator_of(content).or(by) else { return };
        let by_creator = by == Some(creator);
        let extends = by_creator && !self.is_chosen(number, content);
        let first = by_creator.then(|| self.note_accepted(node, number, content, creator, wall));
        let before = self.at(node).holds;
        let is_unchanged = before.is_some_and(|held| held.content == content);
        let new_lease = first.filter(|_| extends).map(|first| NodeLease { first, joined: wall(first.node) });
        let old_lease = before.filter(|_| is_unchanged).and_then(|held| held.lease);
        self.at(node).holds = Some(Held { content, creator, number, lease: new_lease.or(old_lease) });
        if let Some(held) = before.filter(|held| held.content != content) {
            changes.push(self.replaced(node, held, number, by, wall));
        }
        let promised = Some(if extends { self.promised } else { Span::ZERO });
        match is_unchanged {
            true if extends => changes.push(TenureChange::Extended { node, created_by: creator, promised }),
            true => {}
            false => changes.push(granted(node, creator, self.lock, Mode::Exclusive, promised, None)),
        }
    }

    fn creator_of(&self, content: StoreValue) -> Option<OpTag> {
        self.known.iter().rev().find(|known| known.content == content).map(|known| known.creator)
    }

    /// Whether a majority has accepted this version from the client that first proposed it. Contenders time
    /// the lease from that moment, so a node that accepts the version later does not extend the lease.
    fn is_chosen(&self, number: u64, content: StoreValue) -> bool {
        self.known.iter().any(|known| known.content == content && known.chosen == Some(number))
    }

    /// Returns the first acceptance of this version, as far as it is remembered.
    fn note_accepted(
        &mut self,
        node: NodeId,
        number: u64,
        content: StoreValue,
        creator: OpTag,
        wall: &WallClocks<'_>,
    ) -> FirstAcceptance {
        let this = FirstAcceptance { node, at: wall(node) };
        if self.creator_of(content).is_none() {
            if self.known.len() == HISTORY_LIMIT {
                self.known.pop_front();
            }
            self.known.push_back(KnownContent {
                content,
                creator,
                number,
                accepted_by: Vec::new(),
                first: this,
                chosen: None,
                released_by: None,
            });
        }
        let majority = self.majority;
        let known = self
            .known
            .iter_mut()
            .rev()
            .find(|known| known.content == content)
            .expect("the value is known by now");
        if known.number < number {
            (known.number, known.accepted_by, known.first) = (number, Vec::new(), this);
        }
        if known.number == number && !known.accepted_by.contains(&node) {
            known.accepted_by.push(node);
        }
        if known.accepted_by.len() >= majority {
            known.chosen = Some(known.number);
        }
        if known.number == number { known.first } else { this }
    }

    /// Handles a node's report that it accepted an empty version. This is a release only if the holder itself
    /// proposed it.
    fn released(&mut self, number: u64, by: Option<OpTag>) {
        let theirs = self.known.iter_mut().filter(|known| Some(known.creator) == by);
        theirs.for_each(|known| known.released_by = known.released_by.or(Some(number)));
    }

    /// Returns the event that ends a node's grant, with the reason. The node has just replaced the holder's
    /// version, `held`, with version `number`.
    fn replaced(
        &self,
        node: NodeId,
        held: Held,
        number: u64,
        by: Option<OpTag>,
        wall: &WallClocks<'_>,
    ) -> TenureChange {
        let known = self.known.iter().rev().find(|known| known.content == held.content);
        let reason = match known {
            _ if by == Some(held.creator) => EndReason::Released,
            Some(known) if known.chosen.is_none() => EndReason::NeverPromised,
            Some(known) if known.released_by.is_some_and(|by| by <= number) => EndReason::ReleasedElsewhere,
            Some(_) if held.lease.is_some_and(|it| it.is_over_elsewhere(self.promised, wall)) => {
                EndReason::ExpiredElsewhere
            }
            // Another client considered the lease over and replaced the holder's version, so this node's
            // grant ends as expired. If the holder had in fact renewed the lease, that client will not win a
            // majority.
            Some(known) if known.chosen < Some(number) || held.number < number => EndReason::Expired,
            Some(_) => EndReason::Overwritten,
            None => EndReason::NeverPromised,
        };
        gone(node, held.creator, reason)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_model::{LockEntry, OwnerId, ProcessId, Settings};

    /// A test helper that feeds node events to the projection. Each register value is its owner's id.
    struct Nodes {
        projection: QuorumProjection,
        now: Wall,
    }

    impl Nodes {
        fn new() -> Nodes {
            let settings = QuorumSettings::of(&Settings::default());
            let roster = Roster { locks: vec![LockEntry { name: "orders".into() }], ..Roster::default() };
            Nodes { projection: QuorumProjection::new(&roster, &settings), now: Wall(0) }
        }

        fn tell(&mut self, node: u32, by: u32, number: i64, change: RowChange) -> Vec<String> {
            let value = StoreValue::Integer(number);
            let rows = [("version:orders", RowChange::Changed { value, lives: None }), ("orders", change)];
            let mut changes = Vec::new();
            for (key, change) in rows {
                let tag = Some(tag(by));
                let (node, key) = (ProcessId(node), Arc::from(key));
                let event = StoreEvent::Row { node, key, change, tag, sent: None, primary: true };
                self.projection.project(&event, &|_| self.now, &mut changes);
            }
            changes.iter().map(describe).collect()
        }

        /// Makes `node` accept version `number`, which contains the value of owner `of` and is proposed by
        /// owner `by`. Returns the resulting tenure changes.
        fn accepts(&mut self, node: u32, of: u64, number: i64, by: u32) -> Vec<String> {
            self.tell(node, by, number, RowChange::Changed { value: StoreValue::Opaque(of), lives: None })
        }

        fn accepts_empty(&mut self, node: u32, number: i64, by: u32) -> Vec<String> {
            self.tell(node, by, number, RowChange::Removed { reason: EndReason::Deleted })
        }
    }

    fn tag(owner: u32) -> OpTag {
        OpTag { owner: OwnerId(owner), ..OpTag::default() }
    }

    fn describe(change: &TenureChange) -> String {
        match change {
            TenureChange::Granted { node, created_by, promised, .. } => {
                let copied = if *promised == Some(Span::ZERO) { " copied" } else { "" };
                format!("{}+{}{copied}", node.0, created_by.owner.0)
            }
            TenureChange::Extended { node, created_by, .. } => format!("{}={}", node.0, created_by.owner.0),
            TenureChange::Gone { node, created_by, reason } => {
                format!("{}-{} {reason:?}", node.0, created_by.owner.0)
            }
            TenureChange::Waits { .. } | TenureChange::WaitsNoMore { .. } => "there is no queue".to_owned(),
        }
    }

    #[test]
    fn versions_from_the_creator_grant_extend_and_release() {
        let mut nodes = Nodes::new();
        assert_eq!(nodes.accepts(1, 7, 1, 7), ["1+7"]);
        assert_eq!(nodes.accepts(2, 7, 1, 7), ["2+7"]);
        assert_eq!(nodes.accepts(1, 7, 2, 7), ["1=7"]);
        assert_eq!(nodes.accepts_empty(1, 3, 7), ["1-7 Released"]);
    }

    #[test]
    fn a_version_proposed_by_another_client_adds_no_lease_time() {
        let mut nodes = Nodes::new();
        nodes.accepts(1, 7, 1, 7);
        assert_eq!(nodes.accepts(2, 7, 1, 8), ["2+7 copied"]);
        assert!(nodes.accepts(1, 7, 1, 8).is_empty(), "it has it already");
        assert_eq!(nodes.accepts(2, 7, 2, 7), ["2=7"], "the maker itself comes later");
    }

    #[test]
    fn a_node_that_accepts_late_is_bound_until_the_lease_of_the_first_is_over() {
        let ttl = QuorumSettings::of(&Settings::default()).ttl.0 as i64;
        let taken_over_at = |time| {
            let mut nodes = Nodes::new();
            nodes.accepts(1, 7, 1, 7);
            nodes.now = Wall(300);
            nodes.accepts(2, 7, 1, 7);
            nodes.now = Wall(time);
            nodes.accepts(2, 8, 2, 8).remove(0)
        };
        assert_eq!(taken_over_at(ttl - 1), "2-7 Expired", "this is too early, and breaks the grant");
        assert_eq!(taken_over_at(ttl), "2-7 ExpiredElsewhere");
        assert_eq!(taken_over_at(ttl + 300), "2-7 Expired", "its own lease is over");
    }

    #[test]
    fn a_value_without_a_majority_ends_as_never_promised() {
        let mut nodes = Nodes::new();
        nodes.accepts(1, 7, 1, 7);
        nodes.accepts(2, 7, 2, 7);
        assert_eq!(nodes.accepts(1, 8, 3, 8), ["1-7 NeverPromised", "1+8"], "two versions are no majority");
    }

    #[test]
    fn a_newer_version_expires_a_grant_and_an_older_one_overwrites_it() {
        let chosen = || {
            let mut nodes = Nodes::new();
            nodes.accepts(1, 7, 5, 7);
            nodes.accepts(2, 7, 5, 7);
            nodes
        };
        assert_eq!(chosen().accepts(1, 8, 6, 8), ["1-7 Expired", "1+8"]);
        assert_eq!(chosen().accepts(1, 8, 5, 8), ["1-7 Overwritten", "1+8"]);
        // A takeover ends the old grant as `Expired`, even if a single node had accepted an extension.
        let mut extended = chosen();
        extended.accepts(1, 7, 6, 7);
        assert_eq!(extended.accepts(1, 8, 6, 8), ["1-7 Expired", "1+8"]);
        // A node that missed the holder's extension also reports a takeover as `Expired`.
        let mut renewed = chosen();
        renewed.accepts(3, 7, 6, 7);
        renewed.accepts(2, 7, 6, 7);
        assert_eq!(renewed.accepts(1, 8, 6, 8), ["1-7 Expired", "1+8"]);
    }

    #[test]
    fn a_version_after_a_release_ends_the_grants_of_other_nodes() {
        let mut nodes = Nodes::new();
        nodes.accepts(1, 7, 5, 7);
        nodes.accepts(2, 7, 5, 7);
        nodes.accepts_empty(3, 6, 7);
        assert_eq!(nodes.accepts(1, 8, 7, 8), ["1-7 ReleasedElsewhere", "1+8"]);
    }
}

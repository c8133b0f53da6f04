//! Tracks promises: which nodes granted a lock to an owner, and whether each grant is still valid.
//!
//! A node's promise ends when the lease runs out, or for a legitimate reason such as a release. Losing the
//! data does not end it, because the owner was told that it has the lock. Granting the lock again in that
//! time is a violation.
//!
//! An extension renews the promise if the node still stores the lock, even after the lease has run out. That
//! can happen if its wall clock was set back. If the node has lost the lock, an extension changes nothing.

use fencepost_model::{EndReason, Instant, NodeId};

/// Tracks which server is the primary. This decides whether a lock that one server drops is gone from all
/// servers, or only from that one.
#[derive(Clone, Copy, Debug, Default)]
pub struct NodeRoles {
    /// Whether one node is enough for a grant. If so, all nodes share one logical copy of each lock.
    pub is_one_enough: bool,
    /// The server that was promoted last; `None` before the first failover.
    pub promoted: Option<NodeId>,
    /// A bit for each replica of a quorum's member. It shares the vote of the last server before it that has no bit.
    replicas: u64,
    /// A bit for each server of a quorum's member in whose place another one was promoted.
    replaced: u64,
}

impl NodeRoles {
    /// The roles at the start of a run in which a grant needs `quorum` nodes.
    pub const fn new(quorum: usize) -> NodeRoles {
        NodeRoles { is_one_enough: quorum <= 1, promoted: None, replicas: 0, replaced: 0 }
    }

    /// The roles at the start of a run with these rules.
    pub const fn of(rules: &crate::Rules) -> NodeRoles {
        NodeRoles { replicas: rules.quorum_replicas, ..NodeRoles::new(rules.quorum) }
    }

    /// Records that a server has become the primary of its replicas.
    pub fn promote(&mut self, node: NodeId) {
        self.promoted = Some(node);
        if self.replicas != 0 {
            let first = self.voter(node);
            let size = 1 + (self.replicas >> first >> 1).trailing_ones();
            self.replaced = (self.replaced | ((1 << size) - 1) << first) & !(1 << node.0);
        }
    }

    /// The number of the first primary among the servers that share this server's vote.
    fn voter(self, node: NodeId) -> u32 {
        (0..=node.0).rev().find(|server| !has_bit(self.replicas, *server)).unwrap_or(0)
    }

    /// Whether two servers keep the same logical copy of each lock.
    #[inline]
    pub fn share_a_copy(self, one: NodeId, other: NodeId) -> bool {
        self.is_one_enough || one == other || self.replicas != 0 && self.voter(one) == self.voter(other)
    }

    /// Counts the votes of these distinct servers. A primary and its replicas have one together.
    #[inline]
    pub fn votes(self, nodes: impl Iterator<Item = NodeId>) -> usize {
        if self.replicas == 0 {
            return nodes.count();
        }
        nodes.fold(0_u64, |voters, node| voters | 1 << self.voter(node)).count_ones() as usize
    }

    /// Whether another server was promoted in place of this one, which may not know it yet.
    #[inline]
    pub(crate) fn is_replaced(self, node: NodeId) -> bool {
        if self.replicas != 0 {
            return has_bit(self.replaced, node.0);
        }
        self.promoted.is_some_and(|promoted| promoted != node)
    }
}

fn has_bit(bits: u64, index: u32) -> bool {
    bits.checked_shr(index).is_some_and(|bits| bits & 1 == 1)
}

/// The grant that one server made for a tenure. A quorum lock needs several of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodePromise<T = NodeIncidents> {
    pub node: NodeId,
    /// Whether this node's grant is still valid, even if the node has lost the data.
    pub is_valid: bool,
    /// Whether the node still stores the lock.
    pub kept: bool,
    /// Extra data for each user of this type: the checker counts incidents such as evictions here, and the
    /// simulator keeps the lease's timer.
    pub details: T,
}

/// The per-node grants of one tenure. Most tenures have only one, which needs no allocation.
#[derive(Clone, Debug, Default)]
pub struct Promises<T = NodeIncidents> {
    first: Option<NodePromise<T>>,
    more: Vec<NodePromise<T>>,
}

impl<T: Default> Promises<T> {
    pub fn iter(&self) -> impl Iterator<Item = &NodePromise<T>> {
        self.first.iter().chain(&self.more)
    }

    /// The node's promise; `None` if it has never granted this tenure.
    pub fn get(&self, node: NodeId) -> Option<&NodePromise<T>> {
        self.iter().find(|promise| promise.node == node)
    }

    pub fn nodes_promising(&self) -> usize {
        self.iter().filter(|promise| promise.is_valid).count()
    }

    pub fn nodes_with_state(&self) -> usize {
        self.iter().filter(|promise| promise.kept).count()
    }

    /// Counts the votes of the nodes whose promise satisfies `counts`.
    #[inline]
    pub fn votes(&self, roles: NodeRoles, counts: impl Fn(&NodePromise<T>) -> bool) -> usize {
        roles.votes(self.iter().filter(|promise| counts(promise)).map(|promise| promise.node))
    }

    /// Starts or restarts a node's promise, and returns its details.
    pub fn granted(&mut self, node: NodeId) -> &mut T {
        let promise = self.of(node);
        promise.is_valid = true;
        promise.kept = true;
        &mut promise.details
    }

    /// Renews a node's promise if it still stores the lock. Creates one for a promoted replica that extends a
    /// tenure which it never granted.
    pub(crate) fn extended(&mut self, node: NodeId) {
        if self.get(node).is_none_or(|promise| promise.kept) {
            self.granted(node);
        }
    }

    /// Ends a node's promise because its lease is over. The node may still store the lock.
    pub fn ran_out(&mut self, node: NodeId) {
        if let Some(promise) = self.iter_mut().find(|promise| promise.node == node) {
            promise.is_valid = false;
        }
    }

    /// Records that a node no longer stores the lock. This ends its promise only if the reason was legitimate
    /// (`rightful`), such as a release. If the node is the current primary, the change also applies to the
    /// servers that share its copy; for a deposed primary, only to that node.
    pub fn gone(&mut self, node: NodeId, rightful: bool, roles: NodeRoles) {
        let is_current = !roles.is_replaced(node);
        let applies_to = |other| other == node || is_current && roles.share_a_copy(node, other);
        self.iter_mut().filter(|promise| applies_to(promise.node)).for_each(|promise| {
            promise.kept = false;
            promise.is_valid &= !rightful;
        });
    }

    fn iter_mut(&mut self) -> impl Iterator<Item = &mut NodePromise<T>> {
        self.first.iter_mut().chain(&mut self.more)
    }

    #[inline]
    fn of(&mut self, node: NodeId) -> &mut NodePromise<T> {
        let new = || NodePromise { node, ..NodePromise::default() };
        let first = self.first.get_or_insert_with(new);
        if first.node == node {
            return first;
        }
        let index = self.more.iter().position(|promise| promise.node == node).unwrap_or_else(|| {
            self.more.push(new());
            self.more.len() - 1
        });
        &mut self.more[index]
    }
}

/// The things that happened to a node's copy of a lock and that may excuse a violation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodeIncidents {
    /// The end of the last promised lease, if the node's clock is right; `None` if no time was promised.
    pub(crate) promised_until: Option<Instant>,
    /// The number of the event at which the node last dropped its copy.
    pub(crate) dropped: u64,
    pub(crate) session_ended: bool,
    pub(crate) evicted: u32,
    pub(crate) forced: u32,
    /// The number of times that a release of another tenure deleted the state.
    pub(crate) removed_by_other: u32,
    /// The number of unreplicated changes to this lock: lost in a failover, rolled back, or made by a deposed
    /// primary.
    pub(crate) unreplicated: u32,
}

impl Promises {
    pub(crate) fn note_lease(&mut self, node: NodeId, until: Option<Instant>) {
        let promise = self.of(node);
        if promise.kept {
            promise.details.promised_until = until;
        }
    }

    pub(crate) fn note_drop(&mut self, node: NodeId, event: u64) {
        let promise = self.of(node);
        if promise.kept {
            promise.details.dropped = event;
        }
    }

    /// Whether dropping the lock at this node would break a promise.
    pub(crate) fn is_owed_by(&self, node: NodeId, roles: NodeRoles) -> bool {
        self.iter().any(|promise| promise.is_valid && roles.share_a_copy(node, promise.node))
    }

    /// Counts a change as unreplicated if an old primary made it after a failover.
    pub(crate) fn note_change(&mut self, node: NodeId, roles: NodeRoles) {
        if roles.is_replaced(node) {
            self.of(node).details.unreplicated += 1;
        }
    }

    pub(crate) fn note_removal(&mut self, node: NodeId, reason: EndReason) {
        let incidents = &mut self.of(node).details;
        match reason {
            EndReason::SessionEnded => incidents.session_ended = true,
            EndReason::Evicted => incidents.evicted += 1,
            EndReason::Forced => incidents.forced += 1,
            EndReason::RemovedByOther => incidents.removed_by_other += 1,
            EndReason::LostInFailover => incidents.unreplicated += 1,
            // Do not count a rolled-back change twice: a deposed primary's change was already counted as
            // unreplicated when it was made.
            EndReason::RolledBack => incidents.unreplicated = incidents.unreplicated.max(1),
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_primary_and_its_replicas_have_one_vote_and_fail_over_alone() {
        let [first, replica, monitor, second, other_replica] =
            [0, 1, 2, 3, 4].map(fencepost_model::ProcessId);
        let mut roles = NodeRoles { replicas: 0b10010, ..NodeRoles::new(2) };
        assert_eq!(roles.votes([first, replica].into_iter()), 1);
        assert_eq!(roles.votes([first, replica, other_replica].into_iter()), 2);
        roles.promote(replica);
        let replaced = [first, replica, monitor, second, other_replica].map(|node| roles.is_replaced(node));
        assert_eq!(replaced, [true, false, false, false, false]);
        roles.promote(first);
        assert!(roles.is_replaced(replica) && !roles.is_replaced(first));
    }

    /// A change that a deposed primary makes and later rolls back counts as one unreplicated change, not two.
    #[test]
    fn a_change_that_is_rolled_back_counts_once() {
        let (node, mut promises) = (NodeId::default(), Promises::default());
        promises.granted(node);
        promises.note_change(
            node,
            NodeRoles { promoted: Some(fencepost_model::ProcessId(1)), ..NodeRoles::new(1) },
        );
        promises.note_removal(node, EndReason::RolledBack);
        assert_eq!(promises.iter().map(|promise| promise.details.unreplicated).collect::<Vec<_>>(), [1]);
    }
}

//! The promises of a tenure: which nodes made them, and whether they still stand.
//!
//! A node's promise ends with the promised duration, or when its state ends for a reason that the
//! rules list as rightful. If state is *lost*, the promise still stands, because the owner was told
//! that it has the lock. A second grant beside it is a violation.
//!
//! An extension renews the promise if the state is still there, even after the promised duration.
//! This happens in a store whose wall clock was set back: it extends what it still keeps, and so
//! promises it again. If the state was lost, an extension changes nothing.

use fencepost_model::{EndReason, NodeId};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodePromise {
    pub node: NodeId,
    /// Whether the promise still stands.
    pub stands: bool,
    /// Whether the node still stores the lock.
    pub kept: bool,
    pub(crate) session_ended: bool,
    pub(crate) evicted: u32,
    pub(crate) forced: u32,
    /// Number of times that a replica lacked its state: after a failover or a roll-back, or because
    /// a replaced primary had changed it.
    pub(crate) unreplicated: u32,
}

/// The promises of one tenure, one for each node. Most tenures have only one, which needs no
/// allocation.
#[derive(Clone, Debug, Default)]
pub struct Promises {
    first: Option<NodePromise>,
    more: Vec<NodePromise>,
}

impl Promises {
    pub fn iter(&self) -> impl Iterator<Item = &NodePromise> {
        self.first.iter().chain(&self.more)
    }

    pub fn nodes_promising(&self) -> usize {
        self.iter().filter(|promise| promise.stands).count()
    }

    pub fn nodes_with_state(&self) -> usize {
        self.iter().filter(|promise| promise.kept).count()
    }

    pub(crate) fn granted(&mut self, node: NodeId) {
        let promise = self.of(node);
        promise.stands = true;
        promise.kept = true;
    }

    /// Renews a node's promise if it still stores the lock. Creates one for a promoted replica that extends a
    /// tenure which it never granted.
    pub(crate) fn extended(&mut self, node: NodeId) {
        if let Some(promise) = self.iter_mut().find(|promise| promise.node == node) {
            promise.stands |= promise.kept;
        } else {
            self.granted(node);
        }
    }

    /// If `so` is true, records a change made by an old primary after a failover. The new primary does not
    /// have this change.
    pub(crate) fn note_replaced_primary(&mut self, node: NodeId, so: bool) {
        if so {
            self.of(node).unreplicated += 1;
        }
    }

    pub(crate) fn ran_out(&mut self, node: NodeId) {
        if let Some(promise) = self.iter_mut().find(|promise| promise.node == node) {
            promise.stands = false;
        }
    }

    /// Records that a node no longer stores the lock, which ends its promise if `rightful`. With
    /// `everywhere`, this applies to all nodes, as when the current primary reports it.
    pub(crate) fn gone(&mut self, node: NodeId, reason: EndReason, rightful: bool, everywhere: bool) {
        let told_by = self.of(node);
        match reason {
            EndReason::SessionEnded => told_by.session_ended = true,
            EndReason::Evicted => told_by.evicted += 1,
            EndReason::Forced => told_by.forced += 1,
            EndReason::LostInFailover => told_by.unreplicated += 1,
            // A change by a replaced primary was counted when it was made.
            EndReason::RolledBack => told_by.unreplicated = told_by.unreplicated.max(1),
            _ => {}
        }
        for promise in self.iter_mut().filter(|promise| everywhere || promise.node == node) {
            promise.kept = false;
            promise.stands &= !rightful;
        }
    }

    fn iter_mut(&mut self) -> impl Iterator<Item = &mut NodePromise> {
        self.first.iter_mut().chain(&mut self.more)
    }

    fn of(&mut self, node: NodeId) -> &mut NodePromise {
        let first = self.first.get_or_insert(NodePromise::new(node));
        if first.node == node {
            return first;
        }
        let index = match self.more.iter().position(|promise| promise.node == node) {
            Some(index) => index,
            None => {
                self.more.push(NodePromise::new(node));
                self.more.len() - 1
            }
        };
        &mut self.more[index]
    }
}

impl NodePromise {
    fn new(node: NodeId) -> NodePromise {
        NodePromise { node, ..NodePromise::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A replaced primary changes its state and is rolled back later: one change was not replicated.
    #[test]
    fn a_change_that_is_rolled_back_counts_once() {
        let (node, mut promises) = (NodeId::default(), Promises::default());
        promises.granted(node);
        promises.note_replaced_primary(node, true);
        promises.gone(node, EndReason::RolledBack, false, false);
        assert_eq!(promises.iter().map(|promise| promise.unreplicated).collect::<Vec<_>>(), [1]);
    }
}

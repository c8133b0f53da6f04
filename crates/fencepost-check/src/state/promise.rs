//! Tracks promises: which nodes granted a lock to an owner, and whether each grant is still valid.
//!
//! A node's promise ends when the lease runs out, or for a legitimate reason such as a release. Losing the
//! data does not end it, because the owner was told that it has the lock. Granting the lock again in that
//! time is a violation.
//!
//! An extension renews the promise if the node still stores the lock, even after the lease has run out. That
//! can happen if its wall clock was set back. If the node has lost the lock, an extension changes nothing.

use fencepost_model::{EndReason, NodeId};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NodePromise {
    pub node: NodeId,
    /// Whether this node's grant is still valid, even if the node has lost the data.
    pub stands: bool,
    /// Whether the node still stores the lock.
    pub kept: bool,
    pub(crate) session_ended: bool,
    pub(crate) evicted: u32,
    pub(crate) forced: u32,
    /// The number of unreplicated changes to this lock: lost in a failover, rolled back, or made by a deposed
    /// primary.
    pub(crate) unreplicated: u32,
}

/// The per-node grants of one tenure. Most tenures have only one, which needs no allocation.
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
            // Do not count a rolled-back change twice: a deposed primary's change was already counted as
            // unreplicated when it was made.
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

    /// A change that a deposed primary makes and later rolls back counts as one unreplicated change, not two.
    #[test]
    fn a_change_that_is_rolled_back_counts_once() {
        let (node, mut promises) = (NodeId::default(), Promises::default());
        promises.granted(node);
        promises.note_replaced_primary(node, true);
        promises.gone(node, EndReason::RolledBack, false, false);
        assert_eq!(promises.iter().map(|promise| promise.unreplicated).collect::<Vec<_>>(), [1]);
    }
}

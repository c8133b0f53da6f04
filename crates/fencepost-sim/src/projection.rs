//! The interface that interprets the changes of a store as grants.

use fencepost_model::{EndReason, LockId, Mode, NodeId, OpTag, Slot, Span, StoreEvent, Token, Wall};

/// Reads the wall clock of a server at the time of an event.
pub type WallClocks<'a> = dyn Fn(NodeId) -> Wall + 'a;

/// Interprets store events, in order, as grants, extensions and releases of locks. It has no side effects.
pub trait Projection {
    /// Appends the lock changes that `event` implies to `changes`. Each grant is identified by the operation
    /// that stored it. `wall` is for locks that store timestamps, such as the end of a lease.
    fn project(&mut self, event: &StoreEvent, wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>);

    /// Returns an id that distinguishes the lock entries created by one operation. Called for each grant.
    ///
    /// An acquire that asks several nodes, fails, and retries creates several entries. Entries with the same
    /// id belong to one tenure. A lock that only has one entry at a time, on one node, does not need this.
    fn state(&self, _node: NodeId, _created_by: OpTag) -> u64 {
        0
    }

    /// Returns the id of the entry that a change of the last event is about, in place of [`state`](Self::state).
    ///
    /// Only a lock in which one acquire can have several entries on one node at once needs this. Ids are above 0.
    fn entry_of_change(&self, _index: usize) -> Option<u64> {
        None
    }
}

/// A no-op `Projection` for a system without servers.
pub struct NoProjection;

impl Projection for NoProjection {
    fn project(&mut self, _event: &StoreEvent, _wall: &WallClocks<'_>, _changes: &mut Vec<TenureChange>) {}
}

/// A change to the lock entry that the operation `created_by` stored at `node`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TenureChange {
    Granted {
        node: NodeId,
        created_by: OpTag,
        lock: LockId,
        slot: Slot,
        mode: Mode,
        /// `None` if the grant lasts until the lock is released.
        promised: Option<Span>,
        token: Option<Token>,
    },
    /// The service put an acquire into its queue of waiters.
    Waits {
        node: NodeId,
        created_by: OpTag,
        lock: LockId,
    },
    /// The acquire left the queue without a grant.
    WaitsNoMore {
        node: NodeId,
        created_by: OpTag,
        lock: LockId,
    },
    Extended {
        node: NodeId,
        created_by: OpTag,
        /// The new lease duration, counted from now; `None` if the grant lasts until the lock is released.
        promised: Option<Span>,
    },
    Gone {
        node: NodeId,
        created_by: OpTag,
        reason: EndReason,
    },
}

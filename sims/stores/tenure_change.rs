//! Helpers for the changes to keys that servers report, and the changes to tenures that projections derive.

use fencepost_model::{
    EndReason, LockId, Mode, NodeId, OpTag, Roster, RowChange, Slot, Span, StoreEvent, StoreValue, Token,
};
use fencepost_sim::TenureChange;
use std::sync::Arc;

/// A change to a key, as a server has reported it.
#[derive(Clone, Copy)]
pub(crate) struct ReportedRow<'a> {
    pub node: NodeId,
    pub key: &'a str,
    pub change: RowChange,
    /// Identifies the tenure that made the change, by the tag of its acquire; `None` if the server made the
    /// change itself.
    pub by: Option<OpTag>,
}

impl ReportedRow<'_> {
    /// Extracts the change to a key from a store event; `None` for other kinds of events.
    pub fn of(event: &StoreEvent) -> Option<ReportedRow<'_>> {
        let StoreEvent::Row { node, key, change, tag, .. } = event else { return None };
        Some(ReportedRow { node: *node, key, change: *change, by: tag.as_ref().map(OpTag::of_attempt) })
    }
}

/// The change that a server reports after writing a key without an expiry.
pub(crate) fn written(value: StoreValue, existed: bool) -> RowChange {
    if existed {
        RowChange::Changed { value, lives: None }
    } else {
        RowChange::Created { value, lives: None }
    }
}

/// The id and the name of each lock in a run.
pub(crate) fn locks_of(roster: &Roster) -> impl Iterator<Item = (LockId, &Arc<str>)> {
    (0..).map(LockId).zip(roster.locks.iter().map(|lock| &lock.name))
}

pub(crate) fn granted(
    node: NodeId,
    created_by: OpTag,
    lock: LockId,
    mode: Mode,
    promised: Option<Span>,
    token: Option<Token>,
) -> TenureChange {
    TenureChange::Granted { node, created_by, lock, slot: Slot(0), mode, promised, token }
}

/// Builds the change that ends a grant because its key was removed. A deletion counts as a release only if
/// the tenure that created the key also deleted it.
pub(crate) fn removed(node: NodeId, created_by: OpTag, reason: EndReason, by: Option<OpTag>) -> TenureChange {
    let reason = match reason {
        EndReason::Deleted if by == Some(created_by) => EndReason::Released,
        EndReason::Deleted => EndReason::RemovedByOther,
        reason => reason,
    };
    gone(node, created_by, reason)
}

pub(crate) fn gone(node: NodeId, created_by: OpTag, reason: EndReason) -> TenureChange {
    TenureChange::Gone { node, created_by, reason }
}

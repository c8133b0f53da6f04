//! The two changes to a tenure that every projection reports.

use fencepost_model::{EndReason, LockId, Mode, NodeId, OpTag, Slot, Span, Token};
use fencepost_sim::TenureChange;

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

/// The end of a grant. A deletion counts as a release only if it was made `by` the holder.
pub(crate) fn removed(node: NodeId, created_by: OpTag, reason: EndReason, by: Option<OpTag>) -> TenureChange {
    let reason = match reason {
        EndReason::Deleted if by == Some(created_by) => EndReason::Released,
        EndReason::Deleted => EndReason::RemovedByOther,
        reason => reason,
    };
    TenureChange::Gone { node, created_by, reason }
}

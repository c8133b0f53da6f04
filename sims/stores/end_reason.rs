//! Finds out whether a deletion was a release.

use fencepost_model::{EndReason, OpTag};

/// Classifies a deletion as a release if the holder (`created_by`) made it, and otherwise as a removal by
/// someone else. Other reasons are unchanged.
pub(crate) fn classify_end(reason: EndReason, by: Option<OpTag>, created_by: OpTag) -> EndReason {
    match reason {
        EndReason::Deleted if by == Some(created_by) => EndReason::Released,
        EndReason::Deleted => EndReason::RemovedByOther,
        reason => reason,
    }
}

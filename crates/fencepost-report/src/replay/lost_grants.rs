//! Tells grants that a server lost from those that ended as promised.

use fencepost_check::PromisePeriod;
use fencepost_model::EndReason;

/// Whether the server lost the lock's data while the lease was still valid.
pub(super) fn is_lost_early(promise: &PromisePeriod) -> bool {
    let Some((gone, reason)) = promise.gone else { return false };
    promise.ended.map_or(loses_data(reason), |ended| ended > gone)
}

/// Whether a lock that is gone for this reason was neither released nor expired.
pub(super) fn loses_data(reason: EndReason) -> bool {
    matches!(
        reason,
        EndReason::Evicted
            | EndReason::LostInRestart
            | EndReason::LostInFailover
            | EndReason::RolledBack
            | EndReason::RemovedByOther
            | EndReason::Overwritten
    )
}

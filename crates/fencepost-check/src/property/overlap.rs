//! Finds owners that hold a lock at the same time, as seen by the service or by the owners. A semaphore
//! allows one holder per permit.

use crate::state::Boundary;
use crate::{Findings, LockState};
use fencepost_model::{Evidence, TenureId};

/// Reports an overlap when a conflicting holder appears, and records its end when a holder leaves. `open`
/// returns the lock's current holders.
///
/// If one holder leaves and another arrives at the same instant, the departure is reported first. So the two
/// do not overlap.
#[inline(always)]
pub(super) fn check_overlaps(
    change: Option<(TenureId, Boundary)>,
    open: fn(&LockState, TenureId) -> &[TenureId],
    state: &LockState,
    findings: &mut Findings,
) {
    match change {
        None => {}
        Some((tenure, Boundary::End)) => findings.overlap_ended(tenure, state.now()),
        Some((tenure, Boundary::Start)) => {
            if let Some(permits) = state.rules().features.permits {
                return check_capacity(open(state, tenure), permits, state, findings);
            }
            for other in open(state, tenure) {
                if *other != tenure {
                    check_pair(*other, tenure, state, findings);
                }
            }
        }
    }
}

/// The rule of a mutex or a read-write lock: two holders may not conflict.
fn check_pair(first: TenureId, second: TenureId, state: &LockState, findings: &mut Findings) {
    let (Some(earlier), Some(later)) = (state.tenure(first), state.tenure(second)) else { return };
    if earlier.conflicts(later) {
        let evidence = Evidence::Overlap {
            lock: later.lock,
            first,
            first_owner: earlier.owner(),
            second,
            second_owner: later.owner(),
            from: state.now(),
            until: None,
        };
        findings.violated(state, evidence, &[first, second]);
    }
}

/// The rule of a semaphore: there may be no more holders than permits.
fn check_capacity(open: &[TenureId], permits: usize, state: &LockState, findings: &mut Findings) {
    let Some(surplus) = open.get(permits).and_then(|id| state.tenure(*id)) else { return };
    let owners = open.iter().filter_map(|id| Some(state.tenure(*id)?.owner())).collect();
    let evidence = Evidence::OverCapacity { lock: surplus.lock, permits, tenures: open.to_vec(), owners };
    findings.violated(state, evidence, open);
}

//! Finds overlapping intervals, for both grants and beliefs. A semaphore allows one for each permit.

use crate::state::Boundary;
use crate::{Findings, LockState};
use fencepost_model::{Evidence, TenureId};

/// Reports overlaps when a grant or belief starts, and closes them when it ends. `open` returns the tenures
/// of the same lock that currently have one.
///
/// Intervals do not include their end. If one ends and another starts at the same instant, the end
/// has the smaller event number. So whatever is still open at a start overlaps.
#[inline]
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
                return count(open(state, tenure), permits, state, findings);
            }
            for other in open(state, tenure) {
                if *other != tenure {
                    compare(*other, tenure, state, findings);
                }
            }
        }
    }
}

fn count(open: &[TenureId], permits: usize, state: &LockState, findings: &mut Findings) {
    let Some(surplus) = open.get(permits).and_then(|id| state.tenure(*id)) else { return };
    let owners = open.iter().filter_map(|id| Some(state.tenure(*id)?.owner())).collect();
    let evidence = Evidence::OverCapacity { lock: surplus.lock, permits, tenures: open.to_vec(), owners };
    findings.violated(state, evidence, open);
}

fn compare(first: TenureId, second: TenureId, state: &LockState, findings: &mut Findings) {
    let (Some(stood), Some(began)) = (state.tenure(first), state.tenure(second)) else { return };
    if stood.conflicts(began) {
        let evidence = Evidence::Overlap {
            lock: began.lock,
            first,
            first_owner: stood.owner(),
            second,
            second_owner: began.owner(),
            from: state.now(),
            until: None,
        };
        findings.violated(state, evidence, &[first, second]);
    }
}

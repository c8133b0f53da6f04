//! Limits on late writes, for owners that give up waiting for the resource.

use fencepost_model::{Assumption, Claim, Quantity, WorkloadPlan, property_name};

/// Caps the message delay that write-safety claims tolerate at the owner's time-out for the protected
/// resource.
///
/// An owner whose write times out releases the lock, although the write may still arrive. So writes must
/// arrive within that time-out, even if the lease's safety margin is longer. Pauses and suspensions use up
/// the same margin, so their limits are capped too.
pub(crate) fn cap_write_delay(claims: Vec<Claim>, workload: &WorkloadPlan) -> Vec<Claim> {
    let patience = Quantity::Span(workload.resource_timeout);
    let of_writes = |claim: &Claim| {
        matches!(claim.property, property_name::EXCLUSIVE_EFFECT | property_name::NO_LOST_UPDATE)
    };
    let mut claims = claims;
    let alternatives =
        claims.iter_mut().filter(|claim| of_writes(claim)).flat_map(|claim| &mut claim.alternatives);
    for alternative in alternatives {
        if alternative.iter().any(|bound| bound.assumption == Assumption::BoundedDelay) {
            let reserve = alternative.iter_mut().filter(|bound| draws_on_reserve(bound.assumption));
            reserve.for_each(|bound| bound.limit = bound.limit.min(patience));
        }
    }
    claims
}

const fn draws_on_reserve(assumption: Assumption) -> bool {
    matches!(
        assumption,
        Assumption::BoundedPause | Assumption::BoundedDelay | Assumption::MonotonicCountsSuspension
    )
}

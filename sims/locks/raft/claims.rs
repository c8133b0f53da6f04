//! The properties that the lock claims, and under which assumptions.

use super::RaftSettings;
use crate::shared::owner_claims::{StopsInTime, always, claim, drift_within, owner_claims};
use crate::stores::log::{ReadMode, properties};
use fencepost_model::property_name::*;
use fencepost_model::{Claim, ClaimContext};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = context.settings.parse_cached(RaftSettings::of);
    // Assume bounded clock drift, because owners and leaders time the same lease on different clocks.
    let rates = drift_within(settings.drift_allowance);
    let reads_are_new = match settings.reads {
        ReadMode::Index => vec![],
        ReadMode::Lease => vec![rates],
    };
    let mut claims = vec![claim(TRUTHFUL, reads_are_new)];
    let certain = [FENCING, OWNERSHIP, REENTRANT, FAIR, WELL_BEHAVED];
    claims.extend(certain.into_iter().chain(properties::NAMES).map(always));
    // A lease that is counted in log entries has no predictable end, so owners cannot stop in time. Only a
    // gate that compares tokens protects the resource then.
    let mut ways = Vec::new();
    if settings.lease_entries().is_none() {
        claims.extend([claim(EXCLUSIVE_GRANT, vec![rates]), always(PROGRESS)]);
        ways.push(StopsInTime::by_deadline(settings.reserve, settings.drift_allowance));
    }
    claims.extend(owner_claims(&ways, context));
    claims
}

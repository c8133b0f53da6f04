//! The properties that the lock claims, and under which assumptions.

use super::RaftSettings;
use crate::late_writes::cap_write_delay;
use crate::owner_claims::{StopsInTime, of_owners};
use crate::stores::log::{ReadMode, properties};
use fencepost_model::{Assumption, Bound, Claim, ClaimContext, Quantity, property_name};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = RaftSettings::of(context.settings);
    // Assume bounded clock drift, because owners and leaders time the same lease on different clocks.
    let rates =
        Bound { assumption: Assumption::BoundedDrift, limit: Quantity::Ppm(settings.drift_allowance) };
    let claim = |property, bounds| Claim { property, alternatives: vec![bounds] };
    let reads_are_new = match settings.reads {
        ReadMode::Index => vec![],
        ReadMode::Lease => vec![rates],
    };
    let mut claims = vec![claim(property_name::TRUTHFUL, reads_are_new)];
    let always = [
        property_name::FENCING,
        property_name::OWNERSHIP,
        property_name::REENTRANT,
        property_name::FAIR,
        property_name::WELL_BEHAVED,
    ];
    claims.extend(always.into_iter().chain(properties::NAMES).map(|property| claim(property, vec![])));
    // If leases are counted in log entries, nobody can know when they end. The log still orders
    // everything, so a gate that compares tokens keeps old writes away.
    let mut ways = Vec::new();
    if settings.lease_entries().is_none() {
        claims.extend([
            claim(property_name::EXCLUSIVE_GRANT, vec![rates]),
            claim(property_name::PROGRESS, vec![]),
        ]);
        ways.push(StopsInTime::by_deadline(settings.reserve, settings.drift_allowance));
    }
    claims.extend(of_owners(&ways, context.gate));
    cap_write_delay(claims, context.workload)
}

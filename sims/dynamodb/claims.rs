//! The properties that the lock claims, and under which assumptions.

use super::DynamoDbSettings;
use crate::late_writes::cap_write_delay;
use crate::owner_claims::{StopsInTime, always, of_owners};
use fencepost_model::property_name::{
    EXCLUSIVE_GRANT, OWNERSHIP, PROGRESS, TRUTHFUL, USABLE_LEASE, WELL_BEHAVED,
};
use fencepost_model::{Assumption, Bound, Claim, ClaimContext, Quantity};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = DynamoDbSettings::of(context.settings);
    let mut claims = [OWNERSHIP, TRUTHFUL, PROGRESS, WELL_BEHAVED].map(always).to_vec();
    let rates =
        Bound { assumption: Assumption::BoundedDrift, limit: Quantity::Ppm(settings.drift_allowance) };
    claims.push(Claim { property: EXCLUSIVE_GRANT, alternatives: vec![vec![rates]] });
    if !settings.checks_expiry(context.workload) {
        claims.push(Claim { property: USABLE_LEASE, alternatives: Vec::new() });
    }
    let stops = StopsInTime::by_deadline(settings.reserve, settings.drift_allowance);
    claims.extend(of_owners(&[stops], context.gate));
    cap_write_delay(claims, context.workload)
}

//! The properties that the lock claims, and under which assumptions.

use super::DynamoDbSettings;
use crate::shared::owner_claims::{StopsInTime, always, claim, drift_within, owner_claims};
use fencepost_model::property_name::*;
use fencepost_model::{Claim, ClaimContext};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = DynamoDbSettings::of(context.settings);
    let mut claims = [OWNERSHIP, TRUTHFUL, PROGRESS, WELL_BEHAVED].map(always).to_vec();
    let rates = drift_within(settings.drift_allowance);
    claims.push(claim(EXCLUSIVE_GRANT, vec![rates]));
    if !settings.checks_expiry(context.workload) {
        claims.push(Claim { property: USABLE_LEASE, alternatives: Vec::new() });
    }
    let stops = StopsInTime::by_deadline(settings.reserve, settings.drift_allowance);
    claims.extend(owner_claims(&[stops], context));
    claims
}

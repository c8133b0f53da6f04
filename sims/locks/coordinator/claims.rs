//! The properties that the lock claims, and under which assumptions.

use super::CoordinatorSettings;
use crate::shared::owner_claims::{StopsInTime, always, owner_claims};
use fencepost_model::property_name::*;
use fencepost_model::{Claim, ClaimContext};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = CoordinatorSettings::of(context.settings);
    let mut claims =
        [EXCLUSIVE_GRANT, FENCING, OWNERSHIP, TRUTHFUL, PROGRESS, WELL_BEHAVED].map(always).to_vec();
    let stops = StopsInTime::by_deadline(settings.reserve, settings.drift_allowance);
    claims.extend(owner_claims(&[stops], context));
    claims
}

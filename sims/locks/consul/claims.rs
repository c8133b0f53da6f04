//! The properties that the lock claims, and under which assumptions.

use super::ConsulSettings;
use crate::shared::owner_claims::{StopsInTime, owner_claims, service_claims};
use fencepost_model::property_name::*;
use fencepost_model::{Claim, ClaimContext, Gate};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = ConsulSettings::of(context.settings);
    let mut claims = service_claims();
    // Deleting a key resets its fencing tokens, so a gate that compares tokens gives no protection.
    let gate = if settings.deletes() && context.gate.needs_tokens() { Gate::None } else { context.gate };
    claims.retain(|claim| !settings.deletes() || claim.property != FENCING);
    claims.extend(owner_claims(&ways_to_stop_in_time(&settings), &ClaimContext { gate, ..*context }));
    claims
}

/// The assumptions under which an owner stops before the next one gets the lock. It must notice within the
/// lock-delay that its session has ended.
fn ways_to_stop_in_time(settings: &ConsulSettings) -> Vec<StopsInTime> {
    let silence =
        settings.longest_silence() + settings.latest_grant().saturating_sub(settings.command_timeout);
    let way = StopsInTime::by_silence(settings.lock_delay, silence, settings.drift_allowance);
    way.filter(|_| settings.loss_notice).into_iter().collect()
}

//! The properties that the lock claims, and under which assumptions.

use super::settings::{Durability, QuorumSettings};
use crate::shared::owner_claims::{
    StopsInTime, Tokens, always, at_most, claim, drift_within, never, owner_claims_with,
};
use fencepost_model::property_name::*;
use fencepost_model::{Assumption, Claim, ClaimContext};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = context.settings.parse_cached(QuorumSettings::of);
    // Without durable storage, a restarted node forgets its promises and votes again, so two majorities can
    // accept different holders.
    let durable = match settings.durability {
        Durability::Always => vec![],
        Durability::None => vec![never(Assumption::DurableNodes)],
    };
    // Exclusive grants need bounded clock drift, because each contender decides by its own clock when the
    // holder's lease is over.
    let granted_once = [durable.clone(), vec![drift_within(settings.drift_allowance)]].concat();
    let stops = vec![
        at_most(Assumption::BoundedPause, settings.reserve),
        at_most(Assumption::MonotonicCountsSuspension, settings.reserve),
        never(Assumption::OwnerObeysDeadline),
    ];
    let way = StopsInTime { assumptions: [granted_once.clone(), stops].concat(), delay: settings.reserve };
    let mut claims = vec![claim(EXCLUSIVE_GRANT, granted_once)];
    claims.extend(owner_claims_with(Tokens::Assuming(&durable), &[way], context));
    claims.extend([FENCING, OWNERSHIP, TRUTHFUL].map(|property| claim(property, durable.clone())));
    claims.extend([PROGRESS, WELL_BEHAVED].map(always));
    // Each new acquire of a contender outbids a renewal that is under way. Only their pauses let it through.
    let usual_pause = (settings.retry_min + settings.retry_max).millionths(500_000);
    claims.push(claim(KEEPS_RENEWING, vec![at_most(Assumption::TimelyAnswers, usual_pause)]));
    claims
}

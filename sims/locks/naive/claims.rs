//! The properties that the lock claims, and under which assumptions. With `read-back`, it claims only
//! `well-behaved`.

use super::{NaiveSettings, VoteMethod};
use crate::shared::owner_claims::{StopsInTime, Tokens, always, claim, never, owner_claims_with};
use crate::stores::kv::Persistence;
use fencepost_model::property_name::*;
use fencepost_model::{Assumption, Claim, ClaimContext};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = NaiveSettings::of(context.settings);
    if settings.write == VoteMethod::ReadBack {
        return vec![always(WELL_BEHAVED)];
    }
    // A node that loses its key votes for two clients at once.
    let durable = match settings.persistence {
        Persistence::AofAlways => vec![],
        _ => vec![never(Assumption::DurableNodes)],
    };
    let mut claims = vec![claim(EXCLUSIVE_GRANT, durable.clone()), always(OWNERSHIP), always(WELL_BEHAVED)];
    if settings.undo && !settings.fresh_name {
        // Claim nothing more if `undo` is on and `fresh-name` is off. All attempts of an acquire then write
        // the same value, so the clean-up of a failed attempt may delete the keys of the next one.
        return claims;
    }
    let way = StopsInTime { assumptions: durable.clone(), delay: context.workload.resource_timeout };
    claims.extend(owner_claims_with(Tokens::None, &[way], context));
    claims.push(claim(TRUTHFUL, durable));
    claims
}

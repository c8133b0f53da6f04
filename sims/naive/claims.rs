//! The properties that the lock claims, and under which assumptions. With `read-back`, it claims only
//! `well-behaved`.

use super::{NaiveSettings, VoteMethod};
use crate::stores::kv::Persistence;
use fencepost_model::{
    Alternative, Assumption, Bound, Claim, ClaimContext, Gate, Quantity, Span, property_name,
};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = NaiveSettings::of(context.settings);
    let claim = |property, alternatives| Claim { property, alternatives };
    if settings.write == VoteMethod::ReadBack {
        return vec![claim(property_name::WELL_BEHAVED, vec![vec![]])];
    }
    let mut claims = vec![
        claim(property_name::EXCLUSIVE_GRANT, vec![kept(&settings)]),
        claim(property_name::OWNERSHIP, vec![vec![]]),
        claim(property_name::WELL_BEHAVED, vec![vec![]]),
    ];
    if settings.undo && !settings.fresh_name {
        // Claim nothing more: all attempts write the same value, so one attempt's clean-up may delete the
        // next one's keys.
        return claims;
    }
    // Assume that writes arrive within the owner's time-out, because it releases the lock after that.
    let wrote = [kept(&settings), vec![at_most(context.workload.resource_timeout)]].concat();
    let once = Bound { assumption: Assumption::NoLossOrDuplicate, limit: Quantity::Times(0) };
    let updated = match context.gate {
        Gate::IfVersion | Gate::OncePerKey => vec![],
        _ => [wrote.clone(), vec![once]].concat(),
    };
    claims.extend([
        claim(property_name::EXCLUSIVE_BELIEF, vec![kept(&settings)]),
        claim(property_name::EXCLUSIVE_EFFECT, vec![wrote]),
        claim(property_name::NO_LOST_UPDATE, vec![updated]),
        claim(property_name::TRUTHFUL, vec![kept(&settings)]),
    ]);
    claims
}

const fn at_most(span: Span) -> Bound {
    Bound { assumption: Assumption::BoundedDelay, limit: Quantity::Span(span) }
}

/// Assumptions under which no node votes for two clients at once, as it would after losing its key.
fn kept(settings: &NaiveSettings) -> Alternative {
    match settings.persistence {
        Persistence::AofAlways => vec![],
        _ => vec![Bound { assumption: Assumption::DurableNodes, limit: Quantity::Times(0) }],
    }
}

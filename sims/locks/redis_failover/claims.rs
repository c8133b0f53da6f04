//! The claims of the lock with failover: those of the lock on one Redis, as long as a failover
//! loses nothing. `WAIT` adds no claim, because a replica without the key may still be promoted.

use super::settings::FailoverSettings;
use crate::redis::claims::{StoreAssumptions, durable};
use crate::shared::owner_claims::{at_most, claim, drift_within, never};
use crate::stores::kv::LOOKUP_INTERVAL;
use fencepost_model::property_name::*;
use fencepost_model::{Assumption, Claim, ClaimContext, Span};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = FailoverSettings::of(context.settings).redis;
    let loses_nothing = [vec![never(Assumption::SynchronousReplication)], durable(&settings)].concat();
    // Assume that the servers' clocks agree, because after a failover the promoted replica's clock expires
    // the key.
    let clocks_agree = vec![at_most(Assumption::BoundedSkew, Span::ZERO), drift_within(0)];
    let store = StoreAssumptions { settings, forgets_nothing: loses_nothing, expires_on_time: clocks_agree };
    let mut claims = store.claims(context);
    for claim in claims.iter_mut().filter(|claim| claim.property == TRUTHFUL) {
        // Replies are truthful only if a failover loses nothing, because a deposed primary may still answer
        // from stale data.
        for own in &mut claim.alternatives {
            own.splice(..0, store.forgets_nothing.clone());
        }
    }
    if store.settings.expiry && store.settings.clean_up {
        claims.push(claim(AVAILABLE, vec![at_most(Assumption::TimelyAnswers, LOOKUP_INTERVAL)]));
    }
    claims
}

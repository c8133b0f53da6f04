//! The claims of the lock with failover: those of the lock on one Redis, as long as a failover
//! loses nothing. `WAIT` adds no claim, because a replica without the key may still be promoted.

use super::settings::FailoverSettings;
use crate::late_writes::cap_write_delay;
use crate::redis::claims::{StoreAssumptions, durable, never};
use fencepost_model::{Assumption, Bound, Claim, ClaimContext, Quantity, Span, property_name};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = FailoverSettings::of(context.settings).redis;
    let remembers = [vec![never(Assumption::SynchronousReplication)], durable(&settings)].concat();
    // Assume that the servers' clocks agree, because after a failover the promoted replica's clock expires
    // the key.
    let one_clock = vec![
        Bound { assumption: Assumption::BoundedSkew, limit: Quantity::Span(Span::ZERO) },
        Bound { assumption: Assumption::BoundedDrift, limit: Quantity::Ppm(0) },
    ];
    let store = StoreAssumptions { settings, forgets_nothing: remembers, expires_on_time: one_clock };
    let mut claims = store.claims(context.gate);
    for claim in claims.iter_mut().filter(|claim| claim.property == property_name::TRUTHFUL) {
        // Replies are truthful only if a failover loses nothing, because a deposed primary may still answer
        // from stale data.
        claim.alternatives = vec![store.forgets_nothing.clone()];
    }
    cap_write_delay(claims, context.workload)
}

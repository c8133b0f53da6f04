//! The properties that SQL table locks claim. They match those of a lock on a fully durable Redis, except for
//! the assumptions about clocks.

use super::settings::{ExpiryClock, Setup};
use crate::redis::claims::StoreAssumptions;
use crate::shared::owner_claims::{at_most, claim, drift_within, never};
use crate::stores::sql::StandbyMode;
use fencepost_model::property_name::*;
use fencepost_model::{Assumption, Claim, ClaimContext, Span};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let Setup { client, server, mut lease } = Setup::of(context.settings);
    if !lease.expiry {
        // A lock without an expiry is held until its release. So a write to the resource is safe if it
        // arrives before the owner stops waiting for it and releases the lock. Use that time-out as the
        // safety margin.
        lease.reserve = context.workload.resource_timeout;
    }
    let may_lag = server.replication == StandbyMode::Async;

    let expires_on_time = match client.clock {
        ExpiryClock::Client => {
            vec![
                at_most(Assumption::ClientClocksAgree, client.skew_allowance),
                drift_within(client.drift_allowance),
            ]
        }
        // Assume that the servers' clocks agree, because after a failover the standby's clock decides when
        // the row expires.
        ExpiryClock::Server if server.has_standby() => {
            vec![at_most(Assumption::BoundedSkew, Span::ZERO), drift_within(0)]
        }
        ExpiryClock::Server => vec![],
    };
    let forgets_nothing = Vec::from_iter(may_lag.then_some(never(Assumption::SynchronousReplication)));
    let store = StoreAssumptions { settings: lease, forgets_nothing, expires_on_time };
    let mut claims = store.claims(context);
    if store.settings.expiry && !may_lag {
        // Claim progress only if no message is delayed by more than `ttl`. An acquire that arrives even later
        // could take the row after its client has stopped trying to free it.
        let mut bounds = vec![never(Assumption::NoWallStep), at_most(Assumption::BoundedDelay, client.ttl)];
        bounds.extend(&store.expires_on_time);
        claims.push(claim(PROGRESS, bounds));
    }
    if server.has_standby() {
        // Do not claim truthful replies, because a deposed primary may still answer from stale data.
        claims.retain(|claim| claim.property != TRUTHFUL);
        // One healthy server is not enough. The standby takes over only if it misses the primary itself, and the primary
        // waits for the standby after a restart, or for each synchronous commit.
        claims.push(Claim { property: KEEPS_SERVING, alternatives: Vec::new() });
    }
    if client.clock == ExpiryClock::Client {
        for bounds in claims.iter_mut().flat_map(|claim| &mut claim.alternatives) {
            bounds.retain(|bound| bound.assumption != Assumption::NoWallStep);
        }
    }
    server.limit_claims(&mut claims);
    claims
}

//! The claims of the locks: those of a key on a Redis that syncs every write, with other clocks.

use super::settings::{ExpiryClock, Setup};
use crate::late_writes::cap_write_delay;
use crate::redis::claims::{StoreAssumptions, at_most, never};
use crate::stores::sql::StandbyMode;
use fencepost_model::{Assumption, Bound, Claim, ClaimContext, Quantity, Span, property_name};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let Setup { client, server, mut lease } = Setup::of(context.settings);
    if !lease.expiry {
        // A write may take as long as its owner waits for it.
        lease.reserve = context.workload.resource_timeout;
    }
    let may_lag = server.replication == StandbyMode::Async;
    let rates = |ppm| Bound { assumption: Assumption::BoundedDrift, limit: Quantity::Ppm(ppm) };
    let expires_on_time = match client.clock {
        ExpiryClock::Client => {
            vec![at_most(Assumption::ClientClocksAgree, client.skew_allowance), rates(client.drift_allowance)]
        }
        // After a failover, another machine's clock decides about the same row.
        ExpiryClock::Server if server.has_standby() => {
            vec![at_most(Assumption::BoundedSkew, Span::ZERO), rates(0)]
        }
        ExpiryClock::Server => vec![],
    };
    let forgets_nothing = Vec::from_iter(may_lag.then_some(never(Assumption::SynchronousReplication)));
    let store = StoreAssumptions { settings: lease, forgets_nothing, expires_on_time };
    let mut claims = store.claims(context.gate);
    if store.settings.expiry && !may_lag {
        // An acquire that is later than this outlasts its clean-up.
        let mut bounds = vec![never(Assumption::NoWallStep), at_most(Assumption::BoundedDelay, client.ttl)];
        bounds.extend(&store.expires_on_time);
        claims.push(Claim { property: property_name::PROGRESS, alternatives: vec![bounds] });
    }
    if server.has_standby() {
        // A primary that was replaced, and does not know it, answers from its own rows.
        claims.retain(|claim| claim.property != property_name::TRUTHFUL);
    }
    if client.clock == ExpiryClock::Client {
        for bounds in claims.iter_mut().flat_map(|claim| &mut claim.alternatives) {
            bounds.retain(|bound| bound.assumption != Assumption::NoWallStep);
        }
    }
    cap_write_delay(claims, context.workload)
}

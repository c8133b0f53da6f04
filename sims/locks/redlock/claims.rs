//! The properties that the lock claims, and under which assumptions.

use super::{NodePersistence, RedlockSettings};
use crate::redis::claims::{no_eviction, own_releases};
use crate::shared::owner_claims::{
    StopsInTime, Tokens, always, at_most, claim, drift_within, never, not_claimed, owner_claims_with,
};
use fencepost_model::property_name::*;
use fencepost_model::{Alternative, Assumption, Bound, Claim, ClaimContext, Span};

/// Returns Redlock's claims. It issues no fencing tokens, so a gate that checks them does not help.
pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    claims_with(&context.settings.parse_cached(RedlockSettings::of), context)
}

pub(super) fn claims_with(settings: &RedlockSettings, context: &ClaimContext<'_>) -> Vec<Claim> {
    // Claim that owners stop in time only if they have a deadline. Without one, an owner may learn
    // arbitrarily late that it has lost the lock.
    let way = settings
        .has_deadline()
        .then(|| StopsInTime { assumptions: belief_assumptions(settings), delay: settings.reserve });
    // Truthful replies depend on the clocks. If the owner underestimates how long its acquire took, it
    // may report a grant although the first node's key expired before the last node voted. A late grant does the same.
    let truthful = [clock_assumptions(settings).to_vec(), replica_assumptions(settings)].concat();
    let mut claims = vec![claim(EXCLUSIVE_GRANT, grant_assumptions(settings))];
    claims.extend(owner_claims_with(Tokens::None, way.as_slice(), context));
    claims.push(claim(OWNERSHIP, own_releases(settings.owner_check)));
    claims.extend((settings.owner_check && !settings.late_grant).then(|| claim(TRUTHFUL, truthful)));
    claims.extend([always(WELL_BEHAVED), claim(PROGRESS, progress_assumptions(settings))]);
    claims.extend(settings.late_grant.then(|| not_claimed(USABLE_LEASE)));
    claims
}

/// Assumptions under which no lock is granted twice. Two majorities have a node in common. That
/// node votes twice only if it forgets its first vote and is back before the first lease is over,
/// or if its clock is wrong.
fn grant_assumptions(settings: &RedlockSettings) -> Alternative {
    let mut bounds = match settings.persistence {
        NodePersistence::Always | NodePersistence::Silent => vec![],
        NodePersistence::None | NodePersistence::EverySecond => vec![never(Assumption::DurableNodes)],
    };
    bounds.splice(..0, own_releases(settings.owner_check));
    bounds.push(never(Assumption::NoWallStep));
    bounds.extend(no_eviction(settings.eviction, true));
    if settings.replicas > 0 {
        bounds.retain(|bound| bound.assumption != Assumption::DurableNodes);
        bounds.extend(replica_assumptions(settings));
        // After a failover, the clock of the promoted replica expires the key.
        bounds.extend([at_most(Assumption::BoundedSkew, Span::ZERO), drift_within(0)]);
    }
    bounds
}

/// Assumptions under which a promoted replica has the votes of its primary; none without replicas. A silent
/// restart does not help, because the replicas copy the empty primary, and one of them may answer in its place.
fn replica_assumptions(settings: &RedlockSettings) -> Alternative {
    if settings.replicas == 0 {
        return Vec::new();
    }
    let durable = (settings.persistence != NodePersistence::Always).then(|| never(Assumption::DurableNodes));
    [never(Assumption::SynchronousReplication)].into_iter().chain(durable).collect()
}

/// Assumptions under which a lease that the owner measures ends before the nodes' leases do.
fn clock_assumptions(settings: &RedlockSettings) -> [Bound; 2] {
    [at_most(Assumption::MonotonicCountsSuspension, settings.reserve), drift_within(settings.drift_allowance)]
}

fn belief_assumptions(settings: &RedlockSettings) -> Alternative {
    let stops = [at_most(Assumption::BoundedPause, settings.reserve), never(Assumption::OwnerObeysDeadline)];
    [grant_assumptions(settings), stops.to_vec(), clock_assumptions(settings).to_vec()].concat()
}

/// The assumptions under which a dead holder's lock becomes free in time. They rule out three ways for a key
/// to outlive its lease: the node's clock is set back, a restart restores the key from disk, or a delayed
/// acquire sets the key after the client has stopped trying to delete it.
fn progress_assumptions(settings: &RedlockSettings) -> Alternative {
    let mut bounds = match settings.persistence {
        NodePersistence::EverySecond => vec![never(Assumption::DurableNodes)],
        NodePersistence::None | NodePersistence::Always | NodePersistence::Silent => vec![],
    };
    bounds.extend([
        never(Assumption::NoWallStep),
        at_most(Assumption::BoundedDelay, settings.ttl),
        never(Assumption::MajorityAlive),
    ]);
    bounds
}

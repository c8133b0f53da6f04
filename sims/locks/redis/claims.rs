//! The properties that the lock claims, and under which assumptions.

use super::{FailedRenewal, RedisSettings};
use crate::shared::owner_claims::{
    StopsInTime, Tokens, always, at_most, claim, drift_within, never, not_claimed, owner_claims_with,
};
use crate::stores::kv::{Eviction, Persistence};
use fencepost_model::property_name::*;
use fencepost_model::{Alternative, Assumption, Claim, ClaimContext, Span};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = context.settings.parse_cached(RedisSettings::of);
    let store = StoreAssumptions { forgets_nothing: durable(&settings), expires_on_time: vec![], settings };
    let mut claims = store.claims(context);
    if store.settings.expiry {
        claims.push(claim(PROGRESS, progress_assumptions(&store.settings)));
    }
    claims
}

/// The inputs for the claims of a Redis-style lock: its settings, and what it must assume about its store.
pub(crate) struct StoreAssumptions {
    pub settings: RedisSettings,
    /// Assumptions under which the store forgets nothing.
    pub forgets_nothing: Alternative,
    /// The assumptions that keep a key from expiring early. "No wall-clock step" is added separately.
    pub expires_on_time: Alternative,
}

impl StoreAssumptions {
    /// Returns all claims except progress.
    pub fn claims(&self, context: &ClaimContext<'_>) -> Vec<Claim> {
        let keeps_counter =
            [self.forgets_nothing.clone(), no_eviction(self.settings.eviction, false)].concat();
        let tokens = if self.settings.fencing { Tokens::Assuming(&keeps_counter) } else { Tokens::None };
        let with_store =
            |(way, delay)| StopsInTime { assumptions: [self.grant_assumptions(), way].concat(), delay };
        let ways: Vec<_> = ways_to_stop_in_time(&self.settings).into_iter().map(with_store).collect();
        let mut claims = vec![claim(EXCLUSIVE_GRANT, self.grant_assumptions())];
        claims.extend(owner_claims_with(tokens, &ways, context));
        // The first copy of a repeated acquire may come late, and bring back a key that the holder has lost.
        let no_late_copy = (self.settings.command_retries > 0 || self.settings.reuse_value)
            .then(|| at_most(Assumption::BoundedDelay, self.settings.command_timeout));
        claims.push(claim(OWNERSHIP, own_releases(self.settings.checks_owner())));
        // Without an owner check, "released" may be about somebody else's key.
        claims.extend(self.settings.checks_owner().then(|| claim(TRUTHFUL, Vec::from_iter(no_late_copy))));
        claims.push(always(WELL_BEHAVED));
        if self.settings.reentrant {
            // Re-entrancy assumes no data loss: a server that loses the hold count frees the lock too early.
            claims.push(claim(REENTRANT, self.forgets_nothing.clone()));
        }
        if self.settings.fencing {
            claims.push(claim(FENCING, keeps_counter));
        }
        claims.extend(self.settings.passes_on_late_grants().then(|| not_claimed(USABLE_LEASE)));
        claims
    }

    fn grant_assumptions(&self) -> Alternative {
        let mut bounds = [own_releases(self.settings.checks_owner()), self.forgets_nothing.clone()].concat();
        if self.settings.expiry {
            bounds.push(never(Assumption::NoWallStep));
            bounds.extend(&self.expires_on_time);
        }
        bounds.extend(no_eviction(self.settings.eviction, self.settings.expiry));
        bounds
    }
}

/// Assumptions under which a key with or without an expiry is not evicted.
pub(crate) fn no_eviction(policy: Eviction, has_expiry: bool) -> Alternative {
    Vec::from_iter(policy.can_evict(has_expiry).then(|| never(Assumption::NoEviction)))
}

/// Assumptions under which a release deletes only its own key. Without an owner check, a late one is a forced release.
pub(crate) fn own_releases(checks_owner: bool) -> Alternative {
    Vec::from_iter((!checks_owner).then(|| never(Assumption::NoForcedRelease)))
}

/// Assumptions under which a single server forgets nothing. If it forgets a key, it grants the lock
/// twice; if it forgets the counter, it issues a token twice.
pub(crate) fn durable(settings: &RedisSettings) -> Alternative {
    match settings.persistence {
        Persistence::AofAlways => vec![],
        Persistence::None | Persistence::AofEverySecond => vec![never(Assumption::DurableNodes)],
    }
}

/// The assumptions under which a dead holder's lock becomes free in time. They rule out three ways for a key
/// to outlive its lease: the server's clock is set back, a restart restores the key from disk, or a delayed
/// acquire sets the key after the client has stopped trying to delete it.
fn progress_assumptions(settings: &RedisSettings) -> Alternative {
    let mut bounds = durable(settings);
    bounds.extend([never(Assumption::NoWallStep), at_most(Assumption::BoundedDelay, settings.ttl)]);
    bounds
}

/// Lists the alternative sets of assumptions under which an owner stops working before its lease expires.
/// Each set comes with the longest delay that the owner's last message to the resource can safely have.
fn ways_to_stop_in_time(settings: &RedisSettings) -> Vec<(Alternative, Span)> {
    if !settings.expiry {
        return vec![(vec![], settings.reserve)];
    }
    let rates = drift_within(settings.drift_allowance);
    let stops = |limit| {
        let suspensions = at_most(Assumption::MonotonicCountsSuspension, limit);
        [at_most(Assumption::BoundedPause, limit), suspensions, rates]
    };
    let mut ways = Vec::new();
    if settings.deadline {
        let mut way = stops(settings.reserve).to_vec();
        way.insert(2, never(Assumption::OwnerObeysDeadline));
        ways.push((way, settings.reserve));
    }
    match settings.renew {
        Some(every) => {
            let is_timed = settings.failed_renewal == FailedRenewal::Next;
            // The notice comes too late for an owner whose lease was over when it arrived.
            let is_in_time = !settings.late_grant || settings.longest_acquire() < settings.validity();
            if settings.loss_notice && is_timed && is_in_time && !settings.deadline {
                ways.push((stops(settings.reserve).to_vec(), settings.reserve));
            }
            // The tolerated pause or outage is the lease minus one renewal interval and the slowest acquire.
            // The acquire counts in full, because its first request may already have started the lease.
            let rest = every + settings.command_timeout;
            let limit = settings.validity().saturating_sub(every + settings.longest_acquire());
            let mut way = stops(limit).to_vec();
            // If renewal stops at the first failure, only outages shorter than the command time-out are
            // tolerated.
            let failing = if is_timed { limit } else { limit.min(settings.command_timeout) };
            way.insert(0, at_most(Assumption::RenewalsGetThrough, failing));
            ways.push((way, rest));
        }
        None if !settings.deadline => {
            // Without renewal or a deadline, the work must fit into the lease minus the slowest acquire. The
            // lease starts when the key is set, but the work starts only when the reply arrives.
            let limit = settings.validity().saturating_sub(settings.longest_acquire());
            ways.push((vec![at_most(Assumption::WorkWithinLease, limit), rates], settings.reserve));
        }
        None => {}
    }
    ways
}

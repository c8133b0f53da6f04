//! The properties that the lock claims, and under which assumptions.

use super::{FailedRenewal, RedisSettings};
use crate::late_writes::cap_write_delay;
use crate::stores::kv::{Eviction, Persistence};
use fencepost_model::{
    Alternative, Assumption, Bound, Claim, ClaimContext, Gate, Quantity, Span, property_name,
};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = RedisSettings::of(context.settings);
    let store = StoreAssumptions { forgets_nothing: durable(&settings), expires_on_time: vec![], settings };
    let mut claims = store.claims(context.gate);
    if store.settings.expiry {
        claims.push(Claim {
            property: property_name::PROGRESS,
            alternatives: vec![comes_free(&store.settings)],
        });
    }
    cap_write_delay(claims, context.workload)
}

/// The settings of a lock, and the assumptions about its store.
pub(crate) struct StoreAssumptions {
    pub settings: RedisSettings,
    /// Assumptions under which the store forgets nothing.
    pub forgets_nothing: Alternative,
    /// Assumptions under which a key does not expire early, in addition to the absence of wall-clock steps.
    pub expires_on_time: Alternative,
}

impl StoreAssumptions {
    /// Returns all claims except progress.
    pub fn claims(&self, gate: Gate) -> Vec<Claim> {
        let claim = |property, alternatives| Claim { property, alternatives };
        let mut claims = vec![
            claim(property_name::EXCLUSIVE_GRANT, vec![self.promise_kept()]),
            claim(property_name::EXCLUSIVE_BELIEF, self.belief_kept()),
            claim(property_name::EXCLUSIVE_EFFECT, self.effect_kept(gate)),
            claim(property_name::NO_LOST_UPDATE, self.updates_kept(gate)),
            claim(property_name::OWNERSHIP, vec![vec![]]),
            claim(property_name::TRUTHFUL, vec![vec![]]),
            claim(property_name::WELL_BEHAVED, vec![vec![]]),
        ];
        if self.settings.reentrant {
            // Re-entrancy assumes no data loss: a server that loses the hold count frees the lock too early.
            claims.push(claim(property_name::REENTRANT, vec![self.forgets_nothing.clone()]));
        }
        if self.settings.fencing {
            claims.push(claim(property_name::FENCING, vec![self.forgets_nothing.clone()]));
        }
        claims
    }

    fn promise_kept(&self) -> Alternative {
        let mut bounds = self.forgets_nothing.clone();
        if self.settings.expiry {
            bounds.push(never(Assumption::NoWallStep));
            bounds.extend(&self.expires_on_time);
            if self.settings.eviction == Eviction::VolatileRandom {
                bounds.push(never(Assumption::NoEviction));
            }
        }
        bounds
    }

    fn belief_kept(&self) -> Vec<Alternative> {
        if !self.settings.expiry {
            return vec![self.promise_kept()];
        }
        let ways = ways_to_stop_in_time(&self.settings).into_iter();
        ways.map(|(way, _)| [self.promise_kept(), way].concat()).collect()
    }

    /// Assumptions under which an owner's last writes arrive before its lease expires.
    fn writes_in_time(&self) -> Vec<Alternative> {
        let delayed = |delay| vec![at_most(Assumption::BoundedDelay, delay)];
        if !self.settings.expiry {
            return vec![[self.promise_kept(), delayed(self.settings.reserve)].concat()];
        }
        let ways = ways_to_stop_in_time(&self.settings).into_iter();
        ways.map(|(way, delay)| [self.promise_kept(), way, delayed(delay)].concat()).collect()
    }

    fn effect_kept(&self, gate: Gate) -> Vec<Alternative> {
        let mut alternatives = self.writes_in_time();
        // `TokenStrict` is not enough: it ignores reads, so a stale write may follow a newer owner's read.
        if self.settings.fencing && gate.needs_tokens() && gate != Gate::TokenStrict {
            alternatives.insert(0, self.forgets_nothing.clone());
        }
        alternatives
    }

    /// Assumptions under which no update is lost. A duplicated write counts as two updates, unless the gate
    /// detects it.
    fn updates_kept(&self, gate: Gate) -> Vec<Alternative> {
        let once = never(Assumption::NoLossOrDuplicate);
        let mut alternatives = self.writes_in_time();
        match gate {
            Gate::IfVersion | Gate::OncePerKey => return vec![vec![]],
            Gate::TokenSeq => {}
            _ => alternatives.iter_mut().for_each(|bounds| bounds.push(once)),
        }
        match gate {
            Gate::Token | Gate::TokenWritesOnly | Gate::TokenTwoStep if self.settings.fencing => {
                alternatives.insert(0, [self.forgets_nothing.clone(), vec![once]].concat());
            }
            Gate::TokenSeq if self.settings.fencing => alternatives.insert(0, self.forgets_nothing.clone()),
            _ => {}
        }
        alternatives
    }
}

pub(crate) const fn never(assumption: Assumption) -> Bound {
    Bound { assumption, limit: Quantity::Times(0) }
}

pub(crate) const fn at_most(assumption: Assumption, span: Span) -> Bound {
    Bound { assumption, limit: Quantity::Span(span) }
}

/// Assumptions under which a single server forgets nothing. If it forgets a key, it grants the lock
/// twice; if it forgets the counter, it issues a token twice.
pub(crate) fn durable(settings: &RedisSettings) -> Alternative {
    match settings.persistence {
        Persistence::AofAlways => vec![],
        Persistence::None | Persistence::AofEverySecond => vec![never(Assumption::DurableNodes)],
    }
}

/// Assumptions under which the lock of a dead holder becomes free. A key outlives its lease if the server's
/// clock is set back or if a restart restores it from the log. So does a key that a delayed acquire sets
/// after its clean-up has ended.
fn comes_free(settings: &RedisSettings) -> Alternative {
    let mut bounds = durable(settings);
    bounds.extend([never(Assumption::NoWallStep), at_most(Assumption::BoundedDelay, settings.ttl)]);
    bounds
}

/// The sets of assumptions under which an owner stops before its lease expires. Each comes with the longest
/// safe delay for the owner's last message.
fn ways_to_stop_in_time(settings: &RedisSettings) -> Vec<(Alternative, Span)> {
    let rates =
        Bound { assumption: Assumption::BoundedDrift, limit: Quantity::Ppm(settings.drift_allowance) };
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
            if settings.loss_notice && is_timed && !settings.deadline {
                ways.push((stops(settings.reserve).to_vec(), settings.reserve));
            }
            // Allow for one renewal that times out. If the acquire was retried, the lease may have begun with
            // its first request.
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
            // Subtract the acquire's duration: the lease starts when the key is set, but the work only when
            // the reply arrives.
            let limit = settings.validity().saturating_sub(settings.longest_acquire());
            ways.push((vec![at_most(Assumption::WorkWithinLease, limit), rates], settings.reserve));
        }
        None => {}
    }
    ways
}

//! Helpers for building a lock's claims, especially the claims that owners never overlap and never write too
//! late.

use crate::stores::log::properties;
use fencepost_model::property_name::*;
use fencepost_model::{Alternative, Assumption, Bound, Claim, ClaimContext, Gate, Quantity, Span};

/// A set of assumptions under which an owner stops working before somebody else gets the lock.
pub(crate) struct StopsInTime {
    pub assumptions: Alternative,
    /// The longest network delay that is tolerated for a write that the owner sent just before it stopped.
    pub delay: Span,
}

impl StopsInTime {
    /// The assumptions for an owner that stops at a deadline, `reserve` before the end of the lease. Clock
    /// rates may differ by `drift_allowance` parts per million.
    pub fn by_deadline(reserve: Span, drift_allowance: u64) -> StopsInTime {
        let rates = drift_within(drift_allowance);
        let assumptions = vec![
            at_most(Assumption::BoundedPause, reserve),
            at_most(Assumption::MonotonicCountsSuspension, reserve),
            never(Assumption::OwnerObeysDeadline),
            rates,
        ];
        StopsInTime { assumptions, delay: reserve }
    }

    /// The assumptions for an owner that stops at most `silence` after the store last heard from it. Only
    /// half of the remaining lease is allowed for pauses, because a pause may delay both the last reply and
    /// the time-out. `None` if no lease time remains.
    pub fn by_silence(ttl: Span, silence: Span, drift_allowance: u64) -> Option<StopsInTime> {
        let lease = ttl.saturating_sub(ttl.millionths(drift_allowance));
        let rest = Span(lease.saturating_sub(silence).0 / 2);
        let rates = drift_within(drift_allowance);
        let assumptions = vec![
            at_most(Assumption::BoundedPause, rest),
            at_most(Assumption::MonotonicCountsSuspension, rest),
            rates,
        ];
        (rest > Span::ZERO).then_some(StopsInTime { assumptions, delay: rest })
    }

    /// The assumptions under which the owner's last writes arrive before somebody else gets the lock.
    ///
    /// An owner whose write takes longer than `timeout` releases the lock, although the write may still arrive.
    /// So `timeout` caps the delay, even if the lease's safety margin is longer. Pauses and suspensions use up
    /// the same margin, so their limits are capped too.
    fn writes_arrive(&self, timeout: Span) -> Alternative {
        use Assumption::{BoundedDelay, BoundedPause, MonotonicCountsSuspension};
        let mut bounds = [&self.assumptions[..], &[at_most(BoundedDelay, self.delay)]].concat();
        for bound in &mut bounds {
            if matches!(bound.assumption, BoundedPause | BoundedDelay | MonotonicCountsSuspension) {
                bound.limit = bound.limit.min(Quantity::Span(timeout));
            }
        }
        bounds
    }
}

/// The claims of a session-based lock service on a replicated log. They need no assumptions.
pub(crate) fn service_claims() -> Vec<Claim> {
    let service_claims = [EXCLUSIVE_GRANT, TRUTHFUL, FENCING, OWNERSHIP, PROGRESS, WELL_BEHAVED];
    service_claims.into_iter().chain(properties::NAMES).map(always).collect()
}

/// The claim that a property holds without any assumption.
pub(crate) fn always(property: &'static str) -> Claim {
    claim(property, vec![])
}

/// The claim that a property holds if all these assumptions do.
pub(crate) fn claim(property: &'static str, assumptions: Alternative) -> Claim {
    Claim { property, alternatives: vec![assumptions] }
}

/// Withdraws a claim that would otherwise follow from the lock's service level.
pub(crate) const fn not_claimed(property: &'static str) -> Claim {
    Claim { property, alternatives: Vec::new() }
}

pub(crate) const fn never(assumption: Assumption) -> Bound {
    Bound { assumption, limit: Quantity::Times(0) }
}

pub(crate) const fn at_most(assumption: Assumption, span: Span) -> Bound {
    Bound { assumption, limit: Quantity::Span(span) }
}

/// The assumption that clock rates differ by at most this many parts per million.
pub(crate) const fn drift_within(ppm: u64) -> Bound {
    Bound { limit: Quantity::Ppm(ppm), assumption: Assumption::BoundedDrift }
}

/// The conditions under which a lock's fencing tokens increase.
#[derive(Clone, Copy)]
pub(crate) enum Tokens<'a> {
    /// The lock has no tokens.
    None,
    Always,
    Assuming(&'a Alternative),
}

/// Returns the claims about owners' beliefs and their operations at the resource, for a lock whose fencing
/// tokens always increase. See [`owner_claims_with`].
pub(crate) fn owner_claims(ways: &[StopsInTime], context: &ClaimContext<'_>) -> Vec<Claim> {
    owner_claims_with(Tokens::Always, ways, context)
}

/// Returns the claims about owners' beliefs and their operations at the resource. Each of `ways` is a set of
/// assumptions under which owners stop in time. Without any, only what the resource's gate ensures is
/// claimed.
pub(crate) fn owner_claims_with(
    tokens: Tokens<'_>,
    ways: &[StopsInTime],
    context: &ClaimContext<'_>,
) -> Vec<Claim> {
    let gate = context.gate;
    let in_time = ways.iter().map(|way| way.writes_arrive(context.workload.resource_timeout));
    // A gate that compares tokens keeps stale writes out, except for `TokenStrict`: it ignores reads, so a
    // stale write may follow a newer owner's read.
    let is_fenced = gate.needs_tokens() && gate != Gate::TokenStrict;
    let effects: Vec<Alternative> = match tokens {
        Tokens::Always if is_fenced => vec![vec![]],
        Tokens::Assuming(increasing) if is_fenced => {
            [increasing.clone()].into_iter().chain(in_time).collect()
        }
        _ => in_time.collect(),
    };
    // A duplicated write counts as two updates, unless the gate detects it.
    let once = |bounds: &Alternative| [&bounds[..], &[never(Assumption::NoLossOrDuplicate)]].concat();
    let updates = match gate {
        Gate::IfVersion | Gate::OncePerKey => vec![vec![]],
        Gate::TokenSeq => effects.clone(),
        _ => effects.iter().map(once).collect(),
    };
    let claims = [
        (EXCLUSIVE_BELIEF, ways.iter().map(|way| way.assumptions.clone()).collect()),
        (EXCLUSIVE_EFFECT, effects),
        (NO_LOST_UPDATE, updates),
    ];
    let claims = claims.into_iter().map(|(property, alternatives)| Claim { property, alternatives });
    claims.filter(|claim| !claim.alternatives.is_empty()).collect()
}

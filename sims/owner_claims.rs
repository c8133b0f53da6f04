//! Claims that owners never overlap or write late, for locks whose store never loses data.

use crate::redis::claims::{at_most, never};
use crate::stores::log::properties;
use fencepost_model::{Alternative, Assumption, Bound, Claim, Gate, Quantity, Span, property_name};

/// A set of assumptions under which an owner stops working before somebody else gets the lock.
pub(crate) struct StopsInTime {
    pub assumptions: Alternative,
    /// Longest delay of a message that the owner sent before it stopped.
    pub delay: Span,
}

impl StopsInTime {
    /// The owner stops at a deadline, which comes `reserve` before the end of the lease. The lease
    /// allows for clock rates that differ by `drift_allowance` parts per million.
    pub fn by_deadline(reserve: Span, drift_allowance: u64) -> StopsInTime {
        let rates = Bound { assumption: Assumption::BoundedDrift, limit: Quantity::Ppm(drift_allowance) };
        let assumptions = vec![
            at_most(Assumption::BoundedPause, reserve),
            at_most(Assumption::MonotonicCountsSuspension, reserve),
            never(Assumption::OwnerObeysDeadline),
            rates,
        ];
        StopsInTime { assumptions, delay: reserve }
    }

    /// The owner stops at most `silence` after the store last heard from it. Only half of the remaining lease
    /// is allowed for pauses, because a pause may delay both the last reply and the time-out. `None` if no
    /// lease time remains.
    pub fn by_silence(ttl: Span, silence: Span, drift_allowance: u64) -> Option<StopsInTime> {
        let lease = ttl.saturating_sub(ttl.millionths(drift_allowance));
        let rest = Span(lease.saturating_sub(silence).0 / 2);
        let rates = Bound { assumption: Assumption::BoundedDrift, limit: Quantity::Ppm(drift_allowance) };
        let assumptions = vec![
            at_most(Assumption::BoundedPause, rest),
            at_most(Assumption::MonotonicCountsSuspension, rest),
            rates,
        ];
        (rest > Span::ZERO).then_some(StopsInTime { assumptions, delay: rest })
    }
}

/// The claims of a session-based lock service on a replicated log. They need no assumptions.
pub(crate) fn of_service() -> Vec<Claim> {
    let of_service = [
        property_name::EXCLUSIVE_GRANT,
        property_name::TRUTHFUL,
        property_name::FENCING,
        property_name::OWNERSHIP,
        property_name::PROGRESS,
        property_name::WELL_BEHAVED,
    ];
    of_service.into_iter().chain(properties::NAMES).map(always).collect()
}

/// The claim that a property holds without any assumption.
pub(crate) fn always(property: &'static str) -> Claim {
    Claim { property, alternatives: vec![vec![]] }
}

/// Returns the claims about owners' beliefs and their operations at the resource. If `ways` is empty, returns
/// only what the resource's gate ensures by itself.
pub(crate) fn of_owners(ways: &[StopsInTime], gate: Gate) -> Vec<Claim> {
    let believes = ways.iter().map(|way| way.assumptions.clone()).collect();
    let claims = [
        (property_name::EXCLUSIVE_BELIEF, believes),
        (property_name::EXCLUSIVE_EFFECT, effect_kept(ways, gate)),
        (property_name::NO_LOST_UPDATE, updates_kept(ways, gate)),
    ];
    let claims = claims.into_iter().map(|(property, alternatives)| Claim { property, alternatives });
    claims.filter(|claim| !claim.alternatives.is_empty()).collect()
}

/// Assumptions under which an owner's last writes arrive before somebody else gets the lock.
fn writes_in_time(ways: &[StopsInTime]) -> Vec<Alternative> {
    let arrives =
        |way: &StopsInTime| [&way.assumptions[..], &[at_most(Assumption::BoundedDelay, way.delay)]].concat();
    ways.iter().map(arrives).collect()
}

fn effect_kept(ways: &[StopsInTime], gate: Gate) -> Vec<Alternative> {
    // `TokenStrict` is not enough: it ignores reads, so a stale write may follow a newer owner's read.
    match gate.needs_tokens() && gate != Gate::TokenStrict {
        true => vec![vec![]],
        false => writes_in_time(ways),
    }
}

/// Assumptions under which no update is lost. A duplicated write counts as two updates, unless the gate
/// detects it.
fn updates_kept(ways: &[StopsInTime], gate: Gate) -> Vec<Alternative> {
    let once = never(Assumption::NoLossOrDuplicate);
    match gate {
        Gate::IfVersion | Gate::OncePerKey | Gate::TokenSeq => vec![vec![]],
        Gate::Token | Gate::TokenWritesOnly | Gate::TokenTwoStep => vec![vec![once]],
        _ => writes_in_time(ways).into_iter().map(|bounds| [bounds, vec![once]].concat()).collect(),
    }
}

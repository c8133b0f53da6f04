//! The properties that the lock claims, and under which assumptions.

use super::settings::{Durability, PaxosSettings};
use crate::late_writes::cap_write_delay;
use crate::redis::claims::{at_most, never};
use fencepost_model::{Alternative, Assumption, Bound, Claim, ClaimContext, Gate, Quantity, property_name};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = PaxosSettings::of(context.settings);
    let claim = |property, alternatives| Claim { property, alternatives };
    let claims = vec![
        claim(property_name::EXCLUSIVE_GRANT, vec![promise_kept(&settings)]),
        claim(property_name::EXCLUSIVE_BELIEF, vec![belief_kept(&settings)]),
        claim(property_name::EXCLUSIVE_EFFECT, effect_kept(&settings, context.gate)),
        claim(property_name::NO_LOST_UPDATE, updates_kept(&settings, context.gate)),
        claim(property_name::FENCING, vec![remembered(&settings)]),
        claim(property_name::OWNERSHIP, vec![remembered(&settings)]),
        claim(property_name::TRUTHFUL, vec![remembered(&settings)]),
        claim(property_name::PROGRESS, vec![vec![]]),
        claim(property_name::WELL_BEHAVED, vec![vec![]]),
    ];
    cap_write_delay(claims, context.workload)
}

/// Assumptions under which nodes remember what they promised and accepted. A node that forgets it
/// votes again, and then two majorities may know nothing of each other.
fn remembered(settings: &PaxosSettings) -> Alternative {
    match settings.durability {
        Durability::Always => vec![],
        Durability::None => vec![never(Assumption::DurableNodes)],
    }
}

fn rates(settings: &PaxosSettings) -> Bound {
    Bound { assumption: Assumption::BoundedDrift, limit: Quantity::Ppm(settings.drift_allowance) }
}

/// Assumptions under which no lock is granted twice. A contender's clock, not a node's, decides
/// when a lease is over, so their rates must be close.
fn promise_kept(settings: &PaxosSettings) -> Alternative {
    [remembered(settings), vec![rates(settings)]].concat()
}

fn belief_kept(settings: &PaxosSettings) -> Alternative {
    let stops = vec![
        at_most(Assumption::BoundedPause, settings.reserve),
        at_most(Assumption::MonotonicCountsSuspension, settings.reserve),
        never(Assumption::OwnerObeysDeadline),
    ];
    [promise_kept(settings), stops].concat()
}

/// Assumptions under which an owner's last writes arrive before its lease expires.
fn writes_in_time(settings: &PaxosSettings) -> Alternative {
    [belief_kept(settings), vec![at_most(Assumption::BoundedDelay, settings.reserve)]].concat()
}

fn effect_kept(settings: &PaxosSettings, gate: Gate) -> Vec<Alternative> {
    let mut alternatives = vec![writes_in_time(settings)];
    // `TokenStrict` is not enough: it ignores reads, so a stale write may follow a newer owner's read.
    if gate.needs_tokens() && gate != Gate::TokenStrict {
        alternatives.insert(0, remembered(settings));
    }
    alternatives
}

/// Assumptions under which no update is lost. A duplicated write counts as two updates, unless the gate
/// detects it.
fn updates_kept(settings: &PaxosSettings, gate: Gate) -> Vec<Alternative> {
    let once = never(Assumption::NoLossOrDuplicate);
    match gate {
        Gate::IfVersion | Gate::OncePerKey => vec![vec![]],
        Gate::TokenSeq => vec![remembered(settings), writes_in_time(settings)],
        Gate::Token | Gate::TokenWritesOnly | Gate::TokenTwoStep => {
            vec![[remembered(settings), vec![once]].concat(), [writes_in_time(settings), vec![once]].concat()]
        }
        _ => vec![[writes_in_time(settings), vec![once]].concat()],
    }
}

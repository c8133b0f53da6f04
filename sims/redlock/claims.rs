//! The properties that the lock claims, and under which assumptions.

use super::{NodePersistence, RedlockSettings};
use crate::late_writes::cap_write_delay;
use crate::redis::claims::{at_most, never};
use fencepost_model::{Alternative, Assumption, Bound, Claim, ClaimContext, Gate, Quantity, property_name};

/// Returns Redlock's claims. It issues no fencing tokens, so a gate that checks them does not help.
pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = RedlockSettings::of(context.settings);
    let claim = |property, alternative| Claim { property, alternatives: vec![alternative] };
    let mut claims = vec![
        claim(property_name::EXCLUSIVE_GRANT, promise_kept(&settings)),
        claim(property_name::EXCLUSIVE_BELIEF, belief_kept(&settings)),
        claim(property_name::EXCLUSIVE_EFFECT, effect_kept(&settings)),
        claim(property_name::NO_LOST_UPDATE, updates_kept(&settings, context.gate)),
        claim(property_name::OWNERSHIP, vec![]),
        claim(property_name::TRUTHFUL, answers_in_time(&settings)),
        claim(property_name::WELL_BEHAVED, vec![]),
        claim(property_name::PROGRESS, comes_free(&settings)),
    ];
    if !settings.has_deadline() {
        // The owner may learn of a loss at any time after it, so nothing is claimed that needs it to stop.
        claims.retain(|claim| !claim.alternatives[0].contains(&never(Assumption::OwnerObeysDeadline)));
    }
    cap_write_delay(claims, context.workload)
}

/// Assumptions under which no lock is granted twice. Two majorities have a node in common. That
/// node votes twice only if it forgets its first vote and is back before the first lease is over,
/// or if its clock is wrong.
fn promise_kept(settings: &RedlockSettings) -> Alternative {
    let mut bounds = match settings.persistence {
        NodePersistence::Always | NodePersistence::Silent => vec![],
        NodePersistence::None | NodePersistence::EverySecond => vec![never(Assumption::DurableNodes)],
    };
    bounds.push(never(Assumption::NoWallStep));
    bounds
}

/// Assumptions under which a lease that the owner measures ends before the nodes' leases do.
fn counts_right(settings: &RedlockSettings) -> [Bound; 2] {
    [
        at_most(Assumption::MonotonicCountsSuspension, settings.reserve),
        Bound { assumption: Assumption::BoundedDrift, limit: Quantity::Ppm(settings.drift_allowance) },
    ]
}

/// Assumptions under which the lock's replies are true. If the owner underestimates how long the acquire
/// took, the first key may expire before the last node votes.
fn answers_in_time(settings: &RedlockSettings) -> Alternative {
    counts_right(settings).to_vec()
}

fn belief_kept(settings: &RedlockSettings) -> Alternative {
    let stops = [at_most(Assumption::BoundedPause, settings.reserve), never(Assumption::OwnerObeysDeadline)];
    [promise_kept(settings), stops.to_vec(), counts_right(settings).to_vec()].concat()
}

/// Assumptions under which an owner's last writes arrive before its lease expires.
fn effect_kept(settings: &RedlockSettings) -> Alternative {
    [belief_kept(settings), vec![at_most(Assumption::BoundedDelay, settings.reserve)]].concat()
}

/// Assumptions under which no update is lost. A duplicated write counts as two updates, unless the gate
/// detects it.
fn updates_kept(settings: &RedlockSettings, gate: Gate) -> Alternative {
    match gate {
        Gate::IfVersion | Gate::OncePerKey => vec![],
        _ => [effect_kept(settings), vec![never(Assumption::NoLossOrDuplicate)]].concat(),
    }
}

/// Assumptions under which the lock of a dead holder becomes free. A key outlives its lease if the node's
/// clock is set back or if a restart restores it from the log. So does a key that a delayed acquire sets
/// after its clean-up has ended.
fn comes_free(settings: &RedlockSettings) -> Alternative {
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

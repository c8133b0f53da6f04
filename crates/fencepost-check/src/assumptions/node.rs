//! Measures how often servers lost or changed the data of locks that they had granted.

use super::{ExcessCause, Measure, Scope};
use crate::NodeIncidents;
use fencepost_model::property_name::OWNERSHIP;
use fencepost_model::{Assumption, Evidence, Instant, ProcessId, ProcessRole, Quantity};
use std::collections::BTreeSet;

/// Counts the restarts that lost data which the violation can depend on.
pub(super) fn restarts_with_loss(scope: &Scope<'_>) -> Measure {
    let (nodes, from) = match scope.servers_order_owners() {
        true => (all_servers(scope), servers_agreed(scope)),
        false => (scope.nodes(), scope.from),
    };
    let mut measure = Measure { amount: Quantity::Times(0), by: ExcessCause::Nobody };
    let mut times = 0;
    for node in nodes {
        let losses = scope.state.process(node).map_or(&[][..], |process| &process.losses);
        let in_window = losses.iter().filter(|at| (from..=scope.to).contains(at)).count() as u64;
        if in_window > 0 {
            times += in_window;
            measure = Measure { amount: Quantity::Times(times), by: ExcessCause::Process(node) };
        }
    }
    measure
}

fn all_servers(scope: &Scope<'_>) -> BTreeSet<ProcessId> {
    let processes = (0..).map(ProcessId).zip(&scope.state.roster().processes);
    processes.filter(|(_, entry)| entry.role == ProcessRole::Server).map(|(id, _)| id).collect()
}

/// The start of the last tenure before the violation's own that every server has stored.
///
/// A server that has forgotten its ballots disagrees with the others about which entry is the newest, so an old entry
/// can replace a new one much later. That ends when all of them have accepted the same entry.
fn servers_agreed(scope: &Scope<'_>) -> Instant {
    let (state, servers) = (scope.state, all_servers(scope).len());
    let locks = Vec::from_iter(scope.tenures.iter().filter_map(|id| Some(state.tenure(*id)?.lock)));
    let of_lock = state.tenures().map(|(_, tenure)| tenure).filter(|it| locks.contains(&it.lock));
    let on_all = of_lock.filter(|it| it.was_granted && it.promises.iter().count() == servers);
    on_all.filter_map(|it| it.promised).filter(|at| *at < scope.from).max().unwrap_or(Instant::START)
}

/// Counts the faults that can have kept an unused lease from ending. A clock step or a power cut can do so even
/// if it came while the owner still used the lock. So can any fault that a living owner met.
pub(super) fn disturbances(scope: &Scope<'_>) -> Measure {
    let (health, state) = (scope.state.health(), scope.state);
    let since = match scope.evidence {
        Evidence::DeadHolder { since, .. } => *since,
        _ => scope.from,
    };
    let lost_power = |node| state.process(node).is_some_and(|it| it.lost_power >= Some(scope.from));
    let has_after_effect =
        health.clock_changed >= Some(scope.from) || scope.nodes().into_iter().any(lost_power);
    let times = health.disturbances_after(since).max(u64::from(has_after_effect));
    Measure { amount: Quantity::Times(times), by: ExcessCause::Nobody }
}

/// Counts the changes that a failover lost, or else the answer of a replaced primary behind a false reply.
pub(super) fn unreplicated(scope: &Scope<'_>) -> Measure {
    let changes = incidents(scope, Assumption::SynchronousReplication, |node| node.unreplicated);
    let Evidence::FalseReply { tag, since, .. } = scope.evidence else { return changes };
    match scope.state.attempt(*tag).and_then(|attempt| attempt.stale_answer) {
        Some((at, node)) if at >= *since && changes.amount == Quantity::Times(0) => {
            Measure { amount: Quantity::Times(1), by: ExcessCause::Process(node) }
        }
        _ => changes,
    }
}

/// Counts the forced releases. A lock whose `ownership` depends on this assumption has releases that check no owner, so
/// each that removes somebody else's state counts too. That includes single votes for an acquire.
pub(super) fn forced_releases(scope: &Scope<'_>) -> Measure {
    let (state, assumption) = (scope.state, Assumption::NoForcedRelease);
    if scope.claim_names(OWNERSHIP, assumption) {
        let attempts =
            BTreeSet::from_iter(scope.tenures.iter().filter_map(|id| Some(state.tenure(*id)?.attempt)));
        let tries =
            attempts.into_iter().flat_map(|it| state.tenures_of(it)).filter_map(|id| state.tenure(id));
        let removed =
            tries.flat_map(|it| it.promises.iter()).map(|it| u64::from(it.details.removed_by_other)).sum();
        if removed > 0 {
            return Measure { amount: Quantity::Times(removed), by: ExcessCause::UncheckedRelease };
        }
    }
    incidents(scope, assumption, |node| node.forced)
}

/// Counts incidents of one kind, such as evictions, on the servers that granted the tenures in a violation.
/// `of` selects the kind. Within a tenure, the last server with an incident is blamed.
pub(super) fn incidents(scope: &Scope<'_>, assumption: Assumption, of: fn(&NodeIncidents) -> u32) -> Measure {
    scope.total(assumption, |scope, id| {
        let promises = &scope.state.tenure(id)?.promises;
        let by = promises.iter().filter(|promise| of(&promise.details) > 0).last()?;
        Some((promises.iter().map(|it| u64::from(of(&it.details))).sum(), ExcessCause::Process(by.node)))
    })
}

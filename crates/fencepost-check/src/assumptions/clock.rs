//! Measures the drift, skew and jumps of the clocks that a lease depends on. The parent module defines each
//! measure.

use super::{ExcessCause, Measure, Scope};
use fencepost_model::{Evidence, MachineId, ProcessRole, Quantity, Span, TenureId};
use std::collections::BTreeSet;

pub(super) fn drift(scope: &Scope<'_>) -> Measure {
    let mut worst = Measure { amount: Quantity::Ppm(0), by: ExcessCause::Nobody };
    for (id, owner) in scope.tenures.iter().flat_map(|id| timing_clients(scope, *id).map(move |it| (id, it)))
    {
        for node in node_machines(scope, *id) {
            let apart = Quantity::Ppm(largest_rate_difference(scope, owner, node));
            if apart > worst.amount {
                worst = Measure { amount: apart, by: ExcessCause::Machines(owner, node) };
            }
        }
    }
    worst
}

fn largest_rate_difference(scope: &Scope<'_>, first: MachineId, second: MachineId) -> u64 {
    let (Some(first), Some(second)) = (scope.state.machine(first), scope.state.machine(second)) else {
        return 0;
    };
    let changes = first.rate_changes(scope.from, scope.to).chain(second.rate_changes(scope.from, scope.to));
    let instants = std::iter::once(scope.from).chain(changes);
    instants.map(|at| first.rate_at(at).abs_diff(second.rate_at(at))).max().unwrap_or(0)
}

pub(super) fn skew(scope: &Scope<'_>) -> Measure {
    let nodes = all_node_machines(scope);
    let mut worst = Measure { amount: Quantity::Span(Span::ZERO), by: ExcessCause::Nobody };
    for (index, first) in nodes.iter().enumerate() {
        for second in &nodes[index + 1..] {
            let apart = Quantity::Span(Span(largest_wall_difference(scope, *first, *second)));
            if apart > worst.amount {
                worst = Measure { amount: apart, by: ExcessCause::Machines(*first, *second) };
            }
        }
    }
    worst
}

fn largest_wall_difference(scope: &Scope<'_>, first: MachineId, second: MachineId) -> u64 {
    let (Some(first), Some(second)) = (scope.state.machine(first), scope.state.machine(second)) else {
        return 0;
    };
    let steps = first.steps(scope.from, scope.to).chain(second.steps(scope.from, scope.to));
    let instants = std::iter::once(scope.from).chain(steps);
    instants.map(|at| first.wall_at(at).abs_diff(second.wall_at(at))).max().unwrap_or(0)
}

/// Measures how far apart the clients' wall clocks were, and blames the machine with the largest error.
pub(super) fn spread_of_clients(scope: &Scope<'_>) -> Measure {
    let (mut least, mut most, mut worst) = (i64::MAX, i64::MIN, (0, ExcessCause::Nobody));
    for process in &scope.state.roster().processes {
        let is_client = matches!(process.role, ProcessRole::Client | ProcessRole::Probe);
        let Some(clocks) = scope.state.machine(process.machine).filter(|_| is_client) else { continue };
        let changes = clocks.steps(scope.from, scope.to).chain(clocks.rate_changes(scope.from, scope.to));
        for error in changes.chain([scope.from, scope.to]).map(|at| clocks.wall_error_at(at)) {
            (least, most) = (least.min(error), most.max(error));
            if error.unsigned_abs() > worst.0 {
                worst = (error.unsigned_abs(), ExcessCause::Machine(process.machine));
            }
        }
    }
    Measure { amount: Quantity::Span(Span(most.saturating_sub(least).max(0) as u64)), by: worst.1 }
}

pub(super) fn steps(scope: &Scope<'_>) -> Measure {
    let nodes = all_node_machines(scope);
    let counted = nodes.iter().map(|node| {
        let machine = scope.state.machine(*node);
        (*node, machine.map_or(0, |machine| machine.steps(scope.from, scope.to).count() as u64))
    });
    let stepped: Vec<_> = counted.filter(|(_, times)| *times > 0).collect();
    let times = stepped.iter().map(|(_, times)| times).sum();
    let by = stepped.first().map_or(ExcessCause::Nobody, |(node, _)| ExcessCause::Machine(*node));
    Measure { amount: Quantity::Times(times), by }
}

/// The machines of the owner, and of a contender that has judged the lease to be over.
fn timing_clients<'a>(scope: &'a Scope<'_>, id: TenureId) -> impl Iterator<Item = MachineId> + 'a {
    let owners =
        scope.state.tenure(id).into_iter().flat_map(|it| [it.owner()].into_iter().chain(it.taken_over_by));
    owners.filter_map(|owner| scope.state.machine_of(scope.state.process_of(owner)?))
}

fn node_machines<'a>(scope: &'a Scope<'_>, id: TenureId) -> impl Iterator<Item = MachineId> + 'a {
    let promises = scope.state.tenure(id).into_iter().flat_map(|tenure| tenure.promises.iter());
    promises.filter_map(|promise| scope.state.machine_of(promise.node))
}

/// The machines whose clocks time the tenures. A free lock has none, but a waiting writer's entry can keep readers out.
pub(super) fn all_node_machines(scope: &Scope<'_>) -> Vec<MachineId> {
    if let Evidence::NoHandOver { .. } = scope.evidence
        && scope.state.rules().features.shared
    {
        let servers = scope.state.roster().processes.iter().filter(|it| it.role == ProcessRole::Server);
        return servers.map(|it| it.machine).collect();
    }
    let machines = scope.nodes().into_iter().filter_map(|node| scope.state.machine_of(node));
    Vec::from_iter(BTreeSet::from_iter(machines))
}

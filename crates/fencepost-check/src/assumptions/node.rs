//! Measures how often servers lost or changed the data of locks that they had granted.

use super::{ExcessCause, Measure, Scope};
use crate::NodeIncidents;
use fencepost_model::{NodeId, Quantity, TenureId};

pub(super) fn restarts_with_loss(scope: &Scope<'_>) -> Measure {
    let mut nodes: Vec<NodeId> = scope
        .tenures
        .iter()
        .filter_map(|id| scope.state.tenure(*id))
        .flat_map(|tenure| tenure.promises.iter().map(|promise| promise.node))
        .collect();
    nodes.sort_unstable();
    nodes.dedup();
    let mut measure = Measure { amount: Quantity::Times(0), by: ExcessCause::Nobody };
    let mut times = 0;
    for node in nodes {
        let losses = scope.state.process(node).map_or(&[][..], |process| &process.losses);
        let in_window = losses.iter().filter(|at| (scope.from..=scope.to).contains(at)).count() as u64;
        if in_window > 0 {
            times += in_window;
            measure = Measure { amount: Quantity::Times(times), by: ExcessCause::Process(node) };
        }
    }
    measure
}

pub(super) fn unreplicated(scope: &Scope<'_>, id: TenureId) -> Option<(u64, ExcessCause)> {
    count(scope, id, |node| node.unreplicated)
}

pub(super) fn evicted(scope: &Scope<'_>, id: TenureId) -> Option<(u64, ExcessCause)> {
    count(scope, id, |node| node.evicted)
}

pub(super) fn session_ended(scope: &Scope<'_>, id: TenureId) -> Option<(u64, ExcessCause)> {
    count(scope, id, |node| node.session_ended.into())
}

pub(super) fn forced(scope: &Scope<'_>, id: TenureId) -> Option<(u64, ExcessCause)> {
    count(scope, id, |node| node.forced)
}

/// Sums `of` over the nodes that granted the tenure. The last node with a non-zero count is reported as the
/// cause.
fn count(scope: &Scope<'_>, id: TenureId, of: fn(&NodeIncidents) -> u32) -> Option<(u64, ExcessCause)> {
    let promises = || scope.state.tenure(id).into_iter().flat_map(|tenure| tenure.promises.iter());
    let by = promises().filter(|promise| of(&promise.details) > 0).last()?;
    Some((promises().map(|promise| u64::from(of(&promise.details))).sum(), ExcessCause::Process(by.node)))
}

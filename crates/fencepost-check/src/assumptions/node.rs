//! Measures how often servers lost or changed the data of locks that they had granted.

use super::{ExcessCause, Measure, Scope};
use crate::NodeIncidents;
use fencepost_model::Quantity;

pub(super) fn restarts_with_loss(scope: &Scope<'_>) -> Measure {
    let mut measure = Measure { amount: Quantity::Times(0), by: ExcessCause::Nobody };
    let mut times = 0;
    for node in scope.nodes() {
        let losses = scope.state.process(node).map_or(&[][..], |process| &process.losses);
        let in_window = losses.iter().filter(|at| (scope.from..=scope.to).contains(at)).count() as u64;
        if in_window > 0 {
            times += in_window;
            measure = Measure { amount: Quantity::Times(times), by: ExcessCause::Process(node) };
        }
    }
    measure
}

/// Counts incidents of one kind, such as evictions, on the servers that granted the tenures in a violation.
/// `of` selects the kind. Within a tenure, the last server with an incident is blamed.
pub(super) fn incidents(scope: &Scope<'_>, of: fn(&NodeIncidents) -> u32) -> Measure {
    scope.total(|scope, id| {
        let promises = &scope.state.tenure(id)?.promises;
        let by = promises.iter().filter(|promise| of(&promise.details) > 0).last()?;
        Some((promises.iter().map(|it| u64::from(of(&it.details))).sum(), ExcessCause::Process(by.node)))
    })
}

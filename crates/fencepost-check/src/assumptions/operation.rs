//! Blames an operation that no lock claims to survive, such as a restore from a backup.

use super::{AssumptionCheck, ExceededAssumption, ExcessCause, Scope};
use fencepost_model::{Evidence, Quantity};

/// The operation is the cause if it struck during the tenures of the violation. An earlier one is the cause only if
/// the data sheet has no other, because its effects can last. The same goes for one during an outage, which it may
/// have ended. It never excuses code that fails.
pub(super) fn excess(scope: &Scope<'_>, by_data_sheet: &AssumptionCheck) -> Option<ExceededAssumption> {
    let intervention = scope.state.intervention?;
    let has_other_cause = match (scope.evidence, by_data_sheet) {
        (_, AssumptionCheck::Inside) => false,
        (Evidence::Outage { since, .. }, _) if *since < intervention.at => true,
        (_, AssumptionCheck::Outside(_)) => intervention.at < scope.from,
        _ => false,
    };
    if has_other_cause || matches!(scope.evidence, Evidence::Misbehaviour { .. }) {
        return None;
    }
    Some(ExceededAssumption {
        assumption: intervention.assumption,
        measured: Quantity::Times(1),
        limit: Quantity::Times(0),
        by: ExcessCause::Process(intervention.target),
    })
}

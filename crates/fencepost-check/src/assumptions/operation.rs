//! Blames an operation that no lock claims to survive, such as a restore from a backup.

use super::{AssumptionCheck, ExceededAssumption, ExcessCause, Scope};
use fencepost_model::{Evidence, Quantity};

/// The operation is the cause if it struck during the tenures of the violation. An earlier one is the cause only if
/// the data sheet has no other, because its effects can last. It never excuses code that fails.
pub(super) fn excess(scope: &Scope<'_>, by_data_sheet: &AssumptionCheck) -> Option<ExceededAssumption> {
    let intervention = scope.state.intervention?;
    let has_other_cause =
        intervention.at < scope.from && matches!(by_data_sheet, AssumptionCheck::Outside(_));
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

//! The tolerance of a lock for one hazard.

use super::headroom::{Agreement, Headroom, MeasuredTolerance};
use crate::changes::Remedy;
use fencepost_explore::margin::{Axis, FailingRun};
use fencepost_explore::tolerance::amount;
use fencepost_model::{Hazard, Tolerance};
use fencepost_scenario::LeastTolerance;

/// The result for one hazard.
#[derive(Clone, Debug)]
pub struct HazardResult {
    pub hazard: Hazard,
    /// The quantity in which the hazard is measured; `None` for the holder's death.
    pub axis: Option<Axis>,
    /// The tolerance according to the lock's formula, with its derivation.
    pub formula: Option<Tolerance>,
    /// The tolerance to report: the smaller of the one from the lock's formula and the one that the search
    /// found.
    pub measured: MeasuredTolerance,
    pub agreement: Agreement,
    /// The user's own amount of the hazard, if the file gives one.
    pub user_amount: Option<u64>,
    /// The headroom: the tolerance minus the user's amount.
    pub headroom: Headroom,
    /// The number of points in the fault-free run at which the hazard was injected.
    pub placements: usize,
    /// The property that breaks first, and a run that shows it.
    pub failing_run: Option<(&'static str, FailingRun)>,
    /// The change of an option that restores the wanted headroom.
    pub remedy: Option<Remedy>,
}

impl HazardResult {
    /// A result with nothing measured yet.
    pub(crate) fn untried(hazard: Hazard, axis: Option<Axis>) -> HazardResult {
        HazardResult {
            hazard,
            axis,
            formula: None,
            measured: MeasuredTolerance::NotTried,
            agreement: Agreement::NoFormula,
            user_amount: None,
            headroom: Headroom::NotTried,
            placements: 0,
            failing_run: None,
            remedy: None,
        }
    }
}

/// Whether the tolerance meets the required minimum. It never does if nothing was tried, the formula promises
/// nothing, or the holder's death does harm.
pub(crate) fn meets_floor(row: &HazardResult, least: LeastTolerance) -> bool {
    if matches!(
        row.headroom,
        Headroom::NotPromised | Headroom::None | Headroom::NotKnown(_) | Headroom::BrokenAnyway
    ) {
        return false;
    }
    match (row.measured, least) {
        (MeasuredTolerance::Everything { .. }, LeastTolerance::Hold)
        | (MeasuredTolerance::Within(_), LeastTolerance::Hold) => true,
        (MeasuredTolerance::Everything { tried }, LeastTolerance::UpTo(least)) => tried >= amount(least),
        (MeasuredTolerance::UpTo { safe, .. }, LeastTolerance::UpTo(least)) => safe >= amount(least),
        (MeasuredTolerance::Within(longest), LeastTolerance::UpTo(least)) => longest <= amount(least),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;
    use fencepost_model::{Quantity, Span};

    #[test]
    fn a_floor_is_kept_up_to_the_last_nanosecond() {
        let least = LeastTolerance::UpTo(Quantity::Span(Span(100)));
        let is_met =
            |measured| meets_floor(&testing::row(Hazard::Pause, measured, Headroom::NotAsked), least);
        assert!(is_met(MeasuredTolerance::UpTo { safe: 100, breaks: 101 }));
        assert!(!is_met(MeasuredTolerance::UpTo { safe: 99, breaks: 100 }));
        assert!(is_met(MeasuredTolerance::Everything { tried: 100 }));
        assert!(!is_met(MeasuredTolerance::Everything { tried: 99 }), "more was not tried");
        // For the holder's death, the floor is an upper limit on how long others wait for the lock.
        assert!(is_met(MeasuredTolerance::Within(100)) && !is_met(MeasuredTolerance::Within(101)));
        assert!(!is_met(MeasuredTolerance::Never) && !is_met(MeasuredTolerance::NotTried));
    }

    #[test]
    fn an_unguaranteed_tolerance_does_not_meet_a_floor() {
        let safe = MeasuredTolerance::Everything { tried: 100 };
        let holds =
            |headroom| meets_floor(&testing::row(Hazard::Pause, safe, headroom), LeastTolerance::Hold);
        assert!(holds(Headroom::Unlimited));
        assert!(!holds(Headroom::NotPromised) && !holds(Headroom::None) && !holds(Headroom::BrokenAnyway));
    }
}

//! Results for unit tests.

use crate::margins::hazard_result::HazardResult;
use crate::margins::headroom::{Headroom, MeasuredTolerance};
use fencepost_model::Hazard;

/// A minimal result for one hazard, without a formula and without an amount from the user.
pub(crate) fn row(hazard: Hazard, measured: MeasuredTolerance, headroom: Headroom) -> HazardResult {
    HazardResult { measured, headroom, placements: 1, ..HazardResult::untried(hazard, None) }
}

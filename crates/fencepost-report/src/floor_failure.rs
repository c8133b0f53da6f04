//! Words the failure of a floor that stands directly under `[floor]`.

use crate::hazard_words::{hazard_amount, hazard_name};
use fencepost_job::guard::FloorFailure;
use fencepost_job::headroom_search::{MeasuredTolerance, amount};
use fencepost_model::Hazard;
use fencepost_scenario::LeastTolerance;

/// Describes one failure: `safe pause 3.3s, floor 5s`.
pub fn in_words(failure: &FloorFailure) -> String {
    let (label, least, now) = match failure {
        FloorFailure::ValueNotUsed(unused) => return unused.to_string(),
        FloorFailure::LosesLock { least, now } => {
            ("outage in which a holder keeps its lock".to_owned(), least, now)
        }
        FloorFailure::BelowFloor { hazard: Hazard::Death, least, now } => {
            ("free again after a death".to_owned(), least, now)
        }
        FloorFailure::BelowFloor { hazard, least, now } => {
            (format!("safe {}", hazard_name(*hazard)), least, now)
        }
    };
    let hazard = failure.hazard();
    let floor = match *least {
        LeastTolerance::Hold => "floor: it has to hold".to_owned(),
        LeastTolerance::UpTo(least) => format!("floor {}", hazard_amount(hazard, amount(least))),
    };
    format!("{label} {}, {floor}", tolerance(hazard, *now))
}

fn tolerance(hazard: Hazard, measured: MeasuredTolerance) -> String {
    match measured {
        MeasuredTolerance::NotTried => "not offered".to_owned(),
        MeasuredTolerance::Everything { .. } => "not promised".to_owned(),
        MeasuredTolerance::Nothing => "none".to_owned(),
        MeasuredTolerance::UpTo { safe: size, .. } | MeasuredTolerance::Within(size) => {
            hazard_amount(hazard, size)
        }
        MeasuredTolerance::Never => "never".to_owned(),
    }
}

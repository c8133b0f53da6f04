//! Finds the values at which a lock changes from safe to broken.

use super::plans::AxisPlans;
use super::{ClaimedTolerance, FailingRun};
use crate::halving::{Edge, Halving, between};

/// The values of a fault size or setting at which one property starts to break.
#[derive(Clone, Debug)]
pub struct PropertyThreshold {
    pub property: &'static str,
    pub shape: ThresholdPattern,
    /// A run that violates the property, at the failing value that is closest to a safe one.
    pub failing_run: Option<FailingRun>,
    /// The tolerance that the claims state.
    pub formula: ClaimedTolerance,
}

/// The pattern of safe and broken values along an axis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ThresholdPattern {
    /// The fault cannot affect the lock, so nothing was tried. This does not mean that it is safe.
    Untried,
    Safe,
    Broken,
    /// Safe up to `safe`, broken at `breaks` and above.
    Below {
        safe: u64,
        breaks: u64,
    },
    /// Broken up to `breaks`, safe at `safe` and above.
    Above {
        breaks: u64,
        safe: u64,
    },
    /// There is no single threshold: each pair of values encloses one change of the verdict.
    NotMonotone(Vec<(u64, u64)>),
    /// No value is known to be safe: a run could not judge the property, or the search was stopped.
    Unclear,
}

/// Finds the thresholds of a property, by halving wherever the verdict changes along the grid. Also returns the run
/// that fails next to the first of them.
pub(super) fn find_threshold(
    halving: &mut Halving<'_, AxisPlans<'_>>,
    grid: &[(u64, Vec<&'static str>)],
    property: &'static str,
    resolution: u64,
) -> Result<(ThresholdPattern, Option<FailingRun>), String> {
    let middle =
        |low: u64, high: u64| (high - low > resolution.max(1)).then(|| between(low, high, resolution));
    let (mut changes, mut failing) = (Vec::new(), None);
    for ((low, below), (high, above)) in grid.iter().zip(&grid[1..]) {
        let way = match (below.contains(&property), above.contains(&property)) {
            (true, false) => (*low, *high),
            (false, true) => (*high, *low),
            _ => continue,
        };
        if let Some(Edge { safe: Some(safe), breaks, broken }) = halving.edge(way, Some(property), middle)? {
            changes.push((safe, breaks));
            failing.get_or_insert(broken);
        }
    }
    let pattern = match changes[..] {
        [] if grid.iter().all(|(_, broken)| broken.contains(&property)) => {
            failing = halving.search(grid[0].0, Some(property))?;
            ThresholdPattern::Broken
        }
        [] if grid.iter().any(|(value, _)| halving.is_unclear(*value, Some(property))) => {
            ThresholdPattern::Unclear
        }
        [] if halving.plans.most == 0 => ThresholdPattern::Untried,
        [] => ThresholdPattern::Safe,
        _ if changes.iter().any(|(safe, _)| halving.is_unclear(*safe, Some(property))) => {
            ThresholdPattern::Unclear
        }
        [(safe, breaks)] if safe < breaks => ThresholdPattern::Below { safe, breaks },
        [(safe, breaks)] => ThresholdPattern::Above { breaks, safe },
        _ => ThresholdPattern::NotMonotone(
            changes.iter().map(|&(one, other)| (one.min(other), one.max(other))).collect(),
        ),
    };
    Ok((pattern, failing.and_then(|mut broken| broken.remove(property))))
}

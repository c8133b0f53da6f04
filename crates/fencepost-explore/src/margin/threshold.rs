//! Finds the values at which a lock changes from safe to broken.

use super::{ClaimedTolerance, FailingRun};
use crate::fault_search::{Edge, FaultSearch, between};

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
    /// No value is known to be safe: a run could not judge the property, none had a waiting rival, or the search was stopped.
    Unclear,
}

/// Finds the thresholds of a property, by halving wherever the verdict changes along the grid. Also returns the run
/// that fails next to the first of them.
pub(super) fn find_threshold(
    search: &mut FaultSearch<'_>,
    grid: &[(u64, Vec<&'static str>)],
    property: &'static str,
    resolution: u64,
) -> Result<(ThresholdPattern, Option<FailingRun>), String> {
    let wanted = &|it: &str| it == property;
    let (mut changes, mut failing) = (Vec::new(), None);
    for ((low, below), (high, above)) in grid.iter().zip(&grid[1..]) {
        let (breaks, safe) = match (below.contains(&property), above.contains(&property)) {
            (true, false) => (*low, *high),
            (false, true) => (*high, *low),
            _ => continue,
        };
        if let Some(hit) = search.at(breaks, wanted)? {
            let edge = search
                .narrow(Edge { safe, breaks, hit }, wanted, |low, high| between(low, high, resolution))?;
            changes.push((edge.safe, edge.breaks));
            failing.get_or_insert(edge.hit);
        }
    }
    let pattern = match changes[..] {
        [] if grid.iter().all(|(_, broken)| broken.contains(&property)) => {
            failing = search.at(grid[0].0, wanted)?;
            ThresholdPattern::Broken
        }
        [] if search.placements() == 0 => ThresholdPattern::Untried,
        [] if grid.iter().any(|(value, _)| search.doubt(Some(*value), wanted).is_some()) => {
            ThresholdPattern::Unclear
        }
        [] => ThresholdPattern::Safe,
        _ if changes.iter().any(|(safe, _)| search.doubt(Some(*safe), wanted).is_some()) => {
            ThresholdPattern::Unclear
        }
        [(safe, breaks)] if safe < breaks => ThresholdPattern::Below { safe, breaks },
        [(safe, breaks)] => ThresholdPattern::Above { breaks, safe },
        _ => ThresholdPattern::NotMonotone(
            changes.iter().map(|&(one, other)| (one.min(other), one.max(other))).collect(),
        ),
    };
    Ok((pattern, failing.and_then(|mut hit| hit.broken.remove(property))))
}

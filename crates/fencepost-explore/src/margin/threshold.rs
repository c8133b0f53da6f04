//! Finds the values at which a lock changes from safe to broken.

use super::{ClaimedTolerance, FailingRun};
use crate::fault_search::{Edge, FaultSearch, between, broken_in};
use crate::search::SearchTarget;
use fencepost_model::{FaultParameter, Placement, Target};
use fencepost_sim::FaultOutcome;
use std::sync::Arc;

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

/// The same failure with the client's name in place of `holder`, which is how readers of the JSON result know it.
pub(super) fn with_names(target: &SearchTarget<'_>, property: &str, mut failing: FailingRun) -> FailingRun {
    let target = target.with_settings(failing.plan.variant.settings.clone());
    let is_at_holder =
        matches!(&failing.plan.faults[..], [only] if only.what.target() == Some(&Target::Holder));
    let run = is_at_holder.then(|| target.run(&failing.plan, false).ok()).flatten();
    let Some(FaultOutcome::Fired { target: name, .. }) = run.and_then(|mut run| run.fault_outcomes.pop())
    else {
        return failing;
    };
    let mut plan = (*failing.plan).clone();
    if let Some(FaultParameter::Who(who)) = plan.faults[0].what.parameter_mut("who") {
        *who = Target::Named(name.to_string());
    }
    let mut plans = vec![plan.clone()];
    if let Placement::AtPoint(point) = &mut plan.faults[0].place {
        (point.who, point.nth) = (Some(name.to_string()), 1);
        plans.push(plan);
    }
    for plan in plans.into_iter().map(Arc::new) {
        let again =
            target.run(&plan, false).ok().and_then(|run| broken_in(&target, &plan, &run).remove(property));
        failing = again.unwrap_or(failing);
    }
    failing
}

//! Finds the values at which a lock changes from safe to broken.

use super::{AxisSampler, ClaimedTolerance};
use crate::StopFlag;
use fencepost_model::{Plan, Roster, Violation};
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
}

/// A plan that violates a property, with the violation that it shows.
#[derive(Clone, Debug)]
pub struct FailingRun {
    pub plan: Arc<Plan>,
    pub violation: Violation,
    /// Maps the numeric ids in `violation` to the names of owners, processes and locks.
    pub roster: Arc<Roster>,
}

/// Finds the thresholds of a property, by bisecting wherever the verdict changes along the grid.
pub(super) fn find_threshold(
    sampler: &mut AxisSampler<'_>,
    grid: &[u64],
    property: &'static str,
) -> Result<PropertyThreshold, String> {
    let (resolution, stop) = (sampler.options.resolution, sampler.stop);
    let mut breaks = |value| Ok(sampler.broken_at(value)?.contains_key(property));
    let shape = pattern(grid, resolution, stop, &mut breaks)?;
    let failing_value = match &shape {
        ThresholdPattern::Untried | ThresholdPattern::Safe => None,
        ThresholdPattern::Broken => grid.first().copied(),
        ThresholdPattern::Below { breaks, .. } | ThresholdPattern::Above { breaks, .. } => Some(*breaks),
        ThresholdPattern::NotMonotone(_) => grid.iter().copied().find(|value| breaks(*value) == Ok(true)),
    };
    let failing_run = failing_value.and_then(|value| sampler.results[&value].get(property).cloned());
    let shape = if sampler.placements == 0 { ThresholdPattern::Untried } else { shape };
    let formula = sampler.formula(property);
    Ok(PropertyThreshold { property, shape, failing_run, formula })
}

/// Finds the values between which the verdict changes. `breaks` says whether a value breaks the
/// property.
fn pattern(
    grid: &[u64],
    resolution: u64,
    stop: &StopFlag,
    breaks: &mut dyn FnMut(u64) -> Result<bool, String>,
) -> Result<ThresholdPattern, String> {
    let broken = grid.iter().map(|value| breaks(*value)).collect::<Result<Vec<bool>, String>>()?;
    let mut changes = Vec::new();
    for index in (1..grid.len()).filter(|index| broken[*index] != broken[index - 1]) {
        let (mut low, mut high) = (grid[index - 1], grid[index]);
        while high - low > resolution.max(1) && !stop.is_raised() {
            let middle = between(low, high, resolution);
            *(if breaks(middle)? == broken[index] { &mut high } else { &mut low }) = middle;
        }
        changes.push((low, high));
    }
    Ok(match (changes.as_slice(), broken.first()) {
        ([], Some(true)) => ThresholdPattern::Broken,
        ([], _) => ThresholdPattern::Safe,
        ([(low, high)], Some(false)) => ThresholdPattern::Below { safe: *low, breaks: *high },
        ([(low, high)], _) => ThresholdPattern::Above { breaks: *low, safe: *high },
        (several, _) => ThresholdPattern::NotMonotone(several.to_vec()),
    })
}

/// The midpoint of two values that differ by more than the resolution, rounded to a multiple of the
/// resolution if possible.
pub(crate) fn between(low: u64, high: u64, resolution: u64) -> u64 {
    let half = low + (high - low) / 2;
    let round = half - half % resolution.max(1);
    if round > low { round } else { half }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs the threshold search against the stub `is_broken`. Returns its result and the number of values
    /// tried.
    fn pattern_of(grid: &[u64], resolution: u64, is_broken: fn(u64) -> bool) -> (ThresholdPattern, usize) {
        let mut tried = 0;
        let mut breaks = |value| {
            tried += 1;
            Ok(is_broken(value))
        };
        let found =
            pattern(grid, resolution, &StopFlag::new(), &mut breaks).expect("the stub returns no error");
        (found, tried)
    }

    #[test]
    fn a_threshold_is_narrowed_down_to_the_resolution() {
        let grid = [0, 100, 200];
        let (found, tried) = pattern_of(&grid, 1, |value| value >= 137);
        assert_eq!(found, ThresholdPattern::Below { safe: 136, breaks: 137 });
        assert!(tried <= 3 + 7, "a hundred values take seven steps, and it took {tried}");
        assert_eq!(
            pattern_of(&grid, 1, |value| value < 137).0,
            ThresholdPattern::Above { breaks: 136, safe: 137 }
        );
        let (found, _) = pattern_of(&grid, 10, |value| value >= 137);
        assert_eq!(found, ThresholdPattern::Below { safe: 130, breaks: 140 }, "round numbers");
    }

    #[test]
    fn without_a_change_there_is_no_threshold() {
        assert_eq!(pattern_of(&[0, 100], 1, |_| false), (ThresholdPattern::Safe, 2));
        assert_eq!(pattern_of(&[0, 100], 1, |_| true), (ThresholdPattern::Broken, 2));
    }

    /// If only a middle range of values breaks the lock, both ends of that range are reported.
    #[test]
    fn every_change_of_the_verdict_is_reported() {
        let (found, _) = pattern_of(&[0, 50, 100], 1, |value| (20..70).contains(&value));
        assert_eq!(found, ThresholdPattern::NotMonotone(vec![(19, 20), (69, 70)]));
    }
}

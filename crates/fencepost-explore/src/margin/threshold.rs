//! Finds the values at which a lock changes from safe to broken.

use super::{Axis, ClaimedTolerance, FailingRun, MarginOptions};
use crate::search::SearchTarget;
use crate::tolerance::{Broken, Precision, Question, Search, Sizes, noise};
use fencepost_sweep::{StopFlag, threads};
use std::collections::BTreeMap;

/// The axis of a fault needs only one search, so that can afford more than a cell of the grid.
const EFFORT_OF_SINGLE_SEARCH: u64 = 3;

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
    /// No value is safe.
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
    /// Or runs were still moving the threshold when the search ended.
    Unclear,
}

/// The searches along an axis: one for all sizes of a fault, or one for each value of a setting.
pub(super) struct Scale<'r, 'a> {
    target: &'r SearchTarget<'a>,
    axis: Axis,
    options: &'r MarginOptions,
    stop: &'a StopFlag,
    searches: BTreeMap<Option<u64>, Search<'a>>,
}

/// A change of the verdict, with the run that fails next to it.
struct Change {
    safe: u64,
    breaks: u64,
    run: FailingRun,
    /// Whether runs were still moving it when the search ended.
    is_moving: bool,
}

impl<'r, 'a> Scale<'r, 'a> {
    pub fn of(
        target: &'r SearchTarget<'a>,
        axis: Axis,
        options: &'r MarginOptions,
        stop: &'a StopFlag,
    ) -> Self {
        Scale { target, axis, options, stop, searches: BTreeMap::new() }
    }

    pub fn runs(&self) -> u64 {
        self.searches.values().map(Search::runs).sum()
    }

    pub fn placements(&self) -> usize {
        self.searches.values().map(Search::placements).max().unwrap_or(0)
    }

    /// The search for this value of the axis, and the size of its fault.
    fn search(&mut self, value: u64) -> (&mut Search<'a>, u64) {
        let is_setting = self.axis.setting().is_some();
        let (fault, size) = self.options.against.filter(|_| is_setting).unwrap_or((self.axis, value));
        let effort = if is_setting { 1 } else { EFFORT_OF_SINGLE_SEARCH };
        let new = || {
            let target = self.axis.with_setting_at(self.target, value);
            Search::along(&target, fault, threads(None), self.stop).with_effort(effort)
        };
        (self.searches.entry(is_setting.then_some(value)).or_insert_with(new), size)
    }

    /// The properties that break at this value, each with the first run that shows it.
    pub fn at(&mut self, value: u64) -> Result<Broken, String> {
        let (search, size) = self.search(value);
        Ok(search.failures(Sizes::exactly(size))?.into_iter().rev().flatten().collect())
    }

    /// Finds the thresholds of a property, and the run that fails next to the first of them.
    pub fn threshold(
        &mut self,
        grid: &[(u64, Vec<&'static str>)],
        property: &'static str,
    ) -> Result<(ThresholdPattern, Option<FailingRun>), String> {
        let mut points =
            Vec::from_iter(grid.iter().map(|(value, broken)| (*value, broken.contains(&property))));
        let mut changes = Vec::new();
        let (from, to) = (points[0].0, points[points.len() - 1].0);
        // The first threshold of a fault may lie between two safe sizes of the grid.
        if self.axis.setting().is_none()
            && let Some(first) = self.change_of_size(from, to, property)?
        {
            if first.is_moving {
                return Ok((ThresholdPattern::Unclear, Some(first.run)));
            }
            // The search vouches for no size. Passing runs at larger sizes cannot outweigh that.
            if first.safe == first.breaks {
                return Ok((ThresholdPattern::Broken, Some(first.run)));
            }
            points.retain(|(value, _)| *value > first.safe.max(first.breaks));
            points.insert(0, (first.safe.max(first.breaks), first.safe < first.breaks));
            changes.push(first);
        }
        for (low, high) in points.iter().zip(&points[1..]).filter(|(low, high)| low.1 != high.1) {
            let (safe, breaks) = if low.1 { (high.0, low.0) } else { (low.0, high.0) };
            changes.extend(self.change_between(safe, breaks, property, changes.first())?);
        }
        let has_doubt = self.searches.values().any(|search| search.doubt(&|it| it == property).is_some());
        let pattern = match &changes[..] {
            [] if points.iter().all(|(_, breaks)| *breaks) => {
                return Ok((ThresholdPattern::Broken, self.at(from)?.remove(property)));
            }
            [] if self.placements() == 0 && !self.stop.is_raised() => ThresholdPattern::Untried,
            _ if has_doubt => ThresholdPattern::Unclear,
            [] if points.iter().any(|(_, breaks)| *breaks) => ThresholdPattern::Unclear,
            [] => ThresholdPattern::Safe,
            &[Change { safe, breaks, .. }] if safe < breaks => ThresholdPattern::Below { safe, breaks },
            &[Change { safe, breaks, .. }] => ThresholdPattern::Above { breaks, safe },
            all => ThresholdPattern::NotMonotone(
                all.iter().map(|it| (it.safe.min(it.breaks), it.safe.max(it.breaks))).collect(),
            ),
        };
        Ok((pattern, changes.into_iter().next().map(|change| change.run)))
    }

    /// The search's answer for a range of sizes. Both ends of the change are equal if no size is safe.
    fn change_of_size(&mut self, least: u64, most: u64, property: &str) -> Result<Option<Change>, String> {
        let question = Question {
            harm: &|it| it == property,
            sizes: Sizes::Between { least, most },
            precision: Precision::Within(self.options.resolution),
            is_attacked: true,
        };
        let limit = self.search(least).0.answer(question)?.limit;
        Ok(limit.map(|limit| {
            let breaks = limit.breaks.unwrap_or(least);
            let noise = limit
                .kind
                .filter(|_| self.axis.is_time())
                .map_or(0, |kind| noise(&self.target.plan(0), kind));
            let is_luck = |safe: u64| safe < breaks && safe <= noise;
            let safe = limit.safe.map_or(breaks, |safe| if is_luck(safe) { least } else { safe });
            Change {
                safe,
                breaks,
                run: limit.run,
                is_moving: limit.is_approximate && safe != breaks && !is_luck(safe),
            }
        }))
    }

    /// Halves between two neighbours of the grid, with a whole search at each value. `first` is the first change so far.
    fn change_between(
        &mut self,
        mut safe: u64,
        mut breaks: u64,
        property: &str,
        first: Option<&Change>,
    ) -> Result<Option<Change>, String> {
        let precision = Precision::Within(self.options.resolution);
        let Some(mut run) = self.at(breaks)?.remove(property).or(first.map(|it| it.run.clone())) else {
            return Ok(None);
        };
        while let Some(middle) = precision.between(safe.min(breaks), safe.max(breaks), 1) {
            match self.at(middle)?.remove(property) {
                Some(failing) => (breaks, run) = (middle, failing),
                None => safe = middle,
            }
        }
        Ok(Some(Change { safe, breaks, run, is_moving: false }))
    }
}

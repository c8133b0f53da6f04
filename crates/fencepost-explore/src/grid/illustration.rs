//! Chooses the run that tells a story. The run at a margin proves that margin, but it may have a size that the file does not
//! allow, and its two holders often overlap for less than a millisecond.

use crate::search::{FoundViolation, SearchFindings, SearchTarget};
use crate::tolerance::{Search, resize, size_of};
use fencepost_model::{Evidence, Instant, Plan, Span};
use std::sync::Arc;

/// An overlap can be seen in a picture if the run up to its end is at most this many times as long.
const VISIBLE_ONE_IN: u64 = 25;
/// The sizes that are tried for a visible overlap, in percent of those at the margin. The nearest come first.
const PERCENTS: [u64; 8] = [105, 95, 110, 90, 125, 75, 150, 50];

pub(super) struct Illustrator<'r, 'a> {
    pub target: &'r SearchTarget<'a>,
    pub search: &'r Search<'a>,
}

impl Illustrator<'_, '_> {
    /// The same violation with sizes that the file allows; `None` if it does not occur with the nearest of those.
    pub fn within_file(&self, found: &FoundViolation) -> Option<FoundViolation> {
        let plan = self.resized(&found.plan, 100);
        if plan == *found.plan { Some(found.clone()) } else { same_violation(self.target, found, plan) }
    }

    /// The same violation with slightly other sizes, if only then an overlap can be seen.
    pub fn visible(&self, found: FoundViolation) -> FoundViolation {
        if is_visible(&found) {
            return found;
        }
        let plans = PERCENTS
            .iter()
            .map(|percent| self.resized(&found.plan, *percent))
            .filter(|plan| *plan != *found.plan);
        plans
            .filter_map(|plan| same_violation(self.target, &found, plan))
            .find(is_visible)
            .unwrap_or_else(|| found.clone())
    }

    /// Scales the size of each fault, and keeps it within the file's range.
    fn resized(&self, plan: &Plan, percent: u64) -> Plan {
        let mut plan = plan.clone();
        for fault in &mut plan.faults {
            if let (Some(size), Some((least, most))) =
                (size_of(&fault.what), self.search.written_range(fault))
            {
                let scaled = u128::from(size) * u128::from(percent) / 100;
                resize(&mut fault.what, u64::try_from(scaled).unwrap_or(most).clamp(least, most));
            }
        }
        plan
    }
}

/// Runs another plan. `None` unless it breaks the same property, with the same blame.
pub(super) fn same_violation(
    target: &SearchTarget<'_>,
    found: &FoundViolation,
    plan: Plan,
) -> Option<FoundViolation> {
    let (plan, mut findings) = (Arc::new(plan), SearchFindings::default());
    findings.count(&plan, target.run(&plan, false), target);
    findings.breaks.into_iter().find(|it| (it.property, &it.standing) == (found.property, &found.standing))
}

fn is_visible(found: &FoundViolation) -> bool {
    let Evidence::Overlap { from, until: Some(until), .. } = found.violation.evidence else { return true };
    until.since(from) >= Span(until.since(Instant::START).0 / VISIBLE_ONE_IN)
}

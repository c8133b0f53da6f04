//! Compares the counts of many runs with what the scenario file expects.
//!
//! The rules for one property of one variant, in the order in which they are checked:
//!
//! 0. if its checker panicked, nothing can be said: that is a bug in fencepost;
//! 1. a violation inside the claims is unexpected, whatever the file says, unless the variant has a
//!    planted defect;
//! 2. a violation that is listed neither in `broken` nor in `may-break` is unexpected;
//! 3. a run without a clear verdict makes the result unclear;
//! 4. a property in `broken` that never broke is unexpected. If not all declared seeds were run, it
//!    is deferred instead, which alone never changes the exit code.
//!
//! Rules 1 and 2 do not apply to a property that the file has to name, and does not.

use crate::{Exit, PropertyTally, RunCounts, StandingKind};
use fencepost_model::UnusedValue;
use serde::{Deserialize, Serialize};

/// The result for one property of one variant, over all runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PropertyResult {
    #[default]
    Held,
    /// The lock lacks the feature that the property is about, such as tokens. This never counts as a pass.
    NotOffered,
    /// The property broke, as the scenario expects.
    Expected,
    /// The property broke as expected, in a variant with a planted defect.
    Planted,
    /// The property was expected to break and has not, but some of the scenario's seeds were not run.
    Deferred,
    /// Some run gave no clear verdict.
    Unclear,
    CheckerPanicked,
    /// The property broke, although the scenario does not expect that.
    Broke,
    /// The property broke although all of the lock's assumptions held.
    BrokeInsideClaims,
    /// The property was expected to break in some run, but never did.
    NeverBroke,
}

impl PropertyResult {
    pub const fn status(self) -> RowStatus {
        match self {
            PropertyResult::Held
            | PropertyResult::NotOffered
            | PropertyResult::Expected
            | PropertyResult::Planted => RowStatus::Ok,
            PropertyResult::Deferred => RowStatus::Deferred,
            PropertyResult::Unclear => RowStatus::Unclear,
            PropertyResult::CheckerPanicked => RowStatus::Crashed,
            PropertyResult::Broke | PropertyResult::BrokeInsideClaims | PropertyResult::NeverBroke => {
                RowStatus::Unexpected
            }
        }
    }
}

/// The result for one of a scenario's `sometimes` conditions, over all runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ConditionResult {
    Seen,
    /// The `sometimes` condition cannot occur with this lock: it names a fault whose target the lock does not
    /// have.
    NotOffered,
    /// The `sometimes` condition has not occurred, but some of the scenario's seeds were not run.
    Deferred,
    NeverSeen,
}

impl ConditionResult {
    pub const fn status(self) -> RowStatus {
        match self {
            ConditionResult::Seen | ConditionResult::NotOffered => RowStatus::Ok,
            ConditionResult::Deferred => RowStatus::Deferred,
            ConditionResult::NeverSeen => RowStatus::Unclear,
        }
    }
}

/// The overall status of one scenario variant: the worst of its results. Ordered from best to worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RowStatus {
    #[default]
    Ok,
    /// As expected so far; the result depends on seeds that were not run.
    Deferred,
    Unclear,
    Unexpected,
    /// fencepost itself panicked, in a run or in a checker.
    Crashed,
}

impl RowStatus {
    /// The status of a variant from those of its properties and `sometimes` conditions.
    pub(crate) fn of(parts: impl Iterator<Item = RowStatus>, crashes: u64, ran_all: bool) -> RowStatus {
        let best = if ran_all { RowStatus::Ok } else { RowStatus::Deferred };
        if crashes > 0 { RowStatus::Crashed } else { parts.fold(best, RowStatus::max) }
    }

    /// Unclear if a value that matters was not used as given, and `None` otherwise.
    pub fn of_unused(values: &[UnusedValue]) -> Option<RowStatus> {
        values.iter().any(|unused| unused.matters).then_some(RowStatus::Unclear)
    }

    pub const fn exit(self) -> Exit {
        match self {
            RowStatus::Ok | RowStatus::Deferred => Exit::AsExpected,
            RowStatus::Unclear => Exit::Unclear,
            RowStatus::Unexpected => Exit::Unexpected,
            RowStatus::Crashed => Exit::Internal,
        }
    }
}

/// The verdicts on one property, counted over all runs of a variant.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct VerdictCounts {
    pub runs: u64,
    pub broken: u64,
    pub unclear: u64,
    pub not_offered: u64,
    /// Whether some violation occurred although all of the lock's assumptions held.
    pub inside: bool,
    pub panicked: bool,
}

/// The scenario file's expectation for one property of one variant.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PropertyExpectation {
    /// The property may break.
    pub may: bool,
    /// The property must break in some run.
    pub must: bool,
    /// The file has to name the property and does not, so no violation of it is unexpected.
    pub unasked: bool,
    pub planted: bool,
    /// The file lets a known bug of the library break a promise.
    pub allows_bug: bool,
    /// Whether all seeds that the scenario declares were run.
    pub complete: bool,
}

impl PropertyResult {
    pub(crate) fn of(counts: VerdictCounts, wanted: PropertyExpectation) -> PropertyResult {
        if counts.panicked {
            return PropertyResult::CheckerPanicked;
        }
        if counts.inside && !wanted.planted && !wanted.allows_bug && !wanted.unasked {
            return PropertyResult::BrokeInsideClaims;
        }
        if counts.broken > 0 && !wanted.may && !wanted.unasked {
            return PropertyResult::Broke;
        }
        if counts.unclear > 0 {
            return PropertyResult::Unclear;
        }
        match counts.broken {
            0 if counts.runs > 0 && counts.not_offered == counts.runs => PropertyResult::NotOffered,
            0 if !wanted.must => PropertyResult::Held,
            0 if wanted.complete => PropertyResult::NeverBroke,
            0 => PropertyResult::Deferred,
            _ if wanted.planted => PropertyResult::Planted,
            _ => PropertyResult::Expected,
        }
    }
}

impl ConditionResult {
    /// Judges a condition that the scenario expects in at least one run. `lacking` means that it names a
    /// fault that does not apply to the lock; `complete` means that all declared seeds were run.
    pub(crate) const fn of(seen: bool, lacking: bool, complete: bool) -> ConditionResult {
        match (seen, lacking, complete) {
            (true, ..) => ConditionResult::Seen,
            (_, true, _) => ConditionResult::NotOffered,
            (.., true) => ConditionResult::NeverSeen,
            _ => ConditionResult::Deferred,
        }
    }
}

impl PropertyTally {
    pub(crate) fn counts(&self, runs: u64) -> VerdictCounts {
        let PropertyTally { broken, unclear, not_offered, .. } = *self;
        let inside = self.standings.iter().any(|standing| standing.standing == StandingKind::Inside);
        VerdictCounts { runs, broken, unclear, not_offered, inside, panicked: self.first_panic.is_some() }
    }
}

impl RunCounts {
    /// Judges the condition `word`, which the scenario expects in at least one run. `complete` means that all
    /// declared seeds were run.
    pub(crate) fn sight(&self, word: &str, complete: bool) -> ConditionResult {
        let kind = word.strip_prefix("fired:").unwrap_or_default();
        let lacking = self.faults.iter().any(|it| it.word == kind && it.not_offered > 0 && it.not_fired == 0);
        ConditionResult::of(self.seen(word) > 0, lacking, complete)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{FaultTally, StandingTally, ViolationExample};
    use fencepost_model::{
        Assumption, Evidence, Finding, Instant, Roster, Standing, UnclearReason, Violation,
    };
    use std::sync::Arc;

    const PROPERTY: &str = "exclusive-belief";

    fn held() -> PropertyTally {
        PropertyTally { property: PROPERTY, ..PropertyTally::default() }
    }

    fn broken(kinds: &[StandingKind]) -> PropertyTally {
        let evidence = Evidence::Misbehaviour { owner: None, finding: Finding::Spun };
        let violation = Violation { at: Instant(1), event: 1, evidence, standing: Standing::NotClaimed };
        let roster = Arc::new(Roster::default());
        let example = ViolationExample::new(3, violation, roster);
        let standing =
            |kind: &StandingKind| StandingTally { standing: kind.clone(), runs: 1, example: example.clone() };
        PropertyTally { broken: 1, first: Some(3), standings: kinds.iter().map(standing).collect(), ..held() }
    }

    fn outside() -> PropertyTally {
        broken(&[StandingKind::Outside(vec![Assumption::BoundedPause])])
    }

    fn inside_too() -> PropertyTally {
        broken(&[StandingKind::Inside, StandingKind::Outside(vec![Assumption::BoundedPause])])
    }

    fn opinion(listed_under: &str, tally: &PropertyTally, planted: bool, complete: bool) -> PropertyResult {
        let wanted = PropertyExpectation {
            may: listed_under != "always",
            must: listed_under == "broken",
            unasked: false,
            planted,
            allows_bug: false,
            complete,
        };
        PropertyResult::of(tally.counts(10), wanted)
    }

    #[test]
    fn a_break_is_as_expected_only_where_the_file_says_so() {
        assert_eq!(opinion("always", &held(), false, true), PropertyResult::Held);
        assert_eq!(opinion("always", &outside(), false, true), PropertyResult::Broke);
        assert_eq!(opinion("broken", &outside(), false, true), PropertyResult::Expected);
        assert_eq!(opinion("may-break", &outside(), false, true), PropertyResult::Expected);
        assert_eq!(opinion("may-break", &held(), false, true), PropertyResult::Held);
    }

    #[test]
    fn only_a_planted_defect_excuses_a_violation_inside_the_claims() {
        for listed_under in ["always", "broken", "may-break"] {
            assert_eq!(
                opinion(listed_under, &inside_too(), false, true),
                PropertyResult::BrokeInsideClaims,
                "{listed_under}"
            );
            assert_eq!(
                opinion(listed_under, &inside_too(), false, false),
                PropertyResult::BrokeInsideClaims,
                "{listed_under}"
            );
        }
        assert_eq!(opinion("broken", &inside_too(), true, true), PropertyResult::Planted);
        assert_eq!(
            opinion("always", &inside_too(), true, true),
            PropertyResult::Broke,
            "a defect is no excuse by itself"
        );
    }

    #[test]
    fn a_break_that_never_came_is_unexpected_over_all_seeds_and_deferred_over_fewer() {
        assert_eq!(opinion("broken", &held(), false, true), PropertyResult::NeverBroke);
        assert_eq!(opinion("broken", &held(), false, false), PropertyResult::Deferred);
        assert_eq!(PropertyResult::NeverBroke.status().exit(), Exit::Unexpected);
        assert_eq!(PropertyResult::Deferred.status().exit(), Exit::AsExpected);
    }

    #[test]
    fn unclear_and_not_offered_are_not_reported_as_held() {
        let unclear =
            PropertyTally { unclear: 1, first_unclear: Some((2, UnclearReason::NobodyAsked)), ..held() };
        assert_eq!(opinion("always", &unclear, false, true), PropertyResult::Unclear);
        assert_eq!(PropertyResult::Unclear.status().exit(), Exit::Unclear);
        let unclear = PropertyTally { unclear: 1, ..outside() };
        assert_eq!(opinion("always", &unclear, false, true), PropertyResult::Broke, "the worse result wins");
        let lacking = PropertyTally { not_offered: 10, ..held() };
        assert_eq!(opinion("always", &lacking, false, true), PropertyResult::NotOffered);
    }

    #[test]
    fn a_checker_panic_outranks_every_other_result() {
        let panicked = PropertyTally { first_panic: Some((2, "no idea".to_owned())), ..outside() };
        for listed_under in ["always", "broken"] {
            assert_eq!(
                opinion(listed_under, &panicked, false, true),
                PropertyResult::CheckerPanicked,
                "{listed_under}"
            );
        }
        assert_eq!(PropertyResult::CheckerPanicked.status().exit(), Exit::Internal);
    }

    #[test]
    fn a_sometimes_condition_is_seen_never_seen_deferred_or_not_offered() {
        let mut tally = RunCounts { seen: vec![("contention".to_owned(), 1)], ..RunCounts::default() };
        assert_eq!(tally.sight("contention", true), ConditionResult::Seen);
        assert_eq!(tally.sight("hand-over", true), ConditionResult::NeverSeen);
        assert_eq!(tally.sight("hand-over", false), ConditionResult::Deferred);
        assert_eq!(ConditionResult::NeverSeen.status().exit(), Exit::Unclear);
        tally.faults.push(FaultTally { word: "kill", fired: 0, not_fired: 0, not_offered: 5 });
        assert_eq!(tally.sight("fired:kill", true), ConditionResult::NotOffered);
        assert_eq!(tally.sight("fired:pause", true), ConditionResult::NeverSeen);
    }

    #[test]
    fn statuses_are_ordered_from_best_to_worst() {
        let all = [
            RowStatus::Ok,
            RowStatus::Deferred,
            RowStatus::Unclear,
            RowStatus::Unexpected,
            RowStatus::Crashed,
        ];
        assert!(all.is_sorted());
    }
}

//! The results of a search so far.

use super::FailingRun;
use super::SearchTarget;
use crate::ViolationSignature;
use crate::signature::severity_rank;
use fencepost_model::{Instant, Plan, Roster, Span, UnclearReason, Verdict, Violation};
use fencepost_sim::{BranchResult, RunResult};
use fencepost_sweep::{Crash, StandingKind};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The violations and statistics from a sequence of search runs. Those of later runs can be merged in.
#[derive(Clone, Debug, Default)]
pub struct SearchFindings {
    pub runs: u64,
    pub virtual_time: Span,
    /// Fingerprints of the distinct behaviours seen. Runs share one if they did the same things in the same
    /// order.
    pub behaviours: BTreeSet<u64>,
    /// The closest near miss: the shortest gap between two owners' beliefs that they hold a lock, with its
    /// plan.
    pub nearest: Option<(Span, Arc<Plan>)>,
    /// Violations in order of discovery, grouped by property and by which of the lock's assumptions were
    /// exceeded.
    pub breaks: Vec<FoundViolation>,
    /// The first run without a clear verdict on some property, and that property.
    pub unclear: Option<(&'static str, Arc<Plan>)>,
    /// The reason why that run had none.
    pub unclear_reason: Option<UnclearReason>,
    /// Runs in which fencepost itself panicked.
    pub crashes: u64,
    pub first_crash: Option<Crash>,
    /// The number of fault combinations that the search skipped, because an earlier run had reached the same
    /// state.
    pub merged: u64,
    /// The number of faults that were skipped because the claims forbid them.
    pub outside: u64,
}

/// Violations of one property in which the same assumptions of the lock were exceeded, if any.
#[derive(Clone, Debug)]
pub struct FoundViolation {
    pub property: &'static str,
    /// Whether the violations are inside the claims, and if not, which assumptions were exceeded.
    pub standing: StandingKind,
    /// The number of runs with such a violation.
    pub runs: u64,
    /// The 1-based number of the first run with this violation.
    pub run: u64,
    pub plan: Arc<Plan>,
    /// The violation as it occurred in the first run that showed it.
    pub violation: Violation,
    /// Maps the numeric ids in `violation` to the names of owners, processes and locks.
    pub roster: Arc<Roster>,
}

impl SearchFindings {
    pub fn count(&mut self, plan: &Arc<Plan>, ran: Result<RunResult, String>, target: &SearchTarget<'_>) {
        let result = match ran {
            Ok(result) => result,
            Err(message) => {
                self.crashes += 1;
                let seed = plan.case.seed;
                self.first_crash.get_or_insert(Crash { seed, message });
                return;
            }
        };
        self.count_behaviour(&BranchResult::of(&result), || plan.clone());
        for report in &result.judgement.properties {
            if let (Verdict::Unclear(reason), None) = (&report.verdict, &self.unclear) {
                self.unclear = Some((report.property, plan.clone()));
                self.unclear_reason = Some(reason.clone());
            }
            let violations = report.verdict.violations();
            if violations.is_empty() || !target.variant.offers(report.property) {
                continue;
            }
            for violation in violations {
                self.broke(report.property, violation, plan, &result.roster);
            }
        }
    }

    /// Adds a run to the statistics, ignoring its verdicts: its duration, its behaviour fingerprint, and its
    /// shortest gap between two holders. `plan` is called only if that gap is the shortest so far.
    pub fn count_behaviour(&mut self, result: &BranchResult, plan: impl FnOnce() -> Arc<Plan>) {
        self.runs += 1;
        self.virtual_time += result.ended_at.since(Instant::START);
        self.behaviours.insert(result.fingerprint);
        if let Some(gap) = result.smallest_gap
            && self.nearest.as_ref().is_none_or(|(nearest, _)| gap < *nearest)
        {
            self.nearest = Some((gap, plan()));
        }
    }

    fn broke(
        &mut self,
        property: &'static str,
        violation: &Violation,
        plan: &Arc<Plan>,
        roster: &Arc<Roster>,
    ) {
        let standing = StandingKind::of(&violation.standing);
        match self.breaks.iter_mut().find(|known| known.property == property && known.standing == standing) {
            Some(known) => known.runs += 1,
            None => self.breaks.push(FoundViolation {
                property,
                standing,
                runs: 1,
                run: self.runs,
                plan: plan.clone(),
                violation: violation.clone(),
                roster: roster.clone(),
            }),
        }
    }

    /// Whether some run hangs or ends the process. Further runs are pointless then.
    pub fn has_fatal_run(&self) -> bool {
        self.breaks.iter().any(FoundViolation::is_fatal)
    }

    /// Adds the findings of later runs. Returns the number of behaviours that are new.
    pub fn merge(&mut self, later: SearchFindings) -> u64 {
        let before = self.behaviours.len();
        self.behaviours.extend(later.behaviours);
        let new = (self.behaviours.len() - before) as u64;
        if let Some((gap, plan)) = later.nearest
            && self.nearest.as_ref().is_none_or(|(nearest, _)| gap < *nearest)
        {
            self.nearest = Some((gap, plan));
        }
        for found in later.breaks {
            let same = |known: &&mut FoundViolation| {
                (known.property, &known.standing) == (found.property, &found.standing)
            };
            match self.breaks.iter_mut().find(same) {
                Some(known) => known.runs += found.runs,
                None => self.breaks.push(FoundViolation { run: self.runs + found.run, ..found }),
            }
        }
        self.unclear = self.unclear.take().or(later.unclear);
        self.unclear_reason = self.unclear_reason.take().or(later.unclear_reason);
        self.first_crash = self.first_crash.take().or(later.first_crash);
        self.runs += later.runs;
        self.virtual_time += later.virtual_time;
        self.crashes += later.crashes;
        self.merged += later.merged;
        self.outside += later.outside;
        new
    }

    /// The violation to show first: unexpected before expected, then by severity.
    pub fn most_severe<'a>(&'a self, target: &SearchTarget<'_>) -> Option<&'a FoundViolation> {
        self.breaks.iter().min_by_key(|found| {
            let signature = ViolationSignature::of(found.property, &found.violation, &found.roster);
            (!found.is_unexpected(target), severity_rank(&signature), found.run)
        })
    }

    /// The violations that the scenario's `[expect]` does not allow. Unless the variant has a planted defect,
    /// a violation is always unexpected if the lock's assumptions held or the scenario has
    /// `within = "claims"`.
    pub fn unexpected<'a>(
        &'a self,
        target: &'a SearchTarget<'_>,
    ) -> impl Iterator<Item = &'a FoundViolation> + 'a {
        self.breaks.iter().filter(move |found| found.is_unexpected(target))
    }
}

impl FoundViolation {
    pub(crate) fn of(property: &'static str, run: FailingRun) -> FoundViolation {
        let FailingRun { plan, violation, roster } = run;
        let standing = StandingKind::of(&violation.standing);
        FoundViolation { property, standing, runs: 1, run: 1, plan, violation, roster }
    }

    /// Whether the run hangs or ends the process, so that nothing else is known about it.
    pub fn is_fatal(&self) -> bool {
        self.violation.ends_the_run()
    }

    pub fn is_unexpected(&self, target: &SearchTarget<'_>) -> bool {
        if target.scenario.expect.unasked_of(&target.variant).contains(&self.property) {
            return false;
        }
        let excused = target.variant.is_planted()
            || target.scenario.expect.allows_bug_of(&target.variant)
            || (self.standing != StandingKind::Inside && !target.scenario.within_claims);
        !excused || !target.scenario.expect.may_violate(&target.variant.name, self.property)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_model::{Evidence, LockId, Standing};
    use fencepost_sweep::testing::plan;

    /// Builds the findings of ten runs. The third run is the first with a violation, and the closest near
    /// miss is `gap` nanoseconds.
    fn findings(behaviours: &[u64], gap: u64) -> SearchFindings {
        let plan = Arc::new(plan(gap));
        let evidence = Evidence::NoHandOver { lock: LockId(0), since: Instant::START, bound: Span(1) };
        let found = FoundViolation {
            property: "progress",
            standing: StandingKind::Inside,
            runs: 2,
            run: 3,
            plan: plan.clone(),
            violation: Violation { at: Instant(gap), event: 0, evidence, standing: Standing::Inside },
            roster: Arc::default(),
        };
        SearchFindings {
            runs: 10,
            virtual_time: Span(5),
            behaviours: behaviours.iter().copied().collect(),
            nearest: Some((Span(gap), plan)),
            breaks: vec![found],
            crashes: 1,
            merged: 2,
            outside: 3,
            ..SearchFindings::default()
        }
    }

    #[test]
    fn later_findings_are_added_and_the_first_violation_stays() {
        let mut all = SearchFindings { breaks: Vec::new(), ..findings(&[1, 2], 7) };
        assert_eq!(all.merge(findings(&[2, 3, 4], 5)), 2, "two behaviours are new");
        assert_eq!(all.merge(findings(&[4], 6)), 0);
        assert_eq!((all.runs, all.virtual_time, all.crashes), (30, Span(15), 3));
        assert_eq!((all.merged, all.outside, all.behaviours.len()), (6, 9, 4));
        let (nearest, plan) = all.nearest.expect("all findings have a near miss");
        assert_eq!((nearest, plan.case.seed), (Span(5), 5));
        let [found] = all.breaks.as_slice() else { panic!("all violations are of the same kind") };
        assert_eq!((found.run, found.runs, found.violation.at), (13, 4, Instant(5)), "the 13th run of all");
    }
}

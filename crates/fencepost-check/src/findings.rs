//! Collects the violations that the properties find in a run.

use crate::{LockState, assumptions};
use fencepost_model::property_name::PROPERTIES;
use fencepost_model::{
    Evidence, Instant, PropertyReport, Standing, TenureId, UnclearReason, Verdict, Violation,
};

/// The maximum number of violations kept per property. Only violations that a broken assumption excuses are
/// dropped beyond this limit.
const MAX_VIOLATIONS: usize = 8;

/// Collects the violations that the property checkers report during a run. Each is attributed to the checker
/// that is running at the time.
///
/// Only a property's first violation is kept for each site (resource or provider) and set of broken
/// assumptions, so that excused violations cannot crowd out one that is the lock's fault.
#[derive(Debug)]
pub struct Findings {
    /// Each property's verdict so far. Violations are collected separately, and replace it at the end of the
    /// run.
    reports: Vec<PropertyReport>,
    /// The index in `reports` of the property whose checker is running now.
    pub(crate) current: usize,
    violations: Vec<Entry>,
}

#[derive(Debug)]
struct Entry {
    property: usize,
    /// A bit for each assumption that was broken.
    broken: u32,
    violation: Violation,
}

impl Findings {
    /// The value of `current` while no property is being called.
    pub(crate) const NO_PROPERTY: usize = usize::MAX;

    pub(crate) fn new() -> Findings {
        Findings {
            reports: Vec::with_capacity(PROPERTIES.len()),
            current: Findings::NO_PROPERTY,
            violations: Vec::new(),
        }
    }

    #[inline]
    pub(crate) fn register(&mut self, property: &'static str, is_offered: bool) {
        let verdict = if is_offered { Verdict::Holds } else { Verdict::NotOffered };
        self.reports.push(PropertyReport { property, verdict });
    }

    /// Reports a violation at the last event of `state`. `tenures` lists the tenures involved; only faults
    /// that affected them can excuse the violation.
    pub fn violated(&mut self, state: &LockState, evidence: Evidence, tenures: &[TenureId]) {
        let name = evidence.name_in_real_system();
        if self.is_settled() && name.is_none() {
            return;
        }
        let property = self.reports[self.current].property;
        let verdict = assumptions::check_claims(state, property, &evidence, tenures);
        let broken = verdict.broken();
        let is_similar = |found: &Entry| {
            let known = &found.violation.evidence;
            found.broken == broken && known.site() == evidence.site() && known.name_in_real_system() == name
        };
        if self.of_current().any(is_similar) || (broken != 0 && self.of_current().count() >= MAX_VIOLATIONS) {
            return;
        }
        let violation =
            Violation { at: state.now(), event: state.event(), evidence, standing: verdict.resolve(state) };
        self.violations.push(Entry { property: self.current, broken, violation });
    }

    /// Makes the verdict unclear, unless a violation is found. Only the first reason is kept.
    pub fn unclear(&mut self, why: UnclearReason) {
        if let verdict @ Verdict::Holds = &mut self.reports[self.current].verdict {
            *verdict = Verdict::Unclear(why);
        }
    }

    /// Sets the end time of each reported mutual-exclusion violation that involves this tenure and is still
    /// ongoing.
    pub fn overlap_ended(&mut self, tenure: TenureId, at: Instant) {
        for Entry { violation, .. } in self.violations.iter_mut().filter(|it| it.property == self.current) {
            if let Evidence::Overlap { first, second, until: until @ None, .. } = &mut violation.evidence
                && (*first == tenure || *second == tenure)
            {
                *until = Some(at);
            }
        }
    }

    /// Whether further violations can be ignored: one is already recorded, and the lock does not claim the
    /// property.
    fn is_settled(&self) -> bool {
        self.of_current().next().is_some_and(|found| found.violation.standing == Standing::NotClaimed)
    }

    fn of_current(&self) -> impl Iterator<Item = &Entry> {
        self.violations.iter().filter(|found| found.property == self.current)
    }

    /// Replaces everything that the current property has found with this verdict.
    pub(crate) fn overrule(&mut self, verdict: Verdict) {
        self.violations.retain(|found| found.property != self.current);
        self.reports[self.current].verdict = verdict;
    }

    /// Marks the properties that can no longer be judged as not offered, unless they are violated already. Returns a
    /// bit for each.
    pub(crate) fn give_up_unobserved(&mut self, rules: &crate::Rules) -> u64 {
        let mut given_up = 0;
        for (index, report) in
            self.reports.iter_mut().enumerate().filter(|(_, it)| !rules.observes(it.property))
        {
            report.verdict = Verdict::NotOffered;
            given_up |= 1 << index;
        }
        given_up
    }

    pub(crate) fn all_hold(&self) -> bool {
        self.violations.is_empty()
            && self.reports.iter().all(|it| matches!(it.verdict, Verdict::Holds | Verdict::NotOffered))
    }

    pub(crate) fn into_reports(mut self) -> Vec<PropertyReport> {
        self.violations.sort_by_key(|found| found.violation.standing != Standing::Inside);
        for Entry { property, violation, .. } in self.violations {
            match &mut self.reports[property].verdict {
                Verdict::Violated(earlier) => earlier.push(violation),
                verdict => *verdict = Verdict::Violated(vec![violation]),
            }
        }
        self.reports
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Rules;
    use fencepost_model::{Claim, Finding, Roster, property_name::WELL_BEHAVED};

    /// A violation that is the lock's fault is still reported after eight excused ones have filled the list.
    #[test]
    fn a_violation_inside_the_claims_is_never_crowded_out() {
        let claims = vec![Claim { property: WELL_BEHAVED, alternatives: vec![vec![]] }];
        let state = LockState::new(Roster::default().into(), Rules { claims, ..Rules::default() }.into());
        let evidence = || Evidence::Misbehaviour { owner: None, finding: Finding::Spun };
        let excused = |broken: u32| {
            let standing = Standing::Outside(Vec::new());
            let violation = Violation { at: Instant::START, event: 0, evidence: evidence(), standing };
            Entry { property: 0, broken, violation }
        };
        let mut findings = Findings::new();
        findings.register(WELL_BEHAVED, true);
        findings.current = 0;
        findings.violations = (1..=MAX_VIOLATIONS as u32).map(excused).collect();
        findings.violated(&state, evidence(), &[]);
        let reports = findings.into_reports();
        let violations = reports[0].verdict.violations();
        assert_eq!((violations.len(), &violations[0].standing), (MAX_VIOLATIONS + 1, &Standing::Inside));
    }
}

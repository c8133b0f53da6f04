//! Collects the violations that one property finds in a run.

use crate::{LockState, assumptions};
use fencepost_model::{Evidence, Instant, Standing, TenureId, UnclearReason, Verdict, Violation};

/// The maximum number of violations kept per property. Only violations that a broken assumption excuses are
/// dropped beyond this limit.
const KEPT: usize = 8;

/// The violations that one property has found. Only the first is kept for each location and set of broken
/// assumptions, so that excused violations cannot crowd out one that is the lock's fault.
#[derive(Debug)]
pub struct Findings {
    property: &'static str,
    violations: Vec<(u32, Violation)>,
    unclear: Option<UnclearReason>,
}

impl Findings {
    pub(crate) const fn new(property: &'static str) -> Findings {
        Findings { property, violations: Vec::new(), unclear: None }
    }

    /// Reports a violation at the last event of `state`. Only what happened to `tenures`, which are
    /// those in the evidence, can excuse it.
    pub fn violated(&mut self, state: &LockState, evidence: Evidence, tenures: &[TenureId]) {
        if self.is_settled() {
            return;
        }
        let verdict = assumptions::check_claims(state, self.property, evidence.site(), tenures);
        let broken = verdict.broken();
        let is_like =
            |(kept, found): &(u32, Violation)| *kept == broken && found.evidence.site() == evidence.site();
        if self.violations.iter().any(is_like) {
            return;
        }
        let room = self.violations.len() < KEPT;
        if !room && broken != 0 {
            return;
        }
        let violation =
            Violation { at: state.now(), event: state.event(), evidence, standing: verdict.resolve(state) };
        self.violations.push((broken, violation));
    }

    /// Makes the verdict unclear, unless a violation is found. Only the first reason is kept.
    pub fn unclear(&mut self, why: UnclearReason) {
        self.unclear.get_or_insert(why);
    }

    /// Sets the end time of each reported mutual-exclusion violation that involves this tenure and is still
    /// ongoing.
    pub fn overlap_ended(&mut self, tenure: TenureId, at: Instant) {
        for (_, violation) in &mut self.violations {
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
        self.violations.first().is_some_and(|(_, violation)| violation.standing == Standing::NotClaimed)
    }

    pub(crate) fn into_verdict(mut self) -> Verdict {
        self.violations.sort_by_key(|(_, violation)| violation.standing != Standing::Inside);
        if !self.violations.is_empty() {
            return Verdict::Violated(self.violations.into_iter().map(|(_, violation)| violation).collect());
        }
        self.unclear.map_or(Verdict::Holds, Verdict::Unclear)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Rules;
    use fencepost_model::{Cast, Claim, Finding, property_name::WELL_BEHAVED};

    /// A violation that is the lock's fault is still reported after eight excused ones have filled the list.
    #[test]
    fn a_violation_inside_the_claims_is_never_crowded_out() {
        let claims = vec![Claim { property: WELL_BEHAVED, alternatives: vec![vec![]] }];
        let state = LockState::new(Cast::default().into(), Rules { claims, ..Rules::default() }.into());
        let evidence = || Evidence::Misbehaviour { owner: None, finding: Finding::Spun };
        let excused = |broken: u32| {
            let standing = Standing::Outside(Vec::new());
            (broken, Violation { at: Instant::START, event: 0, evidence: evidence(), standing })
        };
        let mut findings = Findings::new(WELL_BEHAVED);
        findings.violations = (1..=KEPT as u32).map(excused).collect();
        findings.violated(&state, evidence(), &[]);
        let Verdict::Violated(violations) = findings.into_verdict() else { panic!("there were nine") };
        assert_eq!((violations.len(), &violations[0].standing), (KEPT + 1, &Standing::Inside));
    }
}

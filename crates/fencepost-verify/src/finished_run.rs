//! Sorts the verdicts of one run into broken promises, limits of the lock, and open questions.

use crate::coverage::Excess;
use crate::situation::fired;
use crate::subject::Subject;
use crate::tally::{Example, Tally};
use crate::world::World;
use fencepost_explore::ViolationSignature;
use fencepost_model::property_name::EXCLUSIVE_BELIEF;
use fencepost_model::{
    Claim, EndOfRun, Evidence, Finding, Instant, Plan, Standing, UnclearReason, Verdict, Violation,
};
use fencepost_sim::RunResult;
use std::collections::BTreeSet;
use std::sync::Arc;

pub(crate) struct FinishedRun<'a> {
    pub subject: &'a Subject,
    pub world: &'a World,
    /// The lock's claims for the workload of this world.
    pub claims: &'a [Claim],
    pub plan: &'a Arc<Plan>,
    pub result: &'a RunResult,
    /// Whether the run used up its steps because the world was too long.
    pub is_cut_short: bool,
}

impl FinishedRun<'_> {
    /// Fails if a checker has panicked.
    pub fn add_to(&self, tally: &mut Tally) -> Result<(), String> {
        self.fault_kinds().into_iter().for_each(|kind| *tally.coverage.faults.entry(kind).or_default() += 1);
        tally.coverage.strikes += fired(self.plan, self.result).count() as u64;
        let is_judged =
            self.result.judgement.of(EXCLUSIVE_BELIEF).is_some_and(|it| !matches!(it, Verdict::Unclear(_)));
        if self.subject.tolerates.is_some() && is_judged && self.world.is_tame(self.result) {
            tally.coverage.survived.extend(self.fault_kinds());
        }
        tally.coverage.runs += 1;
        tally.coverage.cut_short += u64::from(self.is_cut_short);
        tally.coverage.simulated_millis += self.result.ended_at.since(Instant::START).as_millis();
        tally.steps += if self.subject.is_real() { 0 } else { self.result.steps };
        self.result
            .judgement
            .properties
            .iter()
            .try_for_each(|it| self.add_verdict(it.property, &it.verdict, tally))
    }

    fn add_verdict(
        &self,
        property: &'static str,
        verdict: &Verdict,
        tally: &mut Tally,
    ) -> Result<(), String> {
        match verdict {
            Verdict::NotOffered => {}
            Verdict::Unclear(UnclearReason::CheckerPanicked(message)) => {
                return Err(format!("{}: {message}", self.plan.case));
            }
            Verdict::Unclear(UnclearReason::TailCutShort)
                if self.result.end == EndOfRun::OutOfBudget || !self.is_promised(property) => {}
            // Ignore a run in which clients did not compete. Other runs have to reach its situations.
            Verdict::Unclear(UnclearReason::NoContention | UnclearReason::NoHandOver) => {}
            Verdict::Unclear(reason) => {
                tally.is_final |= self.result.events == 0 || matches!(reason, UnclearReason::NotSimulated(_));
                tally.unjudged.get_or_insert_with(|| (self.plan.case.to_string(), reason.clone()));
            }
            Verdict::Holds | Verdict::Violated(_) => {
                if !tally.coverage.promises.contains(property) && self.is_promised(property) {
                    tally.coverage.promises.insert(property.to_owned());
                }
                let counted = verdict.violations().iter().filter(|it| !(self.is_cut_short && is_flood(it)));
                counted.for_each(|violation| self.add_violation(property, violation, tally));
            }
        }
        Ok(())
    }

    fn add_violation(&self, property: &'static str, violation: &Violation, tally: &mut Tally) {
        let FinishedRun { subject, world, plan, result, .. } = *self;
        let is_plain_work = plan.workload.use_case().is_none() && plan.workload.obeys_deadline;
        if subject.is_to_blame(property, &violation.standing, world.is_tame(result)) {
            let signature = ViolationSignature::of(property, violation, &result.roster);
            tally.add_example(Example {
                world: world.number,
                plan: plan.clone(),
                signature,
                result: result.clone(),
            });
            tally.is_final |= is_runaway(violation);
        } else if let Standing::Outside(all) = &violation.standing {
            for smallest in all.iter().cloned() {
                tally.coverage.add_excess(Excess { properties: [property.to_owned()].into(), smallest });
            }
        } else if is_plain_work || subject.features.permits.is_some() {
            tally.coverage.add_unpromised(property.to_owned(), self.fault_kinds());
        }
    }

    fn is_promised(&self, property: &str) -> bool {
        self.claims.iter().any(|it| it.property == property)
            || self.world.is_tame(self.result) && self.subject.usually_promises(property)
    }

    fn fault_kinds(&self) -> BTreeSet<String> {
        fired(self.plan, self.result).map(|fault| fault.word().to_owned()).collect()
    }
}

fn is_flood(violation: &Violation) -> bool {
    matches!(violation.evidence, Evidence::Misbehaviour { finding: Finding::Flooded(_), .. })
}

/// Whether the lock's code uses up real time in a way that steps do not measure or bound.
fn is_runaway(violation: &Violation) -> bool {
    violation.ends_the_run()
        || is_flood(violation)
        || matches!(violation.evidence, Evidence::Misbehaviour { finding: Finding::Spun, .. })
}

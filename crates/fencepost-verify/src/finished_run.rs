//! Sorts the verdicts of one run into broken promises, limits of the lock, and open questions.

use crate::cause::{is_flood, is_liveness};
use crate::coverage::Excess;
use crate::finding_name::{finding_name, is_covered, slows_all_runs};
use crate::limit_cause::LimitCause;
use crate::situation::{fired, with_fired_faults};
use crate::subject::Subject;
use crate::tally::{Example, Tally};
use crate::world::{World, WorldKind};
use fencepost_explore::ViolationSignature;
use fencepost_model::property_name::{EXCLUSIVE_BELIEF, WELL_BEHAVED};
use fencepost_model::{
    Alternative, Claim, EndOfRun, Evidence, Finding, Instant, Plan, PropertyReport, Standing, UnclearReason,
    Verdict, Violation,
};
use fencepost_scenario::ClaimLimits;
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
    /// Returns whether the run could have broken a promise. Fails if a checker has panicked.
    pub fn add_to(&self, tally: &mut Tally) -> Result<bool, String> {
        self.fault_kinds().into_iter().for_each(|kind| *tally.coverage.faults.entry(kind).or_default() += 1);
        tally.coverage.strikes += fired(self.plan, self.result).count() as u64;
        let is_judged =
            self.result.judgement.of(EXCLUSIVE_BELIEF).is_some_and(|it| !matches!(it, Verdict::Unclear(_)));
        if self.subject.tolerates.is_some() && is_judged && self.world.is_tame(self.result) {
            tally.coverage.survived.extend(self.fault_kinds());
        }
        tally.coverage.runs += 1;
        tally
            .coverage
            .reported
            .extend(self.result.judgement.reported.iter().filter(|_| self.subject.is_service()));
        let has_failed =
            |it: &PropertyReport| matches!(it.verdict, Verdict::Unclear(UnclearReason::ProgramFailed(_)));
        let is_abandoned = self.result.events > 0 && self.result.judgement.properties.iter().any(has_failed);
        tally.coverage.cut_short += u64::from(self.is_cut_short || is_abandoned);
        tally.coverage.simulated_millis += self.result.ended_at.since(Instant::START).as_millis();
        tally.steps += if self.subject.is_real() { 0 } else { self.result.steps };
        self.reports().try_for_each(|it| self.add_verdict(it.property, &it.verdict, tally))?;
        let (at_stake, inside) = (self.promises_at_stake(), &mut tally.coverage.inside);
        // These promises count in any run, so they say nothing about this one.
        let could_blame =
            at_stake.iter().any(|promise| *promise != WELL_BEHAVED && !self.subject.always_promises(promise));
        at_stake.into_iter().for_each(|promise| *inside.promises.entry(promise.to_owned()).or_default() += 1);
        if could_blame {
            inside.runs += 1;
            inside.faults.extend(self.fault_kinds());
        }
        Ok(could_blame)
    }

    /// The verdicts that count in this world.
    fn reports(&self) -> impl Iterator<Item = &PropertyReport> {
        let all = self.result.judgement.properties.iter();
        all.filter(|it| self.world.kind != WorldKind::BareMajority || !is_liveness(it.property))
    }

    /// The promises that were judged, whose assumptions the faults have kept, and of which no violation was excused.
    fn promises_at_stake(&self) -> Vec<&'static str> {
        let FinishedRun { subject, world, plan, result, claims, .. } = *self;
        let (struck, is_tame) = (with_fired_faults(plan, result), world.is_tame(result));
        let mut known: Vec<(&Alternative, bool)> = Vec::new();
        for assumed in claims.iter().flat_map(|claim| &claim.alternatives) {
            if known.iter().all(|(other, _)| *other != assumed) {
                let is_kept = assumed.is_empty()
                    || ClaimLimits::of_alternative(&subject.variant, assumed).contain(&struck);
                known.push((assumed, is_kept));
            }
        }
        let is_at_stake = |report: &&PropertyReport| match &report.verdict {
            Verdict::Violated(all) => {
                all.iter().any(|it| subject.is_to_blame(report.property, &it.standing, is_tame))
            }
            Verdict::Holds => match claims.iter().find(|claim| claim.property == report.property) {
                Some(claim) => claim.alternatives.iter().any(|assumed| known.contains(&(assumed, true))),
                None => {
                    subject.always_promises(report.property)
                        || is_tame && subject.usually_promises(report.property)
                }
            },
            _ => false,
        };
        self.reports().filter(is_at_stake).map(|report| report.property).collect()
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
            // The failure is a finding of its own.
            Verdict::Unclear(UnclearReason::ProgramFailed(failure))
                if self.result.events > 0 && !failure.name.is_empty() => {}
            // With another seed, a client may not send the message that a routine waits for.
            Verdict::Unclear(UnclearReason::NotPossible(_))
                if self.world.kind == WorldKind::Routine
                    && fired(self.plan, self.result).count() < self.plan.faults.len() => {}
            Verdict::Unclear(reason) => {
                tally.is_final |= self.result.events == 0 || matches!(reason, UnclearReason::NotSimulated(_));
                tally.unjudged.get_or_insert_with(|| (self.plan.case.to_string(), reason.clone()));
            }
            Verdict::Holds | Verdict::Violated(_) => {
                if !tally.coverage.promises.contains(property) && self.is_promised(property) {
                    tally.coverage.promises.insert(property.to_owned());
                }
                verdict
                    .violations()
                    .iter()
                    .for_each(|violation| self.add_violation(property, violation, tally));
            }
        }
        Ok(())
    }

    fn add_violation(&self, property: &'static str, violation: &Violation, tally: &mut Tally) {
        let FinishedRun { subject, world, plan, result, .. } = *self;
        let is_plain_work = plan.workload.use_case().is_none() && plan.workload.obeys_deadline;
        let name = finding_name(subject, property, violation, plan, result);
        let example = || Example {
            name: name.clone(),
            world: world.number,
            plan: plan.clone(),
            signature: ViolationSignature::of(property, violation, &result.roster),
            result: result.clone(),
        };
        let is_to_blame = subject.is_to_blame(property, &violation.standing, world.is_tame(result));
        if is_to_blame && let Some(known) = subject.accepted.keys().find(|known| is_covered(&name, known)) {
            *tally.coverage.accepted.entry(known.clone()).or_default() += 1;
        } else if is_to_blame {
            tally.add_example(example());
            tally.is_final |= is_runaway(violation) || slows_all_runs(violation, plan, result);
            return;
        }
        // A use case, such as a migration, can also be harmed in ways that no lock prevents. Those count only for a job
        // that has named it.
        let is_about_lock = plan.workload.use_case().is_none() || subject.features.permits.is_some();
        let is_about_lock = is_about_lock || subject.job.workload.is_some();
        if is_about_lock || violation.standing != Standing::NotClaimed {
            for (cause, rank) in LimitCause::ranked(property, violation, plan, result) {
                tally.add_limit(cause, rank, example);
            }
        }
        if let Standing::Outside(all) = &violation.standing {
            for smallest in all.iter().cloned() {
                tally.coverage.add_excess(Excess { properties: [property.to_owned()].into(), smallest });
            }
        } else if is_plain_work || subject.features.permits.is_some() {
            tally.coverage.add_unpromised(property.to_owned(), self.fault_kinds());
        }
    }

    fn is_promised(&self, property: &str) -> bool {
        self.claims.iter().any(|it| it.property == property)
            || self.subject.always_promises(property)
            || self.world.is_tame(self.result) && self.subject.usually_promises(property)
    }

    fn fault_kinds(&self) -> BTreeSet<String> {
        fired(self.plan, self.result).map(|fault| fault.word().to_owned()).collect()
    }
}

/// Whether the lock's code uses up real time in a way that steps do not measure or bound.
fn is_runaway(violation: &Violation) -> bool {
    violation.ends_the_run()
        || is_flood(violation)
        || matches!(violation.evidence, Evidence::Misbehaviour { finding: Finding::Spun, .. })
}

//! Turns the violations that are no bugs into limits, each with one run that shows it.

use crate::limit_cause::LimitCause;
use crate::situation::with_fired_faults;
use crate::tally::{Example, Tally};
use crate::verifier::Verifier;
use fencepost_explore::{ScenarioDraft, harm_rank};
use fencepost_model::{Assumption, Exceeded, Plan, Quantity, Standing, StopFlag};
use fencepost_scenario::parse;
use fencepost_sim::RunResult;
use fencepost_sweep::{Replayed, RowStatus};

/// The steps that may go into removing needless faults from one example.
const STEPS: u64 = 100_000;

/// A harm that a sound lock does not prevent. All its fields describe the same run.
pub struct Limit {
    pub property: &'static str,
    /// `None` if the lock does not promise the property.
    pub exceeded: Option<Exceeded>,
    pub plan: Plan,
    /// The run as a scenario file; `None` if no such file was seen to show the harm.
    pub text: Option<String>,
    /// The recorded run; `None` unless this is the worst limit of a model.
    pub story: Option<Replayed>,
}

impl Verifier<'_> {
    /// A broken lock has no limits, because its bug distorts them. After `stop`, runs keep all their faults.
    pub fn limits(&self, tally: &Tally, stop: &StopFlag) -> Vec<Limit> {
        let examples = tally.limits.iter().filter(|_| tally.examples.is_empty());
        let mut all = Vec::from_iter(
            examples.map(|(cause, (_, example))| self.limit(*cause, example, tally.steps, stop)),
        );
        if tally.examples.is_empty() && !tally.is_final && !stop.is_raised() {
            all.extend(self.hung_holder());
        }
        // Only a short run has a scenario file.
        let worst = all.iter_mut().filter(|it| it.text.is_some()).min_by_key(|it| harm_rank(it.property));
        if let Some(Limit { plan, story, .. }) = worst.filter(|_| !stop.is_raised()) {
            *story = self.recorded(plan);
        }
        all
    }

    fn recorded(&self, plan: &Plan) -> Option<Replayed> {
        let result = self.run(plan, true).ok()?;
        Some(Replayed {
            called: self.subject.variant.name.clone(),
            plan: plan.clone(),
            scenario: None,
            second: Some(result.digest),
            result,
            status: RowStatus::Ok,
            fault_roles: Vec::new(),
        })
    }

    fn limit(&self, cause: LimitCause, example: &Example, searched: u64, stop: &StopFlag) -> Limit {
        let Example { plan, signature, result, .. } = example;
        let shows = |plan: &Plan| {
            let can_run = !stop.is_raised() && !self.subject.is_real() && result.steps <= STEPS;
            let run = can_run.then(|| self.run(plan, false))?.ok();
            run.filter(|run| signature.violation(run).is_some())
        };
        let (mut small, mut run) = ((**plan).clone(), result.clone());
        let attempts = (STEPS.min(searched / 50) / result.steps.max(1)) as usize;
        for fault in with_fired_faults(plan, result).faults.iter().rev().take(attempts) {
            let mut fewer = with_fired_faults(&small, &run);
            fewer.faults.retain(|other| other.name != fault.name);
            if let Some(again) = shows(&fewer) {
                (small, run) = (fewer, again);
            }
        }
        let struck = with_fired_faults(&small, &run);
        let written = self.written(example.world, &struck, &run);
        let (text, run) = match written.and_then(|(text, plan)| Some((text, shows(&plan)?))) {
            Some((text, again)) => {
                small = struck;
                (Some(text), again)
            }
            None => (None, run),
        };
        let exceeded = match signature.violation(&run).map(|violation| &violation.standing) {
            Some(Standing::Outside(all)) => {
                all.iter().find(|it| LimitCause::Exceeded(it.assumption) == cause).cloned()
            }
            _ if cause == LimitCause::Exceeded(Assumption::NoLossOrDuplicate) => Some(Exceeded {
                assumption: Assumption::NoLossOrDuplicate,
                measured: Quantity::Times(1),
                limit: Quantity::Times(0),
                by: "the holder".to_owned(),
            }),
            _ => None,
        };
        Limit { property: signature.property, exceeded, plan: small, text, story: None }
    }

    /// A scenario file that expects the violations of this run, and its plan.
    fn written(&self, world: u64, plan: &Plan, run: &RunResult) -> Option<(String, Plan)> {
        let (mut scenario, name) = (self.alone(world).ok()?, &self.subject.variant.name);
        scenario.title = format!("A limit of {name}");
        let broken =
            run.judgement.properties.iter().filter(|it| it.verdict.is_violated()).map(|it| it.property);
        let text = ScenarioDraft::written(self.catalogue, &scenario, plan, &Vec::from_iter(broken))?;
        let plan = parse(&scenario.id, name, &text, &self.vocabulary).ok()?.plan(name, 0);
        Some((text, plan))
    }
}

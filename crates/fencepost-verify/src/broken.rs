//! Turns the failing runs of a search into small scenarios, one for each distinct broken promise.

use crate::cause::{FaultFamily, FindingCause, is_liveness, symptom_in};
use crate::finding_name::finding_name;
use crate::tally::{Example, Tally};
use crate::verifier::Verifier;
use crate::world::WorldKind;
use fencepost_explore::{ScenarioDraft, ShrinkGoal, Shrunk, ViolationSignature, harm_rank, shrink_only};

use fencepost_model::{Budget, Evidence, Plan, Span, StopFlag, Verdict, Violation};
use fencepost_scenario::parse;
use fencepost_sim::{INTERRUPTED, RunResult};

use fencepost_sweep::{FaultRole, ReplayError, Replayed, RowStatus, StandingKind, record_if_short};

/// A longer run is kept as it is, because the steps for shrinking would last for one attempt.
const MAX_SHRUNK_STEPS: u64 = 1_000_000;
/// The number of runs that are shrunk for further causes of promises that are known to be broken.
const MAX_FURTHER: usize = 3;
/// Shrinking makes no overlap of two holders shorter than this, because it would look like noise.
const VISIBLE_OVERLAP: Span = Span::from_millis(10);
/// The same for a real system, in millionths of its lease.
const VISIBLE_SHARE: u64 = 100_000;
/// The runs in which all findings about a real system are shrunk, and the least for each.
const REAL_ATTEMPTS: u64 = 24;
const LEAST_REAL_ATTEMPTS: u64 = 6;

/// A broken promise, with the smallest run that shows it.
pub struct BrokenPromise {
    pub property: &'static str,
    pub violation: Violation,
    pub cause: FindingCause,
    /// The other promises that the same run breaks.
    pub also: Vec<&'static str>,
    pub run: Replayed,
    /// `None` if the run cannot be made smaller, as when it hangs.
    pub shrunk: Option<Shrunk>,
    /// The run as a scenario file; `None` if that format cannot express it.
    pub text: Option<String>,
}

impl BrokenPromise {
    /// Whether its run has the symptom of this example.
    fn shows(&self, Example { signature, result, .. }: &Example) -> bool {
        let (run, property) = (&self.run.result, signature.property);
        let mut all = run.judgement.of(property).into_iter().flat_map(Verdict::violations);
        all.any(|it| {
            symptom_in(run, &ViolationSignature::of(property, it, &run.roster))
                == symptom_in(result, signature)
        })
    }
}

impl Verifier<'_> {
    /// Shrinks the worst broken promise first, and leaves out those that an earlier small run breaks too. Further causes
    /// follow. After `stop`, runs keep their size. Fails if fencepost itself does.
    pub fn broken_promises(&self, tally: &Tally, stop: &StopFlag) -> Result<Vec<BrokenPromise>, String> {
        let mut examples = Vec::from_iter(tally.examples.values().flat_map(|by_cause| by_cause.values()));
        // A lock is often stuck because something else broke first.
        let rank = |property| (harm_rank(property), is_liveness(property), property);
        examples.sort_by_key(|it| (rank(it.signature.property), it.result.steps));
        if self.subject.is_real() {
            let attempts = (REAL_ATTEMPTS / examples.len().max(1) as u64).max(LEAST_REAL_ATTEMPTS);
            return examples
                .into_iter()
                .filter_map(|it| self.shrink(it, attempts, stop).transpose())
                .collect();
        }
        let (mut all, mut further): (Vec<BrokenPromise>, _) = (Vec::new(), Vec::new());
        for example in examples {
            let property = example.signature.property;
            match all.iter().any(|known| known.property == property || known.also.contains(&property)) {
                true => further.push(example),
                false => all.extend(self.shrink(example, u64::MAX, stop)?),
            }
        }
        further.sort_by_key(|example| all.iter().any(|known| known.shows(example)));
        let mut shrunk = 0;
        for example in further {
            let known = Vec::from_iter(
                all.iter().filter(|known| known.shows(example)).map(|known| known.cause.clone()),
            );
            if shrunk < MAX_FURTHER
                && !stop.is_raised()
                && let Some(other) = self.apart_from(&known, example)
            {
                shrunk += 1;
                all.extend(
                    self.shrink(&other, u64::MAX, stop)?
                        .filter(|new| known.iter().all(|it| !it.has_faults_like(&new.cause))),
                );
            }
        }
        Ok(all)
    }

    /// The example without the faults that the `known` causes of its symptom need; `None` unless it then still fails.
    fn apart_from(&self, known: &[FindingCause], example: &Example) -> Option<Example> {
        if known.is_empty() {
            return Some(example.clone());
        } else if example.result.steps > MAX_SHRUNK_STEPS / 10 {
            return None;
        }
        let failing =
            |plan: &Plan| self.run(plan, false).ok().filter(|run| example.signature.violation(run).is_some());
        let mut plan = (*example.plan).clone();
        plan.faults.retain(|fault| known.iter().all(|it| !it.faults.contains(&FaultFamily::of(&fault.what))));
        if known.iter().any(|it| it.faults.is_empty())
            && failing(&Plan { faults: Vec::new(), ..plan.clone() }).is_some()
        {
            return None;
        }
        Some(Example { result: failing(&plan)?, plan: plan.into(), ..example.clone() })
    }

    /// Returns a test of whether a smaller run still has an overlap that is worth showing.
    fn keeps_harm_visible(&self, Example { signature, result, .. }: &Example) -> impl Fn(&RunResult) -> bool {
        let lease = self.subject.lease().filter(|_| self.subject.is_real()).unwrap_or_default();
        let visible = VISIBLE_OVERLAP.max(lease.millionths(VISIBLE_SHARE));
        let overlap = move |run: &RunResult| match signature.violation(run).map(|it| &it.evidence) {
            Some(Evidence::Overlap { from, until: Some(until), .. }) => until.since(*from).min(visible),
            _ => visible,
        };
        move |run| overlap(run) >= overlap(result)
    }

    /// `None` if the violation does not occur again.
    fn shrink(
        &self,
        example: &Example,
        attempts: u64,
        stop: &StopFlag,
    ) -> Result<Option<BrokenPromise>, String> {
        let is_usual = example.signature.standing == StandingKind::NotClaimed;
        let is_stated = is_usual || self.subject.variant.is_planted();
        let example = &if is_stated { example.clone().with_promise() } else { example.clone() };
        let (Example { plan, signature, .. }, name) = (example, &self.subject.variant.name);
        let (world, mut scenario, property) =
            (self.world(example.world)?, self.alone(example.world)?, signature.property);
        // The small budget of a world stays only with a run that has used it up.
        let budget = if example.result.steps > plan.budget.steps { plan.budget } else { Budget::default() };
        let plan = &Plan { budget, ..(**plan).clone() };
        // A mended lock may still break anything outside its claims, because the world is harsh.
        scenario.expect.may_break.insert(name.clone(), self.catalogue.properties());
        scenario.expect.promised.extend(is_stated.then_some(property));
        scenario.follows.clone_from(&self.subject.origin);
        let is_visible = self.keeps_harm_visible(example);
        let still_tells = |plan: &Plan, run: &RunResult| {
            let is_same = |it: &Violation| {
                self.subject.is_to_blame(property, &it.standing, world.is_tame(run))
                    && finding_name(self.subject, property, it, plan, run) == example.name
            };
            let is_still_tame = !is_usual || world.is_tame(run) == world.is_tame(&example.result);
            signature.violation(run).is_some_and(is_same) && is_visible(run) && is_still_tame
        };
        let is_out_of_time = self.subject.is_real() && stop.is_raised();
        let shrunk = match (example.result.steps <= MAX_SHRUNK_STEPS && !is_out_of_time).then(|| {
            let goal = ShrinkGoal { kept: signature, run: &example.result, accepts: &still_tells, attempts };
            shrink_only(self.catalogue, &scenario, plan, &goal, self.runtime, stop)
        }) {
            Some(Err(ReplayError::Internal(message))) if message != INTERRUPTED => return Err(message),
            result => result.and_then(Result::ok),
        };
        let small = shrunk.as_ref().map(|it| parse(&scenario.id, name, &it.text, &self.vocabulary));
        let small = small.transpose().map_err(|it| it.render(false))?;
        let small = small.map_or_else(|| plan.clone(), |it| it.plan(name, 0));
        let recorded = match &shrunk {
            Some(shrunk) if self.subject.is_real() => Ok(shrunk.run.clone()),
            _ if is_out_of_time => Ok(example.result.clone()),
            _ => record_if_short(self.catalogue, &small, self.runtime),
        };
        let (plan, result, shrunk) = match recorded {
            Err(message) if message == INTERRUPTED => (plan.clone(), example.result.clone(), None),
            result => (small, result?, shrunk),
        };
        let text = match &shrunk {
            Some(shrunk) => Some(shrunk.text.clone()),
            None => ScenarioDraft::unshrunk_regression(self.catalogue, &scenario, &plan),
        };
        let fault_roles = vec![FaultRole::Cause; if shrunk.is_some() { plan.faults.len() } else { 0 }];
        let run = Replayed {
            called: name.clone(),
            plan,
            scenario: None,
            second: Some(result.digest),
            result,
            status: RowStatus::Unexpected,
            fault_roles,
        };
        let blamed = |property: &str| {
            let mut all = run.result.judgement.of(property)?.violations().iter();
            all.find(|it| self.subject.is_to_blame(property, &it.standing, world.is_tame(&run.result)))
                .cloned()
        };
        let properties = run.result.judgement.properties.iter().map(|report| report.property);
        // Each finding about a real system has a name of its own.
        let also = properties
            .filter(|other| world.kind != WorldKind::BareMajority || !is_liveness(other))
            .filter(|other| *other != property && !self.subject.is_real() && blamed(other).is_some())
            .collect();
        let cause = FindingCause {
            name: example.name.clone(),
            ..FindingCause::of(signature, &run.plan, &run.result)
        };
        let violation =
            if self.subject.is_real() { signature.violation(&run.result).cloned() } else { blamed(property) };
        Ok(violation.map(|violation| BrokenPromise { property, violation, cause, also, run, shrunk, text }))
    }
}

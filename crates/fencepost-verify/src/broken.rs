//! Turns the failing runs of a search into small scenarios, one for each distinct broken promise.

use crate::tally::{Example, Tally};
use crate::verifier::Verifier;
use fencepost_explore::{ScenarioDraft, Shrunk, harm_rank, shrink_only};
use fencepost_model::{Budget, Plan, StopFlag, Violation};
use fencepost_scenario::parse;
use fencepost_sim::INTERRUPTED;
use fencepost_sweep::{FaultRole, ReplayError, Replayed, RowStatus, StandingKind, record_if_short};

/// A longer run is kept as it is, because the steps for shrinking would last for one attempt.
const MAX_SHRUNK_STEPS: u64 = 1_000_000;

/// A broken promise, with the smallest run that shows it.
pub struct BrokenPromise {
    pub property: &'static str,
    pub violation: Violation,
    /// The other promises that the same run breaks.
    pub also: Vec<&'static str>,
    pub run: Replayed,
    /// `None` if the run cannot be made smaller, as when it hangs.
    pub shrunk: Option<Shrunk>,
    /// The run as a scenario file; `None` if that format cannot express it.
    pub text: Option<String>,
}

impl Verifier<'_> {
    /// Shrinks the worst broken promise first, and leaves out those that an earlier small run breaks too. After
    /// `stop`, runs keep their size. Fails if fencepost itself does.
    pub fn broken_promises(&self, tally: &Tally, stop: &StopFlag) -> Result<Vec<BrokenPromise>, String> {
        let mut examples = Vec::from_iter(&tally.examples);
        examples.sort_by_key(|(property, _)| harm_rank(property));
        let mut all: Vec<BrokenPromise> = Vec::new();
        for (property, example) in examples {
            if all.iter().all(|known| !known.also.contains(property)) {
                all.extend(self.shrink(example, stop)?);
            }
        }
        Ok(all)
    }

    /// `None` if the violation does not occur again.
    fn shrink(&self, example: &Example, stop: &StopFlag) -> Result<Option<BrokenPromise>, String> {
        let (Example { plan, signature, .. }, name) = (example, &self.subject.variant.name);
        let (mut world, property) = (self.world(example.world)?, signature.property);
        // The small budget of a world stays only with a run that has used it up.
        let budget = if example.result.steps > plan.budget.steps { plan.budget } else { Budget::default() };
        let plan = &Plan { budget, ..(**plan).clone() };
        // A mended lock may still break anything outside its claims, because the world is harsh.
        let mut tolerated = self.catalogue.properties();
        let is_claimed = signature.standing == StandingKind::Inside;
        let fails_by_itself = is_claimed && !self.subject.variant.is_planted();
        tolerated.retain(|other| fails_by_itself || *other != property);
        world.scenario.expect.may_break.insert(name.clone(), tolerated);
        world.scenario.follows.clone_from(&self.subject.origin);
        let can_shrink = example.result.steps <= MAX_SHRUNK_STEPS;
        let stays_tame = |run: &_| is_claimed || world.is_tame(run);
        let shrunk = match can_shrink.then(|| {
            shrink_only(self.catalogue, &world.scenario, plan, signature, &stays_tame, self.runtime, stop)
        }) {
            Some(Err(ReplayError::Internal(message))) if message != INTERRUPTED => return Err(message),
            result => result.and_then(Result::ok),
        };
        let small = shrunk.as_ref().map(|it| parse(&world.scenario.id, name, &it.text, &self.vocabulary));
        let small = small.transpose().map_err(|it| it.render(false))?;
        let small = small.map_or_else(|| plan.clone(), |it| it.plan(name, 0));
        let (plan, result, shrunk) = match record_if_short(self.catalogue, &small, self.runtime) {
            Err(message) if message == INTERRUPTED => (plan.clone(), example.result.clone(), None),
            result => (small, result?, shrunk),
        };
        let text = match &shrunk {
            Some(shrunk) => Some(shrunk.text.clone()),
            None => ScenarioDraft::unshrunk_regression(self.catalogue, &world.scenario, &plan),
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
        let also = properties.filter(|other| *other != property && blamed(other).is_some()).collect();
        Ok(blamed(property).map(|violation| BrokenPromise { property, violation, also, run, shrunk, text }))
    }
}

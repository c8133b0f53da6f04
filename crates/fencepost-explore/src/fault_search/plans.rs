//! Prepares the attempts for a question: about the faults of a scenario, or about one fault along an axis.

use super::aim::Aim;
use super::attempt::{Attempt, Cast, Shot, Size, Sizes, Speed};
use super::every_step::{EveryStep, PlaceSample};
use super::faults::{Faults, RangedFault, origin, resize, sizes_in};
use super::rounds::{self, Goal, Round};
use super::trial::{self, Trial};
use crate::axis::Axis;
use crate::search::{SearchFindings, SearchTarget};
use fencepost_model::{FaultImpact, FaultKind, Instant, Placement, Plan, PlannedFault, Span};
use fencepost_scenario::Scenario;
use fencepost_sim::{FaultOutcome, RunResult};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The name from which a search draws its random values, in place of the scenario's.
pub(crate) const DRAWN_AS: &str = "search";
/// The number of the scenario's own runs against which an edge is checked.
pub(crate) const SEEDS: u64 = 200;

#[derive(Clone, Copy)]
enum Question {
    Scenario,
    /// If the axis is a setting, the second is the fault with its size.
    Along(Axis, Option<(Axis, u64)>),
    InDuel(Axis, PlaceSample),
}

pub(super) struct Plans<'a> {
    /// The lock, with the current value if the axis is a setting.
    pub target: SearchTarget<'a>,
    question: Question,
    /// The kind of the scenario's faults that sizes apply to.
    pub varied: Option<FaultKind>,
    /// The seeds of the scenario that are known to break nothing.
    pub passed: BTreeSet<u64>,
    /// Whether the lead fails only with luck, so that an edge needs more attempts.
    pub needs_luck: bool,
    aim: Option<Aim>,
    opening: Vec<Round>,
    every_step: Option<EveryStep>,
    /// The faults for each step, at the size that was prepared last.
    steps: Vec<Vec<PlannedFault>>,
    prepared: Option<Sizes>,
    pub placements: usize,
    pub is_partial: bool,
}

impl<'a> Plans<'a> {
    pub fn of_scenario(target: &SearchTarget<'a>) -> Plans<'a> {
        Plans {
            target: target.copy(),
            question: Question::Scenario,
            varied: None,
            passed: BTreeSet::new(),
            needs_luck: false,
            aim: None,
            opening: Vec::new(),
            every_step: None,
            steps: Vec::new(),
            prepared: None,
            placements: 0,
            is_partial: false,
        }
    }

    pub fn along(target: &SearchTarget<'a>, axis: Axis, against: Option<(Axis, u64)>) -> Plans<'a> {
        let question = Question::Along(axis, against.filter(|_| axis.setting().is_some()));
        Plans { question, ..Plans::of_scenario(target) }
    }

    pub fn in_duel(target: &SearchTarget<'a>, axis: Axis, sample: PlaceSample) -> Plans<'a> {
        Plans { question: Question::InDuel(axis, sample), ..Plans::of_scenario(target) }
    }

    /// Has to come before the rounds and the runs at these sizes.
    pub fn prepare(&mut self, sizes: Sizes, findings: &mut SearchFindings) -> Result<(), String> {
        let (before, value) = (self.prepared.replace(sizes), sizes.harshest().unwrap_or(0));
        match self.question {
            _ if before == Some(sizes) => {}
            Question::Scenario if before.is_some() => {}
            Question::Scenario => {
                let scenario = self.target.scenario.drawn_as(DRAWN_AS);
                let faults = Faults::of(&mut scenario.plans(&self.target.variant.name));
                let aim = Aim::of(&self.target, scenario, faults, findings)?;
                self.opening = rounds::opening(&aim, &self.target);
                self.aim = Some(aim);
            }
            Question::Along(axis, against) => {
                let (fault, size) = against.unwrap_or((axis, value));
                if before.is_none() || axis.setting().is_some() {
                    self.target = axis.with_setting_at(&self.target, value);
                    self.aim_along(fault, findings)?;
                }
                self.steps = self.every_step.iter().flat_map(|it| it.of_all(fault, size)).collect();
                self.aim.iter_mut().for_each(|aim| aim.stage.horizon = aim.stage.horizon.max(Span(size)));
            }
            Question::InDuel(axis, sample) => {
                let record = || EveryStep::of(&self.target, self.target.fault_free_plan(0));
                let every_step = self.every_step.take().map_or_else(record, Ok)?;
                let (steps, is_partial) = self.every_step.insert(every_step).of_holder(axis, value, sample);
                (self.steps, self.is_partial) = (steps, self.is_partial || is_partial);
            }
        }
        self.placements = self.placements.max(self.steps.len());
        Ok(())
    }

    fn aim_along(&mut self, axis: Axis, findings: &mut SearchFindings) -> Result<(), String> {
        let scenario = self.target.scenario.drawn_as(DRAWN_AS);
        let faults = faults_along(axis, &scenario, &self.target);
        let aim = Aim::of(&self.target, scenario, faults, findings)?;
        let calm = Shot::duel(Vec::new(), Speed::Drawn, 0);
        let baseline = aim.plan(&self.target, &calm, Sizes::Written, None);
        self.every_step = Some(EveryStep::bounded(&self.target.copy().with_early_tail(), baseline)?);
        self.opening =
            if aim.faults.groups.is_empty() { Vec::new() } else { rounds::opening(&aim, &self.target) };
        self.aim = Some(aim);
        Ok(())
    }

    /// The rounds of a search. Next to a size at which the lead `breaks`, they begin with variations of it,
    /// and of the attempts that `failed` with the sizes of the scenario.
    pub fn rounds(
        &self,
        sizes: Sizes,
        lead: Option<&Attempt>,
        failed: &[&Attempt],
        breaks: Option<u64>,
    ) -> Vec<Round> {
        let mut all = vec![Round::all(Vec::from_iter(lead.cloned()))];
        if let Some((aim, lead)) = self.aim.as_ref().zip(lead).filter(|_| breaks.is_some()) {
            let size = breaks.filter(|_| !matches!(self.question, Question::Along(_, Some(_))));
            all.extend([rounds::repeated(aim, lead), rounds::shifted(lead, size)]);
            let is_silence = self.varied.is_some_and(|kind| kind.facts().impact == FaultImpact::Silence);
            if is_silence && self.needs_luck {
                all.push(rounds::other_failures(aim, failed, sizes));
            }
            if is_silence || self.needs_luck {
                all.push(rounds::smaller(aim, lead, sizes));
            }
            all.push(self.around(&[lead], if self.needs_luck { Goal::LuckyEdge } else { Goal::Edge }));
        }
        all.extend_from_slice(&self.opening);
        all.push(Round::all((0..self.steps.len()).map(Attempt::Step).collect()));
        if let (Some(kind), Sizes::Between { mild, harsh }) = (self.varied, sizes) {
            let range = mild.min(harsh)..=mild.max(harsh);
            let is_inside =
                |seed: &u64| sizes_in(&self.target.plan(*seed).faults, kind).all(|it| range.contains(&it));
            let seeds = (0..self.target.scenario.seeds.min(SEEDS))
                .filter(|seed| !self.passed.contains(seed))
                .filter(is_inside);
            all.push(Round::all(seeds.map(Attempt::Seed).collect()));
        }
        all
    }

    pub fn around(&self, leads: &[&Attempt], goal: Goal) -> Round {
        let around = |aim| rounds::around(aim, &self.target, leads, goal);
        self.aim.as_ref().map_or(Round::all(Vec::new()), around)
    }

    /// Whether an attempt is known to have the same plan at both sizes.
    pub fn is_same_at(&self, attempt: &Attempt, one: Sizes, other: Sizes) -> bool {
        let (Attempt::Aimed(shot), Some(aim), Question::Scenario) = (attempt, &self.aim, self.question)
        else {
            return false;
        };
        let plan = |sizes| aim.plan(&self.target, shot, sizes, self.varied);
        (shot.size != Size::Harshest || shot.strikes.is_empty()) && plan(one) == plan(other)
    }

    pub fn run(&self, attempt: &Attempt, sizes: Sizes) -> Result<Trial, String> {
        let at_step = |index: &usize| {
            let faults = self.steps.get(*index)?.clone();
            Some(Plan { faults, ..(*self.every_step.as_ref()?.baseline).clone() })
        };
        let target = &self.target;
        match (attempt, &self.aim) {
            (Attempt::Step(index), None) => {
                let run = |plan| target.run(&plan, false).map(|run| (plan, run));
                at_step(index).map(Arc::new).map(run).into_iter().collect()
            }
            (Attempt::Step(index), Some(aim)) => at_step(index).map_or(Ok(Trial::new()), |mut plan| {
                aim.stage.duel(&mut plan, 1);
                trial::duel(target, &aim.stage, plan, |_| true)
            }),
            (Attempt::Aimed(shot), Some(aim)) => {
                let sizes = if let Question::Along(_, Some((_, size))) = self.question {
                    Sizes::exactly(size)
                } else {
                    sizes
                };
                let plan = aim.plan(target, shot, sizes, self.varied);
                match shot.cast {
                    Cast::Duel => trial::duel(target, &aim.stage, plan, |name| aim.faults.can_move(name)),
                    Cast::GivingUp(messages) => trial::giving_up(target, &aim.stage, plan, messages),
                    Cast::Crowd | Cast::Whole => trial::whole(target, &aim.stage, plan),
                }
            }
            (Attempt::Seed(seed), Some(aim)) => {
                let mut plan = target.plan(*seed);
                if let Sizes::Between { mild, harsh } = sizes
                    && mild == harsh
                {
                    let varied =
                        plan.faults.iter_mut().filter(|fault| Some(fault.what.kind()) == self.varied);
                    varied.for_each(|fault| resize(&mut fault.what, harsh));
                }
                trial::whole(target, &aim.stage, plan)
            }
            (_, None) => unreachable!("only a search with an aim has such attempts"),
        }
    }

    /// The number and the kind of each `[[fault]]` that the search has to bring about.
    pub fn written_faults(&self) -> impl Iterator<Item = (&str, &str)> {
        self.aim
            .iter()
            .flat_map(|aim| &aim.faults.written)
            .map(|(name, written)| (name.as_str(), written.kind.word()))
    }

    /// The faults of a run after which a rival was still there, and the empty name if there was any rival.
    pub fn contested(&self, plan: &Plan, run: &RunResult) -> Vec<String> {
        let Some(aim) = &self.aim else { return Vec::new() };
        let fired =
            plan.faults.iter().zip(&run.fault_outcomes).filter_map(|(fault, outcome)| match outcome {
                FaultOutcome::Fired { at, .. } => Some((origin(fault), *at)),
                _ => None,
            });
        let has_rival = |(name, at): &(&str, Instant)| {
            trial::has_rival(plan, run, &aim.stage, *at, aim.faults.can_move(name))
        };
        fired.chain([("", Instant::START)]).filter(has_rival).map(|(name, _)| name.to_owned()).collect()
    }
}

/// The single faults of an axis that can be aimed at moments. They include the scenario's own if that is their only kind.
fn faults_along(axis: Axis, scenario: &Scenario, target: &SearchTarget<'_>) -> Faults {
    let (mut plan, mut faults) = (target.plan(0), Faults::default());
    let is_of_axis = axis.setting().is_none() && axis != Axis::ReplicationLag && axis.resize(&mut plan, 1);
    let written = (is_of_axis && scenario.fault_kinds().len() == 1)
        .then(|| Faults::of(&mut scenario.plans(&target.variant.name)));
    let own = written.into_iter().flat_map(|it| it.movable).map(|it| ("1", it.harsh.what));
    for (name, mut what) in own.chain(axis.aimed_faults(&plan).into_iter().map(|what| ("2", what))) {
        resize(&mut what, 1);
        if faults.movable.iter().all(|known| known.harsh.what != what) {
            let harsh = PlannedFault { name: name.to_owned(), place: Placement::At(Span::ZERO), what };
            faults.add(RangedFault { harsh, range: (1, 1) });
        }
    }
    faults
}

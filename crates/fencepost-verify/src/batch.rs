//! Runs one batch: as many worlds as fit into a fixed number of steps.

use crate::cause::is_flood;
use crate::finished_run::FinishedRun;
use crate::situation::Situation;
use crate::tally::Tally;
use crate::verifier::Verifier;
use crate::world::{
    Dice, FIRST_BARE_MAJORITY, FIRST_SLOW_STEP, REHEARSAL, WORLDS_PER_BATCH, World, WorldKind, with_slow_step,
};
use fencepost_explore::search::{PlaceScope, SearchTarget, Strategy, SystematicOptions, SystematicStrategy};
use fencepost_model::property_name::WELL_BEHAVED;
use fencepost_model::{EndOfRun, Plan, StopFlag};
use fencepost_sim::{INTERRUPTED, RunResult};
use fencepost_sweep::{MAX_RECORDED_STEPS, StandingKind, record_if_short, run_guarded};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

pub(crate) const STEPS_PER_BATCH: u64 = 100_000;
/// The further steps of a batch, for runs in which one step of a call is slow. A service has no data sheet, so only such
/// runs can test the timing of its calls.
const STEPS_FOR_SLOW_STEPS: u64 = STEPS_PER_BATCH / 12;
const STEPS_FOR_SLOW_STEPS_OF_SERVICE: u64 = STEPS_PER_BATCH / 3;
/// The further steps of a batch, for worlds with a bare majority.
const STEPS_FOR_BARE_MAJORITIES: u64 = STEPS_PER_BATCH * 2 / 5;
/// The most steps that are slowed down, one after the other, in the run of one world.
const SLOW_STEPS_PER_WORLD: u64 = 8;
/// The steps that take about as long as drawing a world.
const STEPS_TO_DRAW: u64 = STEPS_PER_BATCH / WORLDS_PER_BATCH;
/// A world gets further seeds until it has used this many steps, or has had [`MAX_SEEDS`].
const STEPS_PER_WORLD: u64 = 3_000;
const MAX_SEEDS: u64 = 4;
/// Longer runs are recorded one at a time, so that threads do not multiply their memory.
const SHORT_RUN: u64 = MAX_RECORDED_STEPS / 10;
static LONG_RECORDING: Mutex<()> = Mutex::new(());
/// The budget with which a run that looks like a flood is repeated.
const FLOOD_STEPS: u64 = 5_000_000;

pub(crate) struct Batch<'a> {
    pub verifier: &'a Verifier<'a>,
    /// The situations that no earlier run inside the claims has reached.
    pub missing: BTreeSet<Situation>,
    pub tally: Tally,
}

impl Batch<'_> {
    /// Fails if fencepost itself does. For a real system, a batch is one run. An interrupted batch keeps its finished runs.
    pub fn run(mut self, first_world: u64) -> Result<Tally, String> {
        let parts = [Batch::run_worlds, Batch::run_slow_steps, Batch::run_bare_majorities];
        match parts.into_iter().try_for_each(|part| part(&mut self, first_world)) {
            Err(message) if message != INTERRUPTED => Err(message),
            _ => Ok(self.tally),
        }
    }

    fn run_worlds(&mut self, first: u64) -> Result<(), String> {
        let Verifier { catalogue, subject, runtime, .. } = *self.verifier;
        let has_finding = first == 0 && !subject.is_real() && self.verifier.rehearsal()?.has_finding;
        for number in has_finding.then_some(REHEARSAL).into_iter().chain(first..) {
            let (world, before) = (self.verifier.world(number)?, self.tally.steps);
            self.tally.coverage.worlds += 1;
            self.tally.steps += STEPS_TO_DRAW;
            let target = SearchTarget::new(catalogue, &world.scenario, &subject.variant.name, runtime);
            let target = target.map_err(|refused| refused.to_string())?;
            for seed in 0..MAX_SEEDS {
                let steps =
                    self.run_plan(&world, &target, Arc::new(world.plan(subject, target.claims(), seed)))?;
                if subject.is_real() || self.tally.is_final {
                    return Ok(());
                } else if self.tally.steps - before >= STEPS_PER_WORLD {
                    break;
                } else if world.kind == WorldKind::Tiny {
                    self.search_systematically(&world, &target, steps)?;
                    break;
                }
            }
            if self.tally.steps >= STEPS_PER_BATCH || self.tally.is_final {
                break;
            }
        }
        Ok(())
    }

    /// Records runs without a fault, and repeats each with one of its steps slow.
    fn run_slow_steps(&mut self, first: u64) -> Result<(), String> {
        let Verifier { catalogue, subject, runtime, .. } = *self.verifier;
        let steps =
            if subject.has_opaque_client() { STEPS_FOR_SLOW_STEPS_OF_SERVICE } else { STEPS_FOR_SLOW_STEPS };
        let (end, mut number) = (self.tally.steps + steps, FIRST_SLOW_STEP + first);
        let is_over = |tally: &Tally| subject.is_real() || tally.is_final || tally.steps >= end;
        while !is_over(&self.tally) {
            let world = self.verifier.world(number)?;
            let target = SearchTarget::new(catalogue, &world.scenario, &subject.variant.name, runtime);
            let target = target.map_err(|refused| refused.to_string())?;
            let calm = world.plan(subject, target.claims(), 0);
            let run = record_if_short(catalogue, &calm, runtime)?;
            self.tally.coverage.worlds += 1;
            self.tally.steps += STEPS_TO_DRAW + run.steps;
            let dice = Dice::new(!number);
            for plan in (0..SLOW_STEPS_PER_WORLD).filter_map(|_| with_slow_step(subject, &calm, &run, &dice))
            {
                self.run_plan(&world, &target, Arc::new(plan))?;
                if is_over(&self.tally) {
                    break;
                }
            }
            number += 1;
        }
        Ok(())
    }

    /// Runs each such world once, because a further seed would repeat its turns.
    fn run_bare_majorities(&mut self, first: u64) -> Result<(), String> {
        let Verifier { catalogue, subject, runtime, .. } = *self.verifier;
        let (end, mut number) = (self.tally.steps + STEPS_FOR_BARE_MAJORITIES, FIRST_BARE_MAJORITY + first);
        while subject.has_opaque_client() && !self.tally.is_final && self.tally.steps < end {
            let world = self.verifier.world(number)?;
            let target = SearchTarget::new(catalogue, &world.scenario, &subject.variant.name, runtime);
            let target = target.map_err(|refused| refused.to_string())?;
            self.tally.coverage.worlds += 1;
            self.tally.steps += STEPS_TO_DRAW;
            self.run_plan(&world, &target, Arc::new(world.plan(subject, target.claims(), 0)))?;
            number += 1;
        }
        Ok(())
    }

    /// Puts every kind of fault at a few neighbouring points of a run that takes `steps`.
    fn search_systematically(
        &mut self,
        world: &World,
        target: &SearchTarget<'_>,
        steps: u64,
    ) -> Result<(), String> {
        let options =
            SystematicOptions { deviations: 1, reach: PlaceScope::Clients, ..SystematicOptions::default() };
        let strategy = SystematicStrategy::new(target, options)?;
        let unit = Dice::new(!world.number).between(1, strategy.units().unwrap_or(1).max(1)) - 1;
        let found = strategy.work(target, unit, &StopFlag::new()).unwrap_or_default();
        if let Some(crash) = found.first_crash {
            return Err(crash.message);
        }
        self.tally.coverage.runs += found.runs;
        self.tally.coverage.simulated_millis += found.virtual_time.as_millis();
        self.tally.steps += found.runs * steps;
        let blamed =
            found.breaks.into_iter().filter(|it| it.standing == StandingKind::Inside).map(|it| it.plan);
        blamed
            .chain(found.unclear.map(|(_, plan)| plan))
            .try_for_each(|plan| self.run_plan(world, target, plan).map(drop))
    }

    /// Runs a plan, counts its results, and returns the number of its steps.
    fn run_plan(
        &mut self,
        world: &World,
        target: &SearchTarget<'_>,
        mut plan: Arc<Plan>,
    ) -> Result<u64, String> {
        let Verifier { catalogue, subject, runtime, .. } = *self.verifier;
        let mut run = self.verifier.run(&plan, subject.is_real())?;
        if floods(&run) {
            // A burst of work looks the same at first, but ends.
            Arc::make_mut(&mut plan).budget.steps = plan.budget.steps.max(FLOOD_STEPS);
            run = self.verifier.run(&plan, subject.is_real())?;
        }
        let is_cut_short = run.end == EndOfRun::OutOfBudget && !floods(&run);
        let could_blame =
            FinishedRun { subject, world, claims: target.claims(), plan: &plan, result: &run, is_cut_short }
                .add_to(&mut self.tally)?;
        if world.kind == WorldKind::Routine {
            self.tally.coverage.routines.add(&plan, &run);
        }
        let records = self.missing.iter().any(Situation::needs_history);
        // The first run of each batch is always repeated, to check that the lock is deterministic.
        let is_wanted = self.tally.coverage.runs == 1 || records;
        let repeats =
            is_wanted && !subject.is_real() && !self.tally.is_final && run.steps <= MAX_RECORDED_STEPS;
        let _turn = (repeats && records && run.steps > SHORT_RUN).then(|| LONG_RECORDING.lock());
        if repeats {
            let digest = run.digest;
            run = run_guarded(catalogue, &plan, runtime, records)?;
            if run.digest != digest {
                (self.tally.has_diverged, self.tally.is_final) = (true, true);
            }
        }
        let reached = &Situation::reached_in(subject, &plan, &run) & &self.missing;
        if could_blame {
            self.missing.retain(|it| !reached.contains(it));
            self.tally.coverage.inside.reached.extend(&reached);
        }
        self.tally.coverage.reached.extend(reached);
        Ok(run.steps)
    }
}

fn floods(run: &RunResult) -> bool {
    run.judgement.of(WELL_BEHAVED).is_some_and(|verdict| verdict.violations().iter().any(is_flood))
}

//! The things that every step of a verification needs.

use crate::subject::Subject;
use crate::world::{REHEARSAL, Rehearsal, World};
use fencepost_model::{Plan, Span};
use fencepost_scenario::{SCENARIO_FORMAT, Scenario, Vocabulary, parse};
use fencepost_sim::Runtime;
use fencepost_sweep::{Catalogue, run_guarded};
use std::sync::OnceLock;

const REHEARSAL_STEPS: u64 = 30_000;

/// A value that is computed when it is first needed. That fails if fencepost itself does, or is interrupted.
type Lazy<T> = OnceLock<Result<T, String>>;

/// Runs the worlds of one lock.
pub struct Verifier<'a> {
    pub(crate) catalogue: &'a Catalogue,
    pub(crate) vocabulary: Vocabulary,
    pub subject: &'a Subject,
    pub(crate) runtime: Runtime,
    alone: Lazy<Scenario>,
    rehearsal: Lazy<Rehearsal>,
    /// The longest latency and the longest sync with which the lock works at all.
    pub(crate) slowest: [Lazy<Option<Span>>; 2],
}

impl<'a> Verifier<'a> {
    pub fn new(catalogue: &'a Catalogue, subject: &'a Subject, runtime: Runtime) -> Verifier<'a> {
        let (alone, rehearsal, slowest) = Default::default();
        Verifier {
            catalogue,
            vocabulary: catalogue.vocabulary(),
            subject,
            runtime,
            alone,
            rehearsal,
            slowest,
        }
    }

    /// A scenario with only the lock, and with the name and the random values of a world. A plan of that world is written
    /// as its differences from this.
    pub(crate) fn alone(&self, world: u64) -> Result<Scenario, String> {
        let read = || {
            let text = format!("format = {SCENARIO_FORMAT}\ntitle = \"A world\"\n{}", self.subject.table);
            parse("world", "world", &text, &self.vocabulary).map_err(|mistakes| mistakes.render(false))
        };
        let mut scenario = self.alone.get_or_init(read).clone()?;
        scenario.id = if world == REHEARSAL { "rehearsal".to_owned() } else { format!("world-{world}") };
        Ok(scenario)
    }

    pub(crate) fn world(&self, number: u64) -> Result<World, String> {
        let rehearsal = match number == REHEARSAL || self.subject.is_real() {
            true => &Rehearsal::default(),
            false => self.rehearsal()?,
        };
        Ok(World::draw(self.subject, self.alone(number)?, rehearsal, &self.vocabulary, number))
    }

    pub(crate) fn rehearsal(&self) -> Result<&Rehearsal, String> {
        let rehearse = || {
            let mut plan = self.first_plan(REHEARSAL)?;
            plan.budget.steps = REHEARSAL_STEPS;
            Ok(Rehearsal::of(
                self.subject,
                plan.length,
                &run_guarded(self.catalogue, &plan, self.runtime, true)?,
            ))
        };
        self.rehearsal.get_or_init(rehearse).as_ref().map_err(String::clone)
    }

    /// The plan for the first seed of a world.
    pub fn first_plan(&self, world: u64) -> Result<Plan, String> {
        Ok(self.world(world)?.plan(self.subject, &[], 0))
    }
}

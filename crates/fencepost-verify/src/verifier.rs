//! The things that every step of a verification needs.

use crate::subject::Subject;
use crate::world::{
    self, FIRST_BARE_MAJORITY, FIRST_ROUTINE, FIRST_SLOW_STEP, REHEARSAL, Rehearsal, Routine, World,
};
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
    routines: Lazy<Vec<Routine>>,
    /// The longest latency and the longest sync with which the lock works at all.
    pub(crate) slowest: [Lazy<Option<Span>>; 2],
}

impl<'a> Verifier<'a> {
    pub fn new(catalogue: &'a Catalogue, subject: &'a Subject, runtime: Runtime) -> Verifier<'a> {
        let (alone, rehearsal, routines, slowest) = Default::default();
        Verifier {
            catalogue,
            vocabulary: catalogue.vocabulary(),
            subject,
            runtime,
            alone,
            rehearsal,
            routines,
            slowest,
        }
    }

    /// A scenario with only the lock, and with the name and the random values of a world. A plan of that world is written
    /// as its differences from this.
    pub(crate) fn alone(&self, world: u64) -> Result<Scenario, String> {
        self.named(match self.routine(world)? {
            Some((routine, 0)) => routine.name.to_owned(),
            Some((routine, round)) => format!("{}-{round}", routine.name),
            None if world == REHEARSAL => "rehearsal".to_owned(),
            None if world >= FIRST_SLOW_STEP => format!("slow-step-{}", world - FIRST_SLOW_STEP),
            None if world >= FIRST_BARE_MAJORITY => format!("bare-majority-{}", world - FIRST_BARE_MAJORITY),
            None => format!("world-{world}"),
        })
    }

    fn named(&self, id: String) -> Result<Scenario, String> {
        let read = || {
            let text = format!("format = {SCENARIO_FORMAT}\ntitle = \"A world\"\n{}", self.subject.table);
            parse("world", "world", &text, &self.vocabulary).map_err(|mistakes| mistakes.render(false))
        };
        let mut scenario = self.alone.get_or_init(read).clone()?;
        scenario.id = id;
        Ok(scenario)
    }

    /// The routines of a real system; none for other locks.
    pub(crate) fn routines(&self) -> Result<&[Routine], String> {
        let record = |routine: &Routine| {
            let world =
                World::of_routine(self.subject, self.named(routine.name.to_owned())?, routine, REHEARSAL);
            run_guarded(self.catalogue, &world.plan(self.subject, &[], 0), self.runtime, true)
        };
        self.routines.get_or_init(|| world::routines(self.subject, record)).as_deref().map_err(String::clone)
    }

    /// The routine of a world, and how often it has run before, with other seeds. `None` if the world is drawn.
    fn routine(&self, world: u64) -> Result<Option<(&Routine, usize)>, String> {
        let Some(index) = world.checked_sub(FIRST_ROUTINE).filter(|_| world != REHEARSAL) else {
            return Ok(None);
        };
        let (all, index) = (self.routines()?, index as usize);
        Ok(Some((&all[index % all.len()], index / all.len())))
    }

    pub(crate) fn world(&self, number: u64) -> Result<World, String> {
        if let Some((routine, _)) = self.routine(number)? {
            return Ok(World::of_routine(self.subject, self.alone(number)?, routine, number));
        }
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
            let run = run_guarded(self.catalogue, &plan, self.runtime, true)?;
            let mut learned = Rehearsal::of(self.subject, plan.length, &run);
            if self.subject.has_opaque_client() {
                learned.slowest_latency = self.slowest_network()?;
            }
            Ok(learned)
        };
        self.rehearsal.get_or_init(rehearse).as_ref().map_err(String::clone)
    }

    /// The plan for the first seed of a world.
    pub fn first_plan(&self, world: u64) -> Result<Plan, String> {
        Ok(self.world(world)?.plan(self.subject, &[], 0))
    }
}

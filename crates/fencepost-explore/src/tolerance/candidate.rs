//! A run with faults that the search tries.

use super::ends::Class;
use super::faults::{Faults, duration, origin};
use super::latecomer::Latecomer;
use super::recipe::Recipe;
use super::stage::Cast;
use super::starts::Step;
use fencepost_model::{Instant, Placement, Plan, PlannedFault, Span};
use std::sync::Arc;

/// Everything about a run but its faults.
pub(super) struct World {
    pub plan: Plan,
    pub cast: Cast,
    pub latecomer: Option<Latecomer>,
    /// The recipe from which it was drawn; `None` for a crowd.
    pub recipe: Option<Recipe>,
    id: Class,
    /// Whether it is one of the scenario's own runs.
    pub is_seed: bool,
}

#[derive(Clone)]
pub(super) struct Candidate {
    pub world: Arc<World>,
    pub faults: Vec<PlannedFault>,
    /// The origin of its last fault; `None` if the search has not placed that.
    pub aim: Option<Aim>,
    /// The time at which that fault begins.
    pub began: Option<Instant>,
}

/// Identifies a run. Candidates that make the same run have the same id.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct CandidateId {
    pub world: Class,
    faults: Class,
}

/// Says which fault begins at which step, so that the same can be done in another tenure.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Aim {
    pub group: usize,
    pub step: Arc<Step>,
}

impl World {
    pub fn new(mut plan: Plan, cast: Cast) -> World {
        plan.faults = Vec::new();
        let id = Class::of((plan.key, plan.case.seed, &plan.workload, &plan.network, &plan.disk));
        World { plan, cast, latecomer: None, recipe: None, id, is_seed: false }
    }

    /// One of the scenario's own runs, unchanged.
    pub fn of_seed(plan: Plan) -> World {
        World { id: Class::of(("seed", plan.case.seed)), is_seed: true, ..World::new(plan, Cast::AsWritten) }
    }

    /// The same clients in an edited plan.
    pub fn changed(&self, edit: impl FnOnce(&mut Plan)) -> World {
        let mut plan = self.plan.clone();
        edit(&mut plan);
        let id = Class::of((
            plan.key,
            &plan.workload,
            &plan.network,
            &plan.disk,
            plan.clients.len(),
            self.latecomer,
        ));
        World { plan, id, is_seed: false, ..*self }
    }

    /// The world in which the last client first asks at this time, whatever the faults do.
    pub fn with_arrival(&self, arrival: Span) -> World {
        let punctual = World { plan: self.plan.clone(), latecomer: None, ..*self };
        punctual.changed(|plan| plan.workload.last_arrives = Some(arrival))
    }

    pub fn with_latecomer(&self, latecomer: Latecomer) -> World {
        World {
            plan: self.plan.clone(),
            latecomer: Some(latecomer),
            id: Class::of((self.id, latecomer)),
            ..*self
        }
    }
}

impl Candidate {
    /// A run whose faults the search has not placed.
    pub fn unaimed(world: Arc<World>, faults: Vec<PlannedFault>) -> Candidate {
        Candidate { world, faults, aim: None, began: None }
    }

    pub fn key(&self) -> CandidateId {
        CandidateId { world: self.world.id, faults: Class::of(&self.faults) }
    }

    /// The candidate with its last fault so many nanoseconds later. `None` if that fault has no time to move.
    pub fn shifted(&self, by: i64) -> Option<Candidate> {
        let mut faults = self.faults.clone();
        let place = &mut faults.last_mut()?.place;
        let time = match place {
            Placement::At(time) => *time,
            Placement::AtPoint(_) => self.began?.since(Instant::START),
            _ => return None,
        };
        let time = Span(time.0.checked_add_signed(by)?);
        *place = Placement::At(time);
        let began = self.began.and(Some(Instant::START + time));
        Some(Candidate { began, ..self.with_faults(faults) })
    }

    /// The time at which one of its faults begins; `None` if that fault cannot move.
    pub fn start_of(&self, index: usize, faults: &Faults) -> Option<Span> {
        let fault = Some(&self.faults[index]).filter(|it| faults.can_move(origin(it)))?;
        match fault.place {
            Placement::At(time) => Some(time),
            Placement::AtPoint(_) if index + 1 == self.faults.len() => {
                Some(self.began?.since(Instant::START))
            }
            _ => None,
        }
    }

    /// The candidate in which one of its faults begins at this time.
    pub fn starting(&self, index: usize, time: Span) -> Candidate {
        let mut moved = self.clone();
        moved.faults[index].place = Placement::At(time);
        if index + 1 == self.faults.len() {
            moved.began = self.began.and(Some(Instant::START + time));
        }
        moved
    }

    /// Moves each fault so that it ends when the fault of that name does in a candidate with other sizes.
    pub fn ending_like(mut self, other: &Candidate, faults: &Faults) -> Candidate {
        for index in 0..self.faults.len() {
            let fault = &self.faults[index];
            let before = other.faults.iter().find(|it| it.name == fault.name).map(|it| duration(&it.what));
            let lasts = duration(&fault.what);
            if let Some((start, before)) = self.start_of(index, faults).zip(before.filter(|it| *it != lasts))
            {
                self = self.starting(index, (start + before).saturating_sub(lasts));
            }
        }
        self
    }

    pub fn without(&self, index: usize) -> Candidate {
        let mut fewer = self.clone();
        fewer.faults.remove(index);
        fewer
    }

    /// Adds a fault under a name that no other has.
    pub fn with_another(&self, mut fault: PlannedFault) -> Candidate {
        let names = (self.faults.len() + 1..).map(|number| format!("{}.{number}", origin(&fault)));
        let mut unused = names.filter(|name| self.faults.iter().all(|it| it.name != *name));
        fault.name = unused.next().expect("the numbers do not end");
        self.with_faults([&self.faults[..], &[fault]].concat())
    }

    pub fn in_world(&self, world: World) -> Candidate {
        Candidate { world: Arc::new(world), ..self.clone() }
    }

    pub fn with_faults(&self, faults: Vec<PlannedFault>) -> Candidate {
        Candidate { world: self.world.clone(), faults, aim: self.aim.clone(), began: self.began }
    }
}

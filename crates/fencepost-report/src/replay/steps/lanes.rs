//! Gives each machine a lane: first the servers, then the clients, then the resource.

use super::{Step, StepKind};
use fencepost_model::{OwnerId, ProcessId, ProcessRole, Roster};

/// Further clients share one lane.
pub(super) const MAX_CLIENTS: usize = 12;

pub(in crate::replay) struct MachineLanes {
    /// The process of each lane; `None` for the lane that the further clients share.
    pub all: Vec<Option<ProcessId>>,
}

impl MachineLanes {
    /// The clients of the `involved` owners are the first to get a lane. A probe or a resource needs a step.
    /// If the run has a violation in which clients take part, the others share one lane.
    pub(super) fn of(roster: &Roster, involved: &[OwnerId], steps: &[Step]) -> MachineLanes {
        let mut has_step = vec![false; roster.processes.len()];
        let places = steps.iter().flat_map(|step| [step.process, step.flight.map(|(target, _)| target)]);
        places.flatten().for_each(|process| has_step[process.index()] = true);
        let role = |process: &ProcessId| roster.processes[process.index()].role;
        let with_role =
            |wanted| (0..has_step.len() as u32).map(ProcessId).filter(move |it| role(it) == wanted);
        let is_active = |process: &ProcessId| has_step[process.index()];
        let mut clients = Vec::from_iter(
            with_role(ProcessRole::Client).chain(with_role(ProcessRole::Probe).filter(is_active)),
        );
        let is_involved = |process| involved.iter().any(|owner| roster.process_of(*owner) == process);
        clients.sort_by_key(|process| (!is_involved(*process), !is_active(process)));
        let has_violation = steps.iter().any(|step| step.kind == StepKind::Violation);
        let with_lane = match has_violation && !involved.is_empty() {
            true => clients.iter().filter(|process| is_involved(**process)).count(),
            false => clients.len(),
        };
        let rest = clients.split_off(with_lane.min(MAX_CLIENTS));
        clients.sort_by_key(|process| (role(process) == ProcessRole::Probe, *process));
        let mut all = Vec::from_iter(with_role(ProcessRole::Server).chain(clients).map(Some));
        all.extend(rest.iter().any(is_active).then_some(None));
        all.extend(with_role(ProcessRole::Resource).filter(is_active).map(Some));
        MachineLanes { all }
    }

    pub fn has_own(&self, process: ProcessId) -> bool {
        self.all.contains(&Some(process))
    }

    /// The lane of a process that has a step or a lane of its own.
    pub fn of_process(&self, process: ProcessId) -> usize {
        let find = |wanted| self.all.iter().position(|lane| *lane == wanted);
        find(Some(process)).or_else(|| find(None)).expect("every process with a step has a lane")
    }

    pub fn names<'a>(&self, roster: &'a Roster) -> Vec<&'a str> {
        self.all.iter().map(|lane| lane.map_or("other clients", |process| roster.process(process))).collect()
    }
}

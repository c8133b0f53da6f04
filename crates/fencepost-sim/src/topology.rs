//! The fixed part of a run: its machines, processes, owners and locks, and the rules by which it is judged.
//! Plans that differ only in their faults can share one topology.

use crate::draws::Origins;
use crate::machine::machine_of;
use fencepost_check::Rules;
use fencepost_model::{
    Fault, LockEntry, MachineEntry, MachineId, OwnerEntry, Plan, ProcessEntry, ProcessId, ProcessRole,
    Roster, Target, WorkloadPlan,
};
use std::sync::Arc;

/// The role of the machines that run the protected resource and the provider.
pub const RESOURCE: &str = "resource";
/// The name of the machine and process that checks at the end of a run that locks can still be acquired.
pub const PROBE: &str = "probe";

/// The machines, processes, owners and locks of a run, and the rules by which it is judged. Clones share all
/// data.
#[derive(Clone)]
pub struct Topology {
    pub(crate) rules: Arc<Rules>,
    pub(crate) roster: Arc<Roster>,
    pub(crate) origins: Arc<Origins>,
    pub(crate) workload: Arc<WorkloadPlan>,
    /// Lock names, indexed by [`LockId`](fencepost_model::LockId).
    pub(crate) names: Arc<[Arc<str>]>,
    pub(crate) outline: Option<Outline>,
    pub(crate) is_lean: bool,
}

/// The places that the outline of a run has.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outline {
    /// All but those of servers that have long been undisturbed.
    Steps,
    /// Only the messages that clients send, which is much faster.
    Requests,
}

impl Topology {
    /// Builds the topology of a plan. The rules for judging the run are passed in, so that plans with
    /// different topologies can share them.
    pub fn of(rules: Arc<Rules>, plan: &Plan) -> Topology {
        let roster = roster_of(plan);
        Topology {
            rules,
            origins: Arc::new(Origins::of(&roster)),
            workload: Arc::new(plan.workload.clone()),
            names: roster.locks.iter().map(|lock| lock.name.clone()).collect(),
            roster: Arc::new(roster),
            outline: None,
            is_lean: false,
        }
    }

    /// Makes runs keep an outline, whose size hardly depends on their length. Its history has the changes of grants and
    /// the events that do not just repeat.
    #[doc(hidden)]
    pub fn outlined(self, outline: Option<Outline>) -> Topology {
        Topology { outline, ..self }
    }

    /// Makes runs leave out their digest, and all measurements that the search for margins does not read.
    #[doc(hidden)]
    pub fn lean(self) -> Topology {
        Topology { is_lean: true, ..self }
    }

    pub fn rules(&self) -> &Arc<Rules> {
        &self.rules
    }

    /// Adapts the topology to the plan of another seed of the same variant. `None` if that plan has a
    /// different workload or different kinds of faults, and so needs a new topology.
    pub fn for_other_seed(mut self, plan: &Plan) -> Option<Topology> {
        let kinds = plan.faults.iter().map(|fault| fault.what.word());
        if *self.workload != plan.workload || !kinds.eq(self.rules.fault_names.iter().copied()) {
            return None;
        }
        let roster = Arc::make_mut(&mut self.roster);
        for (entry, machine) in roster.machines.iter_mut().zip(&plan.machines) {
            (entry.ppm, entry.wall_offset) = (machine.ppm, machine.wall_offset);
        }
        skew_clocks(roster, plan);
        Some(self)
    }

    /// Whether `plan` has the same machines, owners, locks and initial clocks.
    pub fn fits(&self, plan: &Plan) -> bool {
        *self.roster == roster_of(plan) && *self.workload == plan.workload
    }
}

/// The machines whose wall clocks a `skew` fault shifts before the run begins, and by how much.
fn skews(plan: &Plan) -> impl Iterator<Item = (&str, i64)> {
    plan.faults.iter().filter_map(|fault| match &fault.what {
        Fault::Skew { who: Target::Named(name), by } => Some((name.as_str(), *by)),
        _ => None,
    })
}

/// The participants of a plan: a process on each machine, the owners, and a probe for each lock.
pub fn roster_of(plan: &Plan) -> Roster {
    // Reserve room for one extra machine, which probes the locks at the end of the run.
    let machines = plan.machines.len() + 1;
    let owners = plan.clients.iter().map(|client| client.owners.len()).sum::<usize>();
    let mut roster = Roster {
        machines: Vec::with_capacity(machines),
        processes: Vec::with_capacity(machines),
        owners: Vec::with_capacity(owners + plan.workload.locks.len()),
        locks: Vec::with_capacity(plan.workload.locks.len()),
        use_case: plan.workload.use_case(),
    };
    for machine in &plan.machines {
        let role = match machine.role.as_str() {
            "client" => ProcessRole::Client,
            RESOURCE => ProcessRole::Resource,
            _ => ProcessRole::Server,
        };
        add_process(&mut roster, &machine.name, role, machine.ppm, machine.wall_offset);
    }
    for client in &plan.clients {
        let process = find_process(&roster, &client.name);
        let process = process.unwrap_or_else(|| panic!("client `{}` has no machine", client.name));
        for owner in &client.owners {
            roster.owners.push(OwnerEntry { name: Arc::from(owner.as_str()), process });
        }
    }
    skew_clocks(&mut roster, plan);
    let probe = add_process(&mut roster, PROBE, ProcessRole::Probe, 0, 0);
    for lock in &plan.workload.locks {
        roster.owners.push(OwnerEntry { name: Arc::from(format!("{PROBE}.{lock}")), process: probe });
        roster.locks.push(LockEntry { name: Arc::from(lock.as_str()) });
    }
    roster
}

/// Adds the `skew` faults to the initial offsets of the wall clocks.
fn skew_clocks(roster: &mut Roster, plan: &Plan) {
    for (name, by) in skews(plan) {
        if let Some(process) = find_process(roster, name) {
            let entry = &mut roster.machines[machine_of(process).index()];
            entry.wall_offset = entry.wall_offset.saturating_add(by);
        }
    }
}

/// Finds the process with this name, or else the process in which the owner with this name runs.
pub(crate) fn find_process(roster: &Roster, name: &str) -> Option<ProcessId> {
    let index = roster.processes.iter().position(|process| *process.name == *name);
    let of_owner = || roster.owners.iter().find(|owner| *owner.name == *name).map(|owner| owner.process);
    index.map(|index| ProcessId(index as u32)).or_else(of_owner)
}

fn add_process(roster: &mut Roster, name: &str, role: ProcessRole, ppm: i32, wall_offset: i64) -> ProcessId {
    let (machine, name) = (MachineId(roster.machines.len() as u32), Arc::<str>::from(name));
    roster.machines.push(MachineEntry { name: name.clone(), ppm, wall_offset });
    roster.processes.push(ProcessEntry { name, machine, role });
    ProcessId(machine.0)
}

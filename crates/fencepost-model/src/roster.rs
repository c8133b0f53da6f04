//! The participants of a run, with the names behind their numeric ids.

use crate::{LockId, MachineId, OwnerId, ProcessId, Site, UseCase};
use serde::Serialize;
use std::sync::Arc;

/// The machines, processes, owners and locks of a run. They are fixed before it begins.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Roster {
    /// Indexed by [`MachineId`].
    pub machines: Vec<MachineEntry>,
    /// Indexed by [`ProcessId`].
    pub processes: Vec<ProcessEntry>,
    /// Indexed by [`OwnerId`].
    pub owners: Vec<OwnerEntry>,
    /// Indexed by [`LockId`].
    pub locks: Vec<LockEntry>,
    /// The application that the workload models, such as a flash sale; `None` for a generic workload.
    #[serde(skip)]
    pub use_case: Option<UseCase>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct MachineEntry {
    pub name: Arc<str>,
    /// The initial drift of the machine's clocks in parts per million; positive if they run fast.
    pub ppm: i32,
    /// The offset of the machine's wall clock from true time when the run begins, in nanoseconds.
    pub wall_offset: i64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ProcessEntry {
    pub name: Arc<str>,
    pub machine: MachineId,
    pub role: ProcessRole,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProcessRole {
    /// Runs the code of owners.
    Client,
    /// Runs a server of the system under test.
    Server,
    /// Runs the resource that the lock protects, or the external provider.
    Resource,
    /// Requests each lock in the fault-free period at the end of a run, to check that it can still be
    /// acquired.
    Probe,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct OwnerEntry {
    pub name: Arc<str>,
    pub process: ProcessId,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct LockEntry {
    pub name: Arc<str>,
}

impl Roster {
    /// A roster in which each process has its own machine with exact clocks, and each client is one owner.
    pub fn of_processes(processes: &[(&str, ProcessRole)], locks: &[&str]) -> Roster {
        let locks = locks.iter().map(|&name| LockEntry { name: name.into() }).collect();
        let mut roster = Roster { locks, ..Roster::default() };
        for (index, &(name, role)) in (0..).zip(processes) {
            roster.machines.push(MachineEntry { name: name.into(), ppm: 0, wall_offset: 0 });
            roster.processes.push(ProcessEntry { name: name.into(), machine: MachineId(index), role });
            if role == ProcessRole::Client {
                roster.owners.push(OwnerEntry { name: name.into(), process: ProcessId(index) });
            }
        }
        roster
    }

    pub fn owner(&self, owner: OwnerId) -> &str {
        &self.owners[owner.index()].name
    }

    /// The name for readers: that of the client if it has only this owner, such as `c1` for `c1.1`.
    pub fn owner_label(&self, owner: OwnerId) -> &str {
        let (name, process) = (self.owner(owner), self.process_of(owner));
        let is_alone = self.owners.get(owner.index() + 1).is_none_or(|next| next.process != process);
        name.strip_suffix(".1").filter(|client| is_alone && *client == self.process(process)).unwrap_or(name)
    }

    pub fn process(&self, process: ProcessId) -> &str {
        &self.processes[process.index()].name
    }

    pub fn machine(&self, machine: MachineId) -> &str {
        &self.machines[machine.index()].name
    }

    pub fn lock(&self, lock: LockId) -> &str {
        &self.locks[lock.index()].name
    }

    pub fn process_of(&self, owner: OwnerId) -> ProcessId {
        self.owners[owner.index()].process
    }

    /// The process of the resource or of the provider; `None` if the run has none.
    pub fn process_at(&self, site: Site) -> Option<ProcessId> {
        let is_it =
            |process: &ProcessEntry| process.role == ProcessRole::Resource && *process.name == *site.name();
        self.processes.iter().position(is_it).map(|index| ProcessId(index as u32))
    }

    pub fn machine_of(&self, process: ProcessId) -> MachineId {
        self.processes[process.index()].machine
    }
}

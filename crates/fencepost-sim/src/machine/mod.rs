//! Machines, with their clocks and disks, and the processes on them.

mod clock;
mod disk;
mod process;
mod timer;

pub use clock::{EPOCH, MachineClock};
pub use disk::Disk;
pub use process::DeathCause;
pub(crate) use process::{InstantCounter, Process};
pub(crate) use timer::{TimerAction, TimerQueue};

use fencepost_model::{Instant, MachineId, Mono, ProcessId, Roster};
use std::ops::{Index, IndexMut};

pub(crate) struct Machine {
    pub clock: MachineClock,
    /// The clock's rate error while no drift fault is active, in parts per million.
    base_ppm: i32,
    /// The active clock drift faults, newest last: each fault's index, and its rate error in parts per
    /// million.
    pub drifts: Vec<(u32, i32)>,
    pub disk: Disk,
    /// Whether the machine has power. Without it, no message reaches the machine.
    pub powered: bool,
    pub lost_power: Option<Instant>,
}

impl Machine {
    /// The clock's current rate error. If several drift faults are active, the newest one applies.
    pub fn ppm(&self) -> i32 {
        self.drifts.last().map_or(self.base_ppm, |(_, ppm)| *ppm)
    }
}

/// The machines of a run. Each machine runs one process, which has the same index.
#[derive(Default)]
pub(crate) struct Machines {
    machines: Vec<Machine>,
    processes: Vec<Process>,
}

#[inline]
pub(crate) const fn machine_of(process: ProcessId) -> MachineId {
    MachineId(process.0)
}

#[inline]
pub(crate) const fn process_on(machine: MachineId) -> ProcessId {
    ProcessId(machine.0)
}

impl Machines {
    /// Creates the machines of a run, using the memory of an earlier one.
    pub fn begin(&mut self, roster: &Roster) {
        self.machines.extend(roster.machines.iter().enumerate().map(|(index, entry)| {
            // Each machine has a different uptime, so that a mix-up of two machines' clocks is
            // noticed.
            let uptime = (index as u64 + 1) * 3_600_000_000_000;
            Machine {
                clock: MachineClock::new(uptime, entry.wall_offset, entry.ppm),
                base_ppm: entry.ppm,
                drifts: Vec::new(),
                disk: Disk::default(),
                powered: true,
                lost_power: None,
            }
        }));
        self.processes.truncate(roster.processes.len());
        self.processes.reserve_exact(roster.processes.len() - self.processes.len());
        for (index, entry) in roster.processes.iter().enumerate() {
            debug_assert_eq!(entry.machine.index(), index, "each machine runs one process");
            match self.processes.get_mut(index) {
                Some(process) => process.role = entry.role,
                None => self.processes.push(Process::new(entry.role)),
            }
        }
    }

    pub fn clear(&mut self) {
        self.machines.clear();
        self.processes.iter_mut().for_each(Process::clear);
    }

    pub fn all(&self) -> &[Machine] {
        &self.machines
    }

    pub fn processes(&self) -> impl Iterator<Item = (ProcessId, &Process)> {
        self.processes.iter().enumerate().map(|(index, process)| (ProcessId(index as u32), process))
    }

    pub fn processes_mut(&mut self) -> &mut [Process] {
        &mut self.processes
    }

    #[inline]
    pub fn clock_of(&self, process: ProcessId) -> &MachineClock {
        &self.machines[process.index()].clock
    }

    /// The number of completed syncs on all disks.
    pub fn syncs_done(&self) -> u64 {
        self.machines.iter().map(|machine| machine.disk.syncs_completed).sum()
    }

    /// Sets a timer for a process. Returns a wake-up that the caller must add to the simulator's event queue,
    /// unless the process already has an earlier one there.
    #[inline(always)]
    pub fn set_timer(&mut self, process: ProcessId, at: Mono, due: TimerAction) -> Option<WakeUp> {
        let timers = &mut self.processes[process.index()].timers;
        timers.push(at, due);
        if timers.needs_wake_up(at) { self.wake_up(process, at) } else { None }
    }

    /// Returns a wake-up for a process's earliest timer, which the caller must add to the simulator's event
    /// queue. `None` if no new wake-up is needed.
    #[inline]
    pub fn next_wake_up(&mut self, process: ProcessId) -> Option<WakeUp> {
        let timers = &mut self.processes[process.index()].timers;
        let at = timers.next()?;
        if timers.needs_wake_up(at) { self.wake_up(process, at) } else { None }
    }

    /// Creates the wake-up for a timer. Returns `None` on a suspended machine, whose timers are rescheduled
    /// when it resumes.
    #[inline(always)]
    fn wake_up(&mut self, process: ProcessId, at: Mono) -> Option<WakeUp> {
        let due = self.clock_of(process).when_mono(at)?;
        let timers = &mut self.processes[process.index()].timers;
        timers.wake_up_scheduled(at);
        Some(WakeUp { at: due, process, epoch: timers.epoch })
    }
}

/// A time at which the simulator must check a process's timers.
pub(crate) struct WakeUp {
    pub at: Instant,
    pub process: ProcessId,
    /// The generation of the process's timers. The wake-up is ignored if they have since been cleared or
    /// rescheduled.
    pub epoch: u32,
}

impl Index<MachineId> for Machines {
    type Output = Machine;

    #[inline]
    fn index(&self, machine: MachineId) -> &Machine {
        &self.machines[machine.index()]
    }
}

impl IndexMut<MachineId> for Machines {
    #[inline]
    fn index_mut(&mut self, machine: MachineId) -> &mut Machine {
        &mut self.machines[machine.index()]
    }
}

impl Index<ProcessId> for Machines {
    type Output = Process;

    #[inline]
    fn index(&self, process: ProcessId) -> &Process {
        &self.processes[process.index()]
    }
}

impl IndexMut<ProcessId> for Machines {
    #[inline]
    fn index_mut(&mut self, process: ProcessId) -> &mut Process {
        &mut self.processes[process.index()]
    }
}

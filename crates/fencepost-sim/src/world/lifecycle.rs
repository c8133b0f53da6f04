//! Starts, kills and restarts processes.

use super::{Notification, WorldState};
use crate::machine::{DeathCause, machine_of, process_on};
use crate::network::Partition;
use fencepost_model::{
    BeliefEnd, DrawPurpose, EventKind, LockId, MachineId, OwnerId, ProcessId, ProcessRole, WorldEvent,
};

impl WorldState {
    /// Kills a process. Its peers see its connections close; the machine goes on.
    pub fn kill(&mut self, process: ProcessId) {
        if self.machines[process].alive {
            self.die(process, DeathCause::Killed);
            self.close_connections_of(process);
            self.close_links_of(process);
        } else {
            // A dead server may be syncing in order to start.
            self.abandon_syncs(machine_of(process));
        }
    }

    /// Cuts the power of a machine. Its peers are not told, and nothing that is sent to it arrives.
    pub fn cut_power(&mut self, machine: MachineId) {
        let process = process_on(machine);
        self.machines[machine].powered = false;
        self.machines[machine].lost_power = Some(self.now);
        self.network.disturbances.partitions.push(Partition::without_power(machine));
        self.emit(EventKind::World(WorldEvent::PowerLost { machine }));
        let origin = self.draws.origins.process(process, self.machines[process].incarnation, 4);
        let (draws, mut n) = (&self.draws, 0);
        self.machines[machine].disk.lose_power(|| {
            n += 1;
            draws.draw(DrawPurpose::Torn, origin, n)
        });
        if self.machines[process].alive {
            self.die(process, DeathCause::PowerLost);
            self.network.forget_connections_of(process);
            self.network.forget_links_of(process);
        }
    }

    /// Marks a process as dead and discards its memory. Its owners stop thinking that they hold their locks.
    fn die(&mut self, process: ProcessId, death: DeathCause) {
        self.emit(EventKind::World(WorldEvent::Killed { process }));
        self.end_hangs_in(process);
        let waiting = std::mem::take(&mut self.machines[process].waiting);
        waiting.messages.iter().for_each(|message| self.drop_unread(message));
        waiting.datagrams.into_iter().for_each(|slot| drop(self.take_datagram(slot)));
        let machine = machine_of(process);
        self.faults.forget_pauses(&self.plan, machine);
        self.machines[process].stopped = self.faults.suspensions(&self.plan, machine);
        self.machines[process].die();
        self.network.clear_pool(process);
        for tenure in self.observer.tenures.beliefs_in(process) {
            self.end_belief(tenure, BeliefEnd::Died);
        }
        for owner in self.clients.owners_in(process) {
            owner.open_call = None;
            owner.cancelled = None;
            owner.failed_at = None;
        }
        if death == DeathCause::Killed {
            self.abandon_syncs(machine);
        }
        self.notifications.push_back(Notification::Died(process, death));
    }

    /// Starts a process if it is not alive.
    pub fn start(&mut self, process: ProcessId) {
        let state = &mut self.machines[process];
        if state.alive {
            return;
        }
        state.alive = true;
        state.wakeups = 0;
        let incarnation = state.incarnation;
        for owner in self.clients.owners_in(process) {
            owner.incarnation = incarnation;
            owner.next_op = 0;
        }
        self.emit(EventKind::World(WorldEvent::Started { process, incarnation }));
        self.notifications.push_back(Notification::Started(process));
    }

    /// Starts a dead process again. On a suspended machine, this waits until the machine wakes up.
    pub fn restart(&mut self, process: ProcessId) {
        let state = &mut self.machines[process];
        if self.faults.suspensions(&self.plan, machine_of(process)) > 0 {
            state.starts_at_wake = true;
        } else if !state.alive && !state.has_panicked {
            if self.must_sync_before_start(process) {
                return self.sync_before_start(machine_of(process));
            }
            self.machines[process].incarnation += 1;
            self.restore_power(machine_of(process));
            self.start(process);
        }
    }

    /// Powers a machine on again. Its monotonic clock restarts at zero. Peers retransmit their pending
    /// messages, but the machine has forgotten those connections.
    fn restore_power(&mut self, machine: MachineId) {
        let state = &mut self.machines[machine];
        if !state.powered {
            state.powered = true;
            state.clock.reboot(self.now);
            self.network.disturbances.restore_power(machine);
            self.clock_changed(machine);
            self.retransmit();
        }
    }

    /// Starts all processes except the probes, which only run at the end.
    pub fn start_all(&mut self) {
        for index in 0..self.roster.processes.len() {
            if self.roster.processes[index].role != ProcessRole::Probe {
                self.start(ProcessId(index as u32));
            }
        }
    }

    /// Starts the probes, which check at the end of a run that each lock can still be acquired, and reports
    /// which locks they request.
    pub fn start_probes(&mut self) {
        let roster = self.roster.clone();
        for (index, _) in roster.processes.iter().enumerate().filter(|(_, it)| it.role == ProcessRole::Probe)
        {
            let process = ProcessId(index as u32);
            self.start(process);
            let of_process = roster.owners.iter().enumerate().filter(|(_, owner)| owner.process == process);
            for (lock, (index, _)) in of_process.enumerate() {
                let (owner, lock) = (OwnerId(index as u32), LockId(lock as u16));
                self.emit(EventKind::World(WorldEvent::Probing { owner, lock }));
            }
        }
    }
}

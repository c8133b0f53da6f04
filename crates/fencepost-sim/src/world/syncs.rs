//! Disk syncs: how long they take, and what happens to them while a disk is slow or stuck.

use super::{Notification, ScheduledStep, WorldState};
use crate::machine::{machine_of, process_on};
use fencepost_model::{DrawPurpose, Instant, MachineId, PointKind, ProcessId};

impl WorldState {
    pub fn begin_sync(&mut self, process: ProcessId, ticket: u32) {
        self.point(PointKind::Sync, process, None, None);
        let machine = machine_of(process);
        let number = self.machines[machine].disk.begin_sync(ticket);
        if !self.machines[process].alive {
            // A fault at this point has ended the process, and its next life must not hear of this sync.
            self.abandon_syncs(machine);
        }
        self.schedule_sync(machine, number);
    }

    /// Ends the pending syncs of a killed process.
    pub(super) fn abandon_syncs(&mut self, machine: MachineId) {
        let disk = &mut self.machines[machine].disk;
        if self.plan.rules.kill_drops_syncs { disk.drop_syncs() } else { disk.complete_syncs() }
    }

    /// Whether a dead server has data that it has to sync before it starts again.
    pub(super) fn must_sync_before_start(&self, process: ProcessId) -> bool {
        self.plan.rules.kill_drops_syncs
            && self.machines[process].syncs_at_start
            && self.machines[machine_of(process)].disk.has_unsynced_data()
    }

    /// Begins that sync, unless it is under way. The server starts when it ends.
    pub(super) fn sync_before_start(&mut self, machine: MachineId) {
        let disk = &mut self.machines[machine].disk;
        if !disk.is_syncing() {
            let number = disk.begin_sync(0);
            self.schedule_sync(machine, number);
        }
    }

    /// Schedules the end of a sync, later on a slow disk. On a stuck disk, the sync waits until the
    /// fault is over.
    fn schedule_sync(&mut self, machine: MachineId, number: u32) {
        let disk = &mut self.machines[machine].disk;
        let Some(slower) = disk.slowness() else { return disk.stuck.push(number) };
        let name = &self.plan.machines[machine.index()].name;
        let periods = self.plan.disk.machines.iter().filter(|it| it.name == *name);
        let begun = periods.filter(|it| it.since <= Some(self.now.since(Instant::START)));
        let of_machine = begun.max_by_key(|it| it.since).map(|it| it.sync);
        let takes = of_machine.or(self.plan.disk.sync.constant_value()).unwrap_or_else(|| {
            let process = process_on(machine);
            let origin = self.draws.origins.process(process, self.machines[process].incarnation, 5);
            self.plan.disk.sync.quantile(self.draws.draw(DrawPurpose::Sync, origin, number))
        });
        self.queue.push(self.now + takes + slower, ScheduledStep::Synced { machine: machine.0, number });
    }

    pub fn synced(&mut self, machine: MachineId, number: u32) {
        let Some(ticket) = self.machines[machine].disk.end_sync(number) else { return };
        let process = process_on(machine);
        if self.machines[process].alive {
            self.notifications.push_back(Notification::Synced(process, ticket));
        } else {
            self.restart(process);
        }
    }

    /// Ends a fault of the disk. Syncs that were stuck begin again.
    pub fn end_stall(&mut self, machine: MachineId, fault: u32) {
        let disk = &mut self.machines[machine].disk;
        disk.stalls.retain(|(stall, _)| *stall != fault);
        for number in std::mem::take(&mut disk.stuck) {
            self.schedule_sync(machine, number);
        }
    }
}

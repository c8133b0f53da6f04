//! For each kind of fault: when it can begin, what it does to the simulated world, and how it ends.

use crate::machine::{machine_of, process_on};
use crate::network::{DatagramEffect, DatagramFault, LinkDelay, Partition};
use crate::world::{Notification, ScheduledStep, WorldState};
use fencepost_model::{
    Call, Disturbance, EventKind, Fault, LogChange, MachineId, OwnerId, PacketFault, ProcessId, ProcessRole,
    Span, Struck, Target, WorldEvent, any_operation,
};
use std::sync::Arc;

/// The time that a fault may keep a correct lock from working, measured from the fault's start.
pub(super) fn disturbance(what: &Fault) -> Disturbance {
    if let Fault::RefuseWrites { hold, .. } | Fault::Failover { pause_writes: Some(hold), .. } = *what {
        return Disturbance(hold);
    }
    Disturbance(match *what {
        any_operation!() => Span::ZERO,
        Fault::Pause { hold, .. }
        | Fault::Suspend { hold, .. }
        | Fault::Partition { hold, .. }
        | Fault::Flap { hold, .. }
        | Fault::DiskError { hold, .. }
        | Fault::Loss { hold, .. }
        | Fault::Duplicate { hold, .. }
        | Fault::Hang { hold, background: true, .. } => hold,
        Fault::Delay { hold, .. } | Fault::Reorder { hold, .. } | Fault::Stall { hold, .. } => {
            hold + lingering(what)
        }
        Fault::Message { .. } => lingering(what),
        // A backward clock jump delays expiries, so it counts as active until the clock has caught up.
        Fault::Jump { by, .. } => Span(by.min(0).unsigned_abs()),
        Fault::Kill { .. }
        | Fault::PowerCut { .. }
        | Fault::Restart { .. }
        | Fault::Skew { .. }
        | Fault::Drift { .. }
        | Fault::Evict { .. }
        | Fault::Cancel { .. }
        | Fault::Corrupt { .. }
        | Fault::Wipe { .. }
        | Fault::Hang { .. } => Span::ZERO,
    })
}

/// The longest time for which a message or a sync that a fault has slowed down can outlast the fault.
pub(super) fn lingering(what: &Fault) -> Span {
    match *what {
        Fault::Delay { by, .. }
        | Fault::Reorder { by, .. }
        | Fault::Stall { slower: Some(by), .. }
        | Fault::Message { effect: PacketFault::Delay(by), .. } => by,
        _ => Span::ZERO,
    }
}

impl WorldState {
    /// Whether a fault that is due can take effect on this process now. If not, the fault is dropped or
    /// queued for later. A `cancel` fault is handled entirely here, and yields `false`.
    pub(super) fn can_begin(&mut self, fault: u32, what: &Fault, process: ProcessId) -> bool {
        match what {
            Fault::Kill { .. }
            | Fault::Restart { .. }
            | Fault::Pause { .. }
            | Fault::Suspend { .. }
            | Fault::PowerCut { .. }
            | Fault::Evict { .. } => self.machines[process].alive,
            // A `cancel` fault affects a pending acquire rather than the process, so it is handled entirely
            // here.
            Fault::Cancel { .. } => {
                self.cancel(fault, what, process);
                false
            }
            any_operation!() => self.can_operate(fault, what, process),
            Fault::Wipe { .. } if self.faults.operations.are_models => self.can_operate(fault, what, process),
            Fault::DiskError { .. } => self.allows_file_fault(what),
            Fault::Corrupt { .. } | Fault::Wipe { .. } => {
                self.allows_file_fault(what) && self.machines[process].alive
            }
            Fault::Hang { background, .. } => self.owner_to_hang(process, *background).is_some(),
            Fault::Partition { .. }
            | Fault::Flap { .. }
            | Fault::Delay { .. }
            | Fault::Skew { .. }
            | Fault::Jump { .. }
            | Fault::Drift { .. }
            | Fault::Stall { .. }
            | Fault::Loss { .. }
            | Fault::Duplicate { .. }
            | Fault::Reorder { .. }
            | Fault::Message { .. } => true,
        }
    }

    /// Whether the lock's servers can be given this fault. If not, the run is unclear.
    fn allows_file_fault(&mut self, what: &Fault) -> bool {
        let allows = self.has_real_programs || self.promises.file_faults.contains(&what.kind());
        if !allows {
            let method = match what {
                Fault::Corrupt { .. } => " that says `tolerating_corruption()`",
                Fault::Wipe { .. } => " that says `tolerating_wipe()`",
                _ => "",
            };
            self.doubt(&format!(
                "the fault `{}` needs a real system, or a service on tokio{method}",
                what.word()
            ));
        }
        allows
    }

    /// Applies a fault. Returns how long it lasts; `None` if it is instantaneous or lasts until all faults end.
    pub(super) fn begin_effect(&mut self, fault: u32, what: &Fault, struck: &Arc<Struck>) -> Option<Span> {
        if what.kind().is_operation()
            || matches!(what, Fault::Wipe { .. }) && self.faults.operations.are_models
        {
            return self.begin_operation(fault, what, &struck.processes);
        }
        if let Fault::Drift { ppm, opposed: true, .. } = *what {
            let others = self.machine_ids().filter(|it| !struck.processes.contains(&process_on(*it)));
            others.for_each(|machine| self.begin_drift(fault, machine, -ppm));
        }
        let (network, who) = (&mut self.network.disturbances, struck.clone());
        let (direction, effect, hold) = match *what {
            Fault::Partition { direction, hold, .. } | Fault::Flap { direction, hold, .. } => {
                network.partitions.push(Partition { fault, sides: who, direction });
                self.schedule_turn(fault);
                return Some(hold);
            }
            Fault::Delay { by, direction, hold, .. } => {
                network.delays.push(LinkDelay { fault, who, direction, by });
                return Some(hold);
            }
            Fault::Loss { rate, direction, hold, .. } => (direction, DatagramEffect::Lose(rate), hold),
            Fault::Duplicate { rate, direction, hold, .. } => {
                (direction, DatagramEffect::Duplicate(rate), hold)
            }
            Fault::Reorder { by, direction, hold, .. } => (direction, DatagramEffect::Reorder(by), hold),
            _ => return struck.processes.iter().filter_map(|it| self.begin_on(fault, what, *it)).max(),
        };
        network.datagrams.push(DatagramFault { fault, who, direction, what: effect });
        Some(hold)
    }

    /// Applies a fault to one process and its machine, and returns how long it lasts.
    fn begin_on(&mut self, fault: u32, what: &Fault, process: ProcessId) -> Option<Span> {
        let machine = machine_of(process);
        match what {
            Fault::Kill { restart_after, .. } => {
                self.kill(process);
                self.restart_after(process, *restart_after);
            }
            Fault::PowerCut { restart_after, .. } => {
                self.cut_power(machine);
                self.restart_after(process, *restart_after);
            }
            Fault::Corrupt { restart_after, .. } | Fault::Wipe { restart_after, .. } => {
                self.machines[machine].disk.damage.push(what.kind());
                self.cut_power(machine);
                self.change_log(process, LogChange::Damaged);
                self.restart_after(process, *restart_after);
            }
            Fault::DiskError { hold, .. } => {
                self.machines[machine].disk.errors += 1;
                return Some(*hold);
            }
            Fault::Restart { .. } => {
                self.kill(process);
                self.restart_after(process, Some(Span::ZERO));
            }
            Fault::Pause { hold, .. } => {
                self.stop(process);
                return Some(*hold);
            }
            Fault::Suspend { hold, .. } => {
                self.machines[machine].clock.suspend(self.now);
                self.stop(process);
                self.emit(EventKind::World(WorldEvent::Suspended { machine }));
                self.clock_changed(machine);
                return Some(*hold);
            }
            Fault::Hang { hold, background, .. } => {
                self.begin_hang(fault, process, *background);
                return Some(*hold);
            }
            Fault::Jump { by, .. } => {
                self.machines[machine].clock.step(*by);
                self.emit(EventKind::World(WorldEvent::Stepped { machine, by: *by }));
                if self.has_real_programs {
                    self.wake_program(process);
                }
            }
            Fault::Drift { ppm, hold, .. } => {
                self.begin_drift(fault, machine, *ppm);
                return *hold;
            }
            Fault::Stall { slower, hold, .. } => {
                self.machines[machine].disk.stalls.push((fault, *slower));
                return Some(*hold);
            }
            Fault::Evict { .. } => self.notifications.push_back(Notification::Evict(process)),
            Fault::Partition { .. }
            | Fault::Flap { .. }
            | Fault::Delay { .. }
            | Fault::Loss { .. }
            | Fault::Duplicate { .. }
            | Fault::Reorder { .. } => unreachable!("aimed at the network"),
            Fault::Skew { .. } | Fault::Message { .. } => unreachable!("placed before the run begins"),
            any_operation!() => unreachable!("aimed at all its targets together"),
            Fault::Cancel { .. } => unreachable!("aimed at a call, not at a machine"),
        }
        None
    }

    /// Ends the effect of a fault on these machines. Returns `false` if that kind of
    /// fault has no end.
    pub(super) fn end_effect(&mut self, fault: u32, what: &Fault, hit: &[MachineId]) -> bool {
        let processes = hit.iter().copied().map(process_on);
        match what {
            any_operation!() => return self.faults.operations.unblock(fault),
            Fault::Pause { .. } => processes.for_each(|process| self.resume(process)),
            Fault::Hang { .. } => processes.for_each(|process| self.end_hang(fault, process)),
            Fault::Suspend { .. } => processes.for_each(|process| self.end_suspension(process)),
            Fault::Partition { .. } | Fault::Flap { .. } => {
                self.network.disturbances.remove(fault);
                self.retransmit();
            }
            Fault::Delay { .. } | Fault::Loss { .. } | Fault::Duplicate { .. } | Fault::Reorder { .. } => {
                self.network.disturbances.remove(fault);
            }
            Fault::Drift { opposed: true, .. } => self.machine_ids().for_each(|it| self.end_drift(fault, it)),
            Fault::Drift { .. } => hit.iter().for_each(|machine| self.end_drift(fault, *machine)),
            Fault::Stall { .. } => hit.iter().for_each(|machine| self.end_stall(*machine, fault)),
            Fault::DiskError { .. } => {
                hit.iter().for_each(|machine| self.machines[*machine].disk.errors -= 1)
            }
            Fault::Corrupt { .. }
            | Fault::Wipe { .. }
            | Fault::Kill { .. }
            | Fault::PowerCut { .. }
            | Fault::Restart { .. }
            | Fault::Jump { .. }
            | Fault::Evict { .. }
            | Fault::Skew { .. }
            | Fault::Message { .. }
            | Fault::Cancel { .. } => return false,
        }
        true
    }

    pub(super) fn restart_after(&mut self, process: ProcessId, after: Option<Span>) {
        let incarnation = self.machines[process].incarnation;
        if let Some(after) = after {
            self.queue.push(self.now + after, ScheduledStep::Restart { process: process.0, incarnation });
        }
    }

    fn schedule_turn(&mut self, fault: u32) {
        if let Fault::Flap { turn, .. } = self.plan.faults[fault as usize].what {
            self.queue.push(self.now + turn.max(Span::from_millis(1)), ScheduledStep::Flap(fault));
        }
    }

    /// Lifts a flapping partition, or puts it back.
    pub fn flap(&mut self, fault: u32) {
        let (state, partitions) =
            (&mut self.faults.states[fault as usize], &mut self.network.disturbances.partitions);
        if state.hit.is_empty() {
            return;
        }
        if let Some(partition) = state.lifted.take() {
            partitions.push(partition);
        } else {
            state.lifted = partitions.extract_if(.., |partition| partition.fault == fault).next();
            self.retransmit();
        }
        self.schedule_turn(fault);
    }

    /// Cancels the target's pending acquire. If there is none, the fault waits for one.
    fn cancel(&mut self, fault: u32, what: &Fault, process: ProcessId) {
        let wanted = match what.target() {
            Some(Target::Named(name)) if self.roster.process(process) != name => Some(name.clone()),
            _ => None,
        };
        let open = self.clients.owners.iter().enumerate().position(|(index, owner)| {
            let is_wanted =
                wanted.as_deref().is_none_or(|name| self.roster.owner(OwnerId(index as u32)) == name);
            let asks = matches!(owner.open_call, Some((_, Call::Acquire, _)));
            let is_probe = self.machines[owner.process].role == ProcessRole::Probe;
            owner.process == process && is_wanted && asks && !is_probe
        });
        let Some(index) = open else { return self.faults.awaiting_acquire.push(fault) };
        self.fault_fired(fault, self.roster.owners[index].name.clone(), Arc::default());
        let owner = &mut self.clients.owners[index];
        owner.cancelled = owner.open_call.map(|(tag, ..)| tag.op);
        self.clients.ready.push_back(owner.task);
    }

    /// Sets the rate of a machine's oscillator after a drift has begun or ended.
    fn machine_ids(&self) -> impl Iterator<Item = MachineId> + use<> {
        (0..self.roster.machines.len()).map(|index| MachineId(index as u32))
    }

    fn begin_drift(&mut self, fault: u32, machine: MachineId, ppm: i32) {
        self.machines[machine].drifts.push((fault, ppm));
        self.rate_changed(machine);
    }

    fn end_drift(&mut self, fault: u32, machine: MachineId) {
        self.machines[machine].drifts.retain(|(drift, _)| *drift != fault);
        self.rate_changed(machine);
    }

    fn rate_changed(&mut self, machine: MachineId) {
        let state = &mut self.machines[machine];
        let ppm = state.ppm();
        state.clock.set_rate(self.now, ppm);
        self.emit(EventKind::World(WorldEvent::RateChanged { machine, ppm }));
        self.clock_changed(machine);
    }

    fn stop(&mut self, process: ProcessId) {
        self.machines[process].stopped += 1;
        if self.machines[process].stopped == 1 {
            self.emit(EventKind::World(WorldEvent::Paused { process }));
        }
    }

    /// Ends one of the faults that stopped a process. The process resumes when none is left.
    fn resume(&mut self, process: ProcessId) {
        let state = &mut self.machines[process];
        state.stopped -= 1;
        if state.stopped == 0 && state.alive {
            self.emit(EventKind::World(WorldEvent::Resumed { process }));
            self.observe(|observer, moment| observer.catch_up(moment, process));
            self.notifications.push_back(Notification::Resumed(process));
        }
    }

    /// Ends a suspension. If several suspensions of a machine overlap, it wakes up at the end of
    /// the last one.
    fn end_suspension(&mut self, process: ProcessId) {
        let machine = machine_of(process);
        if self.faults.suspensions(&self.plan, machine) > 0 {
            self.machines[process].stopped -= 1;
            return;
        }
        self.machines[machine].clock.wake(self.now);
        self.emit(EventKind::World(WorldEvent::Woken { machine }));
        self.clock_changed(machine);
        self.resume(process);
        if std::mem::take(&mut self.machines[process].starts_at_wake) {
            self.restart(process);
        }
    }

    /// Reschedules all timers that depend on a machine's clock after the clock has changed.
    pub fn clock_changed(&mut self, machine: MachineId) {
        let process = process_on(machine);
        self.machines[process].timers.disarm();
        self.schedule_wake_up(process);
        self.observe(|observer, moment| observer.clock_changed(moment));
    }
}

//! Fires the faults of a plan when they are due, and ends them.

use super::effect::{disturbance, lingering};
use super::message::MessageFault;
use super::{FaultState, Faults};
use crate::machine::machine_of;
use crate::observer::Triggered;
use crate::world::{ScheduledStep, WorldState};
use fencepost_model::{
    EventKind, Fault, FaultId, Instant, PacketFault, Placement, Plan, PlannedFault, ProcessId, ProcessRole,
    Span, Struck, TriggerEvent, WorldEvent,
};
use serde::Serialize;
use std::sync::Arc;

/// Whether a planned fault took effect during the run, and if so, when and on which target.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum FaultOutcome {
    Fired {
        /// The time at which the fault first took effect.
        at: Instant,
        /// The name of the machine, process, owner or message that the fault hit.
        target: Arc<str>,
    },
    /// The fault never took effect, for example because its trigger event did not happen.
    NotFired,
    /// The system does not have the role that the fault is aimed at.
    NotOffered,
}

/// Whether an owner's code causes this trigger event. If so, a fault without a delay fires before the owner's
/// code continues. For other events, it fires after the server has finished its work for that instant.
fn is_caused_by_owner(event: TriggerEvent) -> bool {
    match event {
        TriggerEvent::Acquired
        | TriggerEvent::Released
        | TriggerEvent::AcquireSent
        | TriggerEvent::WriteSent => true,
        TriggerEvent::Granted
        | TriggerEvent::Expired
        | TriggerEvent::Failover
        | TriggerEvent::Elected
        | TriggerEvent::Voted
        | TriggerEvent::Committed
        | TriggerEvent::Snapshot => false,
    }
}

impl Faults {
    /// Records when a fault first fired, and its target.
    fn fired(&mut self, fault: u32, at: Instant, target: Arc<str>) {
        let outcome = &mut self.states[fault as usize].outcome;
        if *outcome == FaultOutcome::NotFired {
            *outcome = FaultOutcome::Fired { at, target };
        }
    }
}

impl WorldState {
    /// Schedules every fault of the plan. Faults at the same instant fire in the order of the file.
    pub fn place_faults(&mut self) {
        let plan = self.plan.clone();
        for (index, fault) in plan.faults.iter().enumerate() {
            self.place_fault(index as u32, fault, 0);
        }
        self.observer.collect_triggers(self.faults.wait_for_events());
    }

    /// Adds a fault to a run in progress. `plan` is the current plan with that fault appended. `passed` is
    /// how often the injection point or message that the fault waits for has already occurred.
    pub fn add_fault(&mut self, plan: Plan, passed: u32) {
        self.plan = Arc::new(plan);
        let (plan, index) = (self.plan.clone(), self.faults.states.len());
        self.place_fault(index as u32, &plan.faults[index], passed);
    }

    fn place_fault(&mut self, index: u32, fault: &PlannedFault, passed: u32) {
        let lacking = fault.what.lacks_target() || self.cannot_deploy(&fault.what);
        let outcome = if lacking { FaultOutcome::NotOffered } else { FaultOutcome::NotFired };
        self.faults.states.push(FaultState {
            outcome,
            hit: Vec::new(),
            lifted: None,
            until: Instant::START,
            origin: None,
        });
        match (&fault.place, &fault.what) {
            _ if lacking => {}
            (_, Fault::Message { kind, nth, client, effect }) => {
                let client = client.as_ref().map(|name| self.process_named(name));
                let (kind, left) = (kind.clone(), (*nth).max(1) - passed);
                self.faults.messages.push(MessageFault { fault: index, kind, left, client, effect: *effect });
            }
            (_, Fault::Skew { .. }) => {
                // The skew is already part of the initial clock offsets, so no clock has to be set here.
                if let Some(struck) = self.struck_by(&fault.what, None) {
                    self.fault_fired(index, self.names_of(&struck), struck.into());
                }
            }
            // The clients have not started yet, so they need no restart.
            (Placement::At(Span::ZERO), Fault::Deploy { restart_after: Span::ZERO, .. }) => self.fire(index),
            (Placement::At(at), _) if *at < self.plan.length => {
                self.queue.push(Instant::START + *at, ScheduledStep::Fire(index))
            }
            (Placement::At(_) | Placement::WithMessage, _) => {}
            (Placement::AtPoint(point), _) => self.await_point(index, point, passed),
            (Placement::On(trigger), _) => self.faults.triggered.push((index, trigger.nth.max(1))),
        }
    }

    fn names_of(&self, struck: &Struck) -> Arc<str> {
        match &struck.processes[..] {
            [only] => self.roster.processes[only.index()].name.clone(),
            all => Vec::from_iter(all.iter().map(|process| self.roster.process(*process))).join(", ").into(),
        }
    }

    /// Schedules the faults that an event triggers.
    pub fn trigger_faults(&mut self, event: Triggered) {
        if self.in_tail {
            return;
        }
        for (fault, after) in self.faults.count_event(event, &self.plan, &self.roster) {
            if after == Span::ZERO && is_caused_by_owner(event.0) {
                self.faults.due.push(fault);
            } else {
                self.queue.push(self.now + after, ScheduledStep::Fire(fault));
            }
        }
        self.observer.collect_triggers(self.faults.wait_for_events());
    }

    /// Fires the faults that are due before the running code continues, in plan order.
    #[cold]
    pub fn fire_due(&mut self) {
        while self.faults.are_due() {
            std::mem::take(&mut self.faults.due).into_iter().for_each(|fault| self.fire(fault));
        }
    }

    /// Returns the effect of the fault that targets this message, if any.
    pub fn choose_message(
        &mut self,
        source: ProcessId,
        target: ProcessId,
        label: &str,
    ) -> Option<PacketFault> {
        if !self.faults.wait_for_messages() {
            return None;
        }
        let is_server = |process: ProcessId| self.machines[process].role == ProcessRole::Server;
        let is_data = is_server(source)
            && is_server(target)
            && !matches!(label, "open" | "accept" | "close" | "shutdown");
        let chosen = self.faults.count_message((source, target), label, is_data);
        for (fault, _) in &chosen {
            let (from, to) = (self.roster.process(source), self.roster.process(target));
            self.fault_fired(*fault, format!("{label} from {from} to {to}").into(), Arc::default());
            self.outlast(lingering(&self.plan.faults[*fault as usize].what));
        }
        chosen.last().map(|(_, effect)| *effect)
    }

    /// Fires the faults that were waiting for somebody to hold the lock, before the new holder does any work.
    pub fn holder_appeared(&mut self) {
        self.faults.due.append(&mut self.faults.awaiting_holder);
    }

    /// Schedules the `cancel` faults that were waiting for an acquire to start. They fire at the current
    /// instant, after the simulator's current step has finished.
    pub fn acquire_appeared(&mut self) {
        for fault in std::mem::take(&mut self.faults.awaiting_acquire) {
            self.queue.push(self.now, ScheduledStep::Fire(fault));
        }
    }

    pub(super) fn fault_fired(&mut self, fault: u32, target: Arc<str>, struck: Arc<Struck>) {
        self.faults.fired(fault, self.now, target.clone());
        let lasts = disturbance(&self.plan.faults[fault as usize].what);
        self.emit(EventKind::World(WorldEvent::Fired { fault: FaultId(fault), target, lasts, struck }));
    }

    /// Fires a fault that is due. It waits if its target does not exist yet.
    pub fn fire(&mut self, fault: u32) {
        self.clients.clock = None;
        if self.in_tail {
            return;
        }
        let plan = self.plan.clone();
        let what = &plan.faults[fault as usize].what;
        let Some(mut struck) = self.struck_by(what, self.faults.states[fault as usize].origin) else {
            return self.faults.awaiting_holder.push(fault);
        };
        struck.processes.retain(|process| self.can_begin(fault, what, *process));
        if struck.processes.is_empty() {
            return self.faults.awaiting_holder.extend(matches!(what, Fault::Hang { .. }).then_some(fault));
        }
        struck.lingers = lingering(what);
        struck.exceeds = self.intervene(what);
        let struck = Arc::new(struck);
        self.fault_fired(fault, self.names_of(&struck), struck.clone());
        self.faults.states[fault as usize].hit = struck.processes.iter().copied().map(machine_of).collect();
        if let Some(hold) = self.begin_effect(fault, what, &struck) {
            self.end_after(fault, hold);
        }
    }

    fn end_after(&mut self, fault: u32, hold: Span) {
        // No fault outlasts the start of the final fault-free period.
        let tail = Instant::START + self.plan.length;
        self.faults.states[fault as usize].until = (self.now + hold).min(tail);
        self.queue.push(self.now + hold, ScheduledStep::Heal(fault));
    }

    /// Keeps the run going for a whole calm period after something that is under way for this long.
    pub fn outlast(&mut self, time: Span) {
        if self.plan.rules.clients_recover {
            self.recovery_ends = self.recovery_ends.max(self.now + time + self.calm_tail_length);
        }
    }

    /// Ends an active fault, unless the start of the final fault-free period has already ended it.
    pub fn heal(&mut self, fault: u32) {
        if self.faults.states[fault as usize].hit.is_empty() {
            return;
        }
        let active =
            self.faults.states.iter().zip(&self.plan.faults).filter(|(state, _)| !state.hit.is_empty());
        self.outlast(active.fold(Span::ZERO, |sum, (_, fault)| sum + lingering(&fault.what)));
        let hit = std::mem::take(&mut self.faults.states[fault as usize].hit);
        let plan = self.plan.clone();
        if self.end_effect(fault, &plan.faults[fault as usize].what, &hit) {
            self.emit(EventKind::World(WorldEvent::Healed { fault: FaultId(fault) }));
        }
    }

    /// Starts the run's final fault-free period, unless it has begun: ends all faults, restarts crashed
    /// servers, and starts probing the locks.
    pub fn begin_tail(&mut self) {
        if self.in_tail {
            return;
        }
        (self.in_tail, self.tail_began) = (true, self.now);
        self.before_tail = Some((self.network.delivered_data(), self.machines.syncs_done()));
        for fault in 0..self.faults.states.len() {
            self.heal(fault as u32);
        }
        self.faults.stop_waiting();
        for index in 0..self.roster.processes.len() {
            if self.roster.processes[index].role == ProcessRole::Server {
                self.restart(ProcessId(index as u32));
            }
        }
        self.emit(EventKind::World(WorldEvent::CalmTail));
        self.start_probes();
    }
}

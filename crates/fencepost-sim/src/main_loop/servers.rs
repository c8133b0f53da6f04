//! Runs the code of servers. Their handlers return at once, so they are called in the middle of a
//! step.

use crate::exchange::{ReplyTo, WaitStatus};
use crate::machine::TimerAction;
use crate::network::ServerInput;
use crate::packet::{Message, Packet};
use crate::panics::catch_finding;
use crate::server::{Operation, Server, ServerContext};
use crate::world::{Notification, ScheduledStep, WorldState};
use fencepost_model::{DrawPurpose, Fault, Finding, MachineId, OwnerId, ProcessId, ProcessRole};

/// The servers of a run, indexed by process. `None` for clients and for servers that have panicked.
pub(super) struct Servers(pub Vec<Option<Box<dyn Server>>>);

impl Servers {
    #[inline]
    pub fn step(&mut self, state: &mut WorldState, step: ScheduledStep) {
        match step {
            ScheduledStep::Deliver(message) => {
                if let Some(message) = state.arrive(message) {
                    self.deliver(state, message);
                }
            }
            ScheduledStep::Wake { process, epoch } => {
                let process = ProcessId(process);
                if state.machines[process].accepts_wake_up(epoch) {
                    self.fire_timers(state, process);
                }
            }
            ScheduledStep::Datagram(slot) => {
                if state.datagram_arrives(slot) {
                    self.deliver_datagram(state, slot);
                }
            }
            ScheduledStep::Fire(fault) => state.fire(fault),
            ScheduledStep::Heal(fault) => state.heal(fault),
            ScheduledStep::Flap(fault) => state.flap(fault),
            ScheduledStep::RestartNext(fault) => state.restart_next(fault),
            ScheduledStep::Restart { process, incarnation } => {
                let process = ProcessId(process);
                let in_time = !state.in_tail || state.machines[process].role == ProcessRole::Server;
                if in_time && state.machines[process].incarnation == incarnation {
                    state.restart(process);
                }
            }
            ScheduledStep::Synced { machine, number } => state.synced(MachineId(machine), number),
            ScheduledStep::GiveUp(connection) => state.give_up(connection),
            ScheduledStep::GiveUpConnect(connection) => state.give_up_connect(connection),
            ScheduledStep::CalmTail => state.begin_tail(),
            ScheduledStep::IdleEnds | ScheduledStep::End => {}
        }
    }

    #[inline(always)]
    fn deliver(&mut self, state: &mut WorldState, message: Message) {
        let (Some(exchange), Some(_)) = (&message.exchange, &message.body) else {
            return self.deliver_other(state, *message);
        };
        if state.receive_exchange(&message, exchange)
            && let Packet { exchange: Some(exchange), body: Some(body), to_server, target, .. } = *message
        {
            match to_server {
                true => self.input(state, target, ServerInput::Request(ReplyTo(exchange), body)),
                false => state.clients.answer(&exchange, body),
            }
        }
    }

    #[inline(never)]
    fn deliver_other(&mut self, state: &mut WorldState, message: Packet) {
        let target = message.target;
        if let Some(input) = state.receive_other(message) {
            self.input(state, target, input);
        }
    }

    #[inline(never)]
    fn deliver_datagram(&mut self, state: &mut WorldState, slot: u32) {
        if let Some((target, input)) = state.receive_datagram(slot) {
            self.input(state, target, input);
        }
    }

    #[inline(always)]
    fn input(&mut self, state: &mut WorldState, process: ProcessId, input: ServerInput) {
        match input {
            ServerInput::Request(from, body) => self.serve(state, process, |server, world| {
                world.on_behalf_of(&from);
                server.message(world, from, body);
            }),
            ServerInput::Datagram(source, body) => {
                self.serve(state, process, |it, world| it.datagram(world, source, body))
            }
            ServerInput::Disconnected(client, id) => {
                self.serve(state, process, |it, world| it.disconnected(world, client, id))
            }
            ServerInput::LinkOpened(link, peer) => {
                self.serve(state, process, |it, world| it.linked(world, link, peer))
            }
            ServerInput::Stream(link, body) => {
                self.serve(state, process, |it, world| it.stream(world, link, body))
            }
            ServerInput::LinkBroke(link) => self.serve(state, process, |it, world| it.unlinked(world, link)),
        }
    }

    /// Runs a handler of a server. If the server panics, that is reported as a finding, and the
    /// server stays dead for the rest of the run, unless a disk error excuses it.
    #[inline]
    pub fn serve(
        &mut self,
        state: &mut WorldState,
        process: ProcessId,
        handler: impl FnOnce(&mut dyn Server, &mut ServerContext<'_>),
    ) {
        let Some(server) = &mut self.0[process.index()] else { return };
        if state.has_real_programs {
            // The handlers are our own code, and may wait long for a program.
            return handler(&mut **server, &mut ServerContext::new(state, process));
        }
        state.before_code_of(process);
        let result = catch_finding(|| handler(&mut **server, &mut ServerContext::new(state, process)));
        state.after_code_of(process);
        if let Err(finding) = result {
            self.crash(state, process, finding);
        }
    }

    #[cold]
    fn crash(&mut self, state: &mut WorldState, process: ProcessId, finding: Finding) {
        if matches!(finding, Finding::Panicked(_))
            && ServerContext::new(state, process).restart_after_disk_error()
        {
            return;
        }
        self.0[process.index()] = None;
        let owner = state.roster.owners.iter().position(|owner| owner.process == process);
        let finding = match finding {
            Finding::Panicked(text) if owner.is_none() => Finding::ServerPanicked(text),
            other => other,
        };
        state.misbehaved(owner.map(|index| OwnerId(index as u32)), finding);
        state.machines[process].has_panicked = true;
        state.kill(process);
    }

    #[inline(always)]
    fn fire_timers(&mut self, state: &mut WorldState, process: ProcessId) {
        let reading = state.machines.clock_of(process).mono(state.now);
        while let Some(due) = state.machines[process].timers.pop_due(reading) {
            match due {
                TimerAction::Sleep(wait) if state.stops_before_waking(process, &wait) => break,
                TimerAction::Sleep(wait) => state.clients.end_wait(&wait, WaitStatus::Unanswered),
                TimerAction::TimeOut(exchange) => state.time_out(&exchange),
                TimerAction::Server(timer) => {
                    self.serve(state, process, |server, world| server.timer(world, timer));
                }
            }
        }
        if !state.machines[process].timers.is_empty() {
            state.schedule_wake_up(process);
        }
    }

    /// Delivers a notification about a process that is alive.
    pub fn notify(&mut self, state: &mut WorldState, notification: Notification) {
        match notification {
            Notification::Resumed(process) => self.catch_up(state, process),
            // A sync can complete while the process is stopped. The process is notified when it resumes.
            Notification::Synced(process, ticket) if !state.machines[process].running() => {
                state.machines[process].waiting.synced.push(ticket);
            }
            Notification::Synced(process, ticket) => {
                self.serve(state, process, |server, world| server.synced(world, ticket));
            }
            Notification::Operation(fault, targets) => self.operate(state, fault, &targets),
            Notification::Evict(process) => {
                self.serve(state, process, |server, world| server.evict(world));
            }
            Notification::Local(message) if state.machines[message.target].stopped > 0 => {
                state.machines[message.target].waiting.messages.push(message);
            }
            Notification::Local(message) => self.deliver(state, message),
            Notification::Died(..) | Notification::Started(_) => {
                unreachable!("the main loop handles these itself")
            }
        }
    }

    /// Takes a backup, or tells every server of another operation.
    fn operate(&mut self, state: &mut WorldState, fault: u32, targets: &[ProcessId]) {
        let what = &state.plan.clone().faults[fault as usize].what;
        let operations = &mut state.faults.operations;
        if let Fault::Backup { .. } = what {
            let copy = |server: &ProcessId| Some((*server, self.0[server.index()].as_ref()?.back_up()?));
            operations.backups = targets.iter().filter_map(copy).collect();
            return;
        }
        operations.count += 1;
        let (number, backups) = (operations.count, &operations.backups.clone());
        let mut is_taken = false;
        for process in (0..self.0.len() as u32).map(ProcessId) {
            let operation =
                Operation { what, targets, is_target: targets.contains(&process), is_taken, number, backups };
            self.serve(state, process, |server, world| is_taken |= server.operate(world, &operation));
        }
        if !is_taken {
            state.operation_was_idle(fault);
        }
    }

    /// Delivers queued messages and due timers to a process that resumes. Which of the two comes first is
    /// random, because a real runtime may deliver a message after its time-out has passed.
    fn catch_up(&mut self, state: &mut WorldState, process: ProcessId) {
        let resumed = &mut state.machines[process];
        if !resumed.running() {
            return;
        }
        resumed.wakeups += 1;
        resumed.timers.disarm();
        let waiting = std::mem::take(&mut resumed.waiting);
        let (incarnation, wakeups) = (resumed.incarnation, resumed.wakeups);
        let origin = state.draws.origins.process(process, incarnation, 3);
        let messages_first = state.draws.draw(DrawPurpose::WakeOrder, origin, wakeups) & 1 == 0;
        state.clients.ready.extend(waiting.tasks);
        for ticket in waiting.synced {
            self.serve(state, process, |server, world| server.synced(world, ticket));
        }
        if !messages_first {
            self.fire_timers(state, process);
        }
        for message in waiting.messages {
            self.deliver(state, message);
        }
        for slot in waiting.datagrams {
            self.deliver_datagram(state, slot);
        }
        self.fire_timers(state, process);
    }
}

//! Runs the code of servers. Their handlers return at once, so they are called in the middle of a
//! step.

use super::{Notification, ScheduledStep, WorldState};
use crate::machine::Due;
use crate::panics::contain;
use crate::server::{Requester, Server, ServerContext, ServerInput};
use fencepost_model::{DrawPurpose, Finding, MachineId, ProcessId, ProcessRole};

/// The servers of a run, indexed by process. `None` for clients and for servers that have panicked.
pub(super) struct Servers(pub Vec<Option<Box<dyn Server>>>);

impl Servers {
    #[inline]
    pub fn step(&mut self, state: &mut WorldState, step: ScheduledStep) {
        match step {
            ScheduledStep::Deliver(slot) => {
                if state.arrive(slot) {
                    let input = state.hand_over(slot);
                    self.input(state, input);
                }
            }
            ScheduledStep::Wake { process, epoch } => {
                let process = ProcessId(process);
                if state.machines[process].is_woken(epoch) {
                    self.fire_timers(state, process);
                }
            }
            ScheduledStep::Datagram(slot) => {
                if state.datagram_arrives(slot) {
                    let input = state.hand_over_datagram(slot);
                    self.input(state, input);
                }
            }
            ScheduledStep::Fire(fault) => state.fire(fault),
            ScheduledStep::Heal(fault) => state.heal(fault),
            ScheduledStep::Restart { process, incarnation } => {
                let process = ProcessId(process);
                let in_time = !state.in_tail || state.machines[process].role == ProcessRole::Server;
                if in_time && state.machines[process].incarnation == incarnation {
                    state.start_again(process);
                }
            }
            ScheduledStep::Synced { machine, number } => state.synced(MachineId(machine), number),
            ScheduledStep::GiveUp(connection) => state.give_up(connection),
            ScheduledStep::CalmTail => state.calm(),
            ScheduledStep::End => {}
        }
    }

    #[inline]
    fn input(&mut self, state: &mut WorldState, input: Option<(ProcessId, ServerInput)>) {
        if let Some((process, input)) = input {
            let cause = input.requester();
            // The `Option` lets the closure borrow the input, which is cheaper than moving it along with the
            // closure.
            let mut input = Some(input);
            self.serve(state, process, cause, |server, world| {
                if let Some(input) = input.take() {
                    input.tell(server, world);
                }
            });
        }
    }

    /// Runs a handler of a server. If the server panics, that is reported as a finding, and the
    /// server stays dead for the rest of the run.
    #[inline]
    pub fn serve(
        &mut self,
        state: &mut WorldState,
        process: ProcessId,
        cause: Option<Requester>,
        handler: impl FnOnce(&mut dyn Server, &mut ServerContext<'_>),
    ) {
        let Some(server) = &mut self.0[process.index()] else { return };
        let result = contain(|| handler(&mut **server, &mut ServerContext::new(state, process, cause)));
        if let Err(finding) = result {
            self.0[process.index()] = None;
            let text = match finding {
                Finding::Panicked(text) => text,
                other => format!("{other:?}"),
            };
            state.misbehaved(None, Finding::ServerPanicked(text));
            state.machines[process].broken = true;
            state.kill(process);
        }
    }

    fn fire_timers(&mut self, state: &mut WorldState, process: ProcessId) {
        let reading = state.machines.clock_of(process).mono(state.now);
        while let Some(due) = state.machines[process].timers.pop_due(reading) {
            match due {
                Due::Wait(wait) if state.stops_before_waking(process, wait) => break,
                Due::Wait(wait) => state.wait_elapsed(wait),
                Due::Server(timer) => {
                    self.serve(state, process, None, |server, world| server.timer(world, timer));
                }
            }
        }
        state.schedule_wake_up(process);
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
                self.serve(state, process, None, |server, world| server.synced(world, ticket));
            }
            Notification::Evict(process) => {
                self.serve(state, process, None, |server, world| server.evict(world));
            }
            Notification::Local(process, slot) if state.machines[process].stopped > 0 => {
                state.machines[process].waiting.messages.push(slot);
            }
            Notification::Local(_, slot) => {
                let input = state.hand_over(slot);
                self.input(state, input);
            }
            Notification::Died(..) | Notification::Started(_) => unreachable!("they concern tasks, too"),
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
            self.serve(state, process, None, |server, world| server.synced(world, ticket));
        }
        if !messages_first {
            self.fire_timers(state, process);
        }
        for slot in waiting.messages {
            let input = state.hand_over(slot);
            self.input(state, input);
        }
        for slot in waiting.datagrams {
            let input = state.hand_over_datagram(slot);
            self.input(state, input);
        }
        self.fire_timers(state, process);
    }
}

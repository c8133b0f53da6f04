//! The hooks through which real programs take the place of models. The simulator keeps time, the network, the faults,
//! the workload and the resource, and a [`Server`](crate::Server) passes everything else on to each machine's program.

use crate::exchange::{Exchange, MessageCause, ReplyTo, Requester, Wait};
use crate::panics::Spinning;
use crate::world::ScheduledStep;
use crate::{LinkId, ServerContext, SimEnv};
use fencepost_model::{Finding, Instant, OpTag, ProcessId, ProgramFailure, Span, TraceEvent, TriggerEvent};
use std::cell::Cell;
use std::rc::Rc;

#[doc(hidden)]
impl ServerContext<'_> {
    /// True time, which no program may learn.
    pub fn true_time(&self) -> Instant {
        self.state.now
    }

    /// Makes this server the target of faults for the leader, without a failover.
    pub fn leads_at_first(&mut self) {
        let process = self.me();
        self.state.observer.leader = Some(process);
        self.state.trace(|| TraceEvent::LeadsAtFirst { process });
    }

    pub fn report_printed(&mut self, process: ProcessId, line: &str) {
        self.state.trace(|| TraceEvent::Printed { process, line: line.into() });
    }

    pub fn has_had_fault(&self) -> bool {
        self.state.faults.has_fired()
    }

    pub fn report_command(&mut self, command: impl FnOnce() -> TraceEvent) {
        self.state.trace(command);
    }

    /// Like [`write`](ServerContext::write), for a message that faults can also select by the kind of its `command`.
    pub fn write_command<T: 'static>(
        &mut self,
        link: LinkId,
        label: &'static str,
        command: TraceEvent,
        body: T,
    ) {
        let writer = (self.me(), self.state.machines[self.me()].incarnation);
        if let TraceEvent::Command { kind, .. } = command
            && self.state.network.writing_direction(writer, link.0.slot()).is_some()
        {
            self.state.trace(|| command);
            self.state.faults.kind_of_command = Some(kind);
            self.write(link, label, body);
            self.state.faults.kind_of_command = None;
        }
    }

    /// Reports misbehaviour after which the run can go on.
    pub fn report_failure(&mut self, failure: Box<ProgramFailure>) {
        self.state.misbehaved(None, Finding::ProgramFailed(failure));
    }

    /// The time that faults add until the peer's kernel acknowledges a packet; `None` if it cannot.
    pub fn added_round_trip(&self, peer: ProcessId) -> Option<Span> {
        let (me, faults) = (self.me(), &self.state.network.disturbances);
        let is_asleep = self.state.machines.clock_of(peer).is_suspended();
        let is_silent = is_asleep || faults.blocks(me, peer) || faults.blocks(peer, me);
        (!is_silent).then(|| faults.delay(me, peer) + faults.delay(peer, me))
    }

    /// Whether this process still lives. A fault may have killed it during the handler.
    pub fn is_alive(&self) -> bool {
        self.state.machines[self.me()].alive
    }

    /// Sets off the faults that wait for the first request of this acquire.
    pub fn report_acquire_sent(&mut self, acquire: OpTag) {
        self.state.trigger_faults((TriggerEvent::AcquireSent, Some(acquire.owner)));
    }

    /// Like [`name_request`](ServerContext::name_request), at the client.
    pub fn name_call(&mut self, name: (u64, u64), call: OpTag) {
        self.state.observer.name_request(name, Requester { tag: Some(call), tenure: None, sent: None });
    }

    /// Wraps a command that has arrived over a link as a request, so that its effects belong to a client's `call`. The
    /// answer has to go over the link too.
    pub fn request_over(
        &self,
        link: LinkId,
        client: ProcessId,
        call: Option<OpTag>,
        sent: Instant,
    ) -> ReplyTo {
        ReplyTo(Rc::new(Exchange {
            client,
            server: self.me(),
            answer_label: "data",
            cause: MessageCause { tag: call, ..MessageCause::default() },
            connection: Some(link.connection()),
            sent: Cell::new(sent),
            answer: Cell::new(None),
            wait: Wait::default(),
        }))
    }

    /// Makes all verdicts unclear, because the code has used something that is not simulated.
    pub fn report_not_simulated(&mut self, reason: &str) {
        self.state.doubt(reason);
    }

    /// Stops code that keeps running without letting time pass.
    pub fn stop_spinning(&self) -> ! {
        std::panic::panic_any(Spinning)
    }

    /// Ends the run at this instant. A `failure` is reported as misbehaviour.
    pub fn abandon_run(&mut self, failure: Option<Box<ProgramFailure>>) {
        if let Some(failure) = failure {
            self.report_failure(failure);
        }
        self.state.is_abandoned = true;
        self.state.queue.push(self.state.now, ScheduledStep::End);
    }
}

#[doc(hidden)]
impl SimEnv {
    pub fn process(&self) -> ProcessId {
        self.process
    }

    /// The number of the running owner among those of its process, from 1.
    pub fn running_owner_number(&self) -> u32 {
        self.with(|state| {
            let earlier = &state.clients.owners[..state.clients.running_owner().map_or(0, |it| it.index())];
            1 + earlier.iter().filter(|it| it.process == self.process).count() as u32
        })
    }

    /// The call of an owner whose code is running.
    pub fn running_call(&self) -> Option<OpTag> {
        self.with(|state| state.clients.operation.as_ref().map(|operation| operation.tag))
    }

    /// Calls [`Server::timer`](crate::Server::timer) for this client's program as soon as its process runs.
    pub fn wake_program(&self) {
        self.with(|state| {
            if self.is_alive(state) {
                state.wake_program(self.process);
            }
        });
    }
}

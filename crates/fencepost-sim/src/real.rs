//! The hooks through which real programs take the place of models. The simulator keeps time, the network, the faults,
//! the workload and the resource, and a [`Server`] passes everything else on to each machine's program.

use crate::client::Spinning;
use crate::machine::TimerAction;
use crate::server::Requester;
use crate::world::{ScheduledStep, WorldState};
use crate::{ClientContext, FaultOutcome, RunResult, Server, ServerContext, SimEnv, Topology};
use fencepost_check::Judge;
use fencepost_lock::AnyLock;
use fencepost_model::{
    EndOfRun, Event, EventKind, Finding, Instant, Judgement, OpTag, Plan, ProcessId, ProgramFailure, Span,
    TraceEvent, TriggerEvent, UnclearReason, Verdict,
};
use std::rc::Rc;

/// The programs of a real system, or of a service on tokio, during one run.
#[doc(hidden)]
pub trait RealRun {
    /// The handler for the program of a server, a client or the probe.
    fn program(&self, process: ProcessId) -> Box<dyn Server>;

    /// The lock whose calls go to the client's program. This is called at each start, before the program's.
    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock>;

    /// The reason why the finished run cannot show that anything holds; `None` if it can.
    fn doubt(&self, faults: &[FaultOutcome]) -> Option<UnclearReason>;
}

/// Replaces the verdicts on all that is offered. A violation stays, unless a flaw of the simulation may have caused it.
pub(crate) fn make_unclear(judgement: &mut Judgement, reason: &UnclearReason) {
    let is_flawed = matches!(reason, UnclearReason::NotSimulated(_));
    for report in &mut judgement.properties {
        if report.verdict != Verdict::NotOffered && (is_flawed || !report.verdict.is_violated()) {
            report.verdict = Verdict::Unclear(reason.clone());
        }
    }
}

/// A run whose programs did not get ready.
#[doc(hidden)]
pub struct NotStarted {
    reason: UnclearReason,
    printed: Vec<(ProcessId, String)>,
}

impl NotStarted {
    pub fn new(reason: UnclearReason, printed: Vec<(ProcessId, String)>) -> NotStarted {
        NotStarted { reason, printed }
    }

    pub(crate) fn into_result(self, topology: &Topology, plan: &Plan) -> RunResult {
        let (roster, end, ended_at) = (topology.roster.clone(), EndOfRun::Complete, Instant::START);
        let mut judgement = Judge::new(roster.clone(), topology.rules.clone()).finish(end, ended_at);
        make_unclear(&mut judgement, &self.reason);
        let event = |(process, line): (ProcessId, String)| Event {
            n: 0,
            at: ended_at,
            kind: EventKind::Trace(TraceEvent::Printed { process, line: line.into() }),
        };
        RunResult {
            roster,
            digest: 0,
            judgement,
            measures: None,
            fault_outcomes: vec![FaultOutcome::NotFired; plan.faults.len()],
            end,
            ended_at,
            messages: 0,
            syncs: 0,
            steps: 0,
            events: 0,
            history: self.printed.into_iter().map(event).collect(),
            places: Vec::new(),
            fingerprint: 0,
            smallest_gap: None,
        }
    }
}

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
            self.state.misbehaved(None, Finding::ProgramFailed(failure));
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

    /// The call of an owner whose code is running.
    pub fn running_call(&self) -> Option<OpTag> {
        self.with(|state| state.clients.operation.as_ref().map(|operation| operation.tag))
    }

    /// Calls [`Server::timer`] for this client's program as soon as its process runs.
    pub fn wake_program(&self) {
        self.with(|state| {
            if self.is_alive(state) {
                state.wake_program(self.process);
            }
        });
    }
}

impl WorldState {
    /// Calls [`Server::timer`] with 0 as soon as the process runs.
    pub fn wake_program(&mut self, process: ProcessId) {
        if self.machines[process].alive {
            let now = self.machines.clock_of(process).mono(self.now);
            self.set_timer(process, now, TimerAction::Server(0));
        }
    }
}

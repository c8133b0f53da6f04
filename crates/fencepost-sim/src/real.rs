//! The hooks through which real programs take the place of models. The simulator keeps time, the network, the faults,
//! the workload and the resource, and a [`Server`] passes everything else on to each machine's program.

use crate::machine::TimerAction;
use crate::world::{ScheduledStep, WorldState};
use crate::{ClientContext, FaultOutcome, RunResult, Server, ServerContext, SimEnv, Topology};
use fencepost_check::Judge;
use fencepost_lock::AnyLock;
use fencepost_model::{
    EndOfRun, Event, EventKind, Finding, Instant, Judgement, Plan, ProcessId, ProgramFailure, TraceEvent,
    UnclearReason, Verdict,
};
use std::rc::Rc;

/// The programs of a real system during one run.
#[doc(hidden)]
pub trait RealRun {
    /// The handler for the program of a server, a client or the probe.
    fn program(&self, process: ProcessId) -> Box<dyn Server>;

    /// The lock whose calls go to the client's program. This is called at each start, before the program's.
    fn lock(&self, client: ClientContext) -> Rc<dyn AnyLock>;

    /// The reason why the finished run cannot show that anything holds; `None` if it can.
    fn doubt(&self, faults: &[FaultOutcome]) -> Option<UnclearReason>;
}

/// Replaces every verdict that is not a violation or about something that is not offered.
pub(crate) fn make_unclear(judgement: &mut Judgement, reason: &UnclearReason) {
    for report in &mut judgement.properties {
        if matches!(report.verdict, Verdict::Holds | Verdict::Unclear(_)) {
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
        self.state.observer.leader = Some(self.me());
    }

    pub fn report_printed(&mut self, process: ProcessId, line: &str) {
        self.state.trace(|| TraceEvent::Printed { process, line: line.into() });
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
    /// Calls [`Server::timer`] with 0 as soon as the process runs, if it has a real program.
    pub fn wake_program(&mut self, process: ProcessId) {
        if self.has_real_programs && self.machines[process].alive {
            let now = self.machines.clock_of(process).mono(self.now);
            self.set_timer(process, now, TimerAction::Server(0));
        }
    }
}

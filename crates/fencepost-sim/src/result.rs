//! The result of a run.

use crate::fault::{FaultOutcome, FaultPlace};
use crate::system::NotStarted;
use crate::topology::Topology;
use fencepost_check::Judge;
use fencepost_check::measure::Measures;
use fencepost_model::{
    EndOfRun, Event, EventKind, Instant, Judgement, Plan, ProcessId, Roster, Span, TraceEvent, UnclearReason,
    Verdict,
};
use std::sync::Arc;

#[derive(Clone, Debug)]
pub struct RunResult {
    pub roster: Arc<Roster>,
    /// A digest of everything that happened in the run.
    pub digest: u64,
    /// The verdict for each property; empty if the run was not judged.
    pub judgement: Judgement,
    /// Latencies, fairness and other figures; `None` unless [`RunOptions::measure`](crate::RunOptions::measure) is set.
    pub measures: Option<Measures>,
    /// The outcome of each fault, in the order of the plan.
    pub fault_outcomes: Vec<FaultOutcome>,
    pub end: EndOfRun,
    pub ended_at: Instant,
    /// Delivered messages.
    pub messages: u64,
    /// Completed disk syncs.
    pub syncs: u64,
    pub steps: u64,
    /// The events of renewals around which an idle period may have skipped polls.
    pub steady_renewals: u64,
    pub events: u64,
    /// All events in order; empty unless [`RunOptions::record`](crate::RunOptions::record) is set.
    pub history: Vec<Event>,
    /// The places where a fault could be injected; empty unless `RunOptions::places` requests them.
    pub places: Vec<FaultPlace>,
    /// A digest of the run's behaviour without its times, if that was asked for. Runs with the same
    /// fingerprint did the same things in the same order.
    pub fingerprint: u64,
    /// The shortest time from when one owner stopped thinking that it held a lock until the next
    /// owner thought so. It shows how close the run came to two holders at once. `None` if no lock
    /// had two holders in succession.
    pub smallest_gap: Option<Span>,
}

impl NotStarted {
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
            steady_renewals: 0,
            events: 0,
            history: self.printed.into_iter().map(event).collect(),
            places: Vec::new(),
            fingerprint: 0,
            smallest_gap: None,
        }
    }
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

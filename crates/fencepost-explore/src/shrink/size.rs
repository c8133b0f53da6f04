//! Measures the size of a run.

use fencepost_model::{Call, ClientEvent, EventKind, Instant, Plan, ProcessRole, Span};
use fencepost_sim::{FaultOutcome, RunResult};

/// The numbers of clients, servers, operations and faults in a run. They are shown before and after
/// shrinking.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RunSize {
    pub clients: usize,
    /// Processes of the lock's servers.
    pub servers: usize,
    /// The number of acquire calls, excluding those of the final progress probe.
    pub operations: usize,
    /// Faults that fired.
    pub faults: usize,
    pub events: u64,
    /// The simulated length of the run, excluding the fault-free period at its end.
    pub length: Span,
}

impl RunSize {
    /// The size of a run. Its operations count as 0 unless it was recorded.
    pub(crate) fn of(plan: &Plan, result: &RunResult) -> RunSize {
        let roster = &result.roster;
        let is_probe =
            |owner: usize| roster.processes[roster.owners[owner].process.index()].role == ProcessRole::Probe;
        let is_acquire = |kind: &EventKind| {
            matches!(kind, EventKind::Client(ClientEvent::Invoked { tag, call: Call::Acquire, .. })
                if !is_probe(tag.owner.index()))
        };
        let servers = roster.processes.iter().filter(|process| process.role == ProcessRole::Server);
        RunSize {
            clients: plan.clients.len(),
            servers: servers.count(),
            operations: result.history.iter().filter(|event| is_acquire(&event.kind)).count(),
            faults: result
                .fault_outcomes
                .iter()
                .filter(|outcome| matches!(outcome, FaultOutcome::Fired { .. }))
                .count(),
            events: result.events,
            length: plan.length.min(result.ended_at.since(Instant::START)),
        }
    }
}

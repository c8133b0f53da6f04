//! Finds the requests that a fault has held up until another client had the lock. Such a request can cause a violation
//! in which its own client has no other part.

use super::fault_events::FaultEvent;
use super::mark::LONG_DELAY;
use super::recorded_run::RecordedRun;
use fencepost_model::{
    ClientEvent, Event, EventKind, Instant, OwnerId, ProcessId, ProcessRole, TraceEvent, WorldEvent,
};
use fencepost_sweep::FaultRole;

pub(super) struct LateRequest {
    /// The position in the history of its arrival at one of the lock's servers.
    pub index: usize,
    pub server: ProcessId,
    pub label: &'static str,
    pub sent: Instant,
    /// The owner that has last called the lock in the sending process.
    pub owner: OwnerId,
}

/// For each fault that the violation needs, the last such request before it.
pub(super) fn late_requests<'a>(
    run: &RecordedRun<'a>,
    faults: &[FaultEvent<'a>],
    violated: Instant,
) -> Vec<LateRequest> {
    let before = &run.history[..run.history.partition_point(|event| event.at <= violated)];
    let role = |process: ProcessId| run.roster.processes[process.index()].role;
    let of_fault = |fault: &FaultEvent<'a>| {
        let EventKind::World(WorldEvent::Fired { struck, .. }) = &fault.event.kind else { return None };
        before.iter().enumerate().rev().take_while(|(_, it)| it.at >= fault.event.at).find_map(
            |(index, event)| {
                let EventKind::Trace(TraceEvent::Delivered { source, target, sent, label }) = event.kind
                else {
                    return None;
                };
                let is_request = (role(source), role(target)) == (ProcessRole::Client, ProcessRole::Server)
                    && ["acquire", "extend", "release"].contains(&label);
                let is_hit = struck.hits(source) || struck.hits(target) || sent == fault.event.at;
                let is_late = is_request && is_hit && event.at.since(sent) > LONG_DELAY;
                let owner = is_late.then(|| last_caller(run, source, sent))??;
                is_overtaken(run, owner, sent, event.at).then_some(LateRequest {
                    index,
                    server: target,
                    label,
                    sent,
                    owner,
                })
            },
        )
    };
    faults.iter().filter(|fault| fault.role == FaultRole::Cause).filter_map(of_fault).collect()
}

fn last_caller(run: &RecordedRun<'_>, process: ProcessId, until: Instant) -> Option<OwnerId> {
    let before = &run.history[..run.history.partition_point(|event| event.at <= until)];
    before.iter().rev().find_map(|event| match event.kind {
        EventKind::Client(ClientEvent::Invoked { tag, .. })
            if run.roster.process_of(tag.owner) == process =>
        {
            Some(tag.owner)
        }
        _ => None,
    })
}

/// Whether another owner has got a lock between these times.
fn is_overtaken(run: &RecordedRun<'_>, owner: OwnerId, sent: Instant, arrived: Instant) -> bool {
    let after = &run.history[run.history.partition_point(|event| event.at < sent)..];
    let is_rival = |event: &Event| matches!(event.kind, EventKind::Client(ClientEvent::BeliefStarted { tag, .. }) if tag.owner != owner);
    after.iter().take_while(|event| event.at <= arrived).any(is_rival)
}

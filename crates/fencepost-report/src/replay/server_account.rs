//! Tells who led a real system when a promise broke, what faults had done to files, and what the servers had printed.

use super::recorded_run::RecordedRun;
use crate::width::one_line;
use fencepost_model::{
    ClientEvent, Event, EventKind, Finding, Instant, ProcessId, ProcessRole, Span, StoreEvent, TraceEvent,
};

/// Earlier lines are left out.
const JUST_BEFORE: Span = Span::from_secs(5);
const LINES_PER_SERVER: usize = 3;
const MAX_LINES: usize = 8;

/// The sentences about the first violation; empty if there is none.
pub(super) fn sentences(run: &RecordedRun<'_>) -> Vec<String> {
    let Some(at) = run.violations().map(|(_, it)| it.at).min() else { return Vec::new() };
    let before = &run.history[..run.history.partition_point(|event| event.at <= at)];
    let printed = last_lines(run, before, at).into_iter().rev().map(|(when, server, line)| {
        format!("{} printed at {}: `{}`.", run.roster.process(server), when.in_seconds(), one_line(line))
    });
    leaders(run, before).into_iter().chain(files(run, before)).chain(thread(before)).chain(printed).collect()
}

/// The cure for a server that has died at the start of a thread. The story may be about the outage that follows.
fn thread(events: &[Event]) -> Option<String> {
    let started = EventKind::Client(ClientEvent::Misbehaved { owner: None, finding: Finding::StartedThread });
    let cure = "`tokio::fs` and `spawn_blocking` start threads; use `fencepost_io::fs` and `spawn`.";
    events.iter().any(|event| event.kind == started).then(|| cure.to_owned())
}

/// The last things that faults did to files.
fn files(run: &RecordedRun<'_>, events: &[Event]) -> Vec<String> {
    let mut all = Vec::from_iter(events.iter().filter_map(|event| {
        let EventKind::Trace(TraceEvent::File { process, what }) = &event.kind else { return None };
        Some(format!(
            "At {}, {} {}.",
            event.at.in_seconds(),
            run.roster.process(*process),
            what.replace(char::is_control, " ")
        ))
    }));
    all.split_off(all.len().saturating_sub(MAX_LINES))
}

/// `None` for a model, whose story has its elections.
fn leaders(run: &RecordedRun<'_>, events: &[Event]) -> Option<String> {
    let (mut first, mut last) = (None, None);
    for event in events {
        match event.kind {
            EventKind::Trace(TraceEvent::LeadsAtFirst { process }) => {
                first = Some(run.roster.process(process))
            }
            EventKind::Store(StoreEvent::Promoted { node }) => {
                last = Some((run.roster.process(node), event.at))
            }
            _ => {}
        }
    }
    Some(match (first?, last) {
        (first, None) => format!("{first} was the leader up to the violation."),
        (first, Some((last, at))) => {
            format!("{first} was the first leader, and {last} led from {} to the violation.", at.in_seconds())
        }
    })
}

/// The newest line comes first. Those of the warm-up have the time of the start, and are left out.
fn last_lines<'a>(
    run: &RecordedRun<'_>,
    events: &'a [Event],
    at: Instant,
) -> Vec<(Instant, ProcessId, &'a str)> {
    let mut lines: Vec<(Instant, ProcessId, &str)> = Vec::new();
    for event in events.iter().rev().take_while(|it| it.at > Instant::START && at.since(it.at) <= JUST_BEFORE)
    {
        if let EventKind::Trace(TraceEvent::Printed { process, line }) = &event.kind
            && run.roster.processes[process.index()].role == ProcessRole::Server
            && !line.trim().is_empty()
            && lines.len() < MAX_LINES
            && lines.iter().filter(|it| it.1 == *process).count() < LINES_PER_SERVER
        {
            lines.push((event.at, *process, line));
        }
    }
    lines
}

//! Selects the messages to draw: all to or from the displayed clients, and lost or late ones between servers.
//!
//! Requests that neither acquire nor release the lock are counted but not drawn, because a waiting owner
//! polls hundreds of times.

use crate::replay::focus::Focus;
use crate::replay::mark::LONG_DELAY;
use crate::replay::recorded_run::RecordedRun;
use fencepost_model::{EventKind, Instant, ProcessId, ProcessRole, TenureEvent, TraceEvent};
use std::collections::BTreeSet;

/// Pairs of request and reply that are drawn only if the request actually acquires or releases the lock.
const POLLING_PAIRS: [(&str, &str); 2] = [("acquire", "acquire-reply"), ("release", "release-reply")];

/// A message between two processes, with the times at which it was sent and delivered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Message {
    pub source: ProcessId,
    pub target: ProcessId,
    pub label: &'static str,
    pub sent: Instant,
    /// The time of arrival; `None` if the message did not arrive within the period shown.
    pub arrived: Option<Instant>,
    /// The reason for a delay or loss.
    pub held_up: Option<&'static str>,
}

impl Message {
    fn is_between(&self, source: ProcessId, target: ProcessId) -> bool {
        (self.source, self.target) == (source, target)
    }
}

/// Returns the messages to draw, sorted by send time. Also returns the number of acquire and release requests
/// that were left out because they changed nothing.
pub(super) fn flights(run: &RecordedRun<'_>, focus: &Focus) -> (Vec<Message>, usize) {
    let clients: Vec<ProcessId> = focus.owners.iter().map(|owner| run.roster.process_of(*owner)).collect();
    let of_client = |it: &Message| clients.contains(&it.source) || clients.contains(&it.target);
    let mut all: Vec<Message> = Vec::new();
    for event in run.history.iter().filter(|event| event.at <= focus.window.1) {
        if let EventKind::Trace(trace) = &event.kind {
            record_trace(&mut all, trace, event.at);
        }
    }
    all.retain(|message| {
        let is_in = message.sent >= focus.window.0 || message.arrived.is_some_and(|at| at >= focus.window.0);
        let server = |process: ProcessId| run.roster.processes[process.index()].role == ProcessRole::Server;
        let among_servers = server(message.source) && server(message.target);
        let late = message.arrived.is_some_and(|at| at.since(message.sent) > LONG_DELAY);
        is_in && (of_client(message) || among_servers && (late || message.held_up.is_some()))
    });
    all.sort_by_key(|message| message.sent);
    // Servers ping each other all the time, so only the first lost message of each kind is shown.
    let mut lost: BTreeSet<(ProcessId, ProcessId, &str)> = BTreeSet::new();
    all.retain(|message| {
        of_client(message)
            || message.arrived.is_some()
            || lost.insert((message.source, message.target, message.label))
    });
    let is_ineffective = ineffective(run, focus, &all);
    let drawn =
        all.into_iter().zip(&is_ineffective).filter_map(|(message, is_vain)| (!is_vain).then_some(message));
    (drawn.collect(), is_ineffective.iter().filter(|is_ineffective| **is_ineffective).count() / 2)
}

fn record_trace(all: &mut Vec<Message>, trace: &TraceEvent, at: Instant) {
    match *trace {
        TraceEvent::Delivered { source, target, label, sent } => {
            let is_same =
                |it: &&mut Message| it.is_between(source, target) && it.sent == sent && it.label == label;
            match all.iter_mut().rfind(is_same).filter(|message| message.arrived.is_none()) {
                Some(message) => message.arrived = Some(at),
                None => all.push(Message { source, target, label, sent, arrived: Some(at), held_up: None }),
            }
        }
        TraceEvent::HeldUp { source, target, label, by } => {
            all.push(Message { source, target, label, sent: at, arrived: None, held_up: Some(by) });
        }
        TraceEvent::Sent { .. } | TraceEvent::Broken { .. } | TraceEvent::Printed { .. } => {}
    }
}

/// Returns for each message whether it is an acquire or release request that changed nothing, or its reply.
fn ineffective(run: &RecordedRun<'_>, focus: &Focus, messages: &[Message]) -> Vec<bool> {
    let mut is_ineffective = vec![false; messages.len()];
    for (request, message) in messages.iter().enumerate() {
        let Some((_, word)) = POLLING_PAIRS.iter().find(|(word, _)| *word == message.label) else { continue };
        let (Some(arrived), None) = (message.arrived, message.held_up) else { continue };
        let answer = messages.iter().enumerate().skip(request).find(|(index, answer)| {
            let is_answer = answer.label == *word && answer.is_between(message.target, message.source);
            is_answer && answer.sent >= arrived && !is_ineffective[*index]
        });
        let Some((answer, back)) = answer else { continue };
        if back.held_up.is_none() && !has_effect(run, focus, message, (arrived, back.sent)) {
            (is_ineffective[request], is_ineffective[answer]) = (true, true);
        }
    }
    is_ineffective
}

/// Whether a request changed anything: between `from` and `to`, its server granted the lock to the sender or
/// ended a grant. Only grants that the diagram shows count.
fn has_effect(
    run: &RecordedRun<'_>,
    focus: &Focus,
    request: &Message,
    (from, to): (Instant, Instant),
) -> bool {
    let first = run.history.partition_point(|event| event.at < from);
    let mut during = run.history[first..].iter().take_while(|event| event.at <= to);
    during.any(|event| match &event.kind {
        EventKind::Tenure(TenureEvent::Granted { tenure, node, tag, .. }) => {
            let to_this = *node == request.target && run.roster.process_of(tag.owner) == request.source;
            to_this && focus.tenures.contains(tenure)
        }
        EventKind::Tenure(TenureEvent::Gone { tenure, node, .. }) => {
            *node == request.target && focus.tenures.contains(tenure)
        }
        _ => false,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{TestRun, ms};
    use fencepost_model::{Event, Judgement};

    const CLIENT: ProcessId = ProcessId(1);
    const STORE: ProcessId = ProcessId(0);

    fn delivered(source: ProcessId, target: ProcessId, label: &'static str, times: (u64, u64)) -> Event {
        let (sent, at) = (ms(times.0), ms(times.1));
        Event { n: 0, at, kind: EventKind::Trace(TraceEvent::Delivered { source, target, label, sent }) }
    }

    fn lost(label: &'static str, at: u64) -> Event {
        let trace = TraceEvent::HeldUp { source: STORE, target: CLIENT, label, by: "lost" };
        Event { n: 0, at: ms(at), kind: EventKind::Trace(trace) }
    }

    #[test]
    fn grants_and_lost_messages_are_drawn_and_failed_polls_are_counted() {
        let mut run = TestRun { judgement: Judgement::default(), ..TestRun::default() };
        run.history.extend([
            delivered(CLIENT, STORE, "acquire", (7_410, 7_412)),
            delivered(STORE, CLIENT, "acquire-reply", (7_412, 7_413)),
            delivered(CLIENT, STORE, "acquire", (8_000, 8_001)),
            delivered(STORE, CLIENT, "acquire-reply", (8_001, 8_002)),
            lost("write-reply", 8_100),
        ]);
        run.history.sort_by_key(|event| event.at);
        let run = run.recorded();
        let (messages, ineffective) = flights(&run, &Focus::of(&run, 4));
        let drawn: Vec<_> = messages.iter().map(|message| (message.label, message.held_up)).collect();
        assert_eq!(drawn, [("acquire", None), ("acquire-reply", None), ("write-reply", Some("lost"))]);
        assert_eq!(ineffective, 1);
    }
}

//! Selects the messages to draw: all to or from the displayed clients, and lost or late ones between servers.
//!
//! Requests without effect are only counted. A waiting owner sends hundreds of them.

use crate::replay::focus::Focus;
use crate::replay::mark::LONG_FLIGHT;
use crate::replay::recorded_run::RecordedRun;
use fencepost_model::{EventKind, Instant, ProcessId, ProcessRole, TenureEvent, TraceEvent};
use std::collections::BTreeSet;

/// Pairs of request and reply that are drawn only if the request actually acquires or releases the lock.
const IN_VAIN: [(&str, &str); 2] = [("acquire", "acquire-reply"), ("release", "release-reply")];

/// A message on its way.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Flight {
    pub source: ProcessId,
    pub target: ProcessId,
    pub label: &'static str,
    pub sent: Instant,
    /// The time of arrival; `None` if the message did not arrive within the period shown.
    pub arrived: Option<Instant>,
    /// The reason for a delay or loss.
    pub held_up: Option<&'static str>,
}

impl Flight {
    fn is_between(&self, source: ProcessId, target: ProcessId) -> bool {
        (self.source, self.target) == (source, target)
    }
}

/// Returns the messages to draw in the order of sending, and the number of requests without effect.
pub(super) fn flights(run: &RecordedRun<'_>, focus: &Focus) -> (Vec<Flight>, usize) {
    let clients: Vec<ProcessId> = focus.owners.iter().map(|owner| run.cast.process_of(*owner)).collect();
    let mut all: Vec<Flight> = Vec::new();
    for event in run.history.iter().filter(|event| event.at <= focus.window.1) {
        if let EventKind::Trace(trace) = &event.kind {
            take(&mut all, trace, event.at);
        }
    }
    all.retain(|flight| {
        let is_in = flight.sent >= focus.window.0 || flight.arrived.is_some_and(|at| at >= focus.window.0);
        let of_clients = clients.contains(&flight.source) || clients.contains(&flight.target);
        let server = |process: ProcessId| run.cast.processes[process.index()].role == ProcessRole::Server;
        let among_servers = server(flight.source) && server(flight.target);
        let late = flight.arrived.is_some_and(|at| at.since(flight.sent) > LONG_FLIGHT);
        is_in && (of_clients || among_servers && (late || flight.held_up.is_some()))
    });
    all.sort_by_key(|flight| flight.sent);
    // Servers ping each other all the time, so only the first lost message of each kind is shown.
    let mut lost: BTreeSet<(ProcessId, ProcessId, &str)> = BTreeSet::new();
    all.retain(|flight| {
        let of_clients = clients.contains(&flight.source) || clients.contains(&flight.target);
        of_clients || flight.arrived.is_some() || lost.insert((flight.source, flight.target, flight.label))
    });
    let vain = in_vain(run, focus, &all);
    let drawn = all.into_iter().zip(&vain).filter_map(|(flight, is_vain)| (!is_vain).then_some(flight));
    (drawn.collect(), vain.iter().filter(|vain| **vain).count() / 2)
}

fn take(all: &mut Vec<Flight>, trace: &TraceEvent, at: Instant) {
    match *trace {
        TraceEvent::Delivered { source, target, label, sent } => {
            let is_same =
                |it: &&mut Flight| it.is_between(source, target) && it.sent == sent && it.label == label;
            match all.iter_mut().rfind(is_same).filter(|flight| flight.arrived.is_none()) {
                Some(flight) => flight.arrived = Some(at),
                None => all.push(Flight { source, target, label, sent, arrived: Some(at), held_up: None }),
            }
        }
        TraceEvent::HeldUp { source, target, label, by } => {
            all.push(Flight { source, target, label, sent: at, arrived: None, held_up: Some(by) });
        }
        TraceEvent::Sent { .. } | TraceEvent::Broken { .. } => {}
    }
}

/// Marks requests without effect, and the replies to them.
fn in_vain(run: &RecordedRun<'_>, focus: &Focus, flights: &[Flight]) -> Vec<bool> {
    let mut vain = vec![false; flights.len()];
    for (ask, flight) in flights.iter().enumerate() {
        let Some((_, word)) = IN_VAIN.iter().find(|(word, _)| *word == flight.label) else { continue };
        let (Some(arrived), None) = (flight.arrived, flight.held_up) else { continue };
        let answer = flights.iter().enumerate().skip(ask).find(|(place, answer)| {
            let is_answer = answer.label == *word && answer.is_between(flight.target, flight.source);
            is_answer && answer.sent >= arrived && !vain[*place]
        });
        let Some((answer, back)) = answer else { continue };
        if back.held_up.is_none() && !does_something(run, focus, flight, (arrived, back.sent)) {
            (vain[ask], vain[answer]) = (true, true);
        }
    }
    vain
}

/// Whether the server granted the lock to this client, or ended its grant, between two times. Only displayed
/// grants count.
fn does_something(
    run: &RecordedRun<'_>,
    focus: &Focus,
    ask: &Flight,
    (from, to): (Instant, Instant),
) -> bool {
    let first = run.history.partition_point(|event| event.at < from);
    let mut during = run.history[first..].iter().take_while(|event| event.at <= to);
    during.any(|event| match &event.kind {
        EventKind::Tenure(TenureEvent::Granted { tenure, node, tag, .. }) => {
            let to_this = *node == ask.target && run.cast.process_of(tag.owner) == ask.source;
            to_this && focus.tenures.contains(tenure)
        }
        EventKind::Tenure(TenureEvent::Gone { tenure, node, .. }) => {
            *node == ask.target && focus.tenures.contains(tenure)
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
    fn what_was_granted_and_what_was_lost_is_drawn_and_what_came_to_nothing_is_counted() {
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
        let (flights, in_vain) = flights(&run, &Focus::of(&run, 4));
        let drawn: Vec<_> = flights.iter().map(|flight| (flight.label, flight.held_up)).collect();
        assert_eq!(drawn, [("acquire", None), ("acquire-reply", None), ("write-reply", Some("lost"))]);
        assert_eq!(in_vain, 1);
    }
}

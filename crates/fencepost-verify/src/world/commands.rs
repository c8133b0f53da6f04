//! Puts a fault at each command of a real client, and at each reply.
//!
//! A run without faults shows the commands of one turn: a client waits, gets the lock, renews it and releases it. The
//! runs with a fault have the same seed, so they are the same up to it.

use super::dice::percent;
use super::routine::Routine;
use crate::subject::Subject;
use fencepost_model::{
    Call, ClientEvent, Distribution, Event, EventKind, Fault, Offer, OpTag, Outcome, PacketFault, ProcessId,
    Span, TraceEvent,
};
use fencepost_scenario::drawn::Timing;
use fencepost_sim::RunResult;
use std::collections::{BTreeMap, BTreeSet};

/// The most different messages of one kind that get a fault.
pub(super) const MAX_PER_KIND: usize = 4;
/// The same for a wait that fails.
const LAST_OF_A_WAIT: usize = 2;

/// One message of a client.
pub(super) struct Place {
    pub client: String,
    pub kind: &'static str,
    pub nth: u32,
    /// The number of servers that have sent or got this message and the ones before it, one each.
    pub servers: u32,
}

impl Place {
    pub fn struck(&self, mut routine: Routine, effect: PacketFault<Distribution>) -> Routine {
        let (kind, client) = (self.kind.to_owned(), Some(self.client.clone()));
        routine.faults.push((Timing::Implied, Fault::Message { kind, nth: self.nth, client, effect }));
        routine
    }
}

/// The run without faults. Its holds end just before the lease does, which is after a library's first renewal.
pub(super) fn rehearsal(subject: &Subject, lease: Span) -> Routine {
    turns(subject, lease, 90, 380)
}

/// The long pause lets a client get the lock after a time-out, before the other asks again.
fn turns(subject: &Subject, lease: Span, hold: u64, length: u64) -> Routine {
    Routine::new("commands", lease, hold, length)
        .thinking(60)
        .extending(subject.client.offers(Offer::Extend).then_some(60))
}

/// Each message is late, lost with its connection, or later than a lease. A late command does harm once its sender has
/// given it up, and a late reply while its receiver still waits.
pub(super) fn routines(subject: &Subject, lease: Span, run: &RunResult) -> Vec<Routine> {
    let Some(acquire) = second_grant(run) else { return Vec::new() };
    let places = places(run, acquire, Call::Release, MAX_PER_KIND);
    let delay = |share| PacketFault::Delay(Distribution::constant(percent(lease, share)));
    let mut all = Vec::from_iter(
        first_renewal(run)
            .filter(|_| !subject.client.offers(Offer::Extend))
            .map(|age| Routine::releasing_at(age, lease)),
    );
    for effects in [[delay(75), delay(28)], [PacketFault::Lose, PacketFault::Lose], [delay(130), delay(130)]]
    {
        for place @ Place { kind, .. } in &places {
            // The harm of a failed renewal shows only in a longer hold.
            let routine = if kind.starts_with("extend") {
                turns(subject, lease, 250, 600)
            } else {
                rehearsal(subject, lease)
            };
            let effect = effects[usize::from(kind.ends_with("-reply"))].clone();
            all.push(place.struck(routine, effect));
        }
    }
    all
}

/// The last reply to each kind of call is late at a majority of the servers that the client asks, and at all of them.
/// One late reply is hidden by the others.
///
/// The holder extends early, so that it has much of its lease left when it gives up waiting for the replies.
pub(super) fn late_replies(subject: &Subject, lease: Span, run: &RunResult) -> Vec<Routine> {
    let Some(acquire) = second_grant(run) else { return Vec::new() };
    let late = PacketFault::Delay(Distribution::constant(percent(lease, 75)));
    let replies = places(run, acquire, Call::Release, 1).into_iter().filter(|it| it.kind.ends_with("-reply"));
    let mut all = Vec::new();
    for place in replies.filter(|place| place.servers > 1) {
        let routine = match place.kind {
            "extend-reply" => {
                turns(subject, lease, 250, 600).extending(subject.client.offers(Offer::Extend).then_some(20))
            }
            _ => rehearsal(subject, lease),
        };
        for count in BTreeSet::from([place.servers / 2 + 1, place.servers]) {
            let each =
                (0..count).map(|back| Place { nth: place.nth - back, client: place.client.clone(), ..place });
            all.push(each.fold(routine.clone(), |routine, place| place.struck(routine, late.clone())));
        }
    }
    all
}

/// The acquire of the second grant, which has had to wait.
fn second_grant(run: &RunResult) -> Option<OpTag> {
    let mut grants = returns(run).filter(|(_, outcome)| matches!(outcome, Outcome::Granted { .. }));
    grants.nth(1).map(|(acquire, _)| acquire)
}

/// The run without faults in which a wait ends before the holder's work does.
pub(super) fn failed_wait(lease: Span) -> Routine {
    Routine::new("failed-wait", lease, 70, 300).thinking(60).waiting(percent(lease, 20))
}

/// Resets the connection at the last messages of the first failed wait, with which a library cleans up.
pub(super) fn in_failed_wait(lease: Span, run: &RunResult) -> Vec<Routine> {
    let failed = returns(run).find(|(_, outcome)| !matches!(outcome, Outcome::Granted { .. }));
    let places =
        failed.into_iter().flat_map(|(acquire, _)| places(run, acquire, Call::Acquire, LAST_OF_A_WAIT));
    places.map(|place| place.struck(failed_wait(lease), PacketFault::Lose)).collect()
}

/// The acquires of a run in the order of their answers.
fn returns(run: &RunResult) -> impl Iterator<Item = (OpTag, Outcome)> {
    run.history.iter().filter_map(|event| match event.kind {
        EventKind::Client(ClientEvent::Returned { tag, call: Call::Acquire, outcome, .. }) => {
            Some((tag, outcome))
        }
        _ => None,
    })
}

/// The time from the first grant to the holder's next command.
pub(super) fn first_renewal(run: &RunResult) -> Option<Span> {
    let granted = run
        .history
        .iter()
        .find(|it| matches!(it.kind, EventKind::Client(ClientEvent::BeliefStarted { .. })))?
        .at;
    let is_renewal = |it: &&Event| {
        it.at > granted
            && matches!(it.kind, EventKind::Trace(TraceEvent::Command { kind: "extend", took: None, .. }))
    };
    Some(run.history.iter().find(is_renewal)?.at.since(granted))
}

/// The latest messages of each kind, up to the end of the `last` call of a turn. Of a command that the client repeats,
/// the last one counts.
pub(super) fn places(run: &RunResult, acquire: OpTag, last: Call, per_kind: usize) -> Vec<Place> {
    let client = run.roster.process_of(acquire.owner);
    let mut kinds: BTreeMap<&'static str, MessagesOfKind<'_>> = BTreeMap::new();
    for event in &run.history {
        match &event.kind {
            EventKind::Client(ClientEvent::Returned { tag, call, .. })
                if *call == last && tag.of_attempt() == acquire =>
            {
                break;
            }
            EventKind::Trace(TraceEvent::Command { source, target, kind, name, took: None, .. })
                if [*source, *target].contains(&client) && *kind != "data" =>
            {
                let messages = kinds.entry(kind).or_default();
                messages.servers.push(if *source == client { *target } else { *source });
                messages.last_by_name.insert(name, messages.servers.len() as u32);
            }
            _ => {}
        }
    }
    let mut places = Vec::new();
    for (kind, messages) in kinds {
        let mut numbers = Vec::from_iter(messages.last_by_name.values().copied());
        numbers.sort_unstable();
        places.extend(numbers.into_iter().rev().take(per_kind).map(|nth| Place {
            client: run.roster.process(client).to_owned(),
            kind,
            nth,
            servers: messages.servers_up_to(nth),
        }));
    }
    places
}

/// One client's messages of one kind.
#[derive(Default)]
struct MessagesOfKind<'a> {
    /// The server of each.
    servers: Vec<ProcessId>,
    /// The number of the last message with each command.
    last_by_name: BTreeMap<&'a str, u32>,
}

impl MessagesOfKind<'_> {
    /// The number of messages in a row, up to the `nth`, that all have different servers.
    fn servers_up_to(&self, nth: u32) -> u32 {
        let mut seen = BTreeSet::new();
        self.servers[..nth as usize].iter().rev().take_while(|server| seen.insert(**server)).count() as u32
    }
}

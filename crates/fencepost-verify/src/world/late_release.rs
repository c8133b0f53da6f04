//! Lets a release arrive after its lease, while a second client holds the lock and just before a third asks for it.
//!
//! A release that deletes any key then gives two holders. Neither was cut off or has outlasted its lease, and the third
//! has not waited. So this shows however the library waits, and whatever it says about deadlines.
//!
//! One run shows the commands of the first release. A second holds a command back, and shows the moment for its
//! arrival. All runs have the same seed.

use super::commands::{MAX_PER_KIND, Place};
use super::dice::percent;
use super::routine::Routine;
use crate::subject::Subject;
use fencepost_model::{
    Call, ClientEvent, Distribution, EventKind, Instant, PacketFault, ProcessId, Span, TraceEvent,
};
use fencepost_sim::RunResult;
use std::collections::BTreeMap;

const KIND: &str = "release";

/// A message of the first release.
struct Message<'a> {
    place: Place,
    sent: Instant,
    server: ProcessId,
    command: &'a str,
}

/// One routine for each of the last commands of a release. The command is late at all its servers.
pub(super) fn routines(
    subject: &Subject,
    lease: Span,
    record: impl Fn(&Routine) -> Result<RunResult, String>,
) -> Result<Vec<Routine>, String> {
    let mut turns = Routine::new("late-release", lease, 35, 50).thinking(20);
    turns.clients = 3;
    let calm = record(&turns)?;
    turns.length = percent(lease, 400) + subject.client.lock_delay.with(lease);
    let mut all = Vec::new();
    for numbers in last_commands(&first_release(&calm)) {
        let held_back = record(&delayed(&turns, &calm, &numbers, Instant::START + turns.length))?;
        let Some(sent) = first_release(&held_back).first().map(|it| it.sent) else { continue };
        // If nobody gets the lock meanwhile, as with a session, any time after the lease will do.
        let arrival = best_arrival(&held_back, sent, turns.length).unwrap_or(sent + percent(lease, 130));
        all.push(delayed(&turns, &held_back, &numbers, arrival));
    }
    Ok(all)
}

/// Holds the messages with these numbers back until `arrival`. `run` shows when they are sent.
fn delayed(turns: &Routine, run: &RunResult, numbers: &[u32], arrival: Instant) -> Routine {
    let mut routine = turns.clone();
    for Message { place, sent, .. } in first_release(run) {
        if numbers.contains(&place.nth) && sent < arrival {
            routine = place.struck(routine, PacketFault::Delay(Distribution::constant(arrival.since(sent))));
        }
    }
    routine
}

fn first_release(run: &RunResult) -> Vec<Message<'_>> {
    let mut client = None;
    let mut all = Vec::new();
    for event in &run.history {
        match &event.kind {
            EventKind::Trace(TraceEvent::Command {
                source, target, kind: KIND, name, took: None, ..
            }) if *client.get_or_insert(*source) == *source => {
                let nth = all.len() as u32 + 1;
                let place =
                    Place { servers: 1, client: run.roster.process(*source).to_owned(), kind: KIND, nth };
                all.push(Message { place, sent: event.at, server: *target, command: name });
            }
            EventKind::Client(ClientEvent::Returned { tag, call: Call::Release, .. })
                if client == Some(run.roster.process_of(tag.owner)) =>
            {
                break;
            }
            _ => {}
        }
    }
    all
}

/// For each command, the numbers of its last message to each server. The latest command comes first.
fn last_commands(messages: &[Message<'_>]) -> Vec<Vec<u32>> {
    let mut by_command: BTreeMap<&str, BTreeMap<ProcessId, u32>> = BTreeMap::new();
    for message in messages {
        by_command.entry(message.command).or_default().insert(message.server, message.place.nth);
    }
    let mut all = Vec::from_iter(by_command.into_values().map(|it| Vec::from_iter(it.into_values())));
    all.sort_by_key(|numbers| numbers.iter().max().copied());
    all.into_iter().rev().take(MAX_PER_KIND).collect()
}

/// A moment between a grant after `sent` and another client's acquire, as far as possible from both ends of that hold.
fn best_arrival(run: &RunResult, sent: Instant, length: Span) -> Option<Instant> {
    let mut hold = None;
    let mut acquires = Vec::new();
    let mut best = None;
    for event in run.history.iter().filter(|it| it.at > sent && it.at < Instant::START + length) {
        match event.kind {
            EventKind::Client(ClientEvent::BeliefStarted { tenure, .. }) => {
                hold = Some((tenure, event.at));
                acquires.clear();
            }
            EventKind::Client(ClientEvent::Invoked { call: Call::Acquire, .. }) => acquires.push(event.at),
            EventKind::Client(
                ClientEvent::BeliefEnded { tenure, .. } | ClientEvent::DeadlineReached { tenure },
            ) => {
                let Some((_, got)) = hold.take_if(|(held, _)| *held == tenure) else { continue };
                for asked in &acquires {
                    let room = asked.since(got).min(event.at.since(*asked));
                    best = best.max(Some((room, *asked - percent(room, 10))));
                }
            }
            _ => {}
        }
    }
    best.map(|(_, arrival)| arrival)
}

//! Explains why a program cannot be tested, or why a result is unclear, and what to do about it.

use crate::lock_search::finding::has_held_lock;
use crate::lock_search::log::Observation;
use crate::lock_search::run::{RunOutcome, StopReason};
use crate::lock_search::search::FaultFreeRun;
use crate::obstacle::describe_trouble;
use crate::output_lines::{LineMeaning, LinePatterns, is_message};
use crate::setup::Setup;
use crate::store::ServerKind;
use crate::words::{copy_name, shorten, time};
use fencepost_machine::host::{ProgramExit, UncontrolledAction};
use fencepost_model::Span;
use fencepost_wire::redis::frame;

/// The reason why a program cannot be tested, and the next step. Both are sentences without a full
/// stop.
pub type Obstacle = (String, String);

/// The longest lease that can be tested. Longer ones are too slow, because Redis and waiting programs wake up
/// ten times per virtual second.
const LONGEST_LEASE: Span = Span::from_secs(3600);

/// The reason why a program cannot be tested, according to its run without faults. `program` is its
/// name.
pub fn obstacle(baseline: &FaultFreeRun, program: &str) -> Option<Obstacle> {
    if baseline.locks.leases.is_empty() {
        return why_no_lock(&baseline.outcome, program, &baseline.setup);
    }
    if let Some(lease) = baseline.locks.longest_lease().filter(|lease| *lease > LONGEST_LEASE) {
        let message = format!(
            "the lease lasts {}, and a longer pause would take too long even in virtual time",
            time(lease)
        );
        return Some((message, "let the program use a lease of at most an hour for the test".to_owned()));
    }
    unmatched_pattern(&baseline.outcome, &baseline.setup.lines)
}

fn why_no_lock(outcome: &RunOutcome, program: &str, setup: &Setup) -> Option<Obstacle> {
    let (_, port) = setup.servers[0];
    let obstacle = |message: String, help: &str| Some((message, help.to_owned()));
    if let Some((copy, _)) = outcome.troubles.iter().find(|(_, trouble)| *trouble == UncontrolledAction::Tls)
    {
        let help = "switch TLS off for the test: connect to `redis://`, not `rediss://`";
        return obstacle(format!("{} speaks TLS to Redis", copy_name(*copy)), help);
    }
    if is_sent(outcome, b"SENTINEL") && setup.replication.is_none() {
        let help = "name its port and its primary, as in `--sentinel 26379=mymaster`";
        let message = "the program expects a Redis Sentinel, and this test has a single Redis server";
        return obstacle(message.to_owned(), help);
    }
    let trouble =
        outcome.troubles.first().map(|(copy, trouble)| describe_trouble(&copy_name(*copy), trouble));
    let failed = (0..outcome.copies).find_map(|copy| match outcome.ended(copy) {
        Some(how @ (ProgramExit::Code(1..) | ProgramExit::Signal(_))) => Some((copy, how)),
        _ => None,
    });
    if let Some((copy, how)) = failed {
        let (printed, help) = match last_line(outcome, copy) {
            Some(line) => (format!(": {line}"), "it has to work without faults first; run it by hand"),
            None if how == ProgramExit::Code(127) => {
                let help = "a script needs a first line such as `#!/usr/bin/env python3`";
                return obstacle(format!("`{program}` could not be started"), help);
            }
            None => {
                (", and printed nothing".to_owned(), "run it by hand first; it has to work without faults")
            }
        };
        let message = format!("{} {how} before it took a lock{printed}", copy_name(copy));
        return obstacle(message, trouble.as_deref().unwrap_or(help));
    }
    if outcome.end == StopReason::EndlessLoop {
        let help = trouble.as_deref().unwrap_or("let the loop end, or sleep in it until there is work");
        return obstacle("the program reads the clock in an endless loop and takes no lock".to_owned(), help);
    }
    let seconds = Span::from_secs(outcome.ended_at.0 / 1_000_000_000);
    let how = match outcome.end {
        StopReason::Complete => "it ended".to_owned(),
        StopReason::OutOfTime | StopReason::EndlessLoop => {
            format!("it was stopped after {} of virtual time", time(seconds))
        }
        StopReason::Busy => "it works or prints without a break".to_owned(),
        StopReason::Deadlock => "it waits for something that never comes".to_owned(),
    };
    if !outcome.log.iter().any(|entry| matches!(entry.what, Observation::Sent { .. })) {
        let help = trouble.unwrap_or_else(|| "name the port of its Redis with `--redis PORT`".to_owned());
        return obstacle(format!("the program did not connect to Redis on port {port}: {how}"), &help);
    }
    if let Some((kind, _)) =
        setup.servers.iter().find(|(kind, _)| *kind != ServerKind::Redis || setup.permits.is_some())
    {
        let message = format!("a lock in {} is known only by what the program prints", kind.name());
        let help = "name the first and the last line of the critical section with `--inside REGEX` and `--outside REGEX`";
        return unmatched_pattern(outcome, &setup.lines).or_else(|| obstacle(message, help));
    }
    let help = "if it takes one, name the key with `--lock KEY`, or type `--permits N` for a semaphore; the copies have to want it at the same time";
    obstacle("no key of the program looks like a lock".to_owned(), trouble.as_deref().unwrap_or(help))
}

/// Describes a copy that fails after it has had the lock, in the run without faults. Its work is then not
/// tested.
pub(crate) fn crash_without_fault(FaultFreeRun { outcome, locks, .. }: &FaultFreeRun) -> Option<String> {
    let mut holders = (0..outcome.copies).filter(|copy| has_held_lock(outcome, locks, *copy));
    let (copy, how) = holders
        .find_map(|copy| Some((copy, outcome.ended(copy).filter(|it| *it != ProgramExit::Code(0))?)))?;
    let line = last_line(outcome, copy).map(|line| format!(": {line}")).unwrap_or_default();
    Some(format!("{} had the lock and {how} without any fault{line}", copy_name(copy)))
}

/// Whether a program has sent a command with this name.
pub(crate) fn is_sent(outcome: &RunOutcome, name: &[u8]) -> bool {
    outcome.first(|it| matches!(it, Observation::Sent { words, .. } if frame::name(words) == name)).is_some()
}

/// Reports an `--inside`, `--outside` or `--effect` pattern that matched no line, which would otherwise go
/// unnoticed.
fn unmatched_pattern(outcome: &RunOutcome, lines: &LinePatterns) -> Option<Obstacle> {
    let printed = |is_wanted: fn(&LineMeaning) -> bool| {
        outcome.first(|it| matches!(it, Observation::Printed { meaning, .. } if is_wanted(meaning))).is_some()
    };
    let option = if lines.has_inside() && !printed(|it| *it == LineMeaning::Inside) {
        "--inside"
    } else if lines.has_outside() && !printed(|it| *it == LineMeaning::Outside) {
        "--outside"
    } else if lines.has_effect() && !printed(|it| matches!(it, LineMeaning::Effect { .. })) {
        "--effect"
    } else {
        return None;
    };
    let help = match (0..outcome.copies).find_map(|copy| last_line(outcome, copy)) {
        Some(line) => format!("correct the pattern; the last line was: {line}"),
        None => "the program printed nothing; it may write to a file instead".to_owned(),
    };
    Some((format!("the program printed no line that matches `{option}`"), help))
}

fn last_line(outcome: &RunOutcome, of: usize) -> Option<String> {
    outcome.log.iter().rev().find_map(|entry| match &entry.what {
        Observation::Printed { copy, line, .. } if *copy == of && is_message(line) => {
            Some(shorten(line, 160))
        }
        _ => None,
    })
}

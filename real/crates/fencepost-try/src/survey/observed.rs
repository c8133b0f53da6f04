//! Derives the user-visible outcome of a run from the output of the worker programs.

use crate::fault::InjectedFault;
use crate::history::sections;
use crate::record::{Condition, Happening, RunEvent, RunRecord};
use fencepost_findings::survey::SurveyGrade;
use fencepost_model::{Instant, Span};
use std::collections::BTreeSet;

/// The prefixes of the lines that worker programs print.
pub(super) const WORKING: &str = "working";
pub(super) const WRITTEN: &str = "stock";
pub(super) const LOST: &str = "lock lost";
pub(super) const RELEASE_FAILED: &str = "release failed";
pub(super) const ERROR: &str = "error";
/// The key of the number that the workers increase.
pub(super) const STOCK: &str = "stock";

/// The lock counts as blocked if nobody works for this long. Shorter gaps come from ordinary retries.
const MAX_RETRY_GAP: Span = Span::from_secs(4);

/// The result of a run, ordered from mildest to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Consequence {
    Recovers,
    Error,
    HolderStops,
    Blocked(Span),
    Crash,
    Stuck,
    TwoHolders,
    LostUpdate,
}

impl Consequence {
    pub fn of(run: &RunRecord) -> Consequence {
        let outage = faults(run).filter_map(|(_, fault)| fault.length()).max().unwrap_or(Span::ZERO);
        let idle = longest_idle(run);
        let seen = [
            (has_lost_update(run), Consequence::LostUpdate),
            (sections::crowds(&run.events).any(|(_, inside)| inside.len() > 1), Consequence::TwoHolders),
            (
                (0..2).any(|copy| run.attempts[copy].answer.is_none() && !has_reported(run, copy)),
                Consequence::Stuck,
            ),
            (has_crashed(run), Consequence::Crash),
            (idle > outage + MAX_RETRY_GAP, Consequence::Blocked(idle)),
            (printed(run, 0, LOST).is_some(), Consequence::HolderStops),
            (has_reported(run, 0) || printed(run, 1, ERROR).is_some(), Consequence::Error),
        ];
        seen.into_iter().find(|(is_seen, _)| *is_seen).map_or(Consequence::Recovers, |(_, it)| it)
    }

    pub fn grade(self) -> SurveyGrade {
        match self {
            Consequence::Recovers => SurveyGrade::Fine,
            _ if self < Consequence::Stuck => SurveyGrade::Disrupted,
            _ => SurveyGrade::Broken,
        }
    }

    /// Describes the result twice: in a few words for a table cell, and in a sentence.
    pub fn descriptions(self) -> (String, &'static str) {
        let (short, sentence) = match self {
            Consequence::Recovers => ("recovers", "No update was lost, and no call failed."),
            Consequence::Error => ("reports an error", "A copy got an error, and no update was lost."),
            Consequence::HolderStops => {
                ("holder stops", "The holder was told that its lock may be lost, and stopped.")
            }
            Consequence::Blocked(idle) => {
                return (
                    format!("blocked for {}", format_tenths(idle)),
                    "A copy had to wait although nobody was working.",
                );
            }
            Consequence::Crash => {
                ("process crashes", "A copy ended with an error that did not reach the caller.")
            }
            Consequence::Stuck => ("stuck", "A copy had still not ended after five more leases."),
            Consequence::TwoHolders => {
                ("two holders", "Both copies worked at once, but no update was lost in this run.")
            }
            Consequence::LostUpdate => ("update lost", "Both copies worked at once, and an update was lost."),
        };
        (short.to_owned(), sentence)
    }
}

/// Formats a duration to a tenth of a second. Rounds down, so that a tolerance is never overstated.
pub(super) fn format_tenths(span: Span) -> String {
    match span.as_millis() / 100 {
        0 => "under 0.1 s".to_owned(),
        tenths => format!("{} s", tenths as f64 / 10.0),
    }
}

fn line(event: &RunEvent) -> Option<&str> {
    match &event.what {
        Happening::Entered { line } | Happening::Left { line } => Some(line),
        _ => None,
    }
}

/// The time at which a program copy first printed a line with this prefix.
pub(super) fn printed(run: &RunRecord, of: usize, prefix: &str) -> Option<Instant> {
    run.events
        .iter()
        .find(|it| it.attempt == of && line(it).is_some_and(|line| line.starts_with(prefix)))
        .map(|it| it.at)
}

/// The lines in which the copies reported the numbers that they wrote.
pub(super) fn written_lines(run: &RunRecord) -> Vec<&str> {
    run.events.iter().filter_map(line).filter(|line| line.starts_with(WRITTEN)).collect()
}

fn faults(run: &RunRecord) -> impl Iterator<Item = (&RunEvent, InjectedFault)> {
    run.events.iter().filter_map(|event| match event.what {
        Happening::Fault(fault) => Some((event, fault)),
        _ => None,
    })
}

pub(super) fn fault_at(run: &RunRecord) -> Option<Instant> {
    faults(run).next().map(|(event, _)| event.at)
}

/// The time at which the fault ended.
pub(super) fn resumed_at(run: &RunRecord) -> Option<Instant> {
    run.events.iter().find(|it| it.what == Happening::Resumed).map(|it| it.at)
}

/// Whether the first worker finished its work before the second one began.
pub(super) fn kept_lock(run: &RunRecord) -> bool {
    printed(run, 0, WRITTEN).is_some_and(|written| Some(written) <= printed(run, 1, WORKING))
}

/// Whether a worker has written the number although another one had done so since it read it.
fn has_lost_update(run: &RunRecord) -> bool {
    let mut up_to_date = BTreeSet::new();
    run.events.iter().any(|event| {
        let Some(key) = event.step().and_then(|step| step.keys.iter().find(|key| key.name == STOCK)) else {
            return false;
        };
        // A script may have refused the write.
        let is_write = key.is_written
            && (key.condition == Condition::None || printed(run, event.attempt, WRITTEN).is_some());
        let is_stale = up_to_date.insert(event.attempt);
        up_to_date.retain(|attempt| !is_write || *attempt == event.attempt);
        is_write && is_stale
    })
}

/// Whether an update was lost, or a worker never ended.
pub(super) fn is_harmed(run: &RunRecord) -> bool {
    has_lost_update(run) || run.attempts.iter().any(|attempt| attempt.answer.is_none())
}

fn has_reported(run: &RunRecord, copy: usize) -> bool {
    [LOST, RELEASE_FAILED, ERROR].iter().any(|line| printed(run, copy, line).is_some())
}

pub(super) fn has_crashed(run: &RunRecord) -> bool {
    let is_killed =
        |copy| faults(run).any(|(event, fault)| fault == InjectedFault::Kill && event.attempt == copy);
    let has_failed = |copy: usize| run.attempts[copy].answer().is_some_and(|answer| !answer.is_success());
    (0..2).any(|copy| has_failed(copy) && !is_killed(copy) && !has_reported(run, copy))
}

/// The longest time after the fault in which nobody worked, although a copy of the program was waiting for
/// the lock.
fn longest_idle(run: &RunRecord) -> Span {
    let Some(mut since) = fault_at(run) else { return Span::ZERO };
    let (mut working, mut longest) = (BTreeSet::new(), Span::ZERO);
    for event in &run.events {
        match &event.what {
            // A worker that reports a lost lock still counts as working: it releases only when its work ends.
            Happening::Left { line } if line.starts_with(LOST) => {}
            Happening::Entered { .. } => {
                if working.is_empty() {
                    longest = longest.max(event.at.since(since));
                }
                working.insert(event.attempt);
            }
            Happening::Left { .. } | Happening::Answered if working.remove(&event.attempt) => {
                since = since.max(event.at)
            }
            _ => {}
        }
    }
    longest
}

//! Derives the user-visible outcome of a run from the output of the worker programs.

use crate::fault::InjectedFault;
use crate::lock_search::finding::ProgramFinding;
use crate::lock_search::log::Observation;
use crate::lock_search::run::RunOutcome;
use crate::lock_search::search::FaultRun;
use crate::output_lines::LineMeaning;
use fencepost_machine::host::ProgramExit;
use fencepost_model::{Instant, Span};
use fencepost_report::libraries::SurveyGrade;
use std::collections::BTreeSet;

/// The prefixes of the lines that worker programs print.
pub(super) const WORKING: &str = "working";
pub(super) const WRITTEN: &str = "stock";
pub(super) const LOST: &str = "lock lost";
pub(super) const RELEASE_FAILED: &str = "release failed";
pub(super) const ERROR: &str = "error";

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
    pub fn of(run: &FaultRun) -> Consequence {
        let (outcome, findings) = (&run.outcome, &run.judged.findings);
        let outage =
            run.faults.iter().filter_map(|planned| planned.fault.length()).max().unwrap_or(Span::ZERO);
        let idle = longest_idle(outcome);
        let is_lost = |it: &ProgramFinding| {
            matches!(it, ProgramFinding::LostUpdate { .. } | ProgramFinding::WrongResult { .. })
        };
        let seen = [
            (findings.iter().any(is_lost), Consequence::LostUpdate),
            (findings.contains(&ProgramFinding::Overlap), Consequence::TwoHolders),
            (
                (0..2).any(|copy| outcome.ended(copy).is_none() && !has_reported(outcome, copy)),
                Consequence::Stuck,
            ),
            (has_crashed(run), Consequence::Crash),
            (idle > outage + MAX_RETRY_GAP, Consequence::Blocked(idle)),
            (printed(outcome, 0, LOST).is_some(), Consequence::HolderStops),
            (has_reported(outcome, 0) || printed(outcome, 1, ERROR).is_some(), Consequence::Error),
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

/// The time at which a program copy first printed a line with this prefix.
pub(super) fn printed(outcome: &RunOutcome, of: usize, prefix: &str) -> Option<Instant> {
    outcome.first(|it| match it {
        Observation::Printed { copy, line, .. } => *copy == of && line.starts_with(prefix),
        _ => false,
    })
}

/// The lines in which the copies reported the numbers that they wrote.
pub(super) fn written_lines(outcome: &RunOutcome) -> Vec<&str> {
    let lines = outcome.log.iter().filter_map(|entry| match &entry.what {
        Observation::Printed { line, .. } if line.starts_with(WRITTEN) => Some(line.as_str()),
        _ => None,
    });
    lines.collect()
}

/// The time at which the fault ended.
pub(super) fn resumed_at(outcome: &RunOutcome) -> Option<Instant> {
    outcome.first(|it| matches!(it, Observation::FaultEnded { .. }))
}

/// Whether the first worker finished its work before the second one began.
pub(super) fn kept_lock(outcome: &RunOutcome) -> bool {
    printed(outcome, 0, WRITTEN).is_some_and(|written| Some(written) <= printed(outcome, 1, WORKING))
}

fn has_reported(outcome: &RunOutcome, copy: usize) -> bool {
    [LOST, RELEASE_FAILED, ERROR].iter().any(|line| printed(outcome, copy, line).is_some())
}

pub(super) fn has_crashed(run: &FaultRun) -> bool {
    let is_killed =
        |copy| run.faults.iter().any(|it| it.fault == InjectedFault::Kill && it.place.copy == copy);
    let has_failed = |copy| run.outcome.ended(copy).is_some_and(|how| how != ProgramExit::Code(0));
    (0..2).any(|copy| has_failed(copy) && !is_killed(copy) && !has_reported(&run.outcome, copy))
}

/// The longest time after the fault in which nobody worked, although a copy of the program was waiting for
/// the lock.
fn longest_idle(outcome: &RunOutcome) -> Span {
    let Some(mut since) = outcome.fault_at() else { return Span::ZERO };
    let (mut working, mut longest) = (BTreeSet::new(), Span::ZERO);
    for entry in &outcome.log {
        match entry.what {
            // A worker that reports a lost lock still counts as working: it releases only when its work ends.
            Observation::Printed { ref line, .. } if line.starts_with(LOST) => {}
            Observation::Printed { copy, meaning: LineMeaning::Inside, .. } => {
                if working.is_empty() && entry.at > since {
                    longest = longest.max(entry.at.since(since));
                }
                working.insert(copy);
            }
            Observation::Printed { copy, meaning: LineMeaning::Outside, .. }
            | Observation::Ended { copy, .. }
                if working.remove(&copy) =>
            {
                since = since.max(entry.at)
            }
            _ => {}
        }
    }
    longest
}

//! The words for each line of a story.

use super::StoryStep;
use super::facts::{Deed, Line, LockStep, Remark, Result};
use super::faults::InjectedFault;
use super::words::{copy_name, long_time, seconds, shorten, time};
use fencepost_model::Span;

/// The most characters of a statement in a story.
const STATEMENT_CHARS: usize = 58;
/// A pause that is longer than this is rounded.
const LONG: Span = Span::from_secs(100);

impl Line {
    pub fn step(&self) -> StoryStep {
        let server = if matches!(self.deed, Deed::LeaseEnds { .. }) { "redis" } else { "server" };
        let wrong = self.remark.and_then(|remark| match remark {
            Remark::Blamed(cause) => cause.remark(),
            Remark::StaleRead => Some("the stale read"),
            Remark::Overtakes => Some("overtakes that read"),
            Remark::Damage => Some("the damage"),
            Remark::ForeignLock => Some("the lock of another copy"),
            Remark::OrphanedLock => Some("this lock outlives its holder"),
        });
        StoryStep {
            at: seconds(self.at),
            who: self.copy.map_or(server.to_owned(), copy_name),
            text: self.deed.words(),
            wrong: wrong.map(str::to_owned),
        }
    }
}

impl Deed {
    fn words(&self) -> String {
        match self {
            Deed::Statement(text, result) => statement(text, result),
            Deed::Commits => "commits".to_owned(),
            Deed::RollsBack => "rolls back".to_owned(),
            Deed::Reads { name, value, is_locked } => {
                let verb = if *is_locked { "locks and reads" } else { "reads" };
                let value = value.as_deref().unwrap_or("nothing there");
                shorten(&format!("{verb} {}: {value}", shorten(name, 30)), STATEMENT_CHARS)
            }
            Deed::Writes { name, value: Some(value), is_committed } => {
                let open = if *is_committed { "" } else { " (uncommitted)" };
                shorten(&format!("writes {} = {value}", shorten(name, 36)), STATEMENT_CHARS - open.len())
                    + open
            }
            Deed::Writes { name, value: None, .. } => format!("removes {}", shorten(name, 30)),
            Deed::Lock { name, is_table, step } => {
                let table = if *is_table { "the lock in " } else { "" };
                lock(&format!("{table}{}", shorten(name, 36)), *step)
            }
            Deed::LeaseEnds { holder, lock } => {
                format!("ends the lease of {} on {}", copy_name(*holder), shorten(lock, 30))
            }
            Deed::Prints(line) => format!("prints: {}", shorten(line, STATEMENT_CHARS)),
            Deed::Starts => "starts".to_owned(),
            Deed::GoesOn => "goes on".to_owned(),
            Deed::Late(length, position) => format!("is {} late {}", long_time(*length), position.words(28)),
            Deed::Fault(InjectedFault::Pause(length), Some(position)) if length.0 > LONG.0 => {
                format!("is paused for {} {}", long_time(*length), position.words(28))
            }
            Deed::Fault(fault, Some(position)) => format!("{} {}", fault.words(), position.words(28)),
            Deed::Fault(fault, None) => fault.words(),
            Deed::Ends(ending) => ending.words(false),
        }
    }
}

fn statement(text: &str, result: &Result) -> String {
    let cut = |spare: usize| shorten(text, STATEMENT_CHARS - spare);
    match result {
        Result::InjectedError => format!("gets an error for: {}", cut(19)),
        Result::Failed(message) => format!("{} fails: {}", cut(30), shorten(message, 22)),
        Result::SentWithKey => format!("sends {}, with a key", cut(0)),
        Result::Sent(None) => format!("sends {}", cut(0)),
        Result::Sent(Some(status)) => format!("gets {status} for {}", cut(13)),
        Result::Written => cut(0),
        Result::Uncommitted => format!("{} (uncommitted)", cut(14)),
        Result::Unmatched => format!("{} (changes nothing)", cut(18)),
    }
}

fn lock(lock: &str, step: LockStep) -> String {
    match step {
        LockStep::Takes(Some(lease)) => format!("takes {lock} for {}", time(lease)),
        LockStep::Takes(None) => format!("takes {lock}"),
        LockStep::TakesAndReleases => format!("takes and releases {lock}"),
        LockStep::Renews => format!("renews {lock}"),
        LockStep::FindsTaken => format!("finds {lock} taken"),
        LockStep::Releases => format!("gives {lock} back"),
        LockStep::Overwrites => format!("overwrites {lock}"),
        LockStep::Removes => format!("removes {lock}"),
    }
}

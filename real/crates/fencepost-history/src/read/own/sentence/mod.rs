//! Finds events in the text of a line: by the user's patterns, by the known messages of libraries, or by its words.

mod grammar;
mod libraries;
mod origin;
mod pattern;
mod proposal;
mod vocabulary;
mod words;

pub(super) use grammar::{Context, read as by_words};
pub(super) use libraries::read as of_library;
pub(super) use origin::Origin;
pub use pattern::LinePattern;
pub(super) use proposal::Proposals;
pub(in crate::read) use vocabulary::mentions_lock;

pub(super) use words::body;

use super::Op;

pub(super) enum Reading<'a> {
    Event(Said<'a>),
    /// The text is understood, and tells of no event.
    NoEvent,
    /// The text may tell of an event.
    Unreadable,
    /// The text has no verb for a lock.
    Unrelated,
}

impl Reading<'_> {
    /// Of several readings of a line, the one with the highest rank counts.
    pub fn rank(&self) -> u8 {
        match self {
            Reading::Unrelated => 0,
            Reading::NoEvent => 1,
            Reading::Event(said) if !said.matters() => 2,
            Reading::Unreadable => 3,
            Reading::Event(_) => 4,
        }
    }
}

/// An event, as a text gives it. The fields of the line supply the rest.
#[derive(Clone, Copy)]
pub(super) struct Said<'a> {
    pub op: Op,
    /// The text before the message, which may have the time and the process.
    pub header: &'a str,
    pub who: Option<&'a str>,
    pub lock: Option<&'a str>,
    pub time: Option<&'a str>,
    pub token: Option<&'a str>,
    pub thread: Option<&'a str>,
    /// The later time at which a release takes effect.
    pub until: Option<&'a str>,
    pub is_lock_certain: bool,
    /// Whether a pattern of the user has found it.
    pub is_given: bool,
    /// Whether it is a release that failed.
    pub has_failed: bool,
    pub is_shared: bool,
    pub is_leadership: bool,
}

impl<'a> Said<'a> {
    pub fn new(op: Op, header: &'a str) -> Said<'a> {
        let [who, lock, time, token, thread, until] = [None; 6];
        let [is_lock_certain, is_given, has_failed, is_shared, is_leadership] = [false; 5];
        Said {
            op,
            header,
            who,
            lock,
            time,
            token,
            thread,
            until,
            is_lock_certain,
            is_given,
            has_failed,
            is_shared,
            is_leadership,
        }
    }

    /// Whether a verdict can depend on it.
    pub fn matters(&self) -> bool {
        !matches!(self.op, Op::Acquiring | Op::Extending | Op::Refused | Op::Unknown)
    }
}

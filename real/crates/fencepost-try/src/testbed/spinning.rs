//! Slows down a copy that polls without sleeping. It would fill the record of a run before any lease ends.

use crate::record::Step;
use fencepost_model::{Instant, Span};
use std::collections::BTreeMap;

/// A statement that comes within this time after an answer has followed no sleep.
const AT_ONCE: Span = Span::from_millis(1);
/// The number of polls that a copy may send at full speed.
const FREE_POLLS: u32 = 1_000;
/// The delay of each further answer. It is below the usual time-outs of clients.
const DELAY: Span = Span::from_millis(40);

#[derive(Default)]
pub(super) struct Spinning {
    /// The most times that the copy usually sends each statement, by name; empty if that is not known.
    pub usual: BTreeMap<String, u32>,
    polls: u32,
    /// The time before which the copy gets no answer.
    pub delayed_until: Instant,
}

impl Spinning {
    /// Takes the copy's next statement. `answered` is the run's time of the last answer, and `now` the host's time.
    pub fn follow(&mut self, step: &Step, answered: Instant, now: Instant) {
        let is_repeat =
            !self.usual.is_empty() && step.count > *self.usual.get(&step.statement.name).unwrap_or(&1);
        let is_at_once = step.sent <= answered + AT_ONCE || now <= self.delayed_until + AT_ONCE;
        self.polls = if is_repeat && is_at_once { self.polls + 1 } else { 0 };
        if self.polls > FREE_POLLS && now >= self.delayed_until {
            self.delayed_until = now + DELAY;
        }
    }
}

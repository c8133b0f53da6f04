//! Judges whether successive tenures have increasing tokens.
//!
//! **Rule.** The token of each acquire is larger than all before it. If one call began after
//! another had returned, they were granted in that order and are compared at once. If both were
//! open at the same time, their order is known only when the earlier tenure ends.
//!
//! **Comparing with the largest token is enough.** The certain parts of tenures (their *cores*, see
//! `tenures`) do not overlap, so the tenures have a total order. Comparing each token with the
//! largest before it therefore compares all pairs.

use super::flaw::{Flaw, FlawChoice};
use super::tenure_state::may_be_reversed;
use crate::{
    Certainty, CitedEvent, CounterExample, HistoryEvent, HistoryOwnerId, HistoryVerdict, ObjectId, Stamp,
    Uncertainty, ViolationKind,
};

pub(super) struct Fencing {
    /// The acquire with the largest token so far.
    pub largest: Option<CitedEvent>,
    error: i64,
    pub verdict: HistoryVerdict,
}

/// Two acquires of which the second did not get a larger fencing token. This is a violation only if the
/// service granted them in that order.
#[derive(Clone, Copy, Debug)]
pub(super) struct BadToken {
    pub before: CitedEvent,
    after: CitedEvent,
    /// Whether the second acquire began after the first had returned, which proves that it was granted later.
    pub is_ordered: bool,
}

impl Fencing {
    pub fn new(error: i64) -> Fencing {
        Fencing { largest: None, error, verdict: HistoryVerdict::Holds }
    }

    /// Records the fencing token of an acquire. If it does not exceed the largest token so far, returns both
    /// acquires. The caller must check that the service really granted them in that order.
    pub fn next<F: FlawChoice>(&mut self, event: &HistoryEvent) -> Option<BadToken> {
        let token = Some(event.token?);
        let is_fine = |largest| token > largest || (F::has(Flaw::TokenMayRepeat) && token == largest);
        let Some(before) = self.largest.filter(|largest| !is_fine(largest.token)) else {
            self.largest = Some(CitedEvent::of(event));
            return None;
        };
        let is_ordered = event.invoked.is_some_and(|asked| is_before(before.stamp, asked, self.error));
        Some(BadToken { before, after: CitedEvent::of(event), is_ordered })
    }

    pub fn record(&mut self, verdict: HistoryVerdict) {
        // Downgrade the violation to "unclear" if clock error could have reversed the order of the two
        // acquires.
        let verdict = match verdict {
            HistoryVerdict::Violated(mut example)
                if self.error > 0
                    && matches!(example.story, ViolationKind::TokenNotLarger { .. })
                    && may_be_reversed(example.events[0].stamp, example.events[1].stamp, self.error) =>
            {
                example.story = ViolationKind::TokenNotLarger { certainty: Certainty::Possible };
                HistoryVerdict::Unclear(Uncertainty::Possible(example))
            }
            other => other,
        };
        self.verdict.keep_worse(verdict);
    }

    pub fn finish(self) -> HistoryVerdict {
        if self.largest.is_some() { self.verdict } else { HistoryVerdict::NotOffered }
    }
}

fn is_before(first: Stamp, second: Stamp, error: i64) -> bool {
    first.n < second.n && (error == 0 || !may_be_reversed(first, second, error))
}

impl BadToken {
    pub fn owners(&self) -> [HistoryOwnerId; 2] {
        [self.before.who, self.after.who]
    }

    pub fn example(&self, key: ObjectId) -> CounterExample {
        let story = ViolationKind::TokenNotLarger { certainty: Certainty::Certain };
        CounterExample { key, story, events: vec![self.before, self.after] }
    }
}

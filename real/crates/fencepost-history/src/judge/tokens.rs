//! Checks fencing tokens in histories that number their grants: a later grant must have a larger token.
//!
//! **Rule.** Ordered by the numbers of their tenures, tokens increase, and each tenure has one
//! token. So an owner that learns its token late is still compared at the right place.
//!
//! **Comparing neighbours is enough.** Until a violation is found, the known tokens increase. A new
//! one either fits between its two neighbours, or is out of order with one of them.
//!
//! Only the newest tenures are remembered, so an old one that is logged very late is compared only
//! with those.

use super::flaw::{Flaw, FlawChoice};
use crate::{
    Action, Certainty, CitedEvent, CounterExample, HistoryEvent, HistoryVerdict, ObjectId, Phase,
    ViolationKind,
};
use std::collections::BTreeMap;

const MAX_REMEMBERED_TENURES: usize = 1024;

#[derive(Debug, Default)]
pub(super) struct Tokens {
    known: BTreeMap<u64, Box<CitedEvent>>,
    verdict: Option<HistoryVerdict>,
}

impl Tokens {
    /// Checks the token of a grant or a successful acquire. Other events are ignored.
    pub fn take<F: FlawChoice>(&mut self, event: &HistoryEvent) {
        let is_grant = matches!(
            (event.action, event.phase),
            (Action::Granted | Action::GrantedShared | Action::Acquire | Action::AcquireShared, Phase::Ok)
        );
        let (true, Some(tenure), Some(token)) = (is_grant, event.tenure, event.token) else { return };
        self.verdict.get_or_insert(HistoryVerdict::Holds);
        let new = CitedEvent::of(event);
        if let Some(before) = self.known.get(&tenure) {
            if before.token != Some(token) && !F::has(Flaw::IgnoresSecondToken) {
                self.record(event.key, ViolationKind::TwoTokens, [**before, new]);
            }
            return;
        }
        let story = ViolationKind::TokenNotLarger { certainty: Certainty::Certain };
        let older = self.known.range(..tenure).next_back().map(|(_, older)| **older);
        if let Some(older) = older.filter(|older| older.token >= Some(token)) {
            self.record(event.key, story, [older, new]);
        }
        let newer = self.known.range(tenure..).next().map(|(_, newer)| **newer);
        if let Some(newer) = newer.filter(|newer| newer.token <= Some(token)) {
            self.record(event.key, story, [new, newer]);
        }
        self.known.insert(tenure, Box::new(new));
        if self.known.len() > MAX_REMEMBERED_TENURES {
            self.known.pop_first();
        }
    }

    fn record(&mut self, key: ObjectId, story: ViolationKind, events: [CitedEvent; 2]) {
        let example = CounterExample { key, story, events: events.to_vec() };
        self.verdict.get_or_insert(HistoryVerdict::Holds).keep_worse(HistoryVerdict::Violated(example));
    }

    /// The verdict; `None` if no numbered tenure had a token.
    pub fn finish(self) -> Option<HistoryVerdict> {
        self.verdict
    }
}

//! Judges whether the service granted a lock twice, by the grants that it logged itself.
//!
//! **Rule.** A grant lasts from `granted` to `ended` of the same owner and tenure. Conflicting
//! grants must not overlap. If a history has such lines, they decide `exclusive-grant`, and the
//! replies that owners got do not.
//!
//! Takes one pass; memory grows with the number of open grants.

use super::tenure_state::{ending, is_surely_between, span};
use crate::{
    Action, CitedEvent, CounterExample, HistoryEvent, HistoryOwnerId, HistoryRules, HistoryVerdict, ObjectId,
    Phase, Stamp, Uncertainty,
};
use std::collections::BTreeMap;

#[derive(Debug)]
pub(super) struct ServiceGrants {
    error: i64,
    standing: BTreeMap<Holding, Promise>,
    /// Grants that no conflicting one has overlapped yet: exclusive ones, then shared ones.
    alone: [Vec<Holding>; 2],
    opinion: HistoryVerdict,
}

type Holding = (HistoryOwnerId, Option<u64>);

#[derive(Clone, Copy, Debug)]
struct Promise {
    granted: CitedEvent,
    /// The first conflicting grant that began during this one.
    intruder: Option<CitedEvent>,
}

impl ServiceGrants {
    pub fn new(rules: &HistoryRules) -> ServiceGrants {
        ServiceGrants {
            error: rules.error(),
            standing: BTreeMap::new(),
            alone: Default::default(),
            opinion: HistoryVerdict::Holds,
        }
    }

    pub fn take(&mut self, event: &HistoryEvent) {
        match event.action {
            Action::Ended => self.ended(event),
            _ => self.granted(event),
        }
    }

    fn granted(&mut self, event: &HistoryEvent) {
        let shared = event.action == Action::GrantedShared;
        let (granted, holding) = (CitedEvent::of(event), (event.who, event.tenure));
        // Shared grants do not conflict with each other.
        let conflicting = if shared { &mut self.alone[..1] } else { &mut self.alone[..] };
        for other in conflicting.iter_mut().flat_map(std::mem::take) {
            if let Some(promise) = self.standing.get_mut(&other) {
                promise.intruder.get_or_insert(granted);
            }
        }
        if let Some(again) = self.standing.insert(holding, Promise { granted, intruder: None }) {
            self.settle(event.key, again, None);
        }
        self.alone[usize::from(shared)].push(holding);
    }

    fn ended(&mut self, event: &HistoryEvent) {
        let holding = (event.who, event.tenure);
        let Some(promise) = self.standing.remove(&holding) else { return };
        self.alone.iter_mut().for_each(|alone| alone.retain(|other| *other != holding));
        self.settle(event.key, promise, Some(event.stamp));
    }

    fn settle(&mut self, key: ObjectId, promise: Promise, until: Option<Stamp>) {
        let (Promise { granted, .. }, Some(intruder)) = (promise, promise.intruder) else { return };
        let is_certain = is_surely_between(granted.stamp, intruder.stamp, until, self.error);
        let end = until.map(|until| ending(granted.who, until, Action::Ended, Phase::Ok));
        let events = [granted, intruder].into_iter().chain(end).collect();
        let example = CounterExample::overlap(key, is_certain, span(intruder.stamp, until), events);
        self.opinion.keep_worse(example.verdict(!is_certain, Uncertainty::Possible));
    }

    pub fn finish(mut self, key: ObjectId) -> HistoryVerdict {
        for (_, promise) in std::mem::take(&mut self.standing) {
            self.settle(key, promise, None);
        }
        self.opinion
    }
}

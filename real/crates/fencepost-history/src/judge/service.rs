//! Judges whether the service granted a lock twice, by the grants that it logged itself.
//!
//! **Rule.** A grant lasts from `granted` to `ended` of the same owner and tenure. Conflicting
//! grants must not overlap. If a history has such lines, they decide `exclusive-grant`, and the
//! replies that owners got do not.
//!
//! Takes one pass; memory grows with the number of open grants.

use super::tenure_state::{cited_end, is_surely_between, span};
use crate::{
    Action, CitedEvent, CounterExample, HistoryEvent, HistoryOwnerId, HistoryRules, HistoryVerdict, ObjectId,
    Phase, Stamp, Uncertainty,
};
use std::collections::BTreeMap;

#[derive(Debug)]
pub(super) struct ServiceGrants {
    error: i64,
    open_grants: BTreeMap<Holding, OpenGrant>,
    /// The open grants that have not yet overlapped with a conflicting grant. Index 0 holds exclusive grants,
    /// index 1 shared grants.
    alone: [Vec<Holding>; 2],
    verdict: HistoryVerdict,
}

type Holding = (HistoryOwnerId, Option<u64>);

#[derive(Clone, Copy, Debug)]
struct OpenGrant {
    granted: CitedEvent,
    /// The first conflicting grant that began during this one.
    intruder: Option<CitedEvent>,
}

impl ServiceGrants {
    pub fn new(rules: &HistoryRules) -> ServiceGrants {
        ServiceGrants {
            error: rules.error(),
            open_grants: BTreeMap::new(),
            alone: Default::default(),
            verdict: HistoryVerdict::Holds,
        }
    }

    pub fn take(&mut self, event: &HistoryEvent) {
        match event.action {
            Action::Ended => self.ended(event),
            _ => self.granted(event),
        }
    }

    pub fn shrink(&mut self) {
        if self.open_grants.is_empty() {
            (self.open_grants, self.alone) = Default::default();
        }
    }

    fn granted(&mut self, event: &HistoryEvent) {
        let shared = event.action == Action::GrantedShared;
        let (granted, holding) = (CitedEvent::of(event), (event.who, event.tenure));
        // Shared grants do not conflict with each other.
        let conflicting = if shared { &mut self.alone[..1] } else { &mut self.alone[..] };
        for other in conflicting.iter_mut().flat_map(std::mem::take) {
            if let Some(grant) = self.open_grants.get_mut(&other) {
                grant.intruder.get_or_insert(granted);
            }
        }
        if let Some(again) = self.open_grants.insert(holding, OpenGrant { granted, intruder: None }) {
            self.judge_ended(event.key, again, None);
        }
        self.alone[usize::from(shared)].push(holding);
    }

    fn ended(&mut self, event: &HistoryEvent) {
        let holding = (event.who, event.tenure);
        let Some(grant) = self.open_grants.remove(&holding) else { return };
        self.alone.iter_mut().for_each(|alone| alone.retain(|other| *other != holding));
        self.judge_ended(event.key, grant, Some(event.stamp));
    }

    fn judge_ended(&mut self, key: ObjectId, grant: OpenGrant, until: Option<Stamp>) {
        let (OpenGrant { granted, .. }, Some(intruder)) = (grant, grant.intruder) else { return };
        let is_certain = is_surely_between(granted.stamp, intruder.stamp, until, self.error);
        let end = until.map(|until| cited_end(granted.who, until, Action::Ended, Phase::Ok));
        let events = [granted, intruder].into_iter().chain(end).collect();
        let example = CounterExample::overlap(key, is_certain, span(intruder.stamp, until), events);
        self.verdict.keep_worse(example.verdict(!is_certain, Uncertainty::Possible));
    }

    pub fn finish(mut self, key: ObjectId) -> HistoryVerdict {
        for (_, grant) in std::mem::take(&mut self.open_grants) {
            self.judge_ended(key, grant, None);
        }
        self.verdict
    }
}

//! Judges a set with adds and reads: finds lost and stale elements.
//!
//! **Rule.** An element is *known* from the first return of its add, or of a read that saw it.
//! Reads are ordered by their invocations. An element is:
//!
//! - *stable* if the latest read saw it;
//! - *lost* if it was known before the latest read began, and that read did not see it;
//! - *stale* if it is stable, but a read that began after it was known did not see it.
//!
//! Lost and stale elements are violations, and so is an element that one read returns twice. If no
//! element is stable, the verdict is *unclear*.
//!
//! Source: `set-full` of Jepsen, with linearizable reads.

use super::flaw::{Flaw, FlawChoice};
use crate::{
    Action, Atom, CallValue, CitedEvent, CounterExample, HistoryEvent, HistoryVerdict, ObjectId, Phase,
    PropertyVerdict, Uncertainty, ViolationKind,
};
use std::collections::{BTreeMap, BTreeSet};

const SET_FULL: &str = "set-full";

/// The history's evidence about one element of the set: when it was first known to be there, the latest read
/// that saw it, and the latest read that missed it. Reads carry the event number of their invocation.
#[derive(Clone, Copy, Debug, Default)]
struct Element {
    known: Option<CitedEvent>,
    present: Option<(u64, CitedEvent)>,
    absent: Option<(u64, CitedEvent)>,
}

#[derive(Debug, Default)]
pub(super) struct SetFull {
    elements: BTreeMap<Atom, Element>,
    twice: Option<CitedEvent>,
}

impl SetFull {
    pub fn take<F: FlawChoice>(&mut self, event: &HistoryEvent) {
        match (event.action, event.phase, &event.value) {
            (Action::Add, Phase::Invoke, CallValue::One(value)) => {
                self.elements.entry(*value).or_default();
            }
            (Action::Add, Phase::Ok, CallValue::One(value)) => {
                self.elements.entry(*value).or_default().known.get_or_insert(CitedEvent::of(event));
            }
            (Action::Read, Phase::Ok, CallValue::Many(values)) => self.read::<F>(event, values),
            _ => {}
        }
    }

    fn read<F: FlawChoice>(&mut self, event: &HistoryEvent, values: &[Atom]) {
        let seen: BTreeSet<Atom> = values.iter().copied().collect();
        let cited = CitedEvent::of(event);
        if seen.len() < values.len() {
            self.twice.get_or_insert(cited);
        }
        let asked = event.invoked.filter(|_| !F::has(Flaw::ReadsByReturn)).unwrap_or(event.stamp).n;
        for (value, element) in &mut self.elements {
            let latest = if seen.contains(value) {
                if !F::has(Flaw::KnownByAddOnly) {
                    element.known.get_or_insert(cited);
                }
                &mut element.present
            } else {
                &mut element.absent
            };
            if latest.is_none_or(|(before, _)| before < asked) {
                *latest = Some((asked, cited));
            }
        }
    }

    pub fn finish(self, key: ObjectId) -> Vec<PropertyVerdict> {
        let mut opinion = HistoryVerdict::Unclear(Uncertainty::NothingKnown);
        if self.elements.values().any(Element::is_stable) {
            opinion = HistoryVerdict::Holds;
        }
        if let Some(read) = self.twice {
            let example = CounterExample { key, story: ViolationKind::Twice, events: vec![read] };
            opinion.keep_worse(HistoryVerdict::Violated(example));
        }
        for element in self.elements.values() {
            if let Some((story, events)) = element.violation() {
                opinion.keep_worse(HistoryVerdict::Violated(CounterExample { key, story, events }));
            }
        }
        vec![PropertyVerdict { property: SET_FULL, opinion }]
    }
}

impl Element {
    fn is_stable(&self) -> bool {
        let absent = self.absent.map(|(asked, _)| asked);
        self.present.is_some_and(|(asked, _)| absent.is_none_or(|absent| absent < asked))
    }

    fn violation(&self) -> Option<(ViolationKind, Vec<CitedEvent>)> {
        let (known, (asked, missing)) = (self.known?, self.absent?);
        if asked < known.stamp.n {
            return None;
        }
        let story = if self.is_stable() { ViolationKind::Stale } else { ViolationKind::Lost };
        Some((story, vec![known, missing]))
    }
}

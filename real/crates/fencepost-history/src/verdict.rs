//! Verdicts on a recorded history, with the events that prove them.

use super::event::{Action, HistoryEvent, Phase, Stamp};
use super::names::{HistoryOwnerId, ObjectId};
use fencepost_model::Span;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum HistoryVerdict {
    Holds,
    Violated(CounterExample),
    Unclear(Uncertainty),
    /// The history contains nothing that the property applies to.
    #[default]
    NotOffered,
}

/// Whether a violation remains certain if clocks are not exact.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Certainty {
    /// The violation happened for every clock error within the stated bound.
    Certain,
    /// The violation happened only for some clock errors within the stated bound.
    Possible,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CitedEvent {
    pub stamp: Stamp,
    pub who: HistoryOwnerId,
    pub action: Action,
    pub phase: Phase,
    pub token: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ViolationKind {
    Overlap {
        certainty: Certainty,
        /// The duration of the overlap; `None` if the timestamps do not determine it.
        lasted: Option<Span>,
    },
    /// An owner took a lock that it already had, which the model does not allow.
    TakenAgain,
    TooMany {
        permits: u32,
    },
    /// A release or an extension succeeded, but its caller did not hold the lock.
    NotHeld,
    TokenNotLarger {
        /// Whether the order of the two tenures is certain.
        certainty: Certainty,
    },
    TwoTokens,
    /// The resource accepted a write of an older tenure after an operation of a newer one.
    StaleWrite,
    /// The history stops being linearizable at the last event of the counterexample.
    NoOrder,
    /// The latest read missed an element that was known to be in the set.
    Lost,
    /// A read missed an element that was known before, but a later read saw it.
    Stale,
    /// One read returned an element twice.
    Twice,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CounterExample {
    pub key: ObjectId,
    pub story: ViolationKind,
    pub events: Vec<CitedEvent>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Uncertainty {
    /// The first owner's tenure may have ended unnoticed before the second one began, because its
    /// lease is unknown or had run out.
    SilentOwner(CounterExample),
    /// The clock error may explain the overlap, or a line that was written after its call.
    Possible(CounterExample),
    /// An owner made further calls after an unknown outcome, or two calls at once. Only a search of the whole
    /// history can decide.
    NeedsSearch(CounterExample),
    Budget {
        /// The step limit at which the search for a linearization gave up.
        steps: u64,
    },
    /// The last read of the set saw none of its elements, so there was nothing to check.
    NothingKnown,
    /// No lock had a second owner, so nothing could have gone wrong.
    Uncontended,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PropertyVerdict {
    pub property: &'static str,
    pub opinion: HistoryVerdict,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    pub rows: Vec<PropertyVerdict>,
    pub events: u64,
    /// Calls with a known outcome, including refused ones.
    pub ended: u64,
    pub unknown: u64,
    pub refused: u64,
    /// Whether two owners have used the same lock.
    pub has_shared_lock: bool,
}

impl CitedEvent {
    pub fn of(event: &HistoryEvent) -> CitedEvent {
        let HistoryEvent { stamp, who, action, phase, token, .. } = *event;
        CitedEvent { stamp, who, action, phase, token }
    }
}

impl CounterExample {
    /// Two holders at once. The overlap is not certain if clock error may explain it.
    pub(super) fn overlap(
        key: ObjectId,
        is_certain: bool,
        lasted: Option<Span>,
        events: Vec<CitedEvent>,
    ) -> Self {
        let certainty = if is_certain { Certainty::Certain } else { Certainty::Possible };
        CounterExample { key, story: ViolationKind::Overlap { certainty, lasted }, events }
    }

    /// A call that succeeded although its caller did not hold the lock.
    pub(super) fn not_held(event: &HistoryEvent) -> Self {
        let done = CitedEvent::of(event);
        let called =
            event.invoked.map(|stamp| CitedEvent { stamp, phase: Phase::Invoke, token: None, ..done });
        let events = called.into_iter().chain([done]).collect();
        CounterExample { key: event.key, story: ViolationKind::NotHeld, events }
    }

    /// Turns this counterexample into a "violated" verdict. If `is_in_doubt`, the verdict is "unclear"
    /// instead, and `doubt` builds the reason.
    pub(super) fn verdict(self, is_in_doubt: bool, doubt: fn(Self) -> Uncertainty) -> HistoryVerdict {
        if is_in_doubt { HistoryVerdict::Unclear(doubt(self)) } else { HistoryVerdict::Violated(self) }
    }
}

impl Report {
    pub fn of(&self, property: &str) -> Option<&HistoryVerdict> {
        self.rows.iter().find(|row| row.property == property).map(|row| &row.opinion)
    }

    /// The worst verdict; *not offered* if there is none.
    pub fn worst(&self) -> &HistoryVerdict {
        let rank = |row: &&PropertyVerdict| row.opinion.rank();
        self.rows.iter().max_by_key(rank).map_or(&HistoryVerdict::NotOffered, |row| &row.opinion)
    }

    /// Whether only a search of the whole history can decide some property.
    pub fn needs_search(&self) -> bool {
        self.rows
            .iter()
            .any(|row| matches!(&row.opinion, HistoryVerdict::Unclear(Uncertainty::NeedsSearch(_))))
    }
}

impl HistoryVerdict {
    pub(super) fn rank(&self) -> u8 {
        match self {
            HistoryVerdict::NotOffered => 0,
            HistoryVerdict::Holds => 1,
            HistoryVerdict::Unclear(Uncertainty::NeedsSearch(_)) => 2,
            HistoryVerdict::Unclear(_) => 3,
            HistoryVerdict::Violated(_) => 4,
        }
    }

    /// Returns the worse verdict. On a tie, returns the one that occurs earlier in the history.
    #[must_use]
    pub fn worse(self, other: HistoryVerdict) -> HistoryVerdict {
        let key = |opinion: &HistoryVerdict| (opinion.rank(), std::cmp::Reverse(opinion.last_event()));
        if key(&other) > key(&self) { other } else { self }
    }

    pub(super) fn keep_worse(&mut self, other: HistoryVerdict) {
        *self = std::mem::take(self).worse(other);
    }

    /// The counterexample, whether the violation is certain or not.
    pub fn example(&self) -> Option<&CounterExample> {
        match self {
            HistoryVerdict::Violated(example)
            | HistoryVerdict::Unclear(
                Uncertainty::SilentOwner(example)
                | Uncertainty::Possible(example)
                | Uncertainty::NeedsSearch(example),
            ) => Some(example),
            _ => None,
        }
    }

    /// The number of the last event in the example.
    fn last_event(&self) -> u64 {
        let last = self.example().and_then(|example| example.events.iter().map(|event| event.stamp.n).max());
        last.unwrap_or(u64::MAX)
    }
}

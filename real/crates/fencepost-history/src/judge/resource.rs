//! Judges what the resource or the provider accepted: no write of an older tenure after an
//! operation of a newer one.
//!
//! **Rule.** Operations are taken in the order in which the resource logged them. The tenure of
//! each write must be at least as new as that of every earlier operation, reads included. A late write is
//! harmless if the resource has checked its version, and has accepted no other write for that version.
//!
//! Tenures are compared by their numbers, or by their tokens if the recorder does not number them.
//! Tokens are reliable if `fencing` holds, which is judged separately.

use super::flaw::{Flaw, FlawChoice};
use crate::{
    Action, Atom, CallValue, CitedEvent, CounterExample, HistoryEvent, HistoryVerdict, Phase,
    PropertyVerdict, ViolationKind,
};
use fencepost_model::property_name;
use std::collections::BTreeSet;

#[derive(Debug, Default)]
pub(super) struct Resource {
    by_tenure: NewestOperation,
    by_token: NewestOperation,
    /// The versions that accepted writes were checked against.
    used_versions: BTreeSet<(Action, Atom)>,
    opinion: HistoryVerdict,
}

/// The newest tenure with an accepted operation, and its first such operation.
type NewestOperation = Option<(u64, CitedEvent)>;

impl Resource {
    pub fn take<F: FlawChoice>(&mut self, event: &HistoryEvent) {
        let is_harmless = match event.value {
            CallValue::One(version) if event.phase == Phase::Ok => {
                self.used_versions.insert((event.action, version))
            }
            _ => event.action == Action::GuardedRead,
        };
        let (order, mark) = match (event.tenure, event.token) {
            _ if event.phase != Phase::Ok => return,
            (Some(tenure), _) => (tenure, &mut self.by_tenure),
            (None, Some(token)) => (token, &mut self.by_token),
            (None, None) => return,
        };
        self.opinion.keep_worse(HistoryVerdict::Holds);
        match *mark {
            Some((newest, before)) if order < newest && !is_harmless => {
                let events = vec![before, CitedEvent::of(event)];
                let example = CounterExample { key: event.key, story: ViolationKind::StaleWrite, events };
                self.opinion.keep_worse(HistoryVerdict::Violated(example));
            }
            Some((newest, _)) if order <= newest => {}
            _ if F::has(Flaw::IgnoresReads) && event.action == Action::GuardedRead => {}
            _ => *mark = Some((order, CitedEvent::of(event))),
        }
    }

    pub fn finish(self) -> PropertyVerdict {
        PropertyVerdict { property: property_name::EXCLUSIVE_EFFECT, opinion: self.opinion }
    }
}

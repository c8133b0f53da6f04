//! Judges mutexes and semaphores that anybody may release. A mutex is treated as a single permit.
//!
//! **Algorithm.** Build the linearization lazily. When a call returns that is not linearized yet, append it
//! if that is legal. Otherwise, first append the pending call of the opposite kind (acquire or release) that
//! returns earliest; calls of unknown outcome come last. If there is none, the history is not linearizable.
//!
//! **Proof.** By induction over returns, with the invariant that some legal order begins with our
//! prefix. The *deadline* of a call is its return. Calls of one kind are interchangeable, and all
//! candidates have already begun. So swapping the one with the earliest deadline into the place
//! keeps every deadline. A call that a legal order places earlier than we do has its deadline after
//! this return, and can move to just after it.
//!
//! Takes *O(n log n)* time. Returns must be known in advance, so memory grows with the length of
//! the history.
//!
//! Source: our own argument; the type is "anagram-agnostic" in arXiv 2509.05586. Tests compare it
//! with a complete search.

use super::calls::{Call, invocations_and_returns};
use super::flaw::{Flaw, FlawChoice};
use crate::{Action, CounterExample, HistoryVerdict, ObjectId, ViolationKind};
use std::collections::BTreeSet;

/// The latest point at which a call can take effect: the event number of its return. Paired with the call's
/// index.
type Deadline = (u64, usize);

struct Linearization<'a> {
    calls: &'a [Call],
    permits: u32,
    held: u32,
    acquires: BTreeSet<Deadline>,
    releases: BTreeSet<Deadline>,
    /// The last acquire and the last release added to the linearization order.
    last: [Option<usize>; 2],
}

/// Judges the calls of one lock, which must be ordered by their invocations.
pub(super) fn judge<F: FlawChoice>(key: ObjectId, permits: u32, calls: &[Call]) -> HistoryVerdict {
    let mut linearization = Linearization {
        calls,
        permits: permits + u32::from(F::has(Flaw::OnePermitTooMany)),
        held: 0,
        acquires: BTreeSet::new(),
        releases: BTreeSet::new(),
        last: [None, None],
    };
    for (_, returns, place) in invocations_and_returns(calls) {
        let call = &calls[place];
        if returns {
            if !linearization.place_at_return::<F>(place) {
                return HistoryVerdict::Violated(linearization.example(key, place));
            }
        } else if call.returned.is_some() || !F::has(Flaw::NoUnknowns) {
            linearization.open(call.action).insert((deadline(call), place));
        }
    }
    HistoryVerdict::Holds
}

fn deadline(call: &Call) -> u64 {
    call.returned.map_or(u64::MAX, |returned| returned.n)
}

impl Linearization<'_> {
    fn open(&mut self, action: Action) -> &mut BTreeSet<Deadline> {
        if action == Action::Release { &mut self.releases } else { &mut self.acquires }
    }

    fn is_legal(&self, action: Action) -> bool {
        if action == Action::Release { self.held > 0 } else { self.held < self.permits }
    }

    /// Adds a returning call to the linearization order, preceded by an open call of the opposite kind if
    /// necessary. Returns `false` if no order is legal.
    fn place_at_return<F: FlawChoice>(&mut self, place: usize) -> bool {
        let call = &self.calls[place];
        if !self.open(call.action).contains(&(deadline(call), place)) {
            return true;
        }
        if !self.is_legal(call.action) {
            let opposite = if call.action == Action::Release { Action::Acquire } else { Action::Release };
            let open = self.open(opposite);
            let first = if F::has(Flaw::LatestDeadline) { open.last() } else { open.first() };
            let Some((_, helper)) = first.copied() else { return false };
            self.put(helper);
        }
        self.put(place);
        true
    }

    fn put(&mut self, place: usize) {
        let call = &self.calls[place];
        self.open(call.action).remove(&(deadline(call), place));
        if call.action == Action::Release {
            self.held -= 1;
            self.last[1] = Some(place);
        } else {
            self.held += 1;
            self.last[0] = Some(place);
        }
    }

    /// Builds a counterexample for a call that cannot be linearized. It also cites the last call of the same
    /// kind (acquire or release) that was linearized.
    fn example(&self, key: ObjectId, place: usize) -> CounterExample {
        let before = self.last[usize::from(self.calls[place].action == Action::Release)];
        let calls = before.into_iter().chain([place]);
        let mut events: Vec<_> = calls.flat_map(|place| self.calls[place].cited_events()).collect();
        events.sort_by_key(|event| event.stamp.n);
        CounterExample { key, story: ViolationKind::NoOrder, events }
    }
}

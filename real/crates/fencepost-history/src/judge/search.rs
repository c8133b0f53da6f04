//! Searches for a linearization of the calls, up to a limit on the number of steps.
//!
//! **Algorithm.** Process the returns in order. A *configuration* consists of the object's state, the pending
//! calls that are already linearized, and how many unknown-outcome calls of each kind are. When a call
//! returns, each configuration that lacks it is extended by every sequence of pending calls that ends with
//! it. If no configuration is left, the history is not linearizable. If the step limit is reached, the result
//! is unknown.
//!
//! **Proof.** A call need not be placed before some return demands it (just-in-time linearization),
//! so these are all orders. Calls of unknown outcome have no deadline. Those of one kind are
//! interchangeable, so their number is enough. Of two configurations that differ only in that
//! number, the one that used fewer can do whatever the other can.
//!
//! Memory grows with the calls in flight and the kinds of unknown outcomes, not with the length of
//! the history.
//!
//! Source: Wing and Gong 1993; Lowe, "Testing for linearizability", 2017.

use super::calls::{Call, invocations_and_returns};
use super::spec::{self, State};
use crate::{
    Action, CallValue, CounterExample, HistoryOwnerId, HistoryVerdict, Model, ObjectId, Uncertainty,
    ViolationKind,
};
use std::collections::{BTreeMap, VecDeque};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Configuration {
    state: State,
    /// Sorted indices of the open calls that are already linearized.
    placed: Vec<usize>,
    /// For each kind of call with an unknown outcome, how many are already linearized.
    used: Vec<u32>,
}

/// Calls of unknown outcome that are interchangeable.
struct UnknownCalls {
    call: usize,
    asked: u32,
}

struct Search<'a> {
    model: Model,
    calls: &'a [Call],
    open: Vec<usize>,
    kinds: Vec<UnknownCalls>,
    configurations: Vec<Configuration>,
    steps: u64,
}

/// Searches for a legal order of these calls, which must be ordered by their invocations.
pub(super) fn judge(key: ObjectId, model: Model, calls: &[Call], budget: u64) -> HistoryVerdict {
    let first = Configuration { state: spec::start(model), placed: Vec::new(), used: Vec::new() };
    let mut search = Search {
        model,
        calls,
        open: Vec::new(),
        kinds: Vec::new(),
        configurations: vec![first],
        steps: budget,
    };
    let mut kind_indexes = BTreeMap::new();
    for (_, returns, place) in invocations_and_returns(calls) {
        let call = &calls[place];
        if returns {
            match search.place_at_return(place) {
                None => return HistoryVerdict::Unclear(Uncertainty::Budget { steps: budget }),
                Some(false) => {
                    let example =
                        CounterExample { key, story: ViolationKind::NoOrder, events: call.cited_events() };
                    return HistoryVerdict::Violated(example);
                }
                Some(true) => {}
            }
        } else if call.returned.is_some() {
            search.open.push(place);
        } else if call.action != Action::Read && call.action != Action::Extend {
            let kind = *kind_indexes.entry(equivalence_key(model, call)).or_insert(search.kinds.len());
            if kind == search.kinds.len() {
                search.kinds.push(UnknownCalls { call: place, asked: 0 });
            }
            search.kinds[kind].asked += 1;
        }
    }
    HistoryVerdict::Holds
}

/// Calls of unknown outcome are interchangeable if this key is equal.
fn equivalence_key(model: Model, call: &Call) -> (Action, Option<HistoryOwnerId>, &CallValue) {
    let knows_owner = !matches!(model, Model::Mutex | Model::OwnerlessSemaphore(_) | Model::CasRegister);
    (call.action, knows_owner.then_some(call.who), &call.value)
}

impl Search<'_> {
    /// Handles the return of a call: extends each candidate linearization so that it includes the call.
    /// Returns whether any candidate survives; `None` if the search has reached its step limit.
    fn place_at_return(&mut self, place: usize) -> Option<bool> {
        let (mut next, mut seen) = (Vec::new(), Frontier::default());
        // Search breadth-first, so that states that use fewer unknown-outcome calls are found first.
        let mut queue = VecDeque::new();
        for mut configuration in std::mem::take(&mut self.configurations) {
            configuration.used.resize(self.kinds.len(), 0);
            match configuration.placed.binary_search(&place) {
                Ok(at) => {
                    configuration.placed.remove(at);
                    next.push(configuration);
                }
                Err(_) => queue.push_back(configuration),
            }
        }
        while let Some(configuration) = queue.pop_front() {
            if !seen.insert(&configuration) {
                continue;
            }
            self.steps = self.steps.checked_sub(1 + self.open.len() as u64 + self.kinds.len() as u64)?;
            if let Some(state) = spec::step(self.model, &configuration.state, &self.calls[place]) {
                next.push(Configuration { state, ..configuration.clone() });
            }
            self.extend(&configuration, place, &mut queue);
        }
        self.open.retain(|open| *open != place);
        self.configurations = undominated(next);
        Some(!self.configurations.is_empty())
    }

    /// Queues each search state that results from `from` by linearizing one more pending call. The call at
    /// index `returning` is excluded.
    fn extend(&self, from: &Configuration, returning: usize, queue: &mut VecDeque<Configuration>) {
        for open in self.open.iter().filter(|open| **open != returning) {
            let Err(at) = from.placed.binary_search(open) else { continue };
            if let Some(state) = spec::step(self.model, &from.state, &self.calls[*open]) {
                let mut placed = from.placed.clone();
                placed.insert(at, *open);
                queue.push_back(Configuration { state, placed, used: from.used.clone() });
            }
        }
        for (number, kind) in
            self.kinds.iter().enumerate().filter(|(number, kind)| from.used[*number] < kind.asked)
        {
            let state = spec::step(self.model, &from.state, &self.calls[kind.call]);
            if let Some(state) = state.filter(|state| *state != from.state) {
                let mut used = from.used.clone();
                used[number] += 1;
                queue.push_back(Configuration { state, placed: from.placed.clone(), used });
            }
        }
    }
}

/// A set of search states. Of two that differ only in how many unknown-outcome calls they have used, the one
/// that used fewer is kept.
#[derive(Default)]
struct Frontier(BTreeMap<(State, Vec<usize>), Vec<Vec<u32>>>);

impl Frontier {
    /// Adds a search state. Returns `false` if an existing one makes it redundant.
    fn insert(&mut self, configuration: &Configuration) -> bool {
        let Configuration { state, placed, used } = configuration;
        let group = self.0.entry((state.clone(), placed.clone())).or_default();
        let covers = |less: &[u32], more: &[u32]| less.iter().zip(more).all(|(less, more)| less <= more);
        if group.iter().any(|other| covers(other, used)) {
            return false;
        }
        group.retain(|other| !covers(used, other));
        group.push(used.clone());
        true
    }
}

fn undominated(configurations: Vec<Configuration>) -> Vec<Configuration> {
    let mut frontier = Frontier::default();
    for configuration in configurations {
        frontier.insert(&configuration);
    }
    let flat = frontier.0.into_iter().flat_map(|((state, placed), group)| {
        group.into_iter().map(move |used| Configuration {
            state: state.clone(),
            placed: placed.clone(),
            used,
        })
    });
    flat.collect()
}

//! Defines which calls are legal in each state of a model.

use super::calls::Call;
use crate::{Action, Atom, CallValue, HistoryOwnerId, Model};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum State {
    /// The state of a lock with an owner. `who` is the holder, `count` its number of re-entrant holds, and
    /// `largest` the largest fencing token so far.
    Owned {
        who: Option<HistoryOwnerId>,
        count: u32,
        token: Option<u64>,
        largest: u64,
    },
    /// Number of permits that each owner has.
    Permits(BTreeMap<HistoryOwnerId, u32>),
    /// The number of permits in use, for a semaphore without owners.
    InUse(u32),
    Shared {
        readers: BTreeSet<HistoryOwnerId>,
        writer: Option<HistoryOwnerId>,
    },
    Register(Atom),
}

pub(super) fn start(model: Model) -> State {
    match model {
        Model::Mutex | Model::OwnerlessSemaphore(_) => State::InUse(0),
        Model::OwnedMutex | Model::Fenced | Model::Reentrant(_) | Model::ReentrantFenced(_) => {
            State::Owned { who: None, count: 0, token: None, largest: 0 }
        }
        Model::Semaphore(_) => State::Permits(BTreeMap::new()),
        Model::Rw => State::Shared { readers: BTreeSet::new(), writer: None },
        Model::CasRegister | Model::SetFull => State::Register(Atom::Nil),
    }
}

/// The state after a call; `None` if the call is not legal.
pub(super) fn step(model: Model, state: &State, call: &Call) -> Option<State> {
    match (state, model) {
        (State::InUse(out), Model::OwnerlessSemaphore(permits)) => count(*out, permits.get(), call),
        (State::InUse(out), _) => count(*out, 1, call),
        (State::Owned { .. }, Model::Reentrant(depth)) => owned(state, depth.get(), false, call),
        (State::Owned { .. }, Model::ReentrantFenced(depth)) => owned(state, depth.get(), true, call),
        (State::Owned { .. }, _) => owned(state, 1, model == Model::Fenced, call),
        (State::Permits(permits), Model::Semaphore(limit)) => held(permits, limit.get(), call),
        (State::Permits(_), _) => None,
        (State::Shared { readers, writer }, _) => shared(readers, *writer, call),
        (State::Register(now), _) => register(*now, call),
    }
}

fn count(out: u32, permits: u32, call: &Call) -> Option<State> {
    match call.action {
        Action::Acquire if out < permits => Some(State::InUse(out + 1)),
        Action::Release if out > 0 => Some(State::InUse(out - 1)),
        _ => None,
    }
}

fn owned(state: &State, depth: u32, fenced: bool, call: &Call) -> Option<State> {
    let State::Owned { who, count, token, largest } = *state else { return None };
    match call.action {
        Action::Acquire => {
            let is_mine = who == Some(call.who);
            if who.is_some() && !(is_mine && count < depth) {
                return None;
            }
            let given = call.token.filter(|_| fenced);
            let is_legal = match (given, token) {
                (None, _) => true,
                (Some(given), Some(token)) => given == token,
                (Some(given), None) => given > largest,
            };
            is_legal.then(|| State::Owned {
                who: Some(call.who),
                count: count + 1,
                token: token.or(given),
                largest: largest.max(given.unwrap_or(0)),
            })
        }
        Action::Release if who != Some(call.who) => None,
        Action::Release if count > 1 => Some(State::Owned { who, count: count - 1, token, largest }),
        Action::Release => Some(State::Owned { who: None, count: 0, token: None, largest }),
        Action::Extend if who == Some(call.who) => Some(state.clone()),
        _ => None,
    }
}

fn held(permits: &BTreeMap<HistoryOwnerId, u32>, limit: u32, call: &Call) -> Option<State> {
    let mut permits = permits.clone();
    match call.action {
        Action::Acquire if permits.values().sum::<u32>() < limit => {
            *permits.entry(call.who).or_default() += 1;
        }
        Action::Release => {
            let mine = permits.get_mut(&call.who)?;
            *mine -= 1;
            if *mine == 0 {
                permits.remove(&call.who);
            }
        }
        _ => return None,
    }
    Some(State::Permits(permits))
}

fn shared(readers: &BTreeSet<HistoryOwnerId>, writer: Option<HistoryOwnerId>, call: &Call) -> Option<State> {
    let mut readers = readers.clone();
    match call.action {
        Action::AcquireShared => {
            (writer.is_none() && readers.insert(call.who)).then_some(State::Shared { readers, writer })
        }
        Action::Acquire => (writer.is_none() && readers.is_empty())
            .then_some(State::Shared { readers, writer: Some(call.who) }),
        Action::Release if writer == Some(call.who) => Some(State::Shared { readers, writer: None }),
        Action::Release => readers.remove(&call.who).then_some(State::Shared { readers, writer }),
        _ => None,
    }
}

fn register(now: Atom, call: &Call) -> Option<State> {
    match (call.action, &call.value) {
        (Action::Read, CallValue::One(seen)) => (*seen == now).then_some(State::Register(now)),
        // A read without a recorded value is always legal.
        (Action::Read, CallValue::None) => Some(State::Register(now)),
        (Action::Write, CallValue::One(new)) => Some(State::Register(*new)),
        (Action::Cas, CallValue::Pair(old, new)) => (*old == now).then_some(State::Register(*new)),
        _ => None,
    }
}

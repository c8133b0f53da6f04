//! The state machine: keys, sessions and lock-delays.

use super::command::{
    ConsulAnswer, ConsulCommand, ConsulDeadline, ConsulFolder, ConsulKey, ConsulQuery, ConsulSessionId,
    ConsulView, KeyChange, SessionOptions,
};
use crate::stores::log::{AppliedEntry, StateMachine, from_snapshot, to_bytes};
use crate::stores::written;
use fencepost_model::{EndReason, RowChange, Span, StoreValue};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The keys and sessions of one server.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsulState {
    keys: BTreeMap<Arc<str>, ConsulKey>,
    sessions: BTreeMap<ConsulSessionId, SessionOptions>,
    /// The active lock-delays, by the log index at which they began and by key.
    delays: BTreeMap<(u64, Arc<str>), Span>,
    /// The keys that store a list of sessions, such as a semaphore's holders, each with its list.
    lists: Vec<(Arc<str>, Vec<ConsulSessionId>)>,
}

/// The name under which a session's lock on a key is reported in store events. It differs from the key, which
/// outlives the lock.
fn row_of(key: &str, session: ConsulSessionId) -> Arc<str> {
    Arc::from(format!("{key}/{session:x}"))
}

impl ConsulState {
    fn acquire(&mut self, key: Arc<str>, session: ConsulSessionId, entry: &mut AppliedEntry) -> ConsulAnswer {
        if !self.sessions.contains_key(&session) {
            return ConsulAnswer::NoSession;
        }
        if self.delays.keys().any(|(_, delayed)| *delayed == key) {
            return ConsulAnswer::Delayed;
        }
        let state = self.keys.entry(key.clone()).or_default();
        match state.session {
            Some(holder) if holder == session => ConsulAnswer::Acquired(*state),
            Some(_) => ConsulAnswer::Held,
            None => {
                let lock_index = state.lock_index + 1;
                *state = ConsulKey { session: Some(session), lock_index, modified: entry.index };
                let value = StoreValue::Integer(lock_index as i64);
                entry.row(&row_of(&key, session), RowChange::Created { value, lives: None });
                ConsulAnswer::Acquired(*state)
            }
        }
    }

    fn release(&mut self, key: &str, session: ConsulSessionId, entry: &mut AppliedEntry) -> ConsulAnswer {
        match self.keys.get_mut(key).filter(|state| state.session == Some(session)) {
            Some(state) => {
                *state = ConsulKey { session: None, modified: entry.index, ..*state };
                entry.row(&row_of(key, session), RowChange::Removed { reason: EndReason::Deleted });
                ConsulAnswer::Released
            }
            None => ConsulAnswer::NotHeld,
        }
    }

    /// Ends a session, and releases or deletes its keys.
    fn end(&mut self, session: ConsulSessionId, reason: EndReason, entry: &mut AppliedEntry) -> ConsulAnswer {
        let Some(options) = self.sessions.remove(&session) else { return ConsulAnswer::NoSession };
        let mut deleted = Vec::new();
        for (key, state) in self.keys.iter_mut().filter(|(_, state)| state.session == Some(session)) {
            let value = StoreValue::Integer(state.lock_index as i64);
            entry.ended_with_session(&row_of(key, session), value, reason);
            let lock_index = if options.deletes { 0 } else { state.lock_index };
            *state = ConsulKey { session: None, lock_index, modified: entry.index };
            if options.lock_delay > Span::ZERO {
                self.delays.insert((entry.index, key.clone()), options.lock_delay);
            } else if options.deletes {
                deleted.push(key.clone());
            }
        }
        deleted.iter().for_each(|key| self.remove_from_folder(key, entry.index));
        ConsulAnswer::Ended
    }

    /// Drops a deleted key if it is in a folder. The folder keeps the index of that change.
    fn remove_from_folder(&mut self, key: &str, index: u64) {
        let Some(slash) = key.rfind('/') else { return };
        self.keys.remove(key);
        self.keys.entry(key[..=slash].into()).or_default().modified = index;
    }

    /// Ends the lock-delays of one session, and marks their keys as changed to wake blocking queries.
    fn end_delay(&mut self, index: u64, began: u64) -> ConsulAnswer {
        self.delays.retain(|(start, key), _| {
            if *start == began
                && let Some(state) = self.keys.get_mut(key)
            {
                state.modified = index;
            }
            *start != began
        });
        ConsulAnswer::Ended
    }

    /// Replaces the list of sessions stored in `key`. Each added or removed session is reported as a separate
    /// store event.
    fn swap(&mut self, key: Arc<str>, list: Vec<ConsulSessionId>, entry: &mut AppliedEntry) -> ConsulAnswer {
        let place = self.lists.iter().position(|(other, _)| *other == key);
        let old = place.map(|place| self.lists.remove(place).1).unwrap_or_default();
        for gone in old.iter().filter(|session| !list.contains(session)) {
            entry.row(&row_of(&key, *gone), RowChange::Removed { reason: EndReason::Deleted });
        }
        for new in list.iter().filter(|session| !old.contains(session)) {
            entry.row(&row_of(&key, *new), written(StoreValue::Opaque(*new), false));
        }
        self.keys.entry(key.clone()).or_default().modified = entry.index;
        self.lists.push((key, list));
        ConsulAnswer::Swapped(true)
    }

    fn folder(&self, prefix: &str) -> ConsulFolder {
        let mut folder = ConsulFolder::default();
        for (_, key) in self.keys.iter().filter(|(name, _)| name.starts_with(prefix)) {
            folder.modified = folder.modified.max(key.modified);
            folder.sessions.extend(key.session);
        }
        if let Some((name, list)) = self.lists.iter().find(|(name, _)| name.starts_with(prefix)) {
            (folder.list, folder.list_modified) = (list.clone(), self.key(name).modified);
        }
        folder
    }

    fn key(&self, key: &str) -> ConsulKey {
        self.keys.get(key).copied().unwrap_or_default()
    }
}

impl StateMachine for ConsulState {
    type Command = ConsulCommand;
    type Answer = ConsulAnswer;
    type Query = ConsulQuery;
    type Watch = KeyChange;
    type View = ConsulView;
    type Deadline = ConsulDeadline;

    const HAS_CHAINED_DEADLINES: bool = true;

    fn apply(&mut self, command: ConsulCommand, entry: &mut AppliedEntry) -> ConsulAnswer {
        match command {
            ConsulCommand::Open(options) => {
                self.sessions.insert(entry.fresh_id(), options);
                ConsulAnswer::Opened { session: entry.fresh_id() }
            }
            ConsulCommand::Destroy { session } => self.end(session, EndReason::Deleted, entry),
            ConsulCommand::End(ConsulDeadline::Ttl(session) | ConsulDeadline::Check(session)) => {
                self.end(session, EndReason::SessionEnded, entry)
            }
            ConsulCommand::End(ConsulDeadline::Delay(began)) => self.end_delay(entry.index, began),
            ConsulCommand::Swap { key, modified, .. } if self.key(&key).modified != modified => {
                ConsulAnswer::Swapped(false)
            }
            ConsulCommand::Swap { key, list, .. } => self.swap(key, list, entry),
            ConsulCommand::Acquire { key, session } => self.acquire(key, session, entry),
            ConsulCommand::Release { key, session } => self.release(&key, session, entry),
        }
    }

    fn query(&self, query: &ConsulQuery) -> ConsulView {
        match query {
            ConsulQuery::Folder(prefix) => ConsulView::Folder(self.folder(prefix)),
            ConsulQuery::Key(key) => ConsulView::Key(self.key(key)),
            ConsulQuery::Renew { session } | ConsulQuery::Alive { session } => {
                match self.sessions.contains_key(session) {
                    true => ConsulView::Alive,
                    false => ConsulView::NoSession,
                }
            }
        }
    }

    fn watch(&self, watch: &KeyChange) -> Option<ConsulView> {
        if watch.key.ends_with('/') {
            let folder = self.folder(&watch.key);
            return (folder.modified > watch.after).then_some(ConsulView::Folder(folder));
        }
        let key = self.key(&watch.key);
        let is_removed = key.modified == 0 && watch.after > 0;
        (key.modified > watch.after || is_removed).then_some(ConsulView::Key(key))
    }

    fn deadlines(&self) -> Vec<(ConsulDeadline, Span)> {
        // Consul guarantees only `ttl`, but expires the session after twice that.
        let ttls = self.sessions.iter().map(|(id, it)| (ConsulDeadline::Ttl(*id), it.ttl.saturating_mul(2)));
        let checks = self.sessions.iter().map(|(id, it)| (ConsulDeadline::Check(*id), it.check));
        ttls.chain(checks).chain(self.deadlines_of_every_member()).collect()
    }

    fn deadlines_of_every_member(&self) -> Vec<(ConsulDeadline, Span)> {
        let delays = self.delays.iter().map(|((began, _), span)| (ConsulDeadline::Delay(*began), *span));
        let mut deadlines = Vec::from_iter(delays);
        // All keys of an ended session have the same lock-delay deadline, so keep only one copy of it.
        deadlines.dedup();
        deadlines
    }

    fn renewed_by(&self, query: &ConsulQuery) -> Option<ConsulDeadline> {
        let (session, deadline) = match query {
            ConsulQuery::Key(_) | ConsulQuery::Folder(_) => return None,
            ConsulQuery::Renew { session } => (session, ConsulDeadline::Ttl(*session)),
            ConsulQuery::Alive { session } => (session, ConsulDeadline::Check(*session)),
        };
        self.sessions.contains_key(session).then_some(deadline)
    }

    fn health_check_of(&self, command: &ConsulCommand, index: u64) -> Option<ConsulDeadline> {
        matches!(command, ConsulCommand::Open(_)).then_some(ConsulDeadline::Check(index))
    }

    fn ended_by(&self, command: &ConsulCommand) -> Option<ConsulDeadline> {
        match command {
            ConsulCommand::End(deadline) => Some(*deadline),
            _ => None,
        }
    }

    fn command_at_deadline(&self, deadline: ConsulDeadline) -> ConsulCommand {
        ConsulCommand::End(deadline)
    }

    fn delete_locks(&mut self, index: u64) {
        self.keys.values_mut().for_each(|key| *key = ConsulKey { modified: index, ..ConsulKey::default() });
        self.lists.clear();
    }

    fn raise_tokens(&mut self, by: u64) {
        self.keys.values_mut().for_each(|key| key.lock_index += by);
    }

    fn refills_empty_members(&self) -> bool {
        true
    }

    fn snapshot(&self) -> Vec<u8> {
        to_bytes(self)
    }

    fn restore(&mut self, snapshot: &[u8]) {
        *self = from_snapshot(snapshot);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn apply(keys: &mut ConsulState, index: u64, command: ConsulCommand) -> ConsulAnswer {
        keys.apply(command, &mut AppliedEntry::at(index))
    }

    fn open(deletes: bool) -> ConsulCommand {
        let second = Span::from_secs(1);
        ConsulCommand::Open(SessionOptions { ttl: second, check: second, lock_delay: second, deletes })
    }

    fn acquire(session: ConsulSessionId) -> ConsulCommand {
        ConsulCommand::Acquire { key: "x".into(), session }
    }

    fn lock_index(answer: ConsulAnswer) -> u64 {
        let ConsulAnswer::Acquired(key) = answer else { panic!("{answer:?}") };
        key.lock_index
    }

    /// A release frees the key immediately, but an ended session frees it only after the lock-delay, as
    /// observed with Consul 1.7.3.
    #[test]
    fn only_the_end_of_a_session_delays_the_next_lock() {
        let mut keys = ConsulState::default();
        for index in [1, 2] {
            apply(&mut keys, index, open(false));
        }
        assert_eq!(lock_index(apply(&mut keys, 3, acquire(1))), 1);
        assert_eq!(lock_index(apply(&mut keys, 4, acquire(1))), 1, "it has the key already");
        assert_eq!(apply(&mut keys, 5, acquire(2)), ConsulAnswer::Held);
        let release = |session| ConsulCommand::Release { key: "x".into(), session };
        assert_eq!(apply(&mut keys, 6, release(2)), ConsulAnswer::NotHeld);
        assert_eq!(apply(&mut keys, 7, release(1)), ConsulAnswer::Released);
        assert_eq!(lock_index(apply(&mut keys, 8, acquire(2))), 2);
        apply(&mut keys, 9, ConsulCommand::End(ConsulDeadline::Ttl(2)));
        assert_eq!(apply(&mut keys, 10, acquire(1)), ConsulAnswer::Delayed);
        assert!(keys.deadlines().contains(&(ConsulDeadline::Delay(9), Span::from_secs(1))));
        apply(&mut keys, 11, ConsulCommand::End(ConsulDeadline::Delay(9)));
        assert_eq!(lock_index(apply(&mut keys, 12, acquire(1))), 3);
    }

    #[test]
    fn every_key_of_an_ended_session_is_delayed() {
        let mut keys = ConsulState::default();
        let acquire_both = |keys: &mut ConsulState, index, session| {
            ["x", "y"].map(|key| apply(keys, index, ConsulCommand::Acquire { key: key.into(), session }))
        };
        for index in [1, 2] {
            apply(&mut keys, index, open(false));
        }
        acquire_both(&mut keys, 3, 1);
        apply(&mut keys, 4, ConsulCommand::Destroy { session: 1 });
        assert_eq!(acquire_both(&mut keys, 5, 2), [ConsulAnswer::Delayed, ConsulAnswer::Delayed]);
        apply(&mut keys, 6, ConsulCommand::End(ConsulDeadline::Delay(4)));
        assert_eq!(acquire_both(&mut keys, 7, 2).map(lock_index), [2, 2]);
    }

    /// With the session behaviour `delete`, the next holder's `LockIndex` restarts at 1, as observed with
    /// Consul 1.7.3.
    #[test]
    fn the_lock_index_starts_again_with_a_new_key() {
        let mut keys = ConsulState::default();
        for index in [1, 2] {
            apply(&mut keys, index, open(true));
        }
        assert_eq!(lock_index(apply(&mut keys, 3, acquire(1))), 1);
        apply(&mut keys, 4, ConsulCommand::Destroy { session: 1 });
        apply(&mut keys, 5, ConsulCommand::End(ConsulDeadline::Delay(4)));
        assert_eq!(lock_index(apply(&mut keys, 6, acquire(2))), 1);
    }
}

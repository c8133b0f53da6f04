//! The state machine: keys, revisions and leases.

use super::command::{
    EtcdAnswer, EtcdCommand, EtcdKey, EtcdQuery, EtcdTransaction, EtcdView, KeyCondition, KeyDeletion,
    KeyOperation, KeySelection, LeaseId, Revision,
};
use crate::stores::log::{AppliedEntry, StateMachine, from_snapshot, to_bytes};
use crate::stores::written;
use fencepost_model::{EndReason, RowChange, Span, StoreValue};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The keys and leases of one member.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EtcdKeyspace {
    revision: Revision,
    keys: BTreeMap<Arc<str>, EtcdKey>,
    /// The `ttl` of each lease.
    leases: BTreeMap<LeaseId, Span>,
    /// Whether the defect `session-id-reuse` is planted.
    #[serde(skip)]
    reuses_numbers: bool,
    #[serde(skip)]
    restore_defects: RestoreDefects,
}

/// Defects in how a member loads a snapshot.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RestoreDefects {
    /// The member keeps its keys and leases that the snapshot lacks.
    pub merges: bool,
    /// The revision becomes that of the newest key.
    pub revision_from_keys: bool,
}

impl EtcdKeyspace {
    pub fn new(reuses_numbers: bool) -> EtcdKeyspace {
        EtcdKeyspace { reuses_numbers, ..EtcdKeyspace::default() }
    }

    pub(crate) fn with_defects(self, restore_defects: RestoreDefects) -> EtcdKeyspace {
        EtcdKeyspace { restore_defects, ..self }
    }

    fn transact(&mut self, transaction: EtcdTransaction, entry: &mut AppliedEntry) -> EtcdAnswer {
        let EtcdTransaction { when, then, otherwise } = transaction;
        let held = self.holds(&when);
        let operations = if held { then } else { otherwise };
        let lacks_lease = |operation: &KeyOperation| match operation {
            KeyOperation::Put { lease, .. } => !self.leases.contains_key(lease),
            _ => false,
        };
        if operations.iter().any(lacks_lease) {
            return EtcdAnswer::NoLease;
        }
        let (revision, mut found) = (self.revision + 1, Vec::new());
        for operation in operations {
            match operation {
                KeyOperation::Put { key, lease } => self.put(key, lease, revision, entry),
                KeyOperation::Delete { key } => match self.keys.remove(&key) {
                    Some(_) => {
                        entry.row(&key, RowChange::Removed { reason: EndReason::Deleted });
                        self.revision = revision;
                    }
                    None => entry.row(&key, RowChange::Attempted),
                },
                KeyOperation::Get(selection) => found.push(self.find(&selection).cloned()),
            }
        }
        EtcdAnswer::Transacted { held, revision: self.revision, found }
    }

    fn holds(&self, condition: &KeyCondition) -> bool {
        match condition {
            KeyCondition::Always => true,
            KeyCondition::Created { key, at } => self.keys.get(key).map_or(0, |stored| stored.created) == *at,
        }
    }

    fn put(&mut self, key: Arc<str>, lease: LeaseId, revision: Revision, entry: &mut AppliedEntry) {
        let created = self.keys.get(&key).map_or(revision, |stored| stored.created);
        let value = StoreValue::Integer(created as i64);
        entry.row(&key, written(value, created != revision));
        self.keys.insert(key.clone(), EtcdKey { key, created, lease });
        self.revision = revision;
    }

    fn find(&self, selection: &KeySelection) -> Option<&EtcdKey> {
        let below = |prefix: &Arc<str>| {
            let from = self.keys.range(prefix.clone()..).map(|(_, stored)| stored);
            let prefix = prefix.clone();
            from.take_while(move |stored| stored.key.starts_with(&*prefix))
        };
        match selection {
            KeySelection::Key(key) => self.keys.get(key),
            KeySelection::First { prefix } => below(prefix).min_by_key(|stored| stored.created),
            KeySelection::LastBefore { prefix, revision } => {
                below(prefix).filter(|stored| stored.created < *revision).max_by_key(|stored| stored.created)
            }
        }
    }

    /// Ends a lease, and deletes its keys.
    fn end(&mut self, lease: LeaseId, reason: EndReason, entry: &mut AppliedEntry) -> EtcdAnswer {
        if self.leases.remove(&lease).is_none() {
            return EtcdAnswer::NoLease;
        }
        let theirs: Vec<EtcdKey> =
            self.keys.values().filter(|stored| stored.lease == lease).cloned().collect();
        self.revision += u64::from(!theirs.is_empty());
        for EtcdKey { key, created, .. } in theirs {
            entry.ended_with_session(&key, StoreValue::Integer(created as i64), reason);
            self.keys.remove(&key);
        }
        EtcdAnswer::Revoked
    }
}

impl StateMachine for EtcdKeyspace {
    type Command = EtcdCommand;
    type Answer = EtcdAnswer;
    type Query = EtcdQuery;
    type Watch = KeyDeletion;
    type View = EtcdView;
    type Deadline = LeaseId;

    fn apply(&mut self, command: EtcdCommand, entry: &mut AppliedEntry) -> EtcdAnswer {
        match command {
            EtcdCommand::Grant { ttl } => {
                let mut lease = if self.reuses_numbers { 1 } else { entry.fresh_id() };
                while self.leases.contains_key(&lease) {
                    lease += 1;
                }
                self.leases.insert(lease, ttl);
                EtcdAnswer::Granted { lease }
            }
            EtcdCommand::Revoke { lease } => self.end(lease, EndReason::Deleted, entry),
            EtcdCommand::Expire { lease } => self.end(lease, EndReason::SessionEnded, entry),
            EtcdCommand::Transact(transaction) => self.transact(transaction, entry),
        }
    }

    fn query(&self, query: &EtcdQuery) -> EtcdView {
        match query {
            EtcdQuery::Get(selection) => EtcdView::Found(self.find(selection).cloned()),
            EtcdQuery::KeepAlive { lease } if self.leases.contains_key(lease) => EtcdView::Alive,
            EtcdQuery::KeepAlive { .. } => EtcdView::NoLease,
        }
    }

    fn watch(&self, watch: &KeyDeletion) -> Option<EtcdView> {
        // A lagging member that has not yet created the key must not report it as deleted.
        let is_known = self.revision >= watch.created;
        let exists = self.keys.get(&watch.key).is_some_and(|stored| stored.created == watch.created);
        (is_known && !exists).then_some(EtcdView::Deleted)
    }

    fn deadlines(&self) -> Vec<(LeaseId, Span)> {
        self.leases.iter().map(|(lease, ttl)| (*lease, *ttl)).collect()
    }

    fn renewed_by(&self, query: &EtcdQuery) -> Option<LeaseId> {
        match query {
            EtcdQuery::KeepAlive { lease } => self.leases.contains_key(lease).then_some(*lease),
            EtcdQuery::Get(_) => None,
        }
    }

    fn ended_by(&self, command: &EtcdCommand) -> Option<LeaseId> {
        match command {
            EtcdCommand::Expire { lease } => Some(*lease),
            _ => None,
        }
    }

    fn command_at_deadline(&self, lease: LeaseId) -> EtcdCommand {
        EtcdCommand::Expire { lease }
    }

    fn delete_locks(&mut self, _index: u64) {
        self.revision += u64::from(!self.keys.is_empty());
        self.keys.clear();
    }

    fn raise_tokens(&mut self, by: u64) {
        self.revision += by;
    }

    fn adds_data(&self, command: &EtcdCommand) -> bool {
        match command {
            EtcdCommand::Grant { .. } => true,
            EtcdCommand::Transact(it) => {
                it.then.iter().chain(&it.otherwise).any(|it| matches!(it, KeyOperation::Put { .. }))
            }
            EtcdCommand::Revoke { .. } | EtcdCommand::Expire { .. } => false,
        }
    }

    fn snapshot(&self) -> Vec<u8> {
        to_bytes(self)
    }

    fn restore(&mut self, snapshot: &[u8]) {
        let EtcdKeyspace { revision, mut keys, mut leases, .. } = from_snapshot(snapshot);
        // An empty snapshot stands for a crash, which clears the memory despite the defect.
        if !self.restore_defects.merges || snapshot.is_empty() {
            self.keys.clear();
            self.leases.clear();
        }
        self.keys.append(&mut keys);
        self.leases.append(&mut leases);
        self.revision = match self.restore_defects.revision_from_keys {
            true => self.keys.values().map(|key| key.created).max().unwrap_or(0),
            false => revision,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A store with the leases 1 and 2, and the keys `x/b` (revision 1) and `x/a` (revision 2).
    fn store() -> EtcdKeyspace {
        let mut store = EtcdKeyspace::default();
        for index in [1, 2] {
            apply(&mut store, index, EtcdCommand::Grant { ttl: Span::from_secs(2) });
        }
        for (index, key) in [(3, "x/b"), (4, "x/a")] {
            apply(&mut store, index, put(key, index - 2));
        }
        store
    }

    fn apply(store: &mut EtcdKeyspace, index: u64, command: EtcdCommand) -> EtcdAnswer {
        store.apply(command, &mut AppliedEntry::at(index))
    }

    fn put(key: &str, lease: LeaseId) -> EtcdCommand {
        let then = vec![KeyOperation::Put { key: key.into(), lease }];
        EtcdCommand::Transact(EtcdTransaction { when: KeyCondition::Always, then, otherwise: vec![] })
    }

    fn name(store: &EtcdKeyspace, selection: KeySelection) -> Option<String> {
        store.find(&selection).map(|stored| stored.key.to_string())
    }

    #[test]
    fn keys_are_ordered_by_the_revision_that_created_them() {
        let mut store = store();
        apply(&mut store, 5, put("x/b", 1));
        apply(&mut store, 6, put("y/c", 1));
        let first = KeySelection::First { prefix: "x/".into() };
        assert_eq!(name(&store, first).as_deref(), Some("x/b"), "a change keeps the place");
        let before = |revision| KeySelection::LastBefore { prefix: "x/".into(), revision };
        assert_eq!(name(&store, before(3)).as_deref(), Some("x/a"));
        assert_eq!(name(&store, before(2)).as_deref(), Some("x/b"));
        assert_eq!(name(&store, before(1)), None);
    }

    #[test]
    fn revoking_a_lease_deletes_its_keys() {
        let mut store = store();
        assert_eq!(apply(&mut store, 5, EtcdCommand::Revoke { lease: 1 }), EtcdAnswer::Revoked);
        assert_eq!(name(&store, KeySelection::Key("x/b".into())), None);
        assert_eq!(name(&store, KeySelection::Key("x/a".into())).as_deref(), Some("x/a"));
        assert_eq!(apply(&mut store, 6, put("x/b", 1)), EtcdAnswer::NoLease);
        assert_eq!(apply(&mut store, 7, EtcdCommand::Expire { lease: 1 }), EtcdAnswer::NoLease);
    }

    /// A watch reports a key's deletion even if a key of the same name has been created since.
    #[test]
    fn a_watch_reports_the_deletion_of_a_recreated_key() {
        let mut store = store();
        let watch = KeyDeletion { key: "x/b".into(), created: 1 };
        assert_eq!(store.watch(&watch), None);
        assert_eq!(EtcdKeyspace::default().watch(&watch), None, "a member that lags");
        apply(&mut store, 5, EtcdCommand::Revoke { lease: 1 });
        apply(&mut store, 6, put("x/b", 2));
        assert_eq!(store.watch(&watch), Some(EtcdView::Deleted));
    }
}

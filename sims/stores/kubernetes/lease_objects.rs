//! The state machine: objects that are updated only if nobody has changed them since they were read.

use crate::stores::log::{AppliedEntry, StateMachine, from_snapshot, to_bytes};
use crate::stores::written;
use fencepost_model::{RowChange, Span, StoreValue, Wall};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

/// The content of a `Lease`. The API server stores it, and does nothing when the duration is over.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseRecord {
    /// The field `holderIdentity`; `None` if nobody has the lease.
    pub holder: Option<u64>,
    /// The field `leaseDurationSeconds`.
    pub duration: Span,
    /// The field `renewTime`, by the holder's wall clock.
    pub renewed: Wall,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseObject {
    /// The field `resourceVersion`, which changes with each update.
    pub version: u64,
    pub record: LeaseRecord,
}

/// Request to write a lease.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseUpdate {
    pub name: Arc<str>,
    /// The version to replace; `None` to create the object.
    pub replaces: Option<u64>,
    pub record: LeaseRecord,
}

/// The answer to a [`LeaseUpdate`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeaseAnswer {
    /// The object was written, and now has this `resourceVersion`.
    Written { version: u64 },
    /// The object has another version, or exists already. Nothing was written.
    Conflict,
}

/// Request to read the lease of this name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeaseQuery {
    pub name: Arc<str>,
}

/// The `Lease` objects stored on one server of the cluster.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct LeaseObjects {
    objects: BTreeMap<Arc<str>, LeaseObject>,
}

impl StateMachine for LeaseObjects {
    type Command = LeaseUpdate;
    type Answer = LeaseAnswer;
    type Query = LeaseQuery;
    type Watch = Infallible;
    type View = Option<LeaseObject>;
    type Deadline = Infallible;

    fn apply(&mut self, update: LeaseUpdate, entry: &mut AppliedEntry) -> LeaseAnswer {
        let LeaseUpdate { name, replaces, record } = update;
        let existing = self.objects.get(&name).map(|object| object.version);
        if existing != replaces {
            entry.row(&name, RowChange::Attempted);
            return LeaseAnswer::Conflict;
        }
        let value = StoreValue::Opaque(record.holder.unwrap_or(0));
        entry.row(&name, written(value, existing.is_some()));
        let version = entry.index;
        self.objects.insert(name, LeaseObject { version, record });
        LeaseAnswer::Written { version }
    }

    fn query(&self, query: &LeaseQuery) -> Option<LeaseObject> {
        self.objects.get(&query.name).copied()
    }

    fn watch(&self, watch: &Infallible) -> Option<Option<LeaseObject>> {
        match *watch {}
    }

    fn deadlines(&self) -> Vec<(Infallible, Span)> {
        Vec::new()
    }

    fn command_at_deadline(&self, deadline: Infallible) -> LeaseUpdate {
        match deadline {}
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

    #[test]
    fn an_object_is_written_only_over_the_version_that_was_read() {
        let mut objects = LeaseObjects::default();
        let mut write = |index, replaces| {
            let record = LeaseRecord { holder: Some(index), duration: Span::ZERO, renewed: Wall(0) };
            let update = LeaseUpdate { name: "x".into(), replaces, record };
            objects.apply(update, &mut AppliedEntry::at(index))
        };
        assert_eq!(write(3, None), LeaseAnswer::Written { version: 3 });
        assert_eq!(write(4, None), LeaseAnswer::Conflict);
        assert_eq!(write(5, Some(3)), LeaseAnswer::Written { version: 5 });
        assert_eq!(write(6, Some(3)), LeaseAnswer::Conflict);
        let object = objects.query(&LeaseQuery { name: "x".into() }).expect("it was written");
        assert_eq!((object.version, object.record.holder), (5, Some(5)));
    }
}

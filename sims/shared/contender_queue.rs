//! Derives tenures for queue locks, in which each contender creates a key and the oldest key holds the lock.

use crate::stores::log::FirstReports;
use crate::stores::{ReportedRow, granted, locks_of, removed};
use fencepost_model::{LockId, Mode, NodeId, OpTag, Roster, RowChange, StoreEvent, StoreValue, Token};
use fencepost_sim::{Projection, TenureChange, WallClocks};
use std::sync::Arc;

/// The key prefix that all contenders for a lock share.
pub(crate) fn prefix_of(lock: &str) -> Arc<str> {
    Arc::from(format!("{lock}/"))
}

/// Treats the oldest key as the lock's holder, and the other keys as waiters. A key's value is its fencing
/// token. Grants have no fixed length, because they last as long as the session.
pub(crate) struct ContenderQueue {
    locks: Vec<TrackedLock>,
    reports: FirstReports,
    /// The changes of the last event.
    changes: KeyChanges,
}

/// Changes, each with the number of its key.
type KeyChanges = Vec<(u64, TenureChange)>;

struct TrackedLock {
    lock: LockId,
    prefix: Arc<str>,
    /// The existing keys, in the order in which they were created.
    keys: Vec<Contender>,
    keys_created: u64,
    /// The number of contenders that currently hold the lock. They are the first entries of `keys`.
    holders: usize,
    admission: Admission,
}

/// The contenders in the queue that hold the lock: the first one, the first few, or a group of readers.
#[derive(Clone, Copy)]
pub(crate) enum Admission {
    First,
    Permits(usize),
    /// A read-write lock: the oldest key holds it, as do readers with no writer ahead of them. The function
    /// returns a key's mode, and whether a writer created the key to downgrade.
    ReadWrite(fn(&str) -> (Mode, bool)),
}

struct Contender {
    number: u64,
    key: String,
    created_by: OpTag,
    token: Token,
    mode: Mode,
}

impl ContenderQueue {
    pub fn new(roster: &Roster, admission: Admission) -> ContenderQueue {
        let watched = locks_of(roster).map(|(lock, name)| TrackedLock {
            lock,
            prefix: prefix_of(name),
            keys: Vec::new(),
            keys_created: 0,
            holders: 0,
            admission,
        });
        ContenderQueue { locks: watched.collect(), reports: FirstReports::new(roster), changes: Vec::new() }
    }
}

impl Projection for ContenderQueue {
    fn project(&mut self, event: &StoreEvent, _wall: &WallClocks<'_>, changes: &mut Vec<TenureChange>) {
        let Some(row) = self.reports.row(event) else { return };
        if let Some(watched) = self.locks.iter_mut().find(|watched| row.key.starts_with(&*watched.prefix)) {
            self.changes.clear();
            watched.changed(&row, &mut self.changes);
            changes.extend(self.changes.iter().map(|(_, change)| *change));
        }
    }

    /// The key of an abandoned try can share the lock with the key of the next.
    fn entry_of_change(&self, index: usize) -> Option<u64> {
        self.changes.get(index).map(|(number, _)| *number)
    }
}

impl TrackedLock {
    fn changed(&mut self, row: &ReportedRow<'_>, changes: &mut KeyChanges) {
        let (node, lock) = (row.node, self.lock);
        match (row.change, row.by) {
            (RowChange::Created { value: StoreValue::Integer(token), .. }, Some(created_by)) => {
                let (mode, downgrades) = match self.admission {
                    Admission::First => (Mode::Exclusive, false),
                    Admission::Permits(_) => (Mode::Permit, false),
                    Admission::ReadWrite(read) => read(row.key),
                };
                self.keys_created += 1;
                let number = self.keys_created;
                let new = Contender {
                    number,
                    key: row.key.to_owned(),
                    created_by,
                    token: Token(token as u64),
                    mode,
                };
                if downgrades {
                    changes.push(self.granted(node, &new));
                    self.keys.insert(self.holders, new);
                    self.holders += 1;
                    return;
                }
                self.keys.push(new);
                self.admit(node, changes);
                if self.holders < self.keys.len() {
                    changes.push((number, TenureChange::Waits { node, created_by, lock }));
                }
            }
            // The server is about to end the holder's session before its lease is over. Record the lease time
            // that remains, so that a new grant within that time counts as a double grant.
            (RowChange::Changed { lives: Some(left), .. }, _) => {
                let Some(place) = self.place_of(row.key).filter(|place| *place < self.holders) else {
                    return;
                };
                let Contender { number, created_by, .. } = self.keys[place];
                changes.push((number, TenureChange::Extended { node, created_by, promised: Some(left) }));
            }
            (RowChange::Removed { reason }, by) => {
                let Some(place) = self.place_of(row.key) else { return };
                let Contender { number, created_by, .. } = self.keys.remove(place);
                if place < self.holders {
                    self.holders -= 1;
                    changes.push((number, removed(node, created_by, reason, by)));
                } else {
                    changes.push((number, TenureChange::WaitsNoMore { node, created_by, lock }));
                }
                self.admit(node, changes);
            }
            _ => {}
        }
    }

    /// Grants the lock to as many waiters at the front of the queue as may hold it together.
    fn admit(&mut self, node: NodeId, changes: &mut KeyChanges) {
        while let Some(next) = self.keys.get(self.holders) {
            let has_room = match self.admission {
                Admission::Permits(permits) => self.holders < permits,
                _ => self.keys[..self.holders].iter().all(|holder| !holder.mode.conflicts(next.mode)),
            };
            if !has_room {
                return;
            }
            changes.push(self.granted(node, next));
            self.holders += 1;
        }
    }

    fn place_of(&self, key: &str) -> Option<usize> {
        self.keys.iter().position(|contender| contender.key == key)
    }

    fn granted(&self, node: NodeId, to: &Contender) -> (u64, TenureChange) {
        let token = matches!(self.admission, Admission::First).then_some(to.token);
        (to.number, granted(node, to.created_by, self.lock, to.mode, None, token))
    }
}

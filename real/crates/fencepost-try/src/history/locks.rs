//! Follows who holds the locks of a program.

use super::roles::{Roles, UNKNOWN_LEASE};
use crate::record::{Condition, Happening, KeyUse, RunRecord};
use fencepost_model::Instant;
use fencepost_wire::{Fact, Failure, shape};
use std::collections::{BTreeMap, BTreeSet};

/// The name of the lock that printed lines show.
pub const SECTION: &str = "the critical section";
const GRANTED: LockChange = LockChange::Granted { expires: None };

/// A change of a lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LockEvent {
    /// The index of the event in the record.
    pub index: usize,
    pub attempt: usize,
    pub lock: String,
    /// The index of the lock's server. A lock with a quorum has the same name on several.
    pub server: Option<usize>,
    pub kind: LockKind,
    pub change: LockChange,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockKind {
    Key,
    /// A lock of the database that has a name, such as an advisory lock.
    Named,
    Row,
    Table,
    /// The critical section between the lines of `--inside` and `--outside`.
    Lines,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockChange {
    Granted {
        expires: Option<Instant>,
    },
    Renewed {
        expires: Option<Instant>,
    },
    Refused,
    Released,
    /// Another attempt has found the lock free, although this one never gave it back.
    Lost {
        expired: Option<Instant>,
    },
    /// This attempt has set the lock although another held it.
    Overwrote,
    /// This attempt has removed the lock although another held it.
    RemovedForeign,
}

/// The changes of all locks in a run, in their order.
pub fn events(run: &RunRecord, roles: &Roles) -> Vec<LockEvent> {
    let mut tracker = Tracker { has_one_attempt: run.attempts.len() == 1, ..Tracker::default() };
    for (index, event) in run.events.iter().enumerate() {
        (tracker.index, tracker.attempt) = (index, event.attempt);
        tracker.server = event.step().and_then(|step| step.server);
        match event.what {
            Happening::Entered { .. } => tracker.push(SECTION, LockKind::Lines, GRANTED),
            Happening::Left { .. } => tracker.push(SECTION, LockKind::Lines, LockChange::Released),
            _ => {}
        }
        let Some(step) = event.step() else { continue };
        step.keys.iter().filter(|key| roles.is_lock_key(&key.name)).for_each(|key| tracker.key(key));
        for fact in &step.facts {
            match fact {
                // A lock in a table outlasts the lock on its row, which has the same name.
                Fact::Granted { lock, is_row: true } | Fact::Released { lock }
                    if roles.is_only_lock(lock) || roles.is_renewed(lock) => {}
                Fact::Granted { lock, is_row: true } => tracker.push(lock, LockKind::Row, GRANTED),
                Fact::Granted { lock, is_row: false } => tracker.grant(lock, LockKind::Named, None),
                Fact::Refused { lock } => tracker.push(lock, LockKind::Named, LockChange::Refused),
                Fact::Released { lock } => tracker.release(lock),
                Fact::Wrote { object, .. } if roles.tables.contains(object) => {
                    tracker.table(object, roles.renews(step, object))
                }
                Fact::Unmatched { .. } | Fact::Failed { kind: Failure::Duplicate, .. } => {
                    let tables = step.statement.objects.iter().filter(|it| roles.tables.contains(*it));
                    tables.for_each(|table| tracker.refuse(table, LockKind::Table));
                }
                _ => {}
            }
        }
    }
    tracker.events
}

/// The locks that are still held after these events, each as its last grant or renewal.
pub fn held<'a>(events: impl IntoIterator<Item = &'a LockEvent>) -> Vec<&'a LockEvent> {
    let mut held = BTreeMap::new();
    for event in events {
        // Several copies can be in the critical section at once.
        let lock = (&event.lock, (event.kind == LockKind::Lines).then_some(event.attempt));
        match event.change {
            LockChange::Granted { .. } | LockChange::Renewed { .. } => drop(held.insert(lock, event)),
            LockChange::Released | LockChange::RemovedForeign => drop(held.remove(&lock)),
            _ => {}
        }
    }
    held.into_values().collect()
}

impl LockEvent {
    /// The end of the lease that this event gives; `None` if it gives none.
    pub const fn expires(&self) -> Option<Instant> {
        match self.change {
            LockChange::Granted { expires } | LockChange::Renewed { expires } => expires,
            _ => None,
        }
    }

    /// Whether this is one of these marks, and lasts longer than any client waits with its retry.
    pub fn is_lasting_mark(&self, marks: &BTreeSet<String>, now: Instant) -> bool {
        self.expires().is_some_and(|end| end.since(now) > UNKNOWN_LEASE) && marks.contains(&shape(&self.lock))
    }

    /// Whether the program has asked a server for this lock, and not only locked a row or printed a line.
    pub const fn is_proper(&self) -> bool {
        !matches!(self.kind, LockKind::Row | LockKind::Lines)
    }

    pub const fn is_grant(&self) -> bool {
        matches!(self.change, LockChange::Granted { .. })
    }
}

#[derive(Default)]
struct Tracker {
    /// Whether the rivals for a key are threads of the same attempt.
    has_one_attempt: bool,
    index: usize,
    attempt: usize,
    server: Option<usize>,
    /// The holder of each lock and the end of its lease, by server and name.
    holders: BTreeMap<(Option<usize>, String), (usize, Option<Instant>)>,
    events: Vec<LockEvent>,
}

impl Tracker {
    fn push(&mut self, lock: &str, kind: LockKind, change: LockChange) {
        self.events.push(LockEvent {
            index: self.index,
            attempt: self.attempt,
            lock: lock.to_owned(),
            server: self.server,
            kind,
            change,
        });
    }

    fn holder(&self, lock: &str) -> Option<usize> {
        self.holders.get(&(self.server, lock.to_owned())).map(|(holder, _)| *holder)
    }

    /// Whether the attempt has had this lock and not given it back, whoever holds it now.
    fn believes(&self, lock: &str) -> bool {
        let own = self.events.iter().filter(|it| it.attempt == self.attempt && it.lock == lock);
        !held(own).is_empty()
    }

    fn grant(&mut self, lock: &str, kind: LockKind, expires: Option<Instant>) {
        let former = self.holders.insert((self.server, lock.to_owned()), (self.attempt, expires));
        let is_rival =
            |holder: usize| holder != self.attempt || self.has_one_attempt && kind == LockKind::Key;
        if let Some((attempt, expired)) = former.filter(|(holder, _)| is_rival(*holder)) {
            self.push(lock, kind, LockChange::Lost { expired });
            self.events.last_mut().into_iter().for_each(|lost| lost.attempt = attempt);
        }
        self.push(lock, kind, LockChange::Granted { expires });
    }

    fn refuse(&mut self, lock: &str, kind: LockKind) {
        if !self.believes(lock) {
            self.push(lock, kind, LockChange::Refused);
        }
    }

    fn release(&mut self, lock: &str) {
        let is_named = self.holder(lock) == Some(self.attempt);
        if is_named {
            self.holders.remove(&(self.server, lock.to_owned()));
        }
        let kind = self
            .events
            .iter()
            .rfind(|it| it.lock == lock && it.is_grant())
            .map_or(LockKind::Named, |it| it.kind);
        self.push(lock, kind, LockChange::Released);
    }

    fn table(&mut self, table: &str, is_renewal: bool) {
        match self.believes(table) {
            true if is_renewal => self.push(table, LockKind::Table, LockChange::Renewed { expires: None }),
            true => self.release(table),
            false => self.grant(table, LockKind::Table, None),
        }
    }

    fn key(&mut self, key: &KeyUse) {
        let (name, expires) = (&key.name, key.after.as_ref().and_then(|after| after.expires));
        let is_own = self.holder(name) == Some(self.attempt);
        match (&key.before, &key.after) {
            (None, None) => {}
            (None, Some(_)) => self.grant(name, LockKind::Key, expires),
            (Some(_), None) if is_own || self.holder(name).is_none() => self.release(name),
            (Some(_), None) => {
                self.holders.remove(&(self.server, name.clone()));
                self.push(name, LockKind::Key, LockChange::RemovedForeign);
            }
            (Some(_), Some(_)) if is_own && key.is_written => {
                self.holders.insert((self.server, name.clone()), (self.attempt, expires));
                self.push(name, LockKind::Key, LockChange::Renewed { expires });
            }
            (Some(_), Some(_))
                if key.is_written && key.condition == Condition::None && !self.believes(name) =>
            {
                self.holders.insert((self.server, name.clone()), (self.attempt, expires));
                self.push(name, LockKind::Key, LockChange::Overwrote);
                self.push(name, LockKind::Key, LockChange::Granted { expires });
            }
            (Some(_), Some(_)) => self.refuse(name, LockKind::Key),
        }
    }
}

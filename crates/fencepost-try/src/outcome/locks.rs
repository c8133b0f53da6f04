//! Recognises the locks of a program, and follows who holds them.

use crate::record::{Condition, KeyUse, RunRecord, Step};
use fencepost_model::Instant;
use fencepost_wire::{Fact, Failure, shape};
use std::collections::{BTreeMap, BTreeSet};

/// The keys and tables that a program uses as locks. Locks of the database itself need no learning.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KnownLocks {
    /// The shapes of the keys, such as `lock:order:?`.
    pub keys: BTreeSet<String>,
    /// The tables that a program writes before and after its work.
    pub tables: BTreeSet<String>,
    /// The tables that this work leaves changed. They are data, even if they serve as a lock too.
    data_tables: BTreeSet<String>,
    /// The lock tables in which the work updates a row and then deletes it, as with a job or a single-use token.
    pub consumed: BTreeSet<String>,
    /// The names of the statements that renew a lock in a table, by table. No set is empty.
    renewals: BTreeMap<String, BTreeSet<String>>,
    /// Whether keys with an expiry count as data. They do if the program writes nothing else.
    pub counts_expiring: bool,
}

/// A change of a lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LockEvent {
    /// The index of the event in the record.
    pub index: usize,
    pub attempt: usize,
    pub lock: String,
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

impl KnownLocks {
    /// Learns from runs without overlap. `named` are keys that the user has called locks.
    pub fn learn<'a>(runs: impl Iterator<Item = &'a RunRecord>, named: &[String]) -> KnownLocks {
        let mut locks =
            KnownLocks { keys: named.iter().map(|key| shape(key)).collect(), ..KnownLocks::default() };
        let mut attempts: Vec<Vec<&Step>> = Vec::new();
        for run in runs {
            locks.data_tables.extend(run.changes.iter().filter(|it| !it.is_key).map(|it| it.object.clone()));
            attempts.extend((0..run.attempts.len()).map(|it| run.steps(it).map(|(_, step)| step).collect()));
        }
        for steps in &attempts {
            let is_cache = |key: &String| attempts.iter().any(|other| invalidates(other, key));
            locks.keys.extend(lock_keys(steps).into_iter().filter(|key| !is_cache(key)));
            let Some(table) = lock_table(steps) else { continue };
            let own = writes_to(steps, &table);
            // If an attempt makes the last write without the first, then the first only creates a missing row.
            if attempts.iter().any(|other| writes_to(other, &table) == own[1..]) {
                continue;
            }
            if matches!(own[..], [first, .., last] if first.starts_with("update") && last.starts_with("delete"))
            {
                locks.consumed.insert(table.clone());
            }
            // In a table with data, only a statement that repeats itself is a heartbeat. Others may record progress.
            let is_heartbeat =
                |name: &str| !locks.data_tables.contains(&table) || own.windows(2).any(|it| it == [name; 2]);
            let between = own[1..].iter().filter(|name| own.last() != Some(name) && is_heartbeat(name));
            for name in between {
                locks.renewals.entry(table.clone()).or_default().insert((*name).to_owned());
            }
            locks.tables.insert(table);
        }
        locks
    }

    pub fn is_key(&self, name: &str) -> bool {
        self.keys.contains(&shape(name))
    }

    /// Whether this table is a lock and nothing else, so that it is no part of the outcome.
    pub fn is_only_lock(&self, table: &str) -> bool {
        self.tables.contains(table) && !self.data_tables.contains(table)
    }

    /// Whether this table is surely a lock: it holds nothing else, or it gets heartbeats.
    fn is_lease_table(&self, table: &str) -> bool {
        self.is_only_lock(table) || self.is_renewed(table)
    }

    pub fn is_renewed(&self, table: &str) -> bool {
        self.renewals.contains_key(table)
    }

    /// Whether a step is a heartbeat of the lock in this table.
    pub fn renews(&self, step: &Step, table: &str) -> bool {
        self.renewals.get(table).is_some_and(|names| names.contains(&step.statement.name))
    }

    /// Whether a step does nothing but take, test or release a lock.
    pub fn is_lock_step(&self, step: &Step) -> bool {
        let is_lock_fact =
            |fact: &Fact| matches!(fact, Fact::Granted { is_row: false, .. } | Fact::Refused { .. });
        step.keys.iter().any(|key| self.is_key(&key.name))
            || step.facts.iter().any(is_lock_fact)
            || step.statement.objects.iter().any(|object| self.tables.contains(object))
    }

    /// The changes of all locks in a run, in their order.
    pub fn events(&self, run: &RunRecord) -> Vec<LockEvent> {
        let mut tracker = Tracker { has_one_attempt: run.attempts.len() == 1, ..Tracker::default() };
        for (index, event) in run.events.iter().enumerate() {
            let Some(step) = event.step() else { continue };
            (tracker.index, tracker.attempt, tracker.server) = (index, event.attempt, step.server);
            step.keys.iter().filter(|key| self.is_key(&key.name)).for_each(|key| tracker.key(key));
            for fact in &step.facts {
                match fact {
                    // A lock in a table outlasts the lock on its row, which has the same name.
                    Fact::Granted { lock, is_row: true } | Fact::Released { lock }
                        if self.is_lease_table(lock) => {}
                    Fact::Granted { lock, is_row: true } => tracker.push(lock, LockKind::Row, GRANTED),
                    Fact::Granted { lock, is_row: false } => tracker.grant(lock, LockKind::Named, None),
                    Fact::Refused { lock } => tracker.push(lock, LockKind::Named, LockChange::Refused),
                    Fact::Released { lock } => tracker.release(lock),
                    Fact::Wrote { object, .. } if self.tables.contains(object) => {
                        tracker.table(object, self.renews(step, object))
                    }
                    Fact::Unmatched { .. } | Fact::Failed { kind: Failure::Duplicate, .. } => {
                        let tables = step.statement.objects.iter().filter(|it| self.tables.contains(*it));
                        tables.for_each(|table| tracker.refuse(table, LockKind::Table));
                    }
                    _ => {}
                }
            }
        }
        tracker.events
    }
}

const GRANTED: LockChange = LockChange::Granted { expires: None };

/// The locks that are still held after these events, each as its last grant or renewal.
pub fn held<'a>(events: impl IntoIterator<Item = &'a LockEvent>) -> Vec<&'a LockEvent> {
    let mut held: BTreeMap<&str, &LockEvent> = BTreeMap::new();
    for event in events {
        match event.change {
            LockChange::Granted { .. } | LockChange::Renewed { .. } => drop(held.insert(&event.lock, event)),
            LockChange::Released | LockChange::RemovedForeign => drop(held.remove(event.lock.as_str())),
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

    pub const fn is_grant(&self) -> bool {
        matches!(self.change, LockChange::Granted { .. })
    }
}

/// The keys that an attempt creates after a check, and then removes or leaves to expire.
fn lock_keys(steps: &[&Step]) -> Vec<String> {
    let removes = |key: &KeyUse| key.before.is_some() && key.after.is_none();
    let uses = |steps: &[&Step], name: &str, is_wanted: &dyn Fn(&KeyUse) -> bool| {
        steps.iter().flat_map(|step| &step.keys).any(|key| key.name == name && is_wanted(key))
    };
    let mut locks = Vec::new();
    // A key that appears while another is removed belongs to the release, such as a signal for waiters.
    for (index, step) in steps.iter().enumerate().filter(|(_, step)| !step.keys.iter().any(removes)) {
        for key in step.keys.iter().filter(|key| key.before.is_none() && key.after.is_some()) {
            let (earlier, later) = (&steps[..index], &steps[index..]);
            let is_checked = key.condition != Condition::None
                || step.statement.name.to_ascii_lowercase().starts_with("incr")
                || uses(earlier, &key.name, &|_| true);
            let expires =
                uses(later, &key.name, &|key| key.after.as_ref().is_some_and(|it| it.expires.is_some()));
            if is_checked && uses(later, &key.name, &removes)
                || key.condition == Condition::IfMissing && expires
            {
                locks.push(shape(&key.name));
            }
        }
    }
    locks
}

/// Whether an attempt removes a key with this shape, and does nothing else with it. That is how a cache is cleared.
fn invalidates(steps: &[&Step], key: &str) -> bool {
    let uses = || steps.iter().flat_map(|step| &step.keys).filter(|it| shape(&it.name) == key);
    uses().all(|it| it.after.is_none()) && uses().any(|it| it.before.is_some())
}

/// The table whose rows an attempt writes first and last, in transactions of their own, with other work
/// between. The last write has to change or delete a row, because a new row would be a record of the work.
fn lock_table(steps: &[&Step]) -> Option<String> {
    let (mut work, mut ends_with_insert): (Vec<Option<&str>>, _) = (Vec::new(), false);
    for (step, fact) in steps.iter().flat_map(|step| step.facts.iter().map(move |fact| (step, fact))) {
        match fact {
            Fact::Wrote { object, rows: 1.. } => {
                work.push(Some(object));
                ends_with_insert = step.statement.name.starts_with("insert");
            }
            Fact::Wrote { .. } | Fact::Called(_) => work.push(Some("")),
            Fact::Committed if work.last().is_some_and(Option::is_some) => work.push(None),
            _ => {}
        }
    }
    let [Some(first), None, between @ .., Some(last), None] = &work[..] else { return None };
    let has_work = between.iter().flatten().any(|object| object != first);
    (first == last && has_work && !first.is_empty() && !ends_with_insert).then(|| (*first).to_owned())
}

/// The names of the statements that have written to a table.
fn writes_to<'a>(steps: &[&'a Step], table: &str) -> Vec<&'a str> {
    let writes = |step: &&&Step| {
        step.facts.iter().any(|it| matches!(it, Fact::Wrote { object, .. } if object == table))
    };
    steps.iter().filter(writes).map(|step| step.statement.name.as_str()).collect()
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
            let change = LockChange::Lost { expired };
            self.events.push(LockEvent { index: self.index, attempt, lock: lock.to_owned(), kind, change });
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

//! The role of each table and key. Every guess about a program is in this file.
//!
//! A guess chooses where to pause a copy, and explains damage. It never excuses a difference: see `judge::outcome`.

use super::sections;
use crate::record::{Condition, KeyUse, RunRecord, Step};
use fencepost_findings::facts::{Evidence, Item, ItemKind, Role, RoleOf};
use fencepost_model::Span;
use fencepost_wire::{Fact, Verb, shape};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The lease to assume for a lock whose end cannot be seen.
pub const UNKNOWN_LEASE: Span = Span::from_secs(3600);
/// The same, if only printed lines show the lock, or if time is real.
pub const ASSUMED_LEASE: Span = Span::from_secs(30);
/// The words by which the message of a failing program shows that it concerns the lock.
const LOCK_WORDS: [&str; 5] = ["lock", "lease", "mutex", "renew", "extend"];

/// The things that the user has said about the data, the locks and the copies.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Hints {
    /// Redis keys that are locks.
    pub keys: Vec<String>,
    /// The lease of a lock that is not in Redis; `None` if it is not known.
    pub lease: Option<Span>,
    /// Whether all copies are the same job, so that it does not matter which of them takes a turn.
    #[serde(default)]
    pub are_alike: bool,
    /// The roles of tables, keys and calls, and of columns such as `orders.note`.
    #[serde(default)]
    pub roles: BTreeMap<String, Role>,
    /// A pause that surely outlasts the lease; `None` if that follows from `lease`.
    #[serde(default)]
    pub pause: Option<Span>,
    /// The capacity of a semaphore; `None` for a mutex.
    #[serde(default)]
    pub permits: Option<usize>,
    /// Whether a command of the user checks each run.
    #[serde(default)]
    pub is_checked: bool,
}

impl Hints {
    /// A time that is longer than the lease of any lock outside Redis.
    pub fn table_lease(&self) -> Span {
        self.pause.or(self.lease.map(|lease| lease + Span::from_secs(1))).unwrap_or(UNKNOWN_LEASE)
    }
}

/// The locks of a program, and the roles that the user has set. Locks of the database itself need no learning.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Roles {
    /// The roles that the user has set, by name and by shape.
    said: BTreeMap<String, Role>,
    /// The shapes of the keys that are locks, such as `lock:order:?`.
    keys: BTreeSet<String>,
    /// The keys with an expiry that are written in one step with a lock, such as a signal for waiters.
    companions: BTreeSet<String>,
    /// The tables that a program writes before and after its work.
    pub tables: BTreeSet<String>,
    /// The tables that this work leaves changed. They are data, even if they serve as a lock too.
    data_tables: BTreeSet<String>,
    /// The lock tables in which the work uses a row up, as with a job or a single-use token, or adds one that stays.
    pub records: BTreeSet<String>,
    /// The names of the statements that renew a lock in a table, by table. No set is empty.
    renewals: BTreeMap<String, BTreeSet<String>>,
    pub permits: Option<usize>,
    /// The lease of a lock that only printed lines show.
    pub lease: Span,
}

impl Roles {
    /// Learns from runs without overlap.
    pub fn learn<'a>(runs: impl Iterator<Item = &'a RunRecord>, hints: &Hints) -> Roles {
        let locks = hints.keys.iter().map(|key| (key, &Role::Lock));
        let said =
            locks.chain(&hints.roles).flat_map(|(name, role)| [(shape(name), *role), (name.clone(), *role)]);
        let mut roles = Roles { said: said.collect(), ..Roles::default() };
        (roles.permits, roles.lease) = (hints.permits, hints.lease.unwrap_or(ASSUMED_LEASE));
        let mut attempts: Vec<Vec<&Step>> = Vec::new();
        for run in runs {
            // The keys that a copy writes on its way into a semaphore are that semaphore.
            let entry = sections::entry(&run.events, 0).filter(|_| hints.permits.is_some());
            let keys =
                run.steps(0).filter(|(index, _)| Some(*index) < entry).flat_map(|(_, step)| &step.keys);
            roles.companions.extend(keys.filter(|key| key.is_written).map(|key| shape(&key.name)));
            roles.data_tables.extend(run.changes.iter().filter(|it| !it.is_key).map(|it| it.object.clone()));
            attempts.extend((0..run.attempts.len()).map(|it| run.steps(it).map(|(_, step)| step).collect()));
        }
        for steps in &attempts {
            let is_cache = |key: &String| attempts.iter().any(|other| invalidates(other, key));
            roles.keys.extend(lock_keys(steps).into_iter().filter(|key| !is_cache(key)));
            lock_table(steps).into_iter().for_each(|table| roles.add_table(table, steps, &attempts));
        }
        if hints.permits.is_some() {
            // A key of a semaphore may have several holders.
            roles.companions.append(&mut roles.keys);
        }
        for (name, role) in &roles.said {
            for set in [&mut roles.keys, &mut roles.tables] {
                let _ = if *role == Role::Lock { set.insert(name.clone()) } else { set.remove(name) };
            }
        }
        for step in attempts.iter().flatten() {
            let written = step.keys.iter().filter(|key| key.is_written);
            if written.clone().any(|key| roles.is_lock_key(&key.name)) {
                let expiring =
                    written.filter(|key| key.after.as_ref().is_some_and(|it| it.expires.is_some()));
                roles.companions.extend(expiring.map(|key| shape(&key.name)));
            }
        }
        roles
    }

    fn add_table(&mut self, table: String, steps: &[&Step], attempts: &[Vec<&Step>]) {
        let names = |steps: &[&Step]| {
            writes_to(steps, &table).map(|it| it.statement.name.clone()).collect::<Vec<_>>()
        };
        let own = names(steps);
        // If an attempt makes the last write without the first, then the first only creates a missing row.
        if attempts.iter().any(|other| names(other) == own[1..]) {
            return;
        }
        let verbs: Vec<Verb> = writes_to(steps, &table).map(|step| step.statement.verb).collect();
        let stays = self.data_tables.contains(&table) && verbs.first() == Some(&Verb::Add);
        if stays || matches!(verbs[..], [Verb::Update, .., Verb::Remove]) {
            self.records.insert(table.clone());
        }
        // In a table with data, only a statement that repeats itself is a heartbeat. Others may record progress.
        let is_heartbeat = |name: &String| {
            !self.data_tables.contains(&table) || own.windows(2).any(|it| it.iter().all(|it| it == name))
        };
        let between: BTreeSet<String> =
            own[1..].iter().filter(|name| own.last() != Some(name) && is_heartbeat(name)).cloned().collect();
        if !between.is_empty() {
            self.renewals.entry(table.clone()).or_default().extend(between);
        }
        self.tables.insert(table);
    }

    pub fn of(&self, item: &Item) -> (Role, Evidence) {
        let is_lock = match item.kind {
            ItemKind::Keys => self.keys.contains(&item.name) || self.companions.contains(&item.name),
            ItemKind::Table => self.is_only_lock(&item.name),
            _ => false,
        };
        match self.said.get(&item.name) {
            Some(role) => (*role, Evidence::Said),
            None if is_lock => (Role::Lock, Evidence::Guessed),
            None => (Role::Data, Evidence::Seen),
        }
    }

    /// The role that the user has given a column, or the JSON document that contains it.
    pub fn of_column(&self, item: &Item, column: &str) -> Option<Role> {
        let ends = column.match_indices('.').map(|(end, _)| end).chain([column.len()]);
        let names =
            ends.filter(|_| !self.said.is_empty()).map(|end| format!("{}.{}", item.name, &column[..end]));
        names.rev().find_map(|name| self.said.get(&name).copied())
    }

    /// The roles to show: those of the user, and the guesses.
    pub fn shown(&self, hints: &Hints) -> Vec<RoleOf> {
        let said = hints.keys.iter().map(|key| (key, &Role::Lock)).chain(&hints.roles);
        let said =
            said.map(|(name, role)| RoleOf { name: name.clone(), role: *role, evidence: Evidence::Said });
        let tables = self.tables.iter().filter(|table| self.is_only_lock(table));
        let guessed =
            self.keys.union(&self.companions).chain(tables).filter(|name| !self.said.contains_key(*name));
        let guessed =
            guessed.map(|name| RoleOf { name: name.clone(), role: Role::Lock, evidence: Evidence::Guessed });
        said.chain(guessed).collect()
    }

    /// The shapes of the keys that locks and semaphores consist of.
    pub fn lock_keys(&self) -> BTreeSet<String> {
        &self.keys | &self.companions
    }

    pub fn is_lock_key(&self, name: &str) -> bool {
        self.keys.contains(&shape(name))
    }

    /// Whether this table seems to be a lock and nothing else.
    pub fn is_only_lock(&self, table: &str) -> bool {
        self.tables.contains(table) && (!self.data_tables.contains(table) || self.said.contains_key(table))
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
        step.keys.iter().any(|key| self.is_lock_key(&key.name))
            || step.facts.iter().any(is_lock_fact)
            || step.statement.objects.iter().any(|object| self.tables.contains(object))
    }
}

/// Whether a command that removes a lock was meant to renew it, because it names this lease.
pub fn names_lease(step: &Step, lease: Span) -> bool {
    let mut numbers = step.statement.text.split(' ').skip(2).filter_map(|word| word.parse::<f64>().ok());
    step.statement.verb == Verb::Expire
        || numbers.any(|it| [it, it * 1000.0].contains(&(lease.as_millis() as f64)))
}

/// Whether the last line of a program complains about its lock.
pub fn blames_lock(line: &str) -> bool {
    let line = line.to_lowercase();
    line.split(|c: char| !c.is_alphabetic())
        .any(|word| LOCK_WORDS.iter().any(|wanted| word.starts_with(wanted)))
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
            let is_counter =
                step.statement.verb == Verb::Add && key.after.as_ref().is_some_and(|it| it.text == "1");
            let is_checked =
                key.condition != Condition::None || is_counter || uses(earlier, &key.name, &|_| true);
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
                ends_with_insert = matches!(step.statement.verb, Verb::Add | Verb::Upsert);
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

fn writes_to<'a>(steps: &'a [&'a Step], table: &'a str) -> impl Iterator<Item = &'a Step> {
    let writes = move |fact: &Fact| matches!(fact, Fact::Wrote { object, .. } if object == table);
    steps.iter().copied().filter(move |step| step.facts.iter().any(writes))
}

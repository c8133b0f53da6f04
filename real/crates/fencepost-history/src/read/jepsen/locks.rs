//! Decides whether the calls of a Jepsen history name their locks.
//!
//! The value of an invocation may be a lock, a client, an id or a time-out. Locks that are wrongly kept apart would
//! hide an overlap, so a bare value is a lock only if the first calls show it. If they cannot, the history has one
//! lock, and the user is asked before it is called broken.

use super::calls;
use super::records::Found;
use crate::Action;
use crate::read::form::Form;
use crate::read::options::{FieldName, ReadOptions};
use crate::read::own::{OtherGuess, Role};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The name by which `--field lock=` chooses a bare value.
const VALUE: &str = "value";
/// The keys under which an invocation names its lock.
const LOCK_KEYS: [&str; 7] = ["lock", "lock-name", "lock_name", "lockName", "lock-id", "key", "resource"];
const LOCK_WORDS: [&str; 5] = ["lock", "mutex", "key", "resource", "lease"];
/// The words, without their numbers, that name a client or a way to lock.
const OTHER_WORDS: &str = "n c p w t client node worker process proc thread owner host server pod session user alice bob \
                           read write shared exclusive true false";
/// A test lets its clients compete. A value that only one of them uses this often is its own name.
const PRIVATE_USES: usize = 3;

#[derive(Default)]
pub(super) struct LockNames {
    /// The key that names the lock of a call, or [`VALUE`]; `None` if there is one lock.
    pub source: Option<String>,
    /// The line of the first value that may name a lock, although it is not read so.
    open_line: Option<u64>,
    /// Whether an acquire has returned a text other than the one that it was given.
    pub returns_tokens: bool,
}

/// What the first calls show about their bare values.
#[derive(Default)]
struct Uses {
    first_line: Option<u64>,
    /// For each value of an acquire, the process of each such call.
    acquired: BTreeMap<String, Vec<i64>>,
    /// The values of the other calls of a lock.
    others: BTreeSet<Option<String>>,
    /// The processes that have crashed, whose clients go on under new numbers.
    crashed: BTreeSet<i64>,
    has_unnamed: bool,
    has_results: bool,
    names_clients: bool,
}

pub(super) fn bare(value: &Form) -> Option<String> {
    match value {
        Form::Int(number) => Some(number.to_string()),
        value => value.name().filter(|it| !it.is_empty()).map(str::to_owned),
    }
}

fn named(record: &Form, key: &str) -> Option<String> {
    bare(record.get("value").and_then(|value| value.get(key)).or(record.get(key))?)
}

impl LockNames {
    pub fn learn(records: &VecDeque<Found>, options: &ReadOptions) -> LockNames {
        let (mut names, mut uses, mut open) = (LockNames::default(), Uses::default(), BTreeMap::new());
        for (line, record, _) in records {
            let action = calls::action(record, options).filter(|it| calls::is_of_lock(*it));
            let (Some(action), Some(Form::Int(process))) = (action, record.get("process")) else { continue };
            let value = record.get("value").unwrap_or(&Form::Nil);
            uses.names_clients |= value.get("client").is_some();
            match record.get("type").and_then(Form::name) {
                Some("invoke") if action.is_acquire() => {
                    let key = LOCK_KEYS.into_iter().find(|key| named(record, key).is_some());
                    names.source = names.source.or(key.map(str::to_owned));
                    open.insert(*process, value);
                    uses.acquire(*line, *process, value);
                }
                Some("invoke") if action == Action::Release => _ = uses.others.insert(bare(value)),
                Some("ok") if action.is_acquire() && open.get(process) != Some(&value) => {
                    uses.has_results |= *value != Form::Nil;
                    names.returns_tokens |= value.name().is_some_and(|it| !it.is_empty());
                }
                Some("info") => _ = uses.crashed.insert(*process),
                _ => {}
            }
        }
        if let Some(given) = options.given(Role::Lock) {
            names.source = given.names.first().filter(|name| *name != "none").cloned();
        } else if names.source.is_none() && uses.may_name_locks() {
            names.source = uses.shows_locks().then(|| VALUE.to_owned());
            names.open_line = uses.first_line.filter(|_| names.source.is_none());
        }
        names
    }

    /// The text in an invocation that stands for its lock: the name, or perhaps a token that an acquire has returned.
    pub fn of(&self, record: &Form) -> Option<String> {
        named(record, self.source.as_deref()?)
    }

    /// The reading under which a broken history may hold.
    pub fn milder(&self) -> Option<OtherGuess> {
        let field = |name: &str| FieldName { role: Role::Lock, names: vec![name.to_owned()] };
        self.open_line.map(|line| OtherGuess { line, taken: field("none"), other: field(VALUE) })
    }
}

impl Uses {
    fn acquire(&mut self, line: u64, process: i64, value: &Form) {
        match bare(value) {
            Some(name) => {
                self.first_line.get_or_insert(line);
                self.acquired.entry(name).or_default().push(process);
            }
            None => self.has_unnamed = true,
        }
    }

    /// Whether nothing shows that the values are clients, ids or modes.
    fn may_name_locks(&self) -> bool {
        let is_other = |(name, users): (&String, &Vec<i64>)| {
            let word = name.trim_end_matches(|it: char| !it.is_alphabetic()).to_lowercase();
            let is_uuid = name.len() == 36 && name.matches('-').count() == 4;
            OTHER_WORDS.split(' ').any(|it| it == word)
                || users.iter().all(|process| process.to_string() == *name)
                || is_uuid && users.len() == 1
        };
        !self.names_clients && !self.has_unnamed && !self.acquired.iter().all(is_other)
    }

    fn shows_locks(&self) -> bool {
        let users = || self.acquired.values().map(|users| BTreeSet::from_iter(users.iter().copied()));
        let is_shared = users().any(|it| it.difference(&self.crashed).count() > 1);
        let uses_several =
            users().map(|it| it.len()).sum::<usize>() > BTreeSet::from_iter(users().flatten()).len();
        let is_released =
            self.others.iter().all(|it| it.as_ref().is_some_and(|it| self.acquired.contains_key(it)));
        let all = |is_wanted: fn(&str) -> bool| self.acquired.keys().all(|name| is_wanted(name));
        let are_words = all(|name| !name.contains(char::is_numeric));
        let are_locks = all(|name| LOCK_WORDS.iter().any(|word| name.to_lowercase().contains(word)));
        let is_private = self.acquired.values().any(|users| users.len() >= PRIVATE_USES);
        match (is_shared, uses_several) {
            _ if self.acquired.len() < 2 => false,
            (true, true) => is_released && !self.others.is_empty() || are_words || are_locks,
            (true, false) => are_words || are_locks,
            (false, _) => !is_private && is_released && (are_locks || are_words && self.has_results),
        }
    }
}

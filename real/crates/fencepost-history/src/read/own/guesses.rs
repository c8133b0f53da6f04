//! Remembers which fields were only guessed, and which others might be meant.

use super::entry::{Entry, LockSource};
use super::fields::Field;
use super::names::{Op, Role, is_context};
use super::record::Record;
use crate::read::LOOKAHEAD_EVENTS;
use crate::read::options::{FieldName, ReadOptions};
use crate::{HistoryOwnerId, ObjectId};
use std::collections::BTreeMap;

/// The name by which `--field lock=` chooses the word in a sentence.
pub(super) const SENTENCE: &str = "sentence";

/// Another way to read a history.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct OtherGuess {
    /// The first line to which the guess applies.
    pub line: u64,
    /// The option that confirms how the history was read.
    pub taken: FieldName,
    /// The option for the other way.
    pub other: FieldName,
}

/// An owner, its lock, its process and its thread.
type Holding = (HistoryOwnerId, ObjectId, u32, u16);

#[derive(Default)]
pub(super) struct Guesses {
    first_line: u64,
    /// The field that was guessed to be the lock, and the first line with it.
    lock: Option<(String, u64)>,
    /// Whether a value of that field does not look like the name of a lock.
    is_lock_odd: bool,
    has_certain_lock: bool,
    who: Option<String>,
    /// Two fields that may both be the time.
    times: Option<[String; 2]>,
    /// The fields without a meaning that stay the same throughout each of the first holdings.
    columns: Vec<String>,
    held: BTreeMap<Holding, Vec<(String, String)>>,
    events: usize,
}

impl Guesses {
    pub fn take(&mut self, record: &Record, entry: &Entry<'_>, fields: &[Field<'_>], options: &ReadOptions) {
        if !matches!(record.op, Op::Acquired | Op::Releasing | Op::Released) {
            return;
        }
        let guessed = match entry.lock_source {
            LockSource::Field(name) => Some(name),
            LockSource::Sentence => Some(SENTENCE),
            LockSource::Certain => None,
        };
        if let Some(name) = guessed {
            self.lock.get_or_insert_with(|| (name.to_owned(), record.line));
            self.is_lock_odd |= entry.lock.as_ref().is_some_and(|it| it.starts_with('/') || it.contains(' '));
        }
        self.has_certain_lock |= guessed.is_none() && entry.lock.is_some();
        if let (None, Some(taken), Some(other)) = (&self.times, entry.sources[0], entry.other_time) {
            self.times = Some([taken, other].map(str::to_owned));
        }
        if self.events == LOOKAHEAD_EVENTS || self.events == 0 && record.op != Op::Acquired {
            return;
        }
        if self.events == 0 {
            let is_free = |name: &&str| {
                let role = Role::of(name, options).map(|(role, _)| role);
                role.is_none_or(|it| it == Role::Lock) && entry.sources[2] != Some(name) && !is_context(name)
            };
            self.columns = fields.iter().map(|it| &*it.name).filter(is_free).map(str::to_owned).collect();
            self.columns.dedup();
            self.who = entry.sources[1].filter(|name| *name != "who").map(str::to_owned);
            self.first_line = record.line;
        }
        self.events += 1;
        let value = |name: &String| {
            fields.iter().find(|it| it.name == *name).map(|it| (name.clone(), it.value.to_string()))
        };
        let values: Vec<_> = self.columns.iter().filter_map(value).collect();
        self.columns.retain(|name| values.iter().any(|(has, _)| has == name));
        let holding = (record.who, record.key, record.process, record.thread);
        if record.op == Op::Acquired {
            self.held.entry(holding).or_default().extend(values);
        } else if let Some(before) = self.held.get(&holding) {
            self.columns.retain(|name| values.iter().any(|it| it.0 == *name && before.contains(it)));
        }
    }

    /// The guesses that could break a history that holds.
    ///
    /// `has_locks` says whether it has several locks, and `is_sentence_sure` whether the words that were taken for
    /// locks in its sentences are confirmed.
    pub fn stricter(
        &self,
        has_locks: bool,
        is_sentence_sure: bool,
        has_inferred_lock: bool,
        options: &ReadOptions,
    ) -> Vec<OtherGuess> {
        let mut guesses = Vec::new();
        let inferred = has_inferred_lock.then_some((SENTENCE, self.first_line));
        if let Some((taken, line)) = self.lock.as_ref().map(|(name, line)| (&**name, *line)).or(inferred)
            && has_locks
        {
            let is_doubtful = if taken == SENTENCE { !is_sentence_sure } else { self.is_lock_odd };
            let others = self.columns.iter().map(String::as_str).chain(is_doubtful.then_some("none"));
            guesses.extend(others.map(|other| guess(line, Role::Lock, taken, &[other])));
        }
        if let Some([taken, other]) = &self.times {
            guesses.push(guess(self.first_line, Role::Time, taken, &[other]));
        }
        if let Some(who) = &self.who {
            guesses.extend(
                self.columns.iter().map(|other| guess(self.first_line, Role::Who, who, &[who, other])),
            );
        }
        guesses.retain(|it| options.given(it.taken.role).is_none());
        guesses
    }

    /// The guesses that could split the locks of a history that is broken.
    pub fn milder(&self, options: &ReadOptions) -> Vec<OtherGuess> {
        let taken = self.lock.as_ref().map_or("none", |(name, _)| name);
        let others =
            self.columns.iter().filter(|_| !self.has_certain_lock && options.given(Role::Lock).is_none());
        others.map(|other| guess(self.first_line, Role::Lock, taken, &[other])).collect()
    }
}

fn guess(line: u64, role: Role, taken: &str, other: &[&str]) -> OtherGuess {
    let field =
        |names: &[&str]| FieldName { role, names: names.iter().map(|name| (*name).to_owned()).collect() };
    OtherGuess { line, taken: field(&[taken]), other: field(other) }
}

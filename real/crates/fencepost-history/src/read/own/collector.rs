//! Turns the events that a parser finds into records, and tells the user how their fields were read.

use super::entry::Entry;
use super::fields::Field;
use super::guesses::Guesses;
use super::names::{Op, Role};
use super::owners::Names;
use super::record::{Numbers, Record, Traits, UNNAMED};
use super::spelling::Spellings;
use crate::read::clock::{Clock, RawTime};
use crate::read::limits::{KEYS, OWNERS};
use crate::read::notes::{Notes, printable, shortened, too_many};
use crate::read::options::{EventOrder, ReadOptions};
use crate::read::{ReadError, number, place};
use crate::{HistoryOwnerId, ObjectId};
use std::collections::{BTreeSet, VecDeque};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::num::NonZero;
use std::rc::Rc;

/// The owner in a log that shows nothing about its writer.
const ANONYMOUS: &str = "the process";

/// A record whose time is not converted yet.
pub(super) struct Pending {
    pub record: Record,
    pub numbers: Numbers,
    pub time: Option<RawTime>,
    /// The time as its line has it, and the host that wrote it, if they are wanted.
    pub written: Option<(String, String)>,
    /// The later time at which a release takes effect, and its text.
    pub until: Option<Box<(RawTime, String)>>,
}

pub(super) struct Collector {
    pub options: Rc<ReadOptions>,
    pub names: Names,
    pub notes: Notes,
    pub guesses: Guesses,
    pub records: VecDeque<Pending>,
    pub events: u64,
    /// Whether the first event named its lock, and whether it had a time.
    pub first: Option<(bool, bool)>,
    /// The length of the last value in the previous event.
    pub last_length: usize,
    /// The lines whose times are wanted as they are written.
    pub wanted: BTreeSet<u64>,
    /// Whether the current file has events whose op is a field. Its sentences then only comment on them.
    pub has_op_fields: bool,
    /// Whether the current file has events that do not use our field `op`.
    pub is_foreign: bool,
    pub has_messages: bool,
    /// Whether an acquisition has named its lock.
    pub names_locks: bool,
    /// The names of the fields that the user was last told about.
    sources: [String; 5],
    /// In a history without times, the last value of a field that looks like one.
    other_time: Option<(String, i64)>,
    spellings: Spellings,
}

impl Collector {
    pub fn new(options: Rc<ReadOptions>) -> Collector {
        Collector {
            options,
            names: Names::new(),
            notes: Notes::default(),
            guesses: Guesses::default(),
            records: VecDeque::new(),
            events: 0,
            first: None,
            last_length: 0,
            wanted: BTreeSet::new(),
            has_op_fields: false,
            is_foreign: false,
            has_messages: false,
            names_locks: false,
            sources: Default::default(),
            other_time: None,
            spellings: Spellings::default(),
        }
    }

    /// Whether a text that begins in this line has a wanted line.
    pub fn wants(&self, line: u64, text: &str) -> bool {
        self.wanted.range(line..=line + text.matches('\n').count() as u64).next().is_some()
    }

    /// Whether an event has fewer fields than the first one. A message may leave out its lock.
    pub fn lacks_fields(&self, entry: &Entry<'_>) -> bool {
        !entry.traits.contains(Traits::INFORMAL) && self.first.is_some_and(|first| first != presence(entry))
    }

    pub fn add(
        &mut self,
        line: u64,
        is_row: bool,
        entry: &Entry<'_>,
        fields: &[Field<'_>],
    ) -> Result<(), ReadError> {
        let is_informal = entry.traits.contains(Traits::INFORMAL);
        if is_informal && entry.time.is_none() && self.first.is_some_and(|(_, has_time)| has_time) {
            self.without_time(line, entry);
            return Ok(());
        }
        if is_row && self.options.order.is_none() {
            check_precision(line, entry, fields)?;
        }
        let (who, process) = self.owner(line, entry).ok_or_else(|| too_many(line, "owners", OWNERS))?;
        let key = self.key(line, entry).ok_or_else(|| too_many(line, "locks", KEYS))?;
        note_sources(&mut self.sources, entry, self.first.is_none().then_some(fields), &mut self.notes);
        self.first.get_or_insert(presence(entry));
        if self.first.is_some_and(|it| it.0 != entry.lock.is_some())
            && !is_informal
            && self.names.keys.len() > 1
        {
            return Err(mixed_locks(line));
        }
        if entry.time.is_none() && self.options.order != Some(EventOrder::Lines) {
            check_other_time(line, fields, &self.options, &mut self.other_time)?;
        }
        if is_informal && !std::mem::replace(&mut self.has_messages, true) {
            self.notes
                .add(Some(line), format!("a message is read as `{}`, and others likewise", entry.op.name()));
        }
        self.has_op_fields |= !is_informal && entry.op.is_of_owner();
        self.is_foreign |= entry.sources[3] != Some("op");
        self.names_locks |= entry.op == Op::Acquired && entry.lock.is_some();
        self.last_length = fields.last().map_or(0, |field| field.value.len());
        let (&Entry { op, traits, tenure, time, .. }, thread) = (entry, entry.origin.mark);
        let record = Record { line, at: 0, who, key, process, index: 0, run: 0, thread, op, traits };
        self.guesses.take(&record, entry, fields, &self.options);
        let wanted_time = time.filter(|_| self.wanted.contains(&line));
        let written = wanted_time.map(|it| (printable(it.written(&entry.time_text)), host(entry, fields)));
        let hash = |text| NonZero::new(BuildHasherDefault::<DefaultHasher>::new().hash_one(text));
        let (token, if_version) = (entry.token.and_then(NonZero::new), entry.if_version.and_then(hash));
        let numbers = Numbers { token, tenure, if_version, delay: 0 };
        let until = entry.until.map(|(time, text)| Box::new((time, printable(text))));
        self.records.push_back(Pending { record, numbers, time, written, until });
        self.events += 1;
        Ok(())
    }

    /// Leaves out a message without a time among others with one, such as that of an exception in a stack trace.
    fn without_time(&mut self, line: u64, entry: &Entry<'_>) {
        self.notes.other_line(line);
        if matches!(entry.op, Op::Acquired | Op::Releasing | Op::Released) {
            let message = format!("this line is `{}`, but has no time, unlike the others", entry.op.name());
            let help = "give it a time, or leave out lines that contain some text with --skip TEXT";
            self.notes.doubt(ReadError::new(line, message, help));
        }
    }

    /// The owner's name, and the process that uses it. Without a name, the process is the owner.
    fn owner(&mut self, line: u64, entry: &Entry<'_>) -> Option<(HistoryOwnerId, u32)> {
        let (Names { owners, processes, .. }, origin) = (&mut self.names, &entry.origin);
        let is_exact =
            entry.sources[1] == Some("who") || self.options.given(Role::Who).is_some() && entry.who.is_some();
        let files = &self.options.file_names;
        let file = files.get(place(line).0).filter(|_| files.len() > 1 && !is_exact);
        let local =
            if entry.who.is_none() && origin.process.is_empty() { &origin.thread } else { &origin.process };
        let process = match file {
            Some(file) if local.is_empty() => file.as_str().into(),
            Some(file) => [file, "/", local].concat().into(),
            None => std::borrow::Cow::from(local),
        };
        let (who, process) = match &entry.who {
            Some(who) if process.is_empty() => (owners.number(who)?, 0),
            Some(who) => (owners.number(who)?, processes.number(&process)?),
            None => {
                let known = owners.len();
                let who = owners.number(if process.is_empty() { ANONYMOUS } else { &process })?;
                if owners.len() > known {
                    self.notes.add(
                        None,
                        "where a line names no owner, its file, process or thread is taken for one",
                    );
                }
                (who, 0)
            }
        };
        Some((HistoryOwnerId(who), process))
    }

    fn key(&mut self, line: u64, entry: &Entry<'_>) -> Option<ObjectId> {
        let Some(lock) = &entry.lock else {
            return if entry.traits.contains(Traits::INFORMAL) {
                Some(UNNAMED)
            } else {
                self.names.only_lock()
            };
        };
        let known = self.names.keys.len();
        let key = self.names.keys.number(lock)?;
        if self.names.keys.len() > known {
            self.spellings.add(line, lock, &mut self.notes);
        }
        Some(ObjectId(key))
    }
}

pub(super) fn presence(entry: &Entry<'_>) -> (bool, bool) {
    (entry.lock.is_some(), entry.time.is_some())
}

pub(super) fn mixed_locks(line: u64) -> ReadError {
    let help =
        "name the lock in each event; --field lock=NAME names its field, and --field lock=none ignores it";
    ReadError::new(line, "some events name their lock, and others do not", help)
}

/// Fails if a spreadsheet has rounded the time of a row, because then the order of the rows cannot be checked.
fn check_precision(line: u64, entry: &Entry<'_>, fields: &[Field<'_>]) -> Result<(), ReadError> {
    let Some(field) = fields.iter().find(|field| entry.sources[0] == Some(&field.name)) else {
        return Ok(());
    };
    let lacks_seconds = matches!(entry.time, Some(RawTime::Calendar(time)) if !time.has_seconds && !field.value.contains('T'));
    if lacks_seconds || number::is_rounded(&field.value) {
        let message = format!("its time `{}` is rounded, as spreadsheets do it", shortened(&field.value));
        return Err(ReadError::new(line, message, "export the times with all digits, or add --order lines"));
    }
    Ok(())
}

/// Tells the user which fields were taken for ours. `first` has the fields of the first event.
fn note_sources(noted: &mut [String; 5], entry: &Entry<'_>, first: Option<&[Field<'_>]>, notes: &mut Notes) {
    for ((source, noted), ours) in entry.sources.iter().zip(noted).zip(Role::NAMES) {
        match *source {
            Some(name) if name == ours || name == noted => {}
            Some("") | None => {}
            Some(name) => {
                name.clone_into(noted);
                notes.add(None, format!("`{}` is read as `{ours}`", shortened(name)));
            }
        }
    }
    if let Some(name) = entry.failure {
        notes.add(None, format!("`{}` says that a call failed", shortened(name)));
    }
    let Some(fields) = first else { return };
    match entry.sources[0] {
        Some("") if entry.time.is_some() => {
            notes.add(None, "the time stamp before each event is read as `t`")
        }
        _ if entry.time.is_none() => {
            notes.add(None, "events have no time, so the order of the lines cannot be checked")
        }
        _ => {}
    }
    let is_unused = |name: &&str| Role::named(name).is_none() && !entry.sources.contains(&Some(name));
    let unused: Vec<&str> = fields.iter().map(|field| &*field.name).filter(is_unused).collect();
    if entry.lock.is_none() && !unused.is_empty() {
        let unused = shortened(&unused.join(", "));
        notes.add(
            None,
            format!("all events are about one lock, unless --field lock=NAME names one of: {unused}"),
        );
    }
}

/// Fails if an event has no time, but a field that looks like one contradicts the order of the lines.
fn check_other_time(
    line: u64,
    fields: &[Field<'_>],
    options: &ReadOptions,
    last: &mut Option<(String, i64)>,
) -> Result<(), ReadError> {
    let mut unused = fields.iter().filter(|field| Role::of(&field.name, options).is_none());
    let Some((name, time)) = unused.find_map(|field| Some((&field.name, RawTime::date(&field.value)?)))
    else {
        return Ok(());
    };
    let Ok(at) = Clock::new(options).read(line, time, &mut Notes::default()) else { return Ok(()) };
    if last.replace((name.to_string(), at)).is_some_and(|(last_name, last)| last_name == *name && at < last) {
        let message =
            format!("`{}` looks like a time, and is earlier than in the line before", shortened(name));
        return Err(ReadError::new(
            line,
            message,
            "if it is the time, add --field t=NAME; if not, add --order lines",
        ));
    }
    Ok(())
}

/// The names in a line that may tell machines apart. A process number does not.
fn host(entry: &Entry<'_>, fields: &[Field<'_>]) -> String {
    // The user may have named the host's field as the owner, which hides its usual role.
    let usual = ReadOptions::default();
    let is_process =
        |field: &&Field<'_>| Role::of(&field.name, &usual).is_some_and(|(role, _)| role == Role::Process);
    let in_fields =
        fields.iter().filter(is_process).filter(|field| !is_pid(&field.name)).map(|field| &*field.value);
    let is_name = |part: &&str| part.trim_start_matches("pid ").parse::<u64>().is_err();
    let names = BTreeSet::from_iter(in_fields.chain(entry.origin.process.split('/').filter(is_name)));
    Vec::from_iter(names).concat()
}

fn is_pid(field: &str) -> bool {
    let name = field.to_ascii_lowercase();
    name.ends_with("pid") || name.contains("process")
}

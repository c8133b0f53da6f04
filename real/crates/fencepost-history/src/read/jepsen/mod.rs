//! Turns records of the Jepsen family into events.
//!
//! **Rules.** A process has one call in flight. `:ok` means that the call happened, with the value
//! of its completion; `:fail` means that it did not. `:info` means that it may happen at any time
//! or never, with the value of its invocation. A record whose process is not a number belongs to
//! the nemesis, and an `:info` without an invocation is a note. If the value of the first
//! invocation is a `[key value]` tuple, the file holds one history for each key.
//!
//! A call of a lock that ends with `:ok` and a result such as `false` has failed. [`locks`] finds the names of locks.
//!
//! **Owners.** If a successful call names its client (`{:client "n1", :fence 3, :uid "..."}`), that
//! client is the owner. Other calls of the same process, or with the same uid, belong to it too.
//! Otherwise the process is the owner. A bare number as the value of an acquire is not a token:
//! some services put a delivery tag there.
//!
//! **Observations.** A Jepsen file has no place for what the service and the resource saw. Our own
//! files record this under the processes `:service`, `:owner`, `:resource` and `:provider`, with a
//! `:client` in each value. Other tools skip them, as they skip a nemesis.
//!
//! Outcomes are taken at face value. If a harness logs a timed-out acquire as `:fail`, its client is assumed
//! not to have used the lock.

mod calls;
mod locks;
mod records;

use super::clock::{Clock, RawTime, Sample, no_time};
use super::form::Form;
use super::limits::{KEYS, OWNERS, WORDS};
use super::notes::{Notes, shortened, too_many};
use super::options::{EventOrder, ReadOptions};
use super::sorting::time_goes_back;
use super::{File, Format, LOOKAHEAD_EVENTS, OtherGuess, ReadError, bad_bytes, number};
use crate::{Action, Atom, CallValue, HistoryEvent, HistoryOwnerId, NameTable, ObjectId, Phase, Stamp};
use locks::LockNames;
use records::{Found, Records};
use std::collections::{BTreeMap, VecDeque};

/// The number of records that show the unit of time. More are read in advance only while they are small.
const SAMPLE_RECORDS: usize = 16;
/// The most bytes in the text of a small record.
const SMALL_RECORD: usize = 4096;

/// The names of pseudo-processes whose records are observations instead of client calls.
const OBSERVERS: [&str; 4] = ["service", "owner", "resource", "provider"];

pub(super) struct JepsenReader<'a> {
    records: Records<'a>,
    clock: Clock,
    /// The last time of each process; `None` unless the events are to be sorted.
    last_times: Option<BTreeMap<i64, i64>>,
    /// The first records, which were read in advance to infer the unit of time and the locks; `None` before that.
    ahead: Option<VecDeque<Found>>,
    /// The reason why no more records could be read in advance.
    error_ahead: Option<ReadError>,
    locks: LockNames,
    /// The lock that each process has acquired last, if calls name their locks.
    last_locks: BTreeMap<i64, ObjectId>,
    /// The lock of each result that an acquire has returned, until it is released.
    granted: BTreeMap<String, ObjectId>,
    pub owners: NameTable,
    pub keys: NameTable,
    words: NameTable,
    open: BTreeMap<i64, Open>,
    /// Maps each Jepsen process number to the client that it acts for, once a record has named that client.
    clients: BTreeMap<i64, HistoryOwnerId>,
    uids: BTreeMap<String, HistoryOwnerId>,
    /// Whether the file holds one history per key, so that values are `[key value]` tuples. `None` until the
    /// first invocation has been read.
    keyed: Option<bool>,
    events: u64,
    pub not_calls: u64,
    pub notes: Notes,
}

struct Open {
    stamp: Stamp,
    action: Action,
    /// Whether its own value looks like a refusal, so that its `:ok` may only repeat it.
    quotes_refusal: bool,
    key: ObjectId,
    who: HistoryOwnerId,
    value: CallValue,
}

impl<'a> JepsenReader<'a> {
    pub fn new(files: Vec<File<'a>>, format: Format, options: &ReadOptions) -> JepsenReader<'a> {
        JepsenReader {
            records: Records::new(files, format, options),
            clock: Clock::new(options),
            last_times: (options.sort && options.order != Some(EventOrder::Times)).then(BTreeMap::new),
            ahead: None,
            error_ahead: None,
            locks: LockNames::default(),
            last_locks: BTreeMap::new(),
            granted: BTreeMap::new(),
            owners: NameTable::new(OWNERS),
            keys: NameTable::new(KEYS),
            words: NameTable::new(WORDS),
            open: BTreeMap::new(),
            clients: BTreeMap::new(),
            uids: BTreeMap::new(),
            keyed: None,
            events: 0,
            not_calls: 0,
            notes: Notes::default(),
        }
    }

    pub fn next_event(&mut self) -> Result<Option<HistoryEvent>, ReadError> {
        while let Some((line, record, stamp)) = self.next_record()? {
            let time = time(line, &record, stamp)?;
            let at = time.map(|time| self.clock.read(line, time, &mut self.notes)).transpose()?;
            match self.event(line, at, &record)? {
                Some(event) => {
                    self.events += 1;
                    return Ok(Some(event));
                }
                None => self.not_calls += 1,
            }
        }
        Ok(None)
    }

    /// The other way to read a history that is broken.
    pub fn milder_guess(&self) -> Option<OtherGuess> {
        self.locks.milder()
    }

    fn next_record(&mut self) -> Result<Option<Found>, ReadError> {
        if self.ahead.is_none() {
            self.read_ahead()?;
        }
        match self.ahead.as_mut().and_then(VecDeque::pop_front) {
            Some(record) => Ok(Some(record)),
            None => self.error_ahead.take().map_or_else(|| self.records.next(&mut self.notes), Err),
        }
    }

    fn read_ahead(&mut self) -> Result<(), ReadError> {
        let records = std::iter::from_fn(|| self.records.next(&mut self.notes).transpose());
        let ahead = self.ahead.insert(records.take(SAMPLE_RECORDS).collect::<Result<_, _>>()?);
        self.clock.calibrate(&sample(ahead), &mut self.notes);
        while ahead.len() < LOOKAHEAD_EVENTS
            && ahead.back().is_some_and(|it| to_text(&it.1).len() <= SMALL_RECORD)
        {
            match self.records.next(&mut self.notes) {
                Ok(Some(record)) => ahead.push_back(record),
                end => {
                    self.error_ahead = end.err();
                    break;
                }
            }
        }
        self.locks = LockNames::learn(ahead, &self.records.options);
        if let Some(source) = &self.locks.source {
            let source = shortened(source);
            self.notes.add(
                None,
                format!("the `{source}` of a call is read as its lock (--field lock=none ignores it)"),
            );
        }
        Ok(())
    }

    /// Converts a Jepsen record to an event. Returns `None` for records that belong to no call, such as those
    /// of the nemesis (Jepsen's fault injector).
    fn event(
        &mut self,
        line: u64,
        at: Option<i64>,
        record: &Form,
    ) -> Result<Option<HistoryEvent>, ReadError> {
        let stamp = Stamp { n: self.events, line, at };
        let process = match record.get("process") {
            _ if calls::is_skipped(record, &self.records.options) => return Ok(None),
            Some(Form::Int(process)) => *process,
            Some(Form::Word(reporter) | Form::Text(reporter)) if OBSERVERS.contains(&reporter.as_str()) => {
                return self.observation(stamp, reporter, record);
            }
            Some(Form::Word(name)) if name == "nemesis" => return Ok(None),
            Some(Form::Word(_)) | None if !is_call(record, &self.records.options) => return Ok(None),
            None => return Err(refuse(line, "it looks like an event, but has no `process`")),
            Some(Form::Text(name)) if name == "nemesis" => return Ok(None),
            Some(_) => return Err(refuse(line, "`process` is neither a number nor `nemesis`")),
        };
        if let (Some(times), Some(at)) = (&mut self.last_times, at)
            && times.insert(process, at).is_some_and(|last| last > at)
        {
            return Err(time_goes_back(line));
        }
        let kind = record.get("type").and_then(Form::name).unwrap_or_default();
        let event = match kind {
            "invoke" => self.invoked(stamp, process, record),
            "ok" => self.completed(stamp, process, record, Phase::Ok),
            "fail" => self.completed(stamp, process, record, Phase::Fail),
            "info" if self.open.contains_key(&process) => self.completed(stamp, process, record, Phase::Info),
            "info" => return Ok(None),
            _ => Err(refuse(line, format!("there is no type `{}`", shortened(kind)))),
        };
        event.map(Some)
    }

    /// Reads an observation by the service, an owner, the resource or the provider; `None` if the record is
    /// not one.
    fn observation(
        &mut self,
        stamp: Stamp,
        process: &str,
        record: &Form,
    ) -> Result<Option<HistoryEvent>, ReadError> {
        let value = record.get("value").unwrap_or(&Form::Nil);
        let keyed = self.keyed == Some(true) && matches!(value, Form::List(_));
        let (key, value) = match self.locks.of(record).filter(|_| !keyed && client(value).is_some()) {
            Some(name) => (self.lock(stamp.line, &name)?, value),
            None => self.key(stamp.line, keyed, value)?,
        };
        let Some(client) = client(value) else { return Ok(None) };
        let is = |key: &str, word: &str| value.get(key).and_then(Form::name) == Some(word);
        let action = match (process, calls::name(record)) {
            ("service", "granted") if is("mode", "shared") => Action::GrantedShared,
            ("service", "granted") => Action::Granted,
            ("service", "ended") => Action::Ended,
            ("owner", "lost") => Action::Lost,
            ("resource", "read") => Action::GuardedRead,
            ("resource", "write") => Action::GuardedWrite,
            ("provider", "charge") => Action::Charge,
            _ => return Ok(None),
        };
        let phase = if is("accepted", "false") { Phase::Fail } else { Phase::Ok };
        let (who, token, tenure) = (self.name(stamp.line, &client)?, fence(value), tenure(value));
        let version = value.get("if-version").filter(|it| **it != Form::Nil && action != Action::GuardedRead);
        let version = version.map(|it| self.atom(stamp.line, it)).transpose()?;
        let (invoked, value) = (None, version.map_or(CallValue::None, CallValue::One));
        Ok(Some(HistoryEvent { stamp, invoked, key, who, action, phase, token, tenure, value }))
    }

    fn invoked(&mut self, stamp: Stamp, process: i64, record: &Form) -> Result<HistoryEvent, ReadError> {
        if self.open.contains_key(&process) {
            return Err(refuse(stamp.line, format!("process {process} has a call in flight already")));
        }
        let Some(action) = calls::action(record, &self.records.options) else {
            bad_bytes::check(stamp.line, calls::name(record))?;
            let call = shortened(calls::name(record));
            let message = format!("`{call}` is not a call of a lock, a register or a set");
            let help = "say what it is with --op OP=WORD, where OP is acquired, extended, released or skip";
            return Err(ReadError::new(stamp.line, message, help));
        };
        let value = record.get("value").unwrap_or(&Form::Nil);
        let keyed = *self.keyed.get_or_insert_with(|| is_tuple(action, value));
        let (key, value) = match self.locks.source.is_some() && !keyed {
            true => (self.called_lock(stamp.line, process, action, record)?, value),
            false => self.key(stamp.line, keyed, value)?,
        };
        let who = self.owner(stamp.line, process, value)?;
        let quotes_refusal = calls::is_refusal(action, value, self.locks.returns_tokens);
        let value = self.value(stamp.line, action, value)?;
        self.open.insert(process, Open { stamp, action, quotes_refusal, key, who, value: value.clone() });
        let (phase, invoked, token, tenure) = (Phase::Invoke, None, None, None);
        Ok(HistoryEvent { stamp, invoked, key, who, action, phase, token, tenure, value })
    }

    fn completed(
        &mut self,
        stamp: Stamp,
        process: i64,
        record: &Form,
        phase: Phase,
    ) -> Result<HistoryEvent, ReadError> {
        let Some(Open { stamp: invoked, action, quotes_refusal, key, mut who, mut value }) =
            self.open.remove(&process)
        else {
            return Err(refuse(stamp.line, format!("process {process} has no call in flight")));
        };
        let (mut token, mut holding) = (None, None);
        let found = record.get("value").unwrap_or(&Form::Nil);
        let result = match found {
            Form::List(pair) if self.keyed == Some(true) => pair.last().unwrap_or(found),
            found => found,
        };
        let may_refuse = phase == Phase::Ok
            && calls::is_of_lock(action)
            && (!quotes_refusal || calls::name(record).starts_with("try"));
        let is_refused = may_refuse && calls::is_refusal(action, result, self.locks.returns_tokens);
        let phase = if is_refused { Phase::Fail } else { phase };
        if phase == Phase::Ok {
            let (completed_key, found) = match (self.keyed, found) {
                (Some(true), Form::Nil) => (key, found),
                (Some(true), found) => self.key(stamp.line, true, found)?,
                (_, found) => (key, found),
            };
            if completed_key != key {
                return Err(refuse(stamp.line, "it completes a call of another key"));
            }
            if action.is_acquire() && self.locks.source.is_some() {
                self.last_locks.insert(process, key);
                let result = locks::bare(found).filter(|it| it != "true" && self.granted.len() < WORDS);
                self.granted.extend(result.map(|result| (result, key)));
            }
            who = self.named(stamp.line, process, found)?.unwrap_or(who);
            (token, holding) = (fence(found), tenure(found));
            value = self.value(stamp.line, action, found)?;
        }
        if phase == Phase::Info {
            // Forget the process, because Jepsen never reuses its number after an `:info`.
            self.clients.remove(&process);
            self.last_locks.remove(&process);
        }
        let (invoked, tenure) = (Some(invoked), holding);
        Ok(HistoryEvent { stamp, invoked, key, who, action, phase, token, tenure, value })
    }

    fn key<'v>(
        &mut self,
        line: u64,
        keyed: bool,
        value: &'v Form,
    ) -> Result<(ObjectId, &'v Form), ReadError> {
        let (name, value) = match value {
            value if !keyed => ("lock".to_owned(), value),
            Form::List(pair) if pair.len() == 2 => (to_text(&pair[0]), &pair[1]),
            _ => {
                return Err(refuse(line, "here a tuple of key and value was expected, as in the first call"));
            }
        };
        Ok((self.lock(line, &name)?, value))
    }

    fn lock(&mut self, line: u64, name: &str) -> Result<ObjectId, ReadError> {
        bad_bytes::check(line, name)?;
        self.keys.number(name).map(ObjectId).ok_or_else(|| too_many(line, "keys", KEYS))
    }

    /// The lock of an invocation, if calls name their locks. Any call but an acquire may give the result of its acquire
    /// instead, or nothing.
    fn called_lock(
        &mut self,
        line: u64,
        process: i64,
        action: Action,
        record: &Form,
    ) -> Result<ObjectId, ReadError> {
        let name = self.locks.of(record).filter(|_| calls::is_of_lock(action));
        if let Some(name) = name.as_ref().filter(|name| action.is_acquire() || self.keys.contains(name)) {
            return self.lock(line, name);
        }
        if action.is_acquire() {
            let help = "name the lock in each acquire; --field lock=none ignores the names";
            return Err(ReadError::new(line, "some calls name their lock, and this one does not", help));
        }
        let by_result = record.get("value").and_then(locks::bare).and_then(|result| match action {
            Action::Release => self.granted.remove(&result),
            _ => self.granted.get(&result).copied(),
        });
        match by_result.or(self.last_locks.get(&process).copied().filter(|_| name.is_none())) {
            Some(key) => Ok(key),
            None => self.lock(line, name.as_deref().unwrap_or("lock")),
        }
    }

    fn owner(&mut self, line: u64, process: i64, value: &Form) -> Result<HistoryOwnerId, ReadError> {
        if let Some(named) = self.named(line, process, value)? {
            return Ok(named);
        }
        bad_bytes::check(line, uid(value).unwrap_or_default())?;
        let by_uid = uid(value).and_then(|uid| self.uids.get(uid));
        if let Some(known) = self.clients.get(&process).or(by_uid) {
            return Ok(*known);
        }
        self.name(line, &process.to_string())
    }

    /// Extracts the client name from a record's value, and remembers it for later records with the same
    /// process or uid.
    fn named(&mut self, line: u64, process: i64, value: &Form) -> Result<Option<HistoryOwnerId>, ReadError> {
        let Some(client) = client(value) else { return Ok(None) };
        let who = self.name(line, &client)?;
        self.clients.insert(process, who);
        if let Some(uid) = uid(value)
            && self.uids.len() < WORDS
        {
            self.uids.insert(uid.to_owned(), who);
        }
        Ok(Some(who))
    }

    fn name(&mut self, line: u64, name: &str) -> Result<HistoryOwnerId, ReadError> {
        bad_bytes::check(line, name)?;
        self.owners.number(name).map(HistoryOwnerId).ok_or_else(|| too_many(line, "owners", OWNERS))
    }

    fn value(&mut self, line: u64, action: Action, value: &Form) -> Result<CallValue, ReadError> {
        Ok(match (action, value) {
            (Action::Cas, Form::List(pair)) if pair.len() == 2 => {
                CallValue::Pair(self.atom(line, &pair[0])?, self.atom(line, &pair[1])?)
            }
            (Action::Cas, _) => return Err(refuse(line, "a cas needs two values, expected and new")),
            (Action::Read, Form::List(items)) => {
                let items: Result<Vec<Atom>, ReadError> =
                    items.iter().map(|item| self.atom(line, item)).collect();
                CallValue::Many(items?.into())
            }
            (Action::Read | Action::Write | Action::Add, value) => CallValue::One(self.atom(line, value)?),
            _ => CallValue::None,
        })
    }

    fn atom(&mut self, line: u64, value: &Form) -> Result<Atom, ReadError> {
        match value {
            Form::Nil => Ok(Atom::Nil),
            Form::Int(number) => Ok(Atom::Int(*number)),
            other => {
                let text = to_text(other);
                bad_bytes::check(line, &text)?;
                let word = self.words.number(&text);
                word.map(Atom::Word).ok_or_else(|| too_many(line, "values", WORDS))
            }
        }
    }
}

/// The time of a record, or else the time stamp before it.
fn time(line: u64, record: &Form, stamp: Option<RawTime>) -> Result<Option<RawTime>, ReadError> {
    match record.get("time") {
        None | Some(Form::Nil) => Ok(stamp),
        Some(Form::Int(at)) => Ok(Some(RawTime::Number(i128::from(*at) * number::SCALE, None))),
        Some(other) => {
            let text = to_text(other);
            RawTime::parse(&text, None).map(Some).ok_or_else(|| no_time(line, &text))
        }
    }
}

fn sample(records: &VecDeque<Found>) -> Sample {
    let (mut sample, mut starts) = (Sample::default(), BTreeMap::new());
    for (line, record, stamp) in records {
        let Ok(Some(RawTime::Number(number, None))) = time(*line, record, *stamp) else { continue };
        sample.line = *line;
        sample.numbers.push(number);
        let start = starts.insert(record.get("process").map(to_text), number);
        let is_end = record.get("type").and_then(Form::name) != Some("invoke");
        sample.calls.extend(start.filter(|_| is_end).map(|start| number - start));
    }
    // Jepsen counts nanoseconds from the start of a test, so it begins far below a date in milliseconds.
    sample.declares_nanoseconds = sample.numbers.first() < Some(&(1_000_000_000_000 * number::SCALE));
    sample
}

fn refuse(line: u64, message: impl Into<String>) -> ReadError {
    ReadError::new(line, message, "an event has :process, :type (invoke, ok, fail, info), :f and :value")
}

/// Whether a record is a call that a model knows, or an event in our own format.
fn is_call(record: &Form, options: &ReadOptions) -> bool {
    let name = |key| record.get(key).and_then(Form::name);
    calls::action(record, options).is_some() && matches!(name("type"), Some("invoke" | "ok"))
        || name("op").is_some() && record.get("who").is_some()
}

fn client(value: &Form) -> Option<String> {
    value
        .get("client")
        .filter(|client| matches!(client, Form::Int(_) | Form::Word(_) | Form::Text(_)))
        .map(to_text)
}

/// Whether a call's value is a `[key value]` tuple, as opposed to the `[old new]` pair of a compare-and-set.
/// Applied to a file's first invocation, to detect files with one history per key.
fn is_tuple(action: Action, value: &Form) -> bool {
    let Form::List(pair) = value else { return false };
    pair.len() == 2 && (action != Action::Cas || matches!(pair[1], Form::List(_)))
}

fn uid(value: &Form) -> Option<&str> {
    value.get("uid").unwrap_or(value).name()
}

/// Extracts the fencing token. 0 becomes `None`, because Hazelcast uses it for "no token".
fn fence(value: &Form) -> Option<u64> {
    match value.get("fence").or(value.get("token"))? {
        Form::Int(fence) => u64::try_from(*fence).ok().filter(|fence| *fence > 0),
        _ => None,
    }
}

fn tenure(value: &Form) -> Option<u64> {
    match value.get("tenure")? {
        Form::Int(tenure) => u64::try_from(*tenure).ok(),
        _ => None,
    }
}

fn to_text(value: &Form) -> String {
    match value {
        Form::Nil => "nil".to_owned(),
        Form::Int(number) => number.to_string(),
        Form::Word(text) | Form::Text(text) => text.clone(),
        Form::List(items) => format!("[{}]", items.iter().map(to_text).collect::<Vec<_>>().join(" ")),
        Form::Map(pairs) => {
            let pairs = pairs.iter().map(|(key, value)| format!("{} {}", to_text(key), to_text(value)));
            format!("{{{}}}", pairs.collect::<Vec<_>>().join(" "))
        }
    }
}

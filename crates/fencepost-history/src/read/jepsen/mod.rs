//! Turns records of the Jepsen family into events.
//!
//! **Rules.** A process has one call in flight. `:ok` means that the call happened, with the value
//! of its completion; `:fail` means that it did not. `:info` means that it may happen at any time
//! or never, with the value of its invocation. A record whose process is not a number belongs to
//! the nemesis, and an `:info` without an invocation is a note. If the value of the first
//! invocation is a `[key value]` tuple, the file holds one history for each key.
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

mod records;

use super::clock::{Clock, RawTime, Sample, no_time};
use super::form::Form;
use super::limits::{KEYS, OWNERS, WORDS};
use super::notes::{Notes, shortened, too_many};
use super::options::{EventOrder, ReadOptions};
use super::sorting::time_goes_back;
use super::{File, Format, ReadError, number};
use crate::{Action, Atom, CallValue, HistoryEvent, HistoryOwnerId, NameTable, ObjectId, Phase, Stamp};
use records::{Found, Records};
use std::collections::{BTreeMap, VecDeque};

/// The number of records that show the unit of time. Few are kept, because one may be large.
const SAMPLE_RECORDS: usize = 16;

/// The names of pseudo-processes whose records are observations instead of client calls.
const OBSERVERS: [&str; 4] = ["service", "owner", "resource", "provider"];

pub(super) struct JepsenReader<'a> {
    records: Records<'a>,
    clock: Clock,
    /// The last time of each process; `None` unless the events are to be sorted.
    last_times: Option<BTreeMap<i64, i64>>,
    /// The first records, which were read in advance to infer the unit of time; `None` before that.
    ahead: Option<VecDeque<Found>>,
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
    /// Whether the call is a try-lock. If so, the value of its `:ok` says whether the lock was acquired.
    is_try: bool,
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

    fn next_record(&mut self) -> Result<Option<Found>, ReadError> {
        if self.ahead.is_none() {
            let records = std::iter::from_fn(|| self.records.next(&mut self.notes).transpose());
            let ahead = self.ahead.insert(records.take(SAMPLE_RECORDS).collect::<Result<_, _>>()?);
            self.clock.calibrate(&sample(ahead), &mut self.notes);
        }
        match self.ahead.as_mut().and_then(VecDeque::pop_front) {
            Some(record) => Ok(Some(record)),
            None => self.records.next(&mut self.notes),
        }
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
            Some(Form::Int(process)) => *process,
            Some(Form::Word(reporter) | Form::Text(reporter)) if OBSERVERS.contains(&reporter.as_str()) => {
                return self.observation(stamp, reporter, record);
            }
            Some(Form::Word(name)) if name == "nemesis" => return Ok(None),
            Some(Form::Word(_)) | None if !is_call(record) => return Ok(None),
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
        let word = record.get("f").and_then(Form::name).unwrap_or_default();
        let value = record.get("value").unwrap_or(&Form::Nil);
        let keyed = self.keyed == Some(true) && matches!(value, Form::List(_));
        let (key, value) = self.key(stamp.line, keyed, value)?;
        let Some(client) = client(value) else { return Ok(None) };
        let is = |key: &str, word: &str| value.get(key).and_then(Form::name) == Some(word);
        let action = match (process, word) {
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
        let (invoked, value) = (None, CallValue::None);
        Ok(Some(HistoryEvent { stamp, invoked, key, who, action, phase, token, tenure, value }))
    }

    fn invoked(&mut self, stamp: Stamp, process: i64, record: &Form) -> Result<HistoryEvent, ReadError> {
        if self.open.contains_key(&process) {
            return Err(refuse(stamp.line, format!("process {process} has a call in flight already")));
        }
        let call = record.get("f").and_then(Form::name).unwrap_or_default();
        let Some(action) = action(call) else {
            let message = format!("`{}` is not a call of a lock, a register or a set", shortened(call));
            return Err(refuse(stamp.line, message));
        };
        let value = record.get("value").unwrap_or(&Form::Nil);
        let keyed = *self.keyed.get_or_insert_with(|| is_tuple(action, value));
        let (key, value) = self.key(stamp.line, keyed, value)?;
        let who = self.owner(stamp.line, process, value)?;
        let value = self.value(stamp.line, action, value)?;
        let is_try = call.to_ascii_lowercase().starts_with("try");
        self.open.insert(process, Open { stamp, action, is_try, key, who, value: value.clone() });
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
        let Some(Open { stamp: invoked, action, is_try, key, mut who, mut value }) =
            self.open.remove(&process)
        else {
            return Err(refuse(stamp.line, format!("process {process} has no call in flight")));
        };
        let (mut token, mut holding) = (None, None);
        let found = record.get("value").unwrap_or(&Form::Nil);
        let phase = if phase == Phase::Ok && is_try && is_false(found) { Phase::Fail } else { phase };
        if phase == Phase::Ok {
            let (completed_key, found) = match (self.keyed, found) {
                (Some(true), Form::Nil) => (key, found),
                (keyed, found) => self.key(stamp.line, keyed == Some(true), found)?,
            };
            if completed_key != key {
                return Err(refuse(stamp.line, "it completes a call of another key"));
            }
            who = self.named(stamp.line, process, found)?.unwrap_or(who);
            (token, holding) = (fence(found), tenure(found));
            value = self.value(stamp.line, action, found)?;
        }
        if phase == Phase::Info {
            // Forget the process, because Jepsen never reuses its number after an `:info`.
            self.clients.remove(&process);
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
        let key = self.keys.number(&name).ok_or_else(|| too_many(line, "keys", KEYS))?;
        Ok((ObjectId(key), value))
    }

    fn owner(&mut self, line: u64, process: i64, value: &Form) -> Result<HistoryOwnerId, ReadError> {
        if let Some(named) = self.named(line, process, value)? {
            return Ok(named);
        }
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
                let word = self.words.number(&to_text(other));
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
fn is_call(record: &Form) -> bool {
    let name = |key| record.get(key).and_then(Form::name);
    name("f").and_then(action).is_some() && matches!(name("type"), Some("invoke" | "ok"))
        || name("op").is_some() && record.get("who").is_some()
}

fn client(value: &Form) -> Option<String> {
    value
        .get("client")
        .filter(|client| matches!(client, Form::Int(_) | Form::Word(_) | Form::Text(_)))
        .map(to_text)
}

/// The action of a call, whether it is spelled `try-acquire`, `try_acquire` or `tryAcquire`.
fn action(call: &str) -> Option<Action> {
    let letters: String =
        call.chars().filter(char::is_ascii_alphanumeric).map(|it| it.to_ascii_lowercase()).collect();
    Some(match letters.as_str() {
        "acquire" | "lock" | "tryacquire" | "trylock" => Action::Acquire,
        "acquireshared" | "acquireread" | "readlock" | "tryacquireshared" | "tryreadlock" => {
            Action::AcquireShared
        }
        "release" | "unlock" => Action::Release,
        "extend" | "renew" => Action::Extend,
        "read" => Action::Read,
        "write" => Action::Write,
        "cas" => Action::Cas,
        "add" => Action::Add,
        _ => return None,
    })
}

/// Whether a try-lock returned `false`, either bare or in a `[key value]` tuple.
fn is_false(value: &Form) -> bool {
    match value {
        Form::List(items) => items.last().is_some_and(is_false),
        value => value.name() == Some("false"),
    }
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

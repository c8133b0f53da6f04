//! Reads histories in our own JSON Lines, and in the formats of the Jepsen family.
//!
//! | format | looks like |
//! | --- | --- |
//! | [`Format::Lines`] | `{"t": 1, "who": "pod-3", "lock": "orders", "op": "acquired", "token": 33}` |
//! | [`Format::Edn`] | `{:process 0, :type :invoke, :f :acquire, :value nil}`, in a vector, a list, or bare |
//! | [`Format::Json`] | `{"process": 0, "type": "invoke", "f": "acquire", "value": null}`, in an array, or bare |
//! | [`Format::Log`] | `INFO jepsen.util - 0 :invoke :acquire nil` |
//!
//! A reader keeps one record at a time, the open calls, and the names that it has met. If it cannot
//! read a record, it fails and names the line. No file can make it panic, or keep more than
//! [`limits`] allow.

mod form;
mod jepsen;
mod json_lines;
mod lexer;
pub mod limits;
mod lines;
mod log;

use super::{Action, HistoryEvent, Model, NameTable};
use form::Forms;
use jepsen::{JepsenReader, Records};
use json_lines::JsonLinesReader;
use lexer::{Lexer, Syntax};
use lines::Lines;
use std::collections::VecDeque;
use std::fmt;
use std::io::{BufReader, Cursor, Read};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Lines,
    /// Extensible data notation (EDN), as Jepsen stores it.
    Edn,
    Json,
    Log,
}

/// The error for a history that cannot be read, with advice on how to fix it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReadError {
    /// Line in the file, from 1.
    pub line: u64,
    /// The problem, as a fragment that begins in lower case.
    pub message: String,
    pub help: String,
}

impl ReadError {
    pub(super) fn new(line: u64, message: impl Into<String>, help: impl Into<String>) -> ReadError {
        ReadError { line, message: message.into(), help: help.into() }
    }
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.message)
    }
}

impl std::error::Error for ReadError {}

/// Requirements for the times in a history.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TimeRequirements {
    /// Whether each event needs a time.
    pub needed: bool,
    /// The most that a timestamp may be behind that of an earlier line, in nanoseconds; `None` disables the
    /// check.
    pub max_disorder: Option<i64>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Skipped {
    /// The number of records from Jepsen's fault injector, and of notes that belong to no call.
    pub not_calls: u64,
    /// The number of log lines that do not describe an operation.
    pub other_lines: u64,
}

/// The input of a reader. It is boxed instead of generic, so that the parsers are compiled only once, at this
/// crate's optimisation level.
type Source<'a> = BufReader<Box<dyn Read + 'a>>;

enum FormatReader<'a> {
    Own(Box<JsonLinesReader<Source<'a>>>),
    Jepsen(Box<JepsenReader<Source<'a>>>),
}

pub struct Reader<'a> {
    format: Format,
    inner: FormatReader<'a>,
    clocks: TimeRequirements,
    newest: Option<i64>,
    /// Events that were read in advance to guess the model.
    ahead: VecDeque<HistoryEvent>,
}

/// Number of bytes that are looked at to detect the format.
const PEEK_BYTES: u64 = 4096;
/// Number of events that are looked at to guess the model.
const LOOKAHEAD_EVENTS: usize = 1024;

impl<'a> Reader<'a> {
    /// Starts reading a history. If `format` is `None`, it is detected from the first bytes, which may fail.
    pub fn open(mut source: impl Read + 'a, format: Option<Format>) -> Result<Reader<'a>, ReadError> {
        let mut head = Vec::new();
        let peeked = source.by_ref().take(PEEK_BYTES).read_to_end(&mut head);
        peeked.map_err(|error| unreadable(1, &error))?;
        let format = match format {
            Some(format) => format,
            None => detect_format(&head)?,
        };
        let source: Source<'a> = BufReader::with_capacity(1 << 16, Box::new(Cursor::new(head).chain(source)));
        let jepsen = |records| FormatReader::Jepsen(Box::new(JepsenReader::new(records)));
        let inner = match format {
            Format::Lines => FormatReader::Own(Box::new(JsonLinesReader::new(Lines::new(source)))),
            Format::Edn => jepsen(Records::Forms(Forms::new(Lexer::new(source, Syntax::Edn)))),
            Format::Json => jepsen(Records::Forms(Forms::new(Lexer::new(source, Syntax::Json)))),
            Format::Log => jepsen(Records::Log(Lines::new(source))),
        };
        let clocks = TimeRequirements::default();
        Ok(Reader { format, inner, clocks, newest: None, ahead: VecDeque::new() })
    }

    pub fn require_times(&mut self, clocks: TimeRequirements) {
        self.clocks = clocks;
    }

    pub fn format(&self) -> Format {
        self.format
    }

    /// Whether all timestamps come from one clock, so that the lines are in their true order. Always true for
    /// Jepsen files; fencepost's JSON Lines must declare it in their header. Fails if the first record cannot
    /// be read.
    pub fn is_one_clock(&mut self) -> Result<bool, ReadError> {
        self.look_ahead(|_| Some(()))?;
        Ok(match &self.inner {
            FormatReader::Own(own) => own.is_one_clock,
            FormatReader::Jepsen(_) => true,
        })
    }

    /// Returns the next event; `None` at the end. Fails if its record cannot be read, or if its timestamp is
    /// missing or out of order although [`Reader::require_times`] forbids that.
    pub fn next_event(&mut self) -> Result<Option<HistoryEvent>, ReadError> {
        let event = match self.ahead.pop_front() {
            Some(event) => Some(event),
            None => self.read()?,
        };
        if let Some(event) = &event {
            self.check_clock(event)?;
        }
        Ok(event)
    }

    fn read(&mut self) -> Result<Option<HistoryEvent>, ReadError> {
        match &mut self.inner {
            FormatReader::Own(own) => own.next_event(),
            FormatReader::Jepsen(jepsen) => jepsen.next_event(),
        }
    }

    fn check_clock(&mut self, event: &HistoryEvent) -> Result<(), ReadError> {
        let Some(at) = event.stamp.at else {
            if !self.clocks.needed {
                return Ok(());
            }
            let help =
                "leases and clock errors need a time in each line: `t` in nanoseconds (`:time` in EDN)";
            return Err(ReadError::new(event.stamp.line, "there is no time", help));
        };
        let newest = self.newest.map_or(at, |newest| newest.max(at));
        self.newest = Some(newest);
        match self.clocks.max_disorder {
            Some(disorder) if newest.saturating_sub(at) > disorder => {
                let message =
                    format!("its time is {} ns before that of an earlier line", newest.saturating_sub(at));
                Err(ReadError::new(event.stamp.line, message, "sort the lines by their times first"))
            }
            _ => Ok(()),
        }
    }

    /// Guesses the model (mutex, register and so on) from the first events; `None` if it is ambiguous. A lock
    /// in a Jepsen file fits several models, so it is only guessed if fencepost exported the file.
    pub fn guess_model(&mut self) -> Result<Option<Model>, ReadError> {
        let lock = |is_shared: bool| Some(if is_shared { Model::Rw } else { Model::Fenced });
        let is_shared = |event: &HistoryEvent| {
            matches!(event.action, Action::AcquireShared | Action::GrantedShared).then_some(())
        };
        if self.format == Format::Lines {
            return Ok(lock(self.look_ahead(is_shared)?.is_some()));
        }
        let value = self.look_ahead(|event| match event.action {
            Action::Write | Action::Cas => Some(Model::CasRegister),
            Action::Add => Some(Model::SetFull),
            Action::Granted | Action::GrantedShared => Some(Model::Fenced),
            _ => None,
        })?;
        match value {
            Some(Model::Fenced) => Ok(lock(self.look_ahead(is_shared)?.is_some())),
            other => Ok(other),
        }
    }

    fn look_ahead<T>(
        &mut self,
        mut inspect: impl FnMut(&HistoryEvent) -> Option<T>,
    ) -> Result<Option<T>, ReadError> {
        for place in 0..LOOKAHEAD_EVENTS {
            if place == self.ahead.len() {
                let Some(event) = self.read()? else { break };
                self.ahead.push_back(event);
            }
            if let Some(value) = inspect(&self.ahead[place]) {
                return Ok(Some(value));
            }
        }
        Ok(None)
    }

    pub fn owners(&self) -> &NameTable {
        match &self.inner {
            FormatReader::Own(own) => &own.owners,
            FormatReader::Jepsen(jepsen) => &jepsen.owners,
        }
    }

    /// The names of locks, registers or sets.
    pub fn keys(&self) -> &NameTable {
        match &self.inner {
            FormatReader::Own(own) => &own.keys,
            FormatReader::Jepsen(jepsen) => &jepsen.keys,
        }
    }

    pub fn skipped(&self) -> Skipped {
        match &self.inner {
            FormatReader::Own(_) => Skipped::default(),
            FormatReader::Jepsen(jepsen) => jepsen.skipped,
        }
    }
}

impl Format {
    pub const fn word(self) -> &'static str {
        match self {
            Format::Lines => "JSON Lines, version 1",
            Format::Edn => "Jepsen EDN",
            Format::Json => "Jepsen JSON",
            Format::Log => "Jepsen log lines",
        }
    }

    /// A note for reports that explains how failed and unknown outcomes are interpreted in this file format.
    pub const fn outcome_note(self) -> &'static str {
        match self {
            Format::Lines => {
                "`refused` did not happen; `unknown`, and calls that never ended, may happen at any time or never"
            }
            _ => ":fail did not happen; :info, and calls that never ended, may happen at any time or never",
        }
    }
}

fn detect_format(head: &[u8]) -> Result<Format, ReadError> {
    let mut rest = head;
    let mut is_list = false;
    loop {
        rest = rest.trim_ascii_start();
        match rest.first() {
            Some(b',') => rest = &rest[1..],
            Some(b';') => {
                let end = rest.iter().position(|byte| *byte == b'\n').unwrap_or(rest.len());
                rest = &rest[end..];
            }
            Some(b'(' | b'#' | b']') => return Ok(Format::Edn),
            Some(b'[') if !is_list => {
                is_list = true;
                rest = &rest[1..];
            }
            Some(b'{') => break,
            None if head.len() as u64 == PEEK_BYTES => {
                let message = format!("its first {PEEK_BYTES} bytes are white space and comments");
                return Err(ReadError::new(1, message, "begin with an event, or with the header"));
            }
            None => {
                let help = "give a history with at least one event";
                return Err(ReadError::new(1, "there is nothing in it", help));
            }
            Some(_) => return Ok(Format::Log),
        }
    }
    let inside = rest[1..].trim_ascii_start();
    if inside.first() == Some(&b':') {
        return Ok(Format::Edn);
    }
    let record = &rest[..rest.iter().position(|byte| *byte == b'}').unwrap_or(rest.len())];
    let has = |key: &[u8]| record.windows(key.len()).any(|window| window == key);
    if is_list && !has(b"\"process\"") && has(b"\"who\"") {
        let help = "write one event in each line: `jq -c '.[]' FILE` does";
        return Err(ReadError::new(1, "its events are in an array", help));
    }
    Ok(if is_list || has(b"\"process\"") { Format::Json } else { Format::Lines })
}

fn unreadable(line: u64, error: &std::io::Error) -> ReadError {
    ReadError::new(line, format!("cannot be read: {error}"), "look whether the file is whole")
}

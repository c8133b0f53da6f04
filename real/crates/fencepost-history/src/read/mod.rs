//! Reads histories that programs log themselves, and those in the formats of the Jepsen family.
//!
//! | format | looks like |
//! | --- | --- |
//! | [`Format::Lines`] | `{"t": 1, "who": "pod-3", "lock": "orders", "op": "acquired", "token": 33}`, the same fields in logfmt or CSV, or sentences |
//! | [`Format::Edn`] | `{:process 0, :type :invoke, :f :acquire, :value nil}`, in a vector, a list, or bare |
//! | [`Format::Json`] | `{"process": 0, "type": "invoke", "f": "acquire", "value": null}`, in an array, or bare |
//! | [`Format::Log`] | `INFO jepsen.util - 0 :invoke :acquire nil` |
//!
//! A reader keeps one record at a time, the open calls, and the names that it has met, unless it is asked to
//! sort. If it cannot read a record, it fails and names the line. No file can make it panic, or keep more
//! than [`limits`] allow. [`Reader::notes`] says what it inferred and left out.

mod bad_bytes;
mod calendar;
mod clock;
mod detect;
mod document;
mod form;
mod jepsen;
mod lexer;
pub mod limits;
mod lines;
mod log;
mod notes;
mod number;
mod options;
mod own;
mod sorting;

pub use notes::{ReadNote, printable};
pub use options::{DateOrder, EventOrder, FieldName, OpName, ReadOptions, TimeUnit, UtcOffset};
pub use own::{LinePattern, OtherGuess};

use super::{Action, HistoryEvent, Model, NameTable, Report};
use jepsen::JepsenReader;
use notes::Notes;
use own::OwnReader;
use std::cell::Cell;
use std::collections::VecDeque;
use std::fmt;
use std::io::{BufReader, Read};
use std::rc::Rc;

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
    /// Line in the file, from 1. For several files, see [`place`].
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

/// The time of an event as its line has it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct WrittenTime {
    pub line: u64,
    pub at: i64,
    /// The text, in which control characters are escaped.
    pub text: String,
    /// The host or pod whose clock gave this time; empty if the line names none.
    pub host: String,
}

/// The input of a reader. It is boxed instead of generic, so that the parsers are compiled only once, at this
/// crate's optimisation level.
type Source<'a> = BufReader<Box<dyn Read + 'a>>;

struct File<'a> {
    source: Source<'a>,
    first_line: u64,
    /// Whether it is a JSON array, or has objects that are spread over several lines.
    is_document: bool,
    is_empty: bool,
}

enum FormatReader<'a> {
    Own(Box<OwnReader<'a>>),
    Jepsen(Box<JepsenReader<'a>>),
}

pub struct Reader<'a> {
    format: Format,
    inner: FormatReader<'a>,
    clocks: TimeRequirements,
    newest: Option<i64>,
    /// Whether the user said that the lines are in their true order, whatever their times are.
    trusts_lines: bool,
    is_out_of_order: bool,
    /// Events that were read in advance, to guess the model or to sort them.
    ahead: VecDeque<HistoryEvent>,
    lines: Rc<Cell<u64>>,
}

/// Number of events that are looked at to guess the model and the unit of time.
const LOOKAHEAD_EVENTS: usize = 1024;
/// The bits of a line number above these hold the index of its file.
const LINE_BITS: u32 = 40;

/// Splits a line number of [`Reader::open_all`] into the index of the file and the line in that file.
pub fn place(line: u64) -> (usize, u64) {
    ((line >> LINE_BITS) as usize, line & ((1 << LINE_BITS) - 1))
}

impl<'a> Reader<'a> {
    /// Starts reading a history. If `format` is `None`, it is detected from the first bytes, which may fail.
    pub fn open(source: impl Read + 'a, format: Option<Format>) -> Result<Reader<'a>, ReadError> {
        Reader::open_all(vec![Box::new(source)], &ReadOptions { format, ..ReadOptions::default() })
    }

    /// Starts reading one history from several files, which are in UTF-8. They are read one after the other,
    /// unless the options say to sort them. [`place`] finds the file of a line number.
    pub fn open_all(
        sources: Vec<Box<dyn Read + 'a>>,
        options: &ReadOptions,
    ) -> Result<Reader<'a>, ReadError> {
        let (mut files, mut format, lines) = (Vec::new(), None, Rc::default());
        for (index, source) in sources.into_iter().enumerate() {
            let (file, found) = detect::open(source, index, options, &lines)?;
            if let Some(found) = found
                && *format.get_or_insert(found) != found
            {
                let message = "its format is not that of the files before it";
                return Err(ReadError::new(file.first_line, message, "check each format by itself"));
            }
            files.push(file);
        }
        if options.format.is_none() && files.iter().all(|file| file.is_empty) {
            return Err(ReadError::new(
                1,
                "there is nothing in it",
                "give a history with at least one event",
            ));
        }
        let format = format.unwrap_or(Format::Lines);
        let inner = match format {
            Format::Lines => FormatReader::Own(Box::new(OwnReader::new(files, options))),
            _ => FormatReader::Jepsen(Box::new(JepsenReader::new(files, format, options))),
        };
        let mut reader = Reader {
            format,
            inner,
            clocks: TimeRequirements::default(),
            newest: None,
            trusts_lines: options.order == Some(EventOrder::Lines),
            is_out_of_order: false,
            ahead: VecDeque::new(),
            lines,
        };
        if options.sort {
            reader.sort(options)?;
        }
        Ok(reader)
    }

    fn sort(&mut self, options: &ReadOptions) -> Result<(), ReadError> {
        if let FormatReader::Own(own) = &mut self.inner {
            return own.sort(options.order, options.time_zone.is_some());
        }
        while let Some(event) = self.read()? {
            check_sortable(event.stamp.line, event.stamp.at)?;
            if self.ahead.len() == limits::SORTED_EVENTS {
                return Err(notes::too_many(event.stamp.line, "events to sort", limits::SORTED_EVENTS));
            }
            self.ahead.push_back(event);
        }
        sorting::sort(self.ahead.make_contiguous())
    }

    /// Whether the lines so far are not in the order of their times. The history then has to be read again
    /// with [`ReadOptions::sort`].
    pub fn needs_sorting(&self) -> bool {
        let is_disordered = self.own().is_some_and(|own| own.misses_start || own.is_out_of_order);
        !self.trusts_lines && (self.is_out_of_order || is_disordered)
    }

    fn own(&self) -> Option<&OwnReader<'a>> {
        match &self.inner {
            FormatReader::Own(own) => Some(own),
            FormatReader::Jepsen(_) => None,
        }
    }

    /// The number of lines that were taken from the files so far.
    pub fn lines(&self) -> u64 {
        self.lines.get()
    }

    /// Whether the history is an ordinary log, which has no line for each start and end of a call. Fails if its
    /// first records cannot be read.
    pub fn is_plain_log(&mut self) -> Result<bool, ReadError> {
        self.look_ahead(|_| Some(()))?;
        Ok(self.own().is_some_and(OwnReader::is_plain_log))
    }

    /// Whether two owners of a log with messages have held the same lock so far. A Jepsen test is taken to show it.
    pub fn changes_hands(&self) -> bool {
        self.own().is_none_or(OwnReader::changes_hands)
    }

    /// Whether the owners and locks were inferred from a log, and not declared by a recorder or by Jepsen.
    pub fn is_inferred(&self) -> bool {
        self.own().is_some_and(|own| !own.has_header())
    }

    /// The other ways to read the history that could change its verdict, which `is_broken` or else holds.
    pub fn other_guesses(&self, is_broken: bool) -> Vec<OtherGuess> {
        match &self.inner {
            FormatReader::Own(own) => own.other_guesses(is_broken),
            FormatReader::Jepsen(jepsen) => Vec::from_iter(jepsen.milder_guess().filter(|_| is_broken)),
        }
    }

    /// Reads the history only for the times in these lines. The reader must be new, and must not sort. Jepsen's
    /// times are shown as they are anyway.
    pub fn written_times(mut self, lines: &[u64]) -> Result<Vec<WrittenTime>, ReadError> {
        match &mut self.inner {
            FormatReader::Own(own) => own.written_times(lines),
            FormatReader::Jepsen(_) => Ok(Vec::new()),
        }
    }

    pub(crate) fn count_lines_in(&self, report: &mut Report) {
        self.own().inspect(|own| own.count_lines_in(report));
    }

    /// Whether a lock changes hands between sorted lines with equal times, whose order is unknown.
    pub fn has_tied_handover(&self) -> bool {
        self.own().is_some_and(|own| own.has_tied_handover)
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
            FormatReader::Own(own) => own.is_one_clock(),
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
                "leases and clock errors need a time in each line: `t` (`:time` in EDN), or --field t=NAME";
            return Err(ReadError::new(event.stamp.line, "there is no time", help));
        };
        let newest = self.newest.map_or(at, |newest| newest.max(at));
        self.newest = Some(newest);
        self.is_out_of_order |= at < newest;
        match self.clocks.max_disorder.filter(|_| !self.trusts_lines) {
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

    fn names(&self) -> [&NameTable; 2] {
        match &self.inner {
            FormatReader::Own(own) => own.names(),
            FormatReader::Jepsen(jepsen) => [&jepsen.owners, &jepsen.keys],
        }
    }

    pub fn owners(&self) -> &NameTable {
        self.names()[0]
    }

    /// The names of locks, registers or sets.
    pub fn keys(&self) -> &NameTable {
        self.names()[1]
    }

    /// Returns the owners and the keys without copying them.
    pub fn into_names(self) -> [NameTable; 2] {
        match self.inner {
            FormatReader::Own(own) => own.into_names(),
            FormatReader::Jepsen(jepsen) => [jepsen.owners, jepsen.keys],
        }
    }

    pub fn skipped(&self) -> Skipped {
        let not_calls = match &self.inner {
            FormatReader::Own(_) => 0,
            FormatReader::Jepsen(jepsen) => jepsen.not_calls,
        };
        Skipped { not_calls, other_lines: self.all_notes().other_lines }
    }

    /// The name of the syntax that the events so far were in.
    pub fn syntax(&self) -> &'static str {
        match &self.inner {
            FormatReader::Own(own) => own.syntax().unwrap_or(self.format.word()),
            FormatReader::Jepsen(_) => self.format.word(),
        }
    }

    fn all_notes(&self) -> &Notes {
        match &self.inner {
            FormatReader::Own(own) => own.notes(),
            FormatReader::Jepsen(jepsen) => &jepsen.notes,
        }
    }

    /// The things that the reader has inferred or left out so far.
    pub fn notes(&self) -> &[ReadNote] {
        &self.all_notes().all
    }

    /// The reason why a history without a violation is not known to hold, such as a line that may be an
    /// event; `None` if there is none.
    pub fn doubt(&self) -> Option<&ReadError> {
        self.all_notes().doubt.as_ref()
    }

    /// The question to ask before a lease or a clock error is applied; `None` if the unit of time is certain.
    pub fn unit_doubt(&self) -> Option<&ReadError> {
        self.all_notes().unit_doubt.as_ref()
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

fn check_sortable(line: u64, at: Option<i64>) -> Result<(), ReadError> {
    let message = "there is no time, and the lines have to be sorted by their times";
    let help = "give each event a time, name its field with --field t=NAME, or add --order lines";
    at.map(drop).ok_or_else(|| ReadError::new(line, message, help))
}

fn unreadable(line: u64, error: &std::io::Error) -> ReadError {
    ReadError::new(line, format!("cannot be read: {error}"), "look whether the file is whole")
}

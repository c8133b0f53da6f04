//! Turns the lines of a log into records. Each line is an event, is certainly none, or is reported.

use super::Record;
use super::csv::{self, QuoteError, Table};
use super::entry::{Entry, Meaning, Roles};
use super::fields::{Damage, Field, Scanned, scan};
use super::names::{Op, Role};
use super::spelling::Spellings;
use crate::read::clock::{Clock, RawTime};
use crate::read::limits::{KEYS, LINE_BYTES, OWNERS};
use crate::read::lines::Lines;
use crate::read::notes::{Notes, shortened, too_many};
use crate::read::options::{EventOrder, ReadOptions};
use crate::read::{ReadError, Source, log, number};
use crate::{HistoryOwnerId, NameTable, ObjectId};
use fencepost_model::format_number;
use std::collections::VecDeque;
use std::rc::Rc;

const VERSION: u32 = 1;
const SKIP_HELP: &str = "correct it, or leave out lines that contain some text with --skip TEXT";
/// The number of times that a record may be wrapped in the message of another, as Docker does it.
const MAX_WRAPPINGS: u32 = 3;

pub(super) struct Parser {
    options: Rc<ReadOptions>,
    pub owners: NameTable,
    pub keys: NameTable,
    pub notes: Notes,
    pub records: VecDeque<(Record, Option<RawTime>)>,
    pub events: u64,
    pub headers: u64,
    pub is_one_clock: bool,
    pub has_table: bool,
    pub has_json: bool,
    /// Whether the first event named its lock, and whether it had a time.
    first: Option<(bool, bool)>,
    /// The names of the fields that the user was last told about.
    sources: [String; 5],
    /// The length of the last value in the previous event.
    last_length: usize,
    /// In a history without times, the last value of a field that looks like one.
    other_time: Option<(String, i64)>,
    spellings: Spellings,
}

/// One record of a line.
#[derive(Clone, Copy)]
struct Piece<'a> {
    line: u64,
    text: &'a str,
    /// Whether nothing follows in the file.
    is_last: bool,
    /// Whether the file ends without a line break after it.
    is_unterminated: bool,
    is_row: bool,
}

/// A file that is being read.
pub(super) struct Input<'a> {
    pub lines: Lines<Source<'a>>,
    pub table: Option<Table>,
    pub text: String,
}

impl Parser {
    pub fn new(options: &ReadOptions) -> Parser {
        Parser {
            options: Rc::new(options.clone()),
            owners: NameTable::new(OWNERS),
            keys: NameTable::new(KEYS),
            notes: Notes::default(),
            records: VecDeque::new(),
            events: 0,
            headers: 0,
            is_one_clock: false,
            has_table: false,
            has_json: false,
            first: None,
            sources: Default::default(),
            last_length: 0,
            other_time: None,
            spellings: Spellings::default(),
        }
    }

    /// Reads a line, and appends its events to `records`. Returns `false` at the end of the file.
    pub fn read_line(&mut self, input: &mut Input<'_>) -> Result<bool, ReadError> {
        let Input { lines, table, text } = input;
        let Some(line) = lines.next_line(text)? else { return Ok(false) };
        if text.trim_start().is_empty() {
            return Ok(true);
        }
        if self.options.skips(text)
            || text.starts_with(['|', '-', '+']) && !text.contains(char::is_alphanumeric)
        {
            self.notes.other_line(line);
            return Ok(true);
        }
        let is_json = text.trim_start().starts_with('{');
        if !is_json && let Some(header) = Table::of_header(text, &self.options) {
            (*table, self.has_table) = (Some(header), true);
            return Ok(true);
        }
        let table = table.as_ref().filter(|_| !is_json);
        if table.is_some_and(|table| table.cells(text) == Err(QuoteError::Open)) {
            complete_row(line, text, lines, table)?;
        }
        let (is_unterminated, is_last) = (!lines.is_terminated, lines.is_at_end()?);
        let mut piece = Piece { line, text, is_last, is_unterminated, is_row: false };
        if let Some(table) = table
            && self.row(piece, table)?
        {
            return Ok(true);
        }
        while !piece.text.is_empty() {
            let scanned = scan(piece.text);
            let (rest, text) = (scanned.rest, &piece.text[..piece.text.len() - scanned.rest.len()]);
            let events = self.events;
            self.record(Piece { text, ..piece }, scanned, 0)?;
            self.has_json = self.has_json || self.events > events && text.contains("{\"");
            piece.text = rest;
        }
        Ok(true)
    }

    /// Reads a row of a table. Returns `false` if the line does not look like one.
    fn row(&mut self, piece: Piece<'_>, table: &Table) -> Result<bool, ReadError> {
        let (mut cells, mut damage) = match table.cells(piece.text) {
            Ok(cells) => (cells, None),
            Err(QuoteError::Open) => (Vec::new(), Some(Damage::Cut)),
            Err(QuoteError::Stray)
                if !piece.text.contains('\n')
                    && words(piece.text).all(|it| Op::of(it, &self.options).is_none()) =>
            {
                return Ok(false);
            }
            Err(QuoteError::Stray) => {
                return Err(ReadError::new(
                    piece.line,
                    "text follows the closing quote of a cell",
                    SKIP_HELP,
                ));
            }
        };
        let has_op = cells.iter().any(|cell| Op::of(cell, &self.options).is_some());
        let (columns, count) = (table.columns.len(), cells.len());
        let is_too_long = cells.iter().skip(columns).any(|cell| !cell.is_empty());
        if count < columns && piece.is_unterminated {
            damage = Some(Damage::Cut);
        } else if !has_op && damage.is_none() && (count < columns || is_too_long) {
            return Ok(false);
        } else if is_too_long {
            let message = format!("it has {count} cells, but the header has {columns}");
            return Err(ReadError::new(
                piece.line,
                message,
                "put quotes around cells that contain the separator",
            ));
        }
        // The last cell of a row that is cut off may be incomplete.
        if damage.is_some() && cells.last().is_some_and(|cell| Op::of(cell, &self.options).is_none()) {
            cells.pop();
        }
        let scanned = Scanned { fields: table.fields(cells), damage, ..Scanned::default() };
        self.record(Piece { is_row: true, ..piece }, scanned, 0)?;
        Ok(true)
    }

    fn record(&mut self, piece: Piece<'_>, scanned: Scanned<'_>, wrappings: u32) -> Result<(), ReadError> {
        let Scanned { fields, prefix, damage, .. } = scanned;
        let options = Rc::clone(&self.options);
        let mut roles = Roles::of(piece.line, &fields, &options);
        if damage.is_none() && !roles.has(Role::Op) && is_header(piece.line, &fields)? {
            let is_one = fields.iter().any(|field| field.name == "clocks" && field.value == "one");
            self.is_one_clock |= is_one && self.events == 0;
            self.headers += 1;
            return Ok(());
        }
        let meaning = roles.meaning(prefix);
        if !matches!(meaning, Ok(Meaning::Event(_) | Meaning::Skipped))
            && damage.is_none()
            && wrappings < MAX_WRAPPINGS
        {
            for message in fields.iter().filter(|field| field.value.contains(['{', '='])) {
                let inner = scan(&message.value);
                let inner_roles = Roles::of(piece.line, &inner.fields, &self.options);
                let is_message = roles.all(Role::Message).any(|(_, it)| std::ptr::eq(it, message));
                let is_wrapped =
                    [Role::Op, Role::Who, Role::Message].into_iter().any(|role| inner_roles.has(role));
                if inner.rest.is_empty() && (is_message && is_wrapped || inner_roles.has_named(Role::Op)) {
                    return self.record(piece, unwrapped(inner, &fields, message, prefix), wrappings + 1);
                }
            }
        }
        let is_bare_end = piece.is_unterminated && !piece.text.trim_end().ends_with(['}', '"', ']']);
        if is_bare_end && damage.is_none() && self.events > 0 && self.is_shortened(&meaning, &fields) {
            return self.cut(piece);
        }
        let is_cut = damage == Some(Damage::CutAndJoined) || damage == Some(Damage::Cut) && piece.is_last;
        let looks_like_event = || {
            matches!(meaning, Ok(Meaning::Event(_)))
                || roles.has_named(Role::Op)
                || roles.has_named(Role::Who)
                || quotes_our_field(piece.text)
        };
        if let Some(damage) = damage.filter(|_| !is_cut && looks_like_event()) {
            let message = match damage {
                Damage::At(at) => format!("column {}: it looks like an event, but is not valid JSON", at + 1),
                _ => "it looks like an event, but is cut off".to_owned(),
            };
            return Err(ReadError::new(piece.line, message, SKIP_HELP));
        }
        match meaning {
            Ok(Meaning::Event(entry)) if !is_cut => self.event(piece, &entry, &fields),
            Ok(Meaning::Event(entry)) if self.first == Some(presence(&entry)) => {
                self.notes.add(Some(piece.line), "a line is cut off; its complete fields are read");
                self.event(piece, &entry, &fields)
            }
            _ if is_cut => self.cut(piece),
            Ok(Meaning::Other) => {
                let has_ours =
                    roles.has(Role::Who) || roles.has_named(Role::Lock) || roles.has_named(Role::Op);
                self.other(piece, has_ours || piece.is_row, fields.is_empty())
            }
            skipped => skipped.map(|_| self.notes.other_line(piece.line)),
        }
    }

    fn event(&mut self, piece: Piece<'_>, entry: &Entry<'_>, fields: &[Field<'_>]) -> Result<(), ReadError> {
        let (line, lock, known_locks) =
            (piece.line, entry.lock.as_deref().unwrap_or("lock"), self.keys.len());
        check_precision(piece, entry, fields, &self.options)?;
        let who = self.owners.number(&entry.who).ok_or_else(|| too_many(line, "owners", OWNERS))?;
        let key = self.keys.number(lock).ok_or_else(|| too_many(line, "locks", KEYS))?;
        if self.keys.len() > known_locks {
            self.spellings.add(line, lock, &mut self.notes);
        }
        note_sources(&mut self.sources, entry, self.first.is_none().then_some(fields), &mut self.notes);
        if self.first.get_or_insert(presence(entry)).0 != entry.lock.is_some() && self.keys.len() > 1 {
            let help = "name the lock in each event; --field lock=NAME names its field, and --field lock=none \
                        ignores it";
            return Err(ReadError::new(line, "some events name their lock, and others do not", help));
        }
        if entry.time.is_none() && self.options.order != Some(EventOrder::Lines) {
            check_other_time(line, fields, &self.options, &mut self.other_time)?;
        }
        self.last_length = fields.last().map_or(0, |field| field.value.len());
        let Entry { op, is_shared, is_accepted, tenure, .. } = *entry;
        let (who, key, token) =
            (HistoryOwnerId(who), ObjectId(key), entry.token.and_then(std::num::NonZero::new));
        let record = Record { line, at: None, who, key, op, token, tenure, is_shared, is_accepted, run: 0 };
        self.records.push_back((record, entry.time));
        self.events += 1;
        Ok(())
    }

    /// Whether the last value of a file without a final line break seems to have lost its end.
    fn is_shortened(&self, meaning: &Result<Meaning<'_>, ReadError>, fields: &[Field<'_>]) -> bool {
        let Some(last) = fields.last() else { return false };
        let begins_name = |names: &NameTable| !names.contains(&last.value) && names.has_prefix(&last.value);
        match (meaning, Role::of(&last.name, &self.options).map(|(role, _)| role)) {
            (Err(_), Some(Role::Op)) => Op::NAMES.split(", ").any(|op| op.starts_with(&*last.value)),
            (Err(_), _) => {
                let is_unknown =
                    |it: &Field<'_>| it.name == "op" && Op::of(&it.value, &self.options).is_none();
                !fields.iter().any(is_unknown)
            }
            (Ok(Meaning::Event(entry)), _) if self.first.is_some_and(|it| it != presence(entry)) => true,
            (Ok(Meaning::Event(_)), Some(Role::Who)) => begins_name(&self.owners),
            (Ok(Meaning::Event(_)), Some(Role::Lock)) => begins_name(&self.keys),
            (Ok(Meaning::Event(entry)), Some(Role::Time)) => {
                last.value.len() < self.last_length && !entry.time.is_some_and(|time| time.is_date())
            }
            _ => false,
        }
    }

    /// Leaves out a line that is cut off.
    fn cut(&mut self, piece: Piece<'_>) -> Result<(), ReadError> {
        let message = "a line is cut off, and is left out";
        let is_use = |word: &str| {
            matches!(
                Op::of(word, &self.options),
                Some(Some(Op::Acquired | Op::Granted | Op::Write | Op::Charge))
            )
        };
        match words(piece.text).any(is_use) {
            true => self.notes.doubt(ReadError::new(piece.line, message, "complete the line, or remove it")),
            false => self.notes.add(Some(piece.line), message),
        }
        Ok(())
    }

    /// Leaves out a line that has no event, unless it may be one.
    fn other(&mut self, piece: Piece<'_>, is_about_lock: bool, is_plain: bool) -> Result<(), ReadError> {
        let Piece { line, text, .. } = piece;
        if is_plain && quotes_our_field(text) {
            return Err(ReadError::new(
                line,
                "it looks like a part of an event",
                "give one event in each line",
            ));
        }
        if log::is_operation(text) || log::mentions_record(text) {
            let message = "it is an operation of Jepsen, among events in another format";
            return Err(ReadError::new(line, message, "check each format by itself"));
        }
        self.notes.other_line(line);
        if self.notes.doubt.is_some() {
            return Ok(());
        }
        let lower = text.to_ascii_lowercase();
        let says_taken = words(&lower).any(|word| {
            word.contains("acquired")
                || ["granted", "obtained", "locked"].contains(&word.trim_start_matches("lock_"))
        }) || self
            .options
            .ops
            .iter()
            .any(|given| given.op == Some(Op::Acquired) && text.contains(&given.word));
        let is_ours = |word: &str| {
            let lower = word.to_ascii_lowercase();
            let is_term = lower.split('_').any(|it| ["lock", "lease", "mutex", "who", "op"].contains(&it));
            is_term
                || lower.contains("lockacquired")
                || self.keys.contains(word)
                || self.owners.contains(word)
        };
        let is_cell = || {
            text.split([',', ';', '\t', '|']).skip(1).any(|cell| cell.trim_matches([' ', '"']) == "acquired")
        };
        if says_taken && (is_about_lock || is_cell() || words(text).chain(text.split(' ')).any(is_ours)) {
            let message =
                format!("this may be an event, but cannot be read as one: `{}`", shortened(text.trim()));
            let help = "an event has `who` and `op`, and a table has a header; --field names your fields, \
                        and --skip TEXT leaves out lines that contain the text";
            self.notes.doubt(ReadError::new(line, message, help));
        }
        Ok(())
    }
}

/// Appends lines to a row until its quotes are closed, or the file ends.
fn complete_row(
    line: u64,
    row: &mut String,
    lines: &mut Lines<Source<'_>>,
    table: Option<&Table>,
) -> Result<(), ReadError> {
    let (mut next, length) = (String::new(), row.len());
    while row.len() <= LINE_BYTES && lines.next_line(&mut next)?.is_some() {
        row.extend(["\n", &next]);
        if csv::closing_quote(&next).is_some()
            && table.is_some_and(|it| it.cells(row) != Err(QuoteError::Open))
        {
            return Ok(());
        }
    }
    match row.len() == length {
        true => Ok(()),
        false => Err(ReadError::new(line, "a quote is never closed", SKIP_HELP)),
    }
}

/// Joins a record with the fields of the line whose message it is. The inner fields count first.
fn unwrapped<'a>(
    mut inner: Scanned<'a>,
    outer: &[Field<'a>],
    message: &Field<'_>,
    prefix: &'a str,
) -> Scanned<'a> {
    inner.fields.iter_mut().for_each(|field| field.scope += 1);
    let around = outer.iter().filter(|field| field.scope == 0 && !std::ptr::eq(*field, message));
    inner.fields.extend(around.cloned());
    if RawTime::in_prefix(inner.prefix).is_none() {
        inner.prefix = prefix;
    }
    inner
}

fn presence(entry: &Entry<'_>) -> (bool, bool) {
    (entry.lock.is_some(), entry.time.is_some())
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').filter(|word| !word.is_empty())
}

fn quotes_our_field(text: &str) -> bool {
    ["\"op\"", "\"who\"", "'op'", "'who'", "\\\"op\\\""].iter().any(|name| text.contains(name))
}

/// Whether the fields are the header of our format. Fails if it is of another version.
fn is_header(line: u64, fields: &[Field<'_>]) -> Result<bool, ReadError> {
    let value = |name: &str| fields.iter().find(|field| field.name == name).map(|field| &*field.value);
    match (value("history"), value("version")) {
        (Some("fencepost"), Some(version)) if version.parse() == Ok(VERSION) => Ok(true),
        (Some("fencepost"), version) => {
            let number = version.and_then(|version| version.parse().ok());
            if let Some(message) = number.and_then(|it| format_number::newer("the history", it, VERSION)) {
                return Err(ReadError::new(line, message, format_number::UPGRADE_HELP));
            }
            let message = format!("the header names version {}", shortened(version.unwrap_or("none")));
            Err(ReadError::new(line, message, r#"this reads {"history": "fencepost", "version": 1}"#))
        }
        _ => Ok(false),
    }
}

/// Fails if a spreadsheet has rounded the time of a row, because then the order of the rows cannot be checked.
fn check_precision(
    piece: Piece<'_>,
    entry: &Entry<'_>,
    fields: &[Field<'_>],
    options: &ReadOptions,
) -> Result<(), ReadError> {
    if !piece.is_row || options.order.is_some() {
        return Ok(());
    }
    let Some(field) = fields.iter().find(|field| entry.sources[0] == Some(&field.name)) else {
        return Ok(());
    };
    let lacks_seconds = matches!(entry.time, Some(RawTime::Calendar(time)) if !time.has_seconds && !field.value.contains('T'));
    if lacks_seconds || number::is_rounded(&field.value) {
        let message = format!("its time `{}` is rounded, as spreadsheets do it", shortened(&field.value));
        return Err(ReadError::new(
            piece.line,
            message,
            "export the times with all digits, or add --order lines",
        ));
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

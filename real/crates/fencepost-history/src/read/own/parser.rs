//! Turns the lines of a log into records. Each line is an event, is certainly none, or is reported.

use super::collector::{Collector, presence};
use super::csv::Table;
use super::entry::{Meaning, Roles};
use super::fields::{Damage, Field, Scanned, scan};
use super::lists::{self, Part};
use super::names::{Op, Role};
use super::partial::PartialLines;
use super::texts::Texts;
use super::unread::{Unread, quotes_our_field, words};
use super::wrapping::{unwrapped, wrapped_record};
use crate::NameTable;
use crate::read::limits::LINE_BYTES;
use crate::read::lines::Lines;
use crate::read::notes::shortened;
use crate::read::options::ReadOptions;
use crate::read::{ReadError, Source, bad_bytes};
use fencepost_model::bad_bytes::MARK;
use fencepost_model::csv::QuoteError;
use fencepost_model::format_number;
use std::rc::Rc;

/// Version 2 has the field `if_version`, without which a history may get another verdict.
const VERSION: u32 = 2;
const SKIP_HELP: &str = "correct it, or leave out lines that contain some text with --skip TEXT";
/// The number of times that a record may be wrapped in the message of another, as Docker does it.
const MAX_WRAPPINGS: u32 = 3;

pub(super) struct Parser {
    options: Rc<ReadOptions>,
    pub found: Collector,
    pub unread: Unread,
    pub headers: u64,
    /// The highest version that a header has named.
    pub version: u32,
    pub is_one_clock: bool,
    pub has_table: bool,
    pub has_json: bool,
    /// For each pattern of the user, whether it has matched.
    pub matched: Vec<bool>,
    /// Whether lines are passed over unless their times are wanted.
    pub is_skimming: bool,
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
    /// The number of bytes at its start that repeat what was read before.
    repeated: usize,
    /// The innermost message that was unwrapped, and the text before the fields around it.
    wrapped: Option<(&'a str, &'a str)>,
    wrappings: u32,
}

/// A file that is being read.
pub(super) struct Input<'a> {
    lines: Lines<Source<'a>>,
    pub table: Option<Table>,
    text: String,
    /// The last line that was not indented, if it has only a logger's words. .NET puts the message below them.
    heading: String,
    partial: PartialLines,
}

impl<'a> Input<'a> {
    pub fn new(lines: Lines<Source<'a>>) -> Input<'a> {
        Input {
            lines,
            table: None,
            text: String::new(),
            heading: String::new(),
            partial: PartialLines::default(),
        }
    }
}

impl Parser {
    pub fn new(options: &ReadOptions) -> Parser {
        let options = Rc::new(options.clone());
        Parser {
            found: Collector::new(Rc::clone(&options)),
            unread: Unread::default(),
            headers: 0,
            version: 1,
            is_one_clock: false,
            has_table: false,
            has_json: false,
            matched: vec![false; options.patterns.len()],
            is_skimming: false,
            options,
        }
    }

    /// Reads a line, and passes its events to `found`. Returns `false` at the end of the file.
    pub fn read_line(&mut self, input: &mut Input<'_>) -> Result<bool, ReadError> {
        let Input { lines, table, text, heading, partial } = input;
        let line = match lines.next_line(text)? {
            Some(line) if !partial.complete(line, text) => return Ok(true),
            Some(line) => line,
            None => {
                let Some((line, rest)) = partial.take_rest() else { return Ok(false) };
                *text = rest;
                line
            }
        };
        if text.trim_start().is_empty() {
            return Ok(true);
        }
        // A log that was copied from a web page has no-break spaces.
        if !text.is_ascii() || text.contains("\\u00") {
            *text = ["\u{a0}", "\u{202f}", "\\u00a0", "\\u00A0"]
                .iter()
                .fold(text.clone(), |text, space| text.replace(space, " "));
        }
        // A long document is one text, and only its parts can be skipped.
        let is_skipped = self.options.skips(text) && !(text.starts_with('{') && has_list(text));
        if is_skipped || text.starts_with(['|', '-', '+']) && !text.contains(char::is_alphanumeric) {
            self.found.notes.other_line(line);
            return Ok(true);
        }
        let is_json = text.trim_start().starts_with('{');
        if !is_json && let Some(header) = Table::of_header(text, &self.options) {
            (*table, self.has_table) = (Some(header), true);
            return Ok(true);
        }
        let table = table.as_ref().filter(|_| !is_json);
        if table.is_some_and(|table| text.contains('"') && table.cells(text) == Err(QuoteError::Open)) {
            complete_row(line, text, lines, table)?;
        }
        let is_indented = std::mem::take(&mut lines.is_next_indented) || text.starts_with([' ', '\t']);
        if !is_indented {
            heading.clear();
            heading.extend(Some(text.trim_end()).filter(|it| it.ends_with(']')));
        }
        let wrapped = (is_indented && !heading.is_empty()).then_some((text.as_str(), heading.as_str()));
        if self.is_skimming && !self.found.wants(line, text) {
            return Ok(true);
        }
        let (is_unterminated, is_last, repeated) =
            (!lines.is_terminated, lines.is_at_end()?, lines.repeated());
        let mut piece =
            Piece { line, text, is_last, is_unterminated, is_row: false, repeated, wrapped, wrappings: 0 };
        if let Some(table) = table
            && self.row(piece, table)?
        {
            return Ok(true);
        }
        while !piece.text.is_empty() {
            let scanned = scan(piece.text);
            let (rest, text) = (scanned.rest, &piece.text[..piece.text.len() - scanned.rest.len()]);
            let events = self.found.events;
            self.value(
                Piece { text, wrapped: piece.wrapped.map(|(_, heading)| (text, heading)), ..piece },
                scanned,
            )?;
            self.has_json = self.has_json || self.found.events > events && (is_json || text.contains("{\""));
            piece.text = rest;
        }
        Ok(true)
    }

    /// Fails if the user has given patterns, and none has matched. Notes those that have not.
    pub fn check_patterns(&mut self, line: u64) -> Result<(), ReadError> {
        for (pattern, _) in self.options.patterns.iter().zip(&self.matched).filter(|(_, matched)| !**matched)
        {
            let message = format!("the pattern `{}` matches no line", shortened(&pattern.to_string()));
            if !self.matched.contains(&true) {
                return Err(ReadError::new(line, message, self.unread.help()));
            }
            self.found.notes.add(None, message);
        }
        Ok(())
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
        self.record(Piece { is_row: true, ..piece }, scanned)?;
        Ok(true)
    }

    /// Reads a record, or each record in its lists.
    fn value(&mut self, piece: Piece<'_>, scanned: Scanned<'_>) -> Result<(), ReadError> {
        let text = piece.wrapped.map_or(piece.text, |(message, _)| message);
        let parts = (!scanned.elements.is_empty()).then(|| lists::split(text, &scanned, &self.options));
        let Some(parts) = parts.flatten() else {
            if piece.wrappings == 0 && !scanned.elements.is_empty() && self.options.skips(text) {
                self.found.notes.other_line(piece.line);
                return Ok(());
            }
            return self.record(piece, scanned);
        };
        let (mut line, mut counted) = (piece.line, 0);
        for Part { start, text: part, fields, is_record } in parts {
            if piece.wrappings == 0 {
                line += text[counted..start].matches('\n').count() as u64;
                counted = start;
            }
            if start < piece.repeated {
                continue;
            }
            let joined = || fields.iter().flat_map(|it| [&*it.name, "=", &it.value, " "]).collect::<String>();
            let text = part.map_or_else(|| joined().into(), std::borrow::Cow::Borrowed);
            let wrapped = piece.wrapped.map(|(_, outer)| (&*text, outer));
            let piece = Piece { line, text: &text, is_unterminated: false, repeated: 0, wrapped, ..piece };
            if self.options.skips(&text) {
                self.found.notes.other_line(line);
            } else if is_record {
                self.record(piece, Scanned { fields, prefix: scanned.prefix, ..Scanned::default() })?;
            } else {
                self.unread.check(line, &text, &text, false, &mut self.found);
            }
        }
        if scanned.damage.is_some() {
            let message = "a list of records is cut off or damaged after this one";
            self.found.notes.doubt(ReadError::new(
                line,
                message,
                "give the whole list, or close its brackets",
            ));
        }
        Ok(())
    }

    fn record(&mut self, piece: Piece<'_>, scanned: Scanned<'_>) -> Result<(), ReadError> {
        let Scanned { fields, prefix, damage, .. } = &scanned;
        let (options, damage) = (Rc::clone(&self.options), *damage);
        let mut roles = Roles::of(piece.line, fields, &options);
        if damage.is_none()
            && !roles.has(Role::Op)
            && let Some(version) = header_version(piece.line, fields)?
        {
            self.version = self.version.max(version);
            let is_one = fields.iter().any(|field| field.name == "clocks" && field.value == "one");
            self.is_one_clock |= is_one && self.found.events == 0;
            self.headers += 1;
            return Ok(());
        }
        let (raw, outer) = piece.wrapped.unwrap_or((piece.text, ""));
        let texts = Texts::new(piece.text, raw, [prefix, outer]);
        let mut meaning = texts.by_patterns(&scanned, &mut roles, &options, &mut self.matched);
        if matches!(meaning, Ok(None)) {
            meaning = roles.by_op([prefix, outer]);
        }
        if !matches!(meaning, Ok(Some(Meaning::Event(_) | Meaning::Skipped)))
            && damage.is_none()
            && piece.wrappings < MAX_WRAPPINGS
            && let Some((message, inner)) = wrapped_record(piece.line, fields, &roles, &options)?
        {
            let outer = if outer.is_empty() { prefix } else { outer };
            let piece =
                Piece { wrapped: Some((&message.value, outer)), wrappings: piece.wrappings + 1, ..piece };
            return self.value(piece, unwrapped(inner, fields, message, &options));
        }
        if matches!(meaning, Ok(None)) && !self.found.has_op_fields && !roles.has_named(Role::Op) {
            meaning = texts.by_sentence(&scanned, &mut roles);
        }
        let meaning = meaning.and_then(|meaning| meaning.map_or_else(|| roles.without_op(), Ok));
        let is_bare_end = piece.is_unterminated && !piece.text.trim_end().ends_with(['}', '"', ']']);
        if is_bare_end && damage.is_none() && self.found.events > 0 && self.is_shortened(&meaning, fields) {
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
        if !is_cut && piece.text.contains(MARK) {
            check_bytes(piece, &meaning, &roles)?;
        }
        match meaning {
            Ok(Meaning::Event(entry)) if !is_cut => self.found.add(piece.line, piece.is_row, &entry, fields),
            Ok(Meaning::Event(entry)) if self.found.first == Some(presence(&entry)) => {
                self.found.notes.add(Some(piece.line), "a line is cut off; its complete fields are read");
                self.found.add(piece.line, piece.is_row, &entry, fields)
            }
            _ if is_cut => self.cut(piece),
            Ok(Meaning::Unreadable) => {
                self.unread.doubt(piece.line, texts.message(&scanned, &roles), &mut self.found);
                Ok(())
            }
            Ok(Meaning::Other) => {
                let has_ours =
                    roles.has(Role::Who) || roles.has_named(Role::Lock) || roles.has_named(Role::Op);
                super::unread::check_format(piece.line, piece.text, fields.is_empty())?;
                self.found.notes.other_line(piece.line);
                let message = texts.message(&scanned, &roles);
                self.unread.check(piece.line, piece.text, message, has_ours || piece.is_row, &mut self.found);
                Ok(())
            }
            skipped => skipped.map(|_| self.found.notes.other_line(piece.line)),
        }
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
            (Ok(Meaning::Event(entry)), _) if self.found.lacks_fields(entry) => true,
            (Ok(Meaning::Event(_)), Some(Role::Who)) => begins_name(&self.found.names.owners),
            (Ok(Meaning::Event(_)), Some(Role::Lock)) => begins_name(&self.found.names.keys),
            (Ok(Meaning::Event(entry)), Some(Role::Time)) => {
                last.value.len() < self.found.last_length && !entry.time.is_some_and(|time| time.is_date())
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
            true => {
                self.found.notes.doubt(ReadError::new(piece.line, message, "complete the line, or remove it"))
            }
            false => self.found.notes.add(Some(piece.line), message),
        }
        Ok(())
    }
}

/// Fails if a name or value of an event has bytes that are not text. The rest of its line may have them.
fn check_bytes(
    Piece { line, text, .. }: Piece<'_>,
    meaning: &Result<Meaning<'_>, ReadError>,
    roles: &Roles<'_>,
) -> Result<(), ReadError> {
    match meaning {
        Ok(Meaning::Event(entry)) => {
            let (who, lock, origin) = (entry.who.as_deref(), entry.lock.as_deref(), &entry.origin);
            let thread = who.is_none().then_some(&*origin.thread);
            let names = [who, lock, entry.if_version, Some(&origin.process), thread];
            names.into_iter().flatten().try_for_each(|name| bad_bytes::check_in(line, name, text))
        }
        Ok(Meaning::Skipped) => Ok(()),
        Ok(_) if !roles.has(Role::Who) && !roles.has(Role::Lock) => Ok(()),
        // Bad bytes may be why the op was not understood.
        _ => {
            let mut words = roles.all(Role::Op).filter(|(_, op)| !op.value.contains(' '));
            words.try_for_each(|(_, op)| bad_bytes::check(line, &op.value))
        }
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
        if next.replace("\"\"", "").contains('"')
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

fn has_list(text: &str) -> bool {
    !scan(text).elements.is_empty()
}

/// The version in the header of our format; `None` if the fields are no header. Fails if the version is unknown.
fn header_version(line: u64, fields: &[Field<'_>]) -> Result<Option<u32>, ReadError> {
    let value = |name: &str| fields.iter().find(|field| field.name == name).map(|field| &*field.value);
    if value("history") != Some("fencepost") {
        return Ok(None);
    }
    let number = value("version").and_then(|version| version.parse().ok());
    if let Some(1..=VERSION) = number {
        return Ok(number);
    }
    if let Some(message) = number.and_then(|it| format_number::newer("the history", it.into(), VERSION)) {
        return Err(ReadError::new(line, message, format_number::UPGRADE_HELP));
    }
    let message = format!("the header names version {}", shortened(value("version").unwrap_or("none")));
    Err(ReadError::new(line, message, r#"this reads {"history": "fencepost", "version": 1}"#))
}

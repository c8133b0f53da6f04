//! Reads the events that programs log themselves: as sentences, JSON, logfmt or CSV, among other lines.
//! `docs/histories.md` describes them for users.

mod calls;
mod collector;
mod csv;
mod entry;
mod fields;
mod guesses;
mod holders;
mod lists;
mod names;
mod order;
mod owners;
mod parser;
mod partial;
mod postponed;
mod record;
mod sentence;
mod spelling;
mod texts;
mod unread;
mod wrapping;

pub use guesses::OtherGuess;
pub(super) use names::{Op, Role};
pub use sentence::LinePattern;
pub(super) use sentence::mentions_lock;

use super::clock::{Clock, RawTime, Sample};
use super::limits::SORTED_EVENTS;
use super::lines::Lines;
use super::notes::{Notes, shortened, too_many};
use super::options::{EventOrder, ReadOptions};
use super::{File, LOOKAHEAD_EVENTS, ReadError, WrittenTime, place};
use crate::{HistoryEvent, NameTable, Report};
use calls::Calls;
use collector::Pending;
use holders::Holders;
use order::Period;
use parser::{Input, Parser};
use postponed::Postponed;
use record::{Numbers, Record, Style};
use std::collections::{BTreeMap, VecDeque};

/// All records in the order of their times, and the numbers of those that have any, by their index.
struct Sorted {
    records: std::vec::IntoIter<Record>,
    numbers: Vec<(u32, Numbers)>,
}

pub(super) struct OwnReader<'a> {
    files: VecDeque<File<'a>>,
    input: Option<Input<'a>>,
    parser: Parser,
    clock: Clock,
    /// The style of each file that was begun.
    styles: Vec<Style>,
    sorted: Option<Sorted>,
    postponed: Postponed,
    holders: Holders,
    calls: Calls,
    /// The latest time so far.
    newest: Option<i64>,
    /// Whether the times go back, also in lines that give no event.
    pub is_out_of_order: bool,
    /// Whether a call ended that had not begun. Its start may come later in the file.
    pub misses_start: bool,
    /// Whether a lock changes hands between lines whose order is unknown.
    pub has_tied_handover: bool,
}

impl<'a> OwnReader<'a> {
    pub fn new(files: Vec<File<'a>>, options: &ReadOptions) -> OwnReader<'a> {
        OwnReader {
            files: files.into(),
            input: None,
            parser: Parser::new(options),
            clock: Clock::new(options),
            styles: Vec::new(),
            sorted: None,
            postponed: Postponed::default(),
            holders: Holders::default(),
            calls: Calls::default(),
            newest: None,
            is_out_of_order: false,
            misses_start: false,
            has_tied_handover: false,
        }
    }

    pub fn next_event(&mut self) -> Result<Option<HistoryEvent>, ReadError> {
        while self.calls.events.is_empty() {
            let Some((record, numbers)) = self.next_in_turn()? else {
                self.sorted = None;
                return self.finish().map(|()| None);
            };
            self.is_out_of_order |= record.time().is_some() && record.time() < self.newest;
            self.newest = self.newest.max(record.time());
            let (style, found) = (self.styles[place(record.line).0], &mut self.parser.found);
            let attributed = match style.needs_holders() || record.key == record::UNNAMED {
                true => self.holders.take(record, style, &mut found.names, &mut found.notes),
                false => Some(record),
            };
            if let Some(record) = attributed {
                self.calls
                    .take(&record, numbers, style)
                    .inspect_err(|_| self.misses_start = record.time().is_some())?;
            }
        }
        Ok(self.calls.events.pop_front())
    }

    /// The next record in the order in which they take effect.
    fn next_in_turn(&mut self) -> Result<Option<(Record, Numbers)>, ReadError> {
        while self.postponed.due.is_empty() {
            let next = match &mut self.sorted {
                Some(Sorted { records, numbers }) => records.next().map(|record| {
                    let found = numbers.binary_search_by_key(&record.index, |(index, _)| *index);
                    (record, found.map(|at| numbers[at].1).unwrap_or_default())
                }),
                None => self.next_record()?.map(|Pending { record, numbers, .. }| (record, numbers)),
            };
            let Some((record, numbers)) = next else {
                self.postponed.release_until(i64::MAX);
                break;
            };
            if let Some(next) = self.postponed.take(record, numbers) {
                return Ok(Some(next));
            }
        }
        Ok(self.postponed.due.pop_front())
    }

    /// Reports what shows only at the end of the history.
    fn finish(&mut self) -> Result<(), ReadError> {
        self.parser.check_patterns(1)?;
        let found = &mut self.parser.found;
        if let Some(line) = self.holders.unnamed.filter(|_| found.names_locks) {
            found.notes.doubt(collector::mixed_locks(line));
        }
        let is_informal = self.styles.iter().all(Style::needs_holders) && found.has_messages;
        if is_informal && !self.holders.has_acquisition && found.notes.doubt.is_none() {
            let help = self.parser.unread.help();
            found.notes.doubt(ReadError::new(1, "no line is known to say that a lock was acquired", help));
        }
        if let Some(name) = found.names.shared_name() {
            found.notes.add(
                None,
                format!("`{}` is used in several processes, and is an owner in each", shortened(name)),
            );
        }
        if self.styles.iter().any(|style| style.ends_at_releasing) {
            found.notes.add(None, "no line says how a release ended, so each is taken to have succeeded");
        }
        Ok(())
    }

    fn next_record(&mut self) -> Result<Option<Pending>, ReadError> {
        loop {
            if let Some(mut pending) = self.parser.found.records.pop_front() {
                if let Some(time) = pending.time {
                    pending.record.at =
                        self.clock.read(pending.record.line, time, &mut self.parser.found.notes)?;
                }
                if let Some((until, _)) = pending.until.as_deref() {
                    let (record, notes) = (&pending.record, &mut self.parser.found.notes);
                    pending.numbers.delay =
                        self.clock.wait_until(record.line, record.time(), *until, notes)?;
                }
                return Ok(Some(pending));
            }
            if let Some(input) = &mut self.input
                && self.parser.read_line(input)?
            {
                continue;
            }
            self.input = None;
            match self.files.pop_front() {
                Some(file) => self.begin(file)?,
                None => return Ok(None),
            }
        }
    }

    /// Reads the first records of a file, and infers the unit of its times from them.
    fn begin(&mut self, file: File<'a>) -> Result<(), ReadError> {
        let lines = Lines::new(file.source, file.first_line, file.is_document);
        let input = self.input.insert(Input::new(lines));
        let (headers, parser) = (self.parser.headers, &mut self.parser);
        let is_skimming = std::mem::take(&mut parser.is_skimming);
        (parser.found.has_op_fields, parser.found.is_foreign) = (false, false);
        while parser.found.records.len() < LOOKAHEAD_EVENTS && parser.read_line(input)? {}
        parser.is_skimming = is_skimming;
        let declares_nanoseconds = parser.headers > headers;
        self.styles.push(style_of(&parser.found.records, parser.found.is_foreign && !declares_nanoseconds));
        let Some(first) = parser.found.records.front() else {
            if declares_nanoseconds || file.is_empty {
                parser.found.notes.add(Some(file.first_line), "the file has no event");
                return Ok(());
            }
            parser.check_patterns(file.first_line)?;
            let error =
                ReadError::new(file.first_line, "there is no event of a history in it", parser.unread.help());
            let doubt = parser.found.notes.doubt.clone().filter(|it| it.line >= file.first_line);
            return Err(doubt.unwrap_or(error));
        };
        let is_table = input.table.is_some();
        let mut sample =
            Sample { line: first.record.line, declares_nanoseconds, is_table, ..Sample::default() };
        let mut last = BTreeMap::new();
        for Pending { record, time, .. } in &parser.found.records {
            let Some(RawTime::Number(number, None)) = *time else { continue };
            sample.numbers.push(number);
            let before = last.insert((record.who, record.key), (record.op, number));
            let start = before.filter(|(op, _)| {
                record.op.start() == Some(*op) || op.start() == Some(record.op) && sample.numbers[0] > number
            });
            sample.calls.extend(start.map(|(_, start)| number - start));
        }
        self.clock.calibrate(&sample, &mut parser.found.notes);
        Ok(())
    }

    /// Reads all files, and sorts their records by time.
    pub fn sort(&mut self, stated: Option<EventOrder>, has_zone: bool) -> Result<(), ReadError> {
        let (mut records, mut numbers, files) = (Vec::new(), Vec::new(), self.files.len());
        while let Some(Pending { mut record, numbers: its_numbers, .. }) = self.next_record()? {
            super::check_sortable(record.line, record.time())?;
            if records.len() == SORTED_EVENTS {
                return Err(too_many(record.line, "events to sort", SORTED_EVENTS));
            }
            record.index = records.len() as u32;
            numbers.extend((its_numbers != Numbers::default()).then_some((record.index, its_numbers)));
            records.push(record);
        }
        let (mut periods, mut run) = (vec![Period::EMPTY; files], 0);
        for file in records.chunk_by_mut(|a, b| place(a.line).0 == place(b.line).0) {
            let number = place(file[0].line).0;
            periods[number] = order::prepare(file, &mut run, &mut self.parser.found.notes);
        }
        order::sort(&mut records, &periods);
        if stated.is_none() {
            order::check_calls(&records)?;
        }
        let notes = &mut self.parser.found.notes;
        if let Some(last) = records.last().filter(|_| order::are_apart(&periods)) {
            match self.clock.is_absolute()
                || self.clock.is_local() && order::fit_one_zone(&periods)
                || stated.is_some()
                || has_zone
            {
                true => notes.add(None, "one file ends before another one begins"),
                false => notes.doubt(ReadError::new(
                    last.line,
                    "one file ends before another one begins, and their clocks may differ in zone or start",
                    "if their times can be compared, add --order times",
                )),
            }
        }
        if let Some(line) = order::tied_handover(&records) {
            self.has_tied_handover = true;
            notes.add(
                Some(line),
                "the lock changes hands between lines with equal times, whose order is unknown",
            );
        }
        self.parser.is_one_clock &= files == 1 && self.parser.headers == 1;
        self.sorted = Some(Sorted { records: records.into_iter(), numbers });
        Ok(())
    }

    /// Whether the history has messages, or lines that stand for a whole call, and no header of our format.
    pub fn is_plain_log(&self) -> bool {
        self.parser.headers == 0 && self.styles.iter().any(|style| style.has_messages || !style.logs_attempts)
    }

    pub fn has_header(&self) -> bool {
        self.parser.headers > 0
    }

    pub fn changes_hands(&self) -> bool {
        self.holders.changes_hands
    }

    pub fn other_guesses(&self, is_broken: bool) -> Vec<OtherGuess> {
        let (found, holders) = (&self.parser.found, &self.holders);
        match is_broken {
            true if found.has_messages => found.guesses.milder(&found.options),
            true => Vec::new(),
            false => {
                let has_locks = found.names.keys.len() > 1;
                found.guesses.stricter(
                    has_locks,
                    holders.changes_hands,
                    holders.has_inferred_lock,
                    &found.options,
                )
            }
        }
    }

    /// Makes a report count the lines that were read, instead of the events that were derived from them.
    pub fn count_lines_in(&self, report: &mut Report) {
        let (ended, refused) = self.calls.implied;
        report.events = self.parser.found.events;
        (report.ended, report.refused) =
            (report.ended.saturating_sub(ended), report.refused.saturating_sub(refused));
    }

    pub fn written_times(&mut self, lines: &[u64]) -> Result<Vec<WrittenTime>, ReadError> {
        (self.parser.found.wanted, self.parser.is_skimming) = (lines.iter().copied().collect(), true);
        let mut times = Vec::new();
        while let Some(Pending { record: Record { line, at, .. }, written, numbers, until, .. }) =
            self.next_record()?
        {
            let Some((text, host)) = written else { continue };
            if let Some(later) = until.filter(|_| numbers.delay > 0) {
                let at = at.saturating_add(numbers.delay);
                times.push(WrittenTime { line, at, text: later.1, host: host.clone() });
            }
            times.push(WrittenTime { line, at, text, host });
        }
        Ok(times)
    }

    pub fn is_one_clock(&self) -> bool {
        self.parser.is_one_clock
    }

    /// The name of the syntax; `None` for JSON in the first version of our format.
    pub fn syntax(&self) -> Option<&'static str> {
        match (self.parser.has_table, self.parser.has_json) {
            (true, false) => Some("CSV"),
            (true, true) => Some("CSV and JSON"),
            (false, false) if self.parser.found.events > 0 => Some("log lines"),
            (false, _) if self.parser.version == 2 => Some("JSON Lines, version 2"),
            (false, _) => None,
        }
    }

    pub fn names(&self) -> [&NameTable; 2] {
        [&self.parser.found.names.owners, &self.parser.found.names.keys]
    }

    pub fn into_names(self) -> [NameTable; 2] {
        [self.parser.found.names.owners, self.parser.found.names.keys]
    }

    pub fn notes(&self) -> &Notes {
        &self.parser.found.notes
    }
}

fn style_of(records: &VecDeque<Pending>, is_foreign: bool) -> Style {
    let mut style = Style { is_foreign, ..Style::default() };
    let (mut last, mut has_releasing, mut has_outcome) = (BTreeMap::new(), false, false);
    for Pending { record, .. } in records {
        let is_releasing = last.insert((record.who, record.key), record.op) == Some(Op::Releasing);
        let has_failed =
            matches!(record.op, Op::Refused | Op::Unknown) && is_releasing && !record.is_informal();
        has_outcome |= record.op == Op::Released || has_failed;
        has_releasing |= record.op == Op::Releasing;
        style.has_messages |= record.is_informal();
        style.has_processes |= record.process != 0 || record.thread != 0;
        style.logs_attempts |= record.op == Op::Acquiring;
    }
    // A log of whole calls may just end before its first release does.
    let logs_calls = style.logs_attempts && !style.has_messages;
    Style { ends_at_releasing: has_releasing && !has_outcome && !logs_calls, ..style }
}

/// Whether a line is an event or a header of this format.
pub(super) fn recognises(line: &str, options: &ReadOptions) -> bool {
    let fields = fields::scan(line).fields;
    let roles = entry::Roles::of(1, &fields, options);
    roles.has(Role::Who) && roles.all(Role::Op).any(|(_, field)| Op::of(&field.value, options).is_some())
        || fields.iter().any(|field| field.name == "history" && field.value == "fencepost")
        || csv::Table::of_header(line, options).is_some()
}

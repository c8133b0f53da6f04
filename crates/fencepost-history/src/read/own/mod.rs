//! Reads the events that programs log themselves: as JSON, logfmt or CSV, among other lines.
//! `docs/histories.md` describes them for users.

mod csv;
mod entry;
mod fields;
mod names;
mod order;
mod parser;
mod spelling;

pub(super) use names::{Op, Role};

use super::clock::{Clock, RawTime, Sample};
use super::limits::SORTED_EVENTS;
use super::lines::Lines;
use super::notes::{Notes, too_many};
use super::options::{EventOrder, ReadOptions};
use super::{File, LOOKAHEAD_EVENTS, ReadError, place};
use crate::{Action, CallValue, HistoryEvent, HistoryOwnerId, NameTable, ObjectId, Phase, Stamp};
use parser::{Input, Parser};
use std::collections::VecDeque;
use std::collections::btree_map::{BTreeMap, Entry};
use std::num::NonZero;

/// An event before it is paired with the start of its call. It is small, because sorting keeps all of them.
#[derive(Clone, Copy, Debug)]
struct Record {
    line: u64,
    at: Option<i64>,
    token: Option<NonZero<u64>>,
    tenure: Option<u64>,
    who: HistoryOwnerId,
    key: ObjectId,
    /// The number of the stretch of lines, in order of their times, that it belongs to.
    run: u32,
    op: Op,
    is_shared: bool,
    is_accepted: bool,
}

impl Record {
    /// The action and the phase. The action is `None` if it is that of the open call.
    fn meaning(&self) -> (Option<Action>, Phase) {
        let (acquire, granted) = match self.is_shared {
            true => (Action::AcquireShared, Action::GrantedShared),
            false => (Action::Acquire, Action::Granted),
        };
        let at_resource = if self.is_accepted { Phase::Ok } else { Phase::Fail };
        let (action, phase) = match self.op {
            Op::Refused => return (None, Phase::Fail),
            Op::Unknown => return (None, Phase::Info),
            Op::Acquiring => (acquire, Phase::Invoke),
            Op::Acquired => (acquire, Phase::Ok),
            Op::Releasing => (Action::Release, Phase::Invoke),
            Op::Released => (Action::Release, Phase::Ok),
            Op::Extending => (Action::Extend, Phase::Invoke),
            Op::Extended => (Action::Extend, Phase::Ok),
            Op::Lost => (Action::Lost, Phase::Ok),
            Op::Granted => (granted, Phase::Ok),
            Op::Ended => (Action::Ended, Phase::Ok),
            Op::Read => (Action::GuardedRead, at_resource),
            Op::Write => (Action::GuardedWrite, at_resource),
            Op::Charge => (Action::Charge, at_resource),
        };
        (Some(action), phase)
    }
}

pub(super) struct OwnReader<'a> {
    files: VecDeque<File<'a>>,
    input: Option<Input<'a>>,
    parser: Parser,
    clock: Clock,
    /// All records, if they were sorted.
    sorted: Option<std::vec::IntoIter<Record>>,
    open: BTreeMap<(HistoryOwnerId, ObjectId), (Stamp, Action)>,
    events: u64,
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
            sorted: None,
            open: BTreeMap::new(),
            events: 0,
            misses_start: false,
            has_tied_handover: false,
        }
    }

    pub fn next_event(&mut self) -> Result<Option<HistoryEvent>, ReadError> {
        let record = match &mut self.sorted {
            Some(sorted) => sorted.next(),
            None => self.next_record()?,
        };
        let Some(record) = record else {
            self.sorted = None;
            return Ok(None);
        };
        let Record { line, at, who, key, token, tenure, .. } = record;
        let stamp = Stamp { n: self.events, line, at };
        let (action, phase) = record.meaning();
        let (action, invoked) = match (action, self.open.entry((who, key))) {
            (Some(action), call) if phase == Phase::Invoke => {
                *call.or_insert((stamp, action)) = (stamp, action);
                (action, None)
            }
            (_, Entry::Occupied(call)) if action.is_none_or(|action| action == call.get().1) => {
                let (invoked, action) = call.remove();
                (action, Some(invoked))
            }
            (Some(action), _) => (action, None),
            (None, _) => {
                self.misses_start = at.is_some();
                let help = "log `acquiring`, `releasing` or `extending` before the call";
                return Err(ReadError::new(line, "it ends a call that was never made", help));
            }
        };
        self.events += 1;
        let (token, value) = (token.map(NonZero::get), CallValue::None);
        Ok(Some(HistoryEvent { stamp, invoked, key, who, action, phase, token, tenure, value }))
    }

    fn next_record(&mut self) -> Result<Option<Record>, ReadError> {
        loop {
            if let Some((record, time)) = self.parser.records.pop_front() {
                let at = time.map(|time| self.clock.read(record.line, time, &mut self.parser.notes));
                return Ok(Some(Record { at: at.transpose()?, ..record }));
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
        let input = self.input.insert(Input { lines, table: None, text: String::new() });
        let (headers, parser) = (self.parser.headers, &mut self.parser);
        while parser.records.len() < LOOKAHEAD_EVENTS && parser.read_line(input)? {}
        let declares_nanoseconds = parser.headers > headers;
        let Some((first, _)) = parser.records.front() else {
            if declares_nanoseconds || file.is_empty {
                parser.notes.add(Some(file.first_line), "the file has no event");
                return Ok(());
            }
            let help = r#"an event is {"who": "a", "op": "acquired"}, who=a op=acquired, or a row below a header; --field names your fields"#;
            let error = ReadError::new(file.first_line, "there is no event of a history in it", help);
            let doubt = parser.notes.doubt.clone().filter(|it| it.line >= file.first_line);
            return Err(doubt.unwrap_or(error));
        };
        let mut sample = Sample { line: first.line, declares_nanoseconds, ..Sample::default() };
        let mut last = BTreeMap::new();
        for (record, time) in &parser.records {
            let Some(RawTime::Number(number, None)) = *time else { continue };
            sample.numbers.push(number);
            let before = last.insert((record.who, record.key), (record.op, number));
            let start = before.filter(|(op, _)| {
                record.op.start() == Some(*op) || op.start() == Some(record.op) && sample.numbers[0] > number
            });
            sample.calls.extend(start.map(|(_, start)| number - start));
        }
        self.clock.calibrate(&sample, &mut parser.notes);
        Ok(())
    }

    /// Reads all files, and sorts their records by time.
    pub fn sort(&mut self, stated: Option<EventOrder>, has_zone: bool) -> Result<(), ReadError> {
        let (mut records, files) = (Vec::new(), self.files.len());
        while let Some(record) = self.next_record()? {
            super::check_sortable(record.line, record.at)?;
            if records.len() == SORTED_EVENTS {
                return Err(too_many(record.line, "events to sort", SORTED_EVENTS));
            }
            records.push(record);
        }
        let (mut periods, mut run) = (vec![(i64::MAX, i64::MIN); files], 0);
        for file in records.chunk_by_mut(|a, b| place(a.line).0 == place(b.line).0) {
            let number = place(file[0].line).0;
            periods[number] = order::prepare(file, &mut run, &mut self.parser.notes);
        }
        order::sort(&mut records, &periods);
        if stated.is_none() {
            order::check_calls(&records)?;
        }
        let notes = &mut self.parser.notes;
        if let Some(last) = records.last().filter(|_| order::are_apart(&periods)) {
            match self.clock.is_absolute() || stated.is_some() || has_zone {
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
        self.sorted = Some(records.into_iter());
        Ok(())
    }

    pub fn is_one_clock(&self) -> bool {
        self.parser.is_one_clock
    }

    /// The name of the syntax; `None` for JSON.
    pub fn syntax(&self) -> Option<&'static str> {
        match (self.parser.has_table, self.parser.has_json) {
            (true, false) => Some("CSV"),
            (true, true) => Some("CSV and JSON"),
            (false, false) if self.parser.events > 0 => Some("log lines"),
            (false, _) => None,
        }
    }

    pub fn names(&self) -> [&NameTable; 2] {
        [&self.parser.owners, &self.parser.keys]
    }

    pub fn into_names(self) -> [NameTable; 2] {
        [self.parser.owners, self.parser.keys]
    }

    pub fn notes(&self) -> &Notes {
        &self.parser.notes
    }
}

/// Whether a line is an event or a header of this format.
pub(super) fn recognises(line: &str, options: &ReadOptions) -> bool {
    let fields = fields::scan(line).fields;
    let roles = entry::Roles::of(1, &fields, options);
    roles.has(Role::Who) && roles.all(Role::Op).any(|(_, field)| Op::of(&field.value, options).is_some())
        || fields.iter().any(|field| field.name == "history" && field.value == "fencepost")
        || csv::Table::of_header(line, options).is_some()
}

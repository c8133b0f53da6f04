//! Follows the packets of one answer.

use super::packet::{FULL, Fields, lossy};
use super::values::{Column, row};
use crate::Failure;
use crate::sql::Outcome;
use std::mem::take;

pub(super) const IN_TRANSACTION: u16 = 1;
pub(super) const AUTOCOMMIT: u16 = 1 << 1;
pub(super) const MORE_RESULTS: u16 = 1 << 3;
pub(super) const HAS_CURSOR: u16 = 1 << 6;

/// The next packet of an answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Expected {
    #[default]
    Nothing,
    /// The end of a login, or a further challenge.
    Login,
    /// OK, an error, or the number of columns.
    Result,
    Columns(u64),
    EndOfColumns,
    Rows,
    Prepared,
    /// This many packets that do not matter.
    Ignored(u64),
}

/// The meaning of a packet.
pub(super) enum Event {
    Nothing,
    /// A statement has succeeded. `has_columns` is false if it ended with a plain OK.
    Done {
        outcome: Outcome,
        status: u16,
        has_columns: bool,
    },
    Error {
        code: u16,
        message: String,
    },
    Prepared(u32),
    AsksForFile,
}

#[derive(Debug, Default)]
pub(super) struct Reader {
    pub expected: Expected,
    /// The offset of the status flags in the last payload; `None` if it had none.
    pub status_offset: Option<usize>,
    is_binary: bool,
    /// Whether OK packets take the place of EOF packets.
    omits_eof: bool,
    columns: Vec<Column>,
    outcome: Outcome,
}

impl Reader {
    pub fn new(expected: Expected, is_binary: bool, omits_eof: bool) -> Self {
        Self { expected, is_binary, omits_eof, ..Self::default() }
    }

    pub fn follow(&mut self, payload: &[u8]) -> Event {
        self.status_offset = None;
        self.read(payload).unwrap_or(Event::Nothing)
    }

    fn read(&mut self, payload: &[u8]) -> Option<Event> {
        let mut fields = Fields(payload);
        match (self.expected, *payload.first()?) {
            (_, 0xff) => {
                self.expected = Expected::Nothing;
                let code = (fields.int(3)? >> 8) as u16;
                // A `#` announces the SQLSTATE.
                fields.take(if fields.0.starts_with(b"#") { 6 } else { 0 })?;
                return Some(Event::Error { code, message: lossy(fields.0) });
            }
            (Expected::Login | Expected::Result, 0) => return self.finish(payload, false),
            (Expected::Result | Expected::Rows, 0xfe) if payload.len() < FULL => {
                return self.finish(payload, true);
            }
            (Expected::Nothing | Expected::Login, _) => {}
            (Expected::Result, 0xfb) => return Some(Event::AsksForFile),
            (Expected::Result, _) => self.expected = Expected::Columns(fields.count()?),
            (Expected::Columns(left), _) => {
                self.columns.push(Column::parse(fields).unwrap_or_default());
                self.expected = match left {
                    2.. => Expected::Columns(left - 1),
                    _ if self.omits_eof => Expected::Rows,
                    _ => Expected::EndOfColumns,
                };
            }
            (Expected::EndOfColumns, _) => {
                if fields.int(5)? >> 24 & u64::from(HAS_CURSOR) != 0 {
                    return self.finish(payload, true);
                }
                (self.expected, self.status_offset) = (Expected::Rows, Some(3));
            }
            (Expected::Rows, _) => {
                if self.outcome.rows == 0 {
                    self.outcome.first_row = row(fields, &self.columns, self.is_binary);
                }
                self.outcome.rows += 1;
            }
            (Expected::Prepared, _) => {
                let id = (fields.int(5)? >> 8) as u32;
                let packets = |count| count + u64::from(count > 0 && !self.omits_eof);
                self.ignore(packets(fields.int(2)?) + packets(fields.int(2)?));
                return Some(Event::Prepared(id));
            }
            (Expected::Ignored(left), _) => self.ignore(left - 1),
        }
        None
    }

    fn ignore(&mut self, packets: u64) {
        self.expected = if packets == 0 { Expected::Nothing } else { Expected::Ignored(packets) };
    }

    /// Reads the OK or EOF packet that ends a result.
    fn finish(&mut self, payload: &[u8], has_columns: bool) -> Option<Event> {
        let (mut fields, mut outcome) = (Fields(&payload[1..]), take(&mut self.outcome));
        self.columns.clear();
        self.expected = Expected::Nothing;
        let changed = if has_columns && !self.omits_eof {
            fields.take(2).map(|_| 0)?
        } else {
            fields.count().zip(fields.count())?.0
        };
        let offset = payload.len() - fields.0.len();
        let status = fields.int(2)? as u16;
        self.status_offset = Some(offset);
        if !has_columns {
            let info = lossy(fields.0);
            let matched =
                info.split_once("Rows matched: ").and_then(|(_, rest)| rest.split(' ').next()?.parse().ok());
            outcome.rows = matched.unwrap_or(changed);
        }
        if status & MORE_RESULTS != 0 {
            self.expected = Expected::Result;
        }
        Some(Event::Done { outcome, status, has_columns })
    }
}

/// Classifies the number of an error; `None` if a lock was not available.
pub(super) fn failure(code: u16) -> Option<Failure> {
    Some(match code {
        1205 | 3572 => return None,
        1213 => Failure::Deadlock,
        1020 => Failure::Conflict,
        1007 | 1022 | 1050 | 1060 | 1061 | 1062 | 1586 => Failure::Duplicate,
        // The statement has to be prepared again.
        1243 | 1615 => Failure::Resend,
        _ => Failure::Other,
    })
}

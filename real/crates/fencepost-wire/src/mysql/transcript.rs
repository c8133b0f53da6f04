//! Describes the statements and results of a MySQL or MariaDB connection. A login appears only if it fails.

use super::answers::{Event, Expected, Reader};
use super::handshake::{DEPRECATE_EOF, SSL};
use super::packet::{Fields, frame, lossy, payload};
use super::requests::{
    CHANGE_USER, CLOSE, EXECUTE, FETCH, INIT_DB, LAST_PREPARED, PING, PREPARE, QUERY, QUIT, RESET_CONNECTION,
    RESET_STATEMENT, SEND_LONG_DATA, first_answer, parameters,
};
use crate::sql::transcript::{MAX_VALUES, Query, truncate};
use crate::sql::{Dialect, count_placeholders};
use crate::transcribing::{Context, Conversation, enqueue, remember};
use std::collections::{BTreeMap, VecDeque};
use std::mem::take;

/// TLS, compression with zlib, optional metadata, and compression with zstd.
const UNREADABLE: u32 = SSL | 1 << 5 | 1 << 25 | 1 << 26;
const QUERY_ATTRIBUTES: u32 = 1 << 27;
/// The server's limit for the columns of a table.
const MAX_COLUMNS: u64 = 4096;
/// The size in bytes of the largest column definition.
const MAX_DEFINITION: usize = 2048;

#[derive(Clone, Default)]
struct Prepared {
    sql: String,
    placeholders: usize,
    types: Vec<u8>,
    long_data: BTreeMap<usize, String>,
    /// The column definitions, which MariaDB omits from a result if the client has them.
    columns: Vec<Vec<u8>>,
}

struct Pending {
    query: Query,
    reader: Reader,
    /// The statement that is being prepared, until the server gives it an id.
    prepares: Option<Prepared>,
    statement_id: Option<u32>,
    /// The number of parameter definitions that are still to come.
    parameters: usize,
}

#[derive(Default)]
pub struct Transcript {
    /// The capabilities of the server, and after the login those of both sides; `None` before the greeting.
    capabilities: Option<u32>,
    has_started: bool,
    expects_password: bool,
    is_uploading: bool,
    prepared: BTreeMap<u32, Prepared>,
    last_id: u32,
    pending: VecDeque<Pending>,
}

impl Conversation for Transcript {
    fn client(&mut self, unread: &[u8], context: &mut Context) -> Option<usize> {
        let offered = self.capabilities?;
        let Some(packet) = frame(unread) else { return Some(0) };
        let mut fields = Fields(payload(packet));
        if !self.has_started {
            (self.has_started, self.capabilities) = (true, Some(offered & fields.int(4)? as u32));
            if self.has(UNREADABLE) {
                return None;
            }
            self.command(CHANGE_USER, fields, context)?;
        } else if take(&mut self.expects_password) {
            context.passwords.learn(lossy(fields.0).trim_end_matches('\0'));
        } else if self.is_uploading {
            self.is_uploading = !fields.0.is_empty();
        } else if packet[3] == 0 {
            self.command(fields.int(1)? as u8, fields, context)?;
        }
        Some(packet.len())
    }

    fn server(&mut self, unread: &[u8], context: &mut Context) -> Option<usize> {
        if self.capabilities.is_none() && unread.len() > 4 && unread[2..5] != [0, 0, 10] {
            return None;
        }
        let Some(packet) = frame(unread) else { return Some(0) };
        match payload(packet) {
            _ if self.capabilities.is_none() => {
                self.capabilities = Some(super::handshake::offered(packet)?.0)
            }
            // A progress report of MariaDB.
            [0xff, 0xff, 0xff, ..] => {}
            b"\xfemysql_clear_password\0" => self.expects_password = true,
            payload => self.answer(payload, context)?,
        }
        Some(packet.len())
    }
}

impl Transcript {
    fn has(&self, capabilities: u32) -> bool {
        self.capabilities.is_some_and(|agreed| agreed & capabilities != 0)
    }

    fn command(&mut self, code: u8, mut fields: Fields, context: &mut Context) -> Option<()> {
        let (mut prepares, mut statement_id) = (None, None);
        if matches!(code, EXECUTE | SEND_LONG_DATA | CLOSE | RESET_STATEMENT) {
            let id = fields.int(4)? as u32;
            statement_id = Some(if id == LAST_PREPARED { self.last_id } else { id });
        }
        let has_attributes = self.has(QUERY_ATTRIBUTES);
        let prepared = statement_id.and_then(|id| self.prepared.get_mut(&id));
        let query = match (code, prepared) {
            (QUERY, _) => {
                if has_attributes {
                    let (count, _sets) = (fields.count()?, fields.count()?);
                    Prepared::default().values(&mut fields, count as usize, true)?;
                }
                Query::new(&truncate(lossy(fields.0)), Dialect::Mysql, &[], context)
            }
            (PREPARE, _) => {
                let sql = lossy(fields.0);
                let prepared = prepares.insert(Prepared {
                    placeholders: count_placeholders(&sql),
                    sql: truncate(sql),
                    ..Prepared::default()
                });
                self.last_id = LAST_PREPARED;
                self.prepared.insert(LAST_PREPARED, prepared.clone());
                Query::new(&prepared.sql, Dialect::Mysql, &[], context)
            }
            (EXECUTE, Some(prepared)) => {
                // The cursor flags and the number of iterations.
                fields.take(5)?;
                let count =
                    if has_attributes { fields.count().unwrap_or(0) as usize } else { prepared.placeholders };
                let values = prepared.values(&mut fields, count, has_attributes).unwrap_or_default();
                Query::new(&prepared.sql, Dialect::Mysql, &values, context)
            }
            (SEND_LONG_DATA, Some(prepared)) => {
                *remember(&mut prepared.long_data, fields.int(2)? as usize) = "?".into();
                return Some(());
            }
            (CLOSE | SEND_LONG_DATA | QUIT, _) => {
                statement_id.and_then(|id| self.prepared.remove(&id));
                return Some(());
            }
            (RESET_STATEMENT, Some(prepared)) => {
                prepared.long_data.clear();
                Query::named("RESET")
            }
            (INIT_DB, _) => {
                Query::new(&truncate(format!("USE {}", lossy(fields.0))), Dialect::Mysql, &[], context)
            }
            (CHANGE_USER, _) => Query::named("LOGIN"),
            // 0xfa is the bulk execution of MariaDB.
            (EXECUTE | 0xfa, _) => Query::named("EXECUTE"),
            (FETCH, _) => Query::named("FETCH"),
            (PING, _) => Query::named("PING"),
            (RESET_CONNECTION, _) => Query::named("RESET"),
            (..RESET_CONNECTION, _) => Query::named("COMMAND"),
            _ => return None,
        };
        if !matches!(code, PREPARE | CHANGE_USER) {
            context.command(&query.name, &query.text);
        }
        let reader = Reader::new(first_answer(code), code == EXECUTE, self.has(DEPRECATE_EOF));
        enqueue(&mut self.pending, Pending { query, reader, prepares, statement_id, parameters: 0 })
    }

    fn answer(&mut self, payload: &[u8], context: &mut Context) -> Option<()> {
        let Some(pending) = self.pending.front_mut() else {
            let Event::Error { code, message } = Reader::default().follow(payload) else { return None };
            context.push(&format!("ERROR {code} {message}"));
            return Some(());
        };
        let expected = pending.reader.expected;
        match pending.reader.follow(payload) {
            Event::Done { .. } if expected == Expected::Login => {}
            Event::Done { outcome, has_columns, .. } => {
                let tag = match (has_columns, outcome.rows) {
                    (true, 0) => "no rows".into(),
                    (_, 1) => "OK, 1 row".into(),
                    (_, rows) => format!("OK, {rows} rows"),
                };
                pending.query.succeed(&outcome, &tag, context);
            }
            Event::Error { code, message } => pending.query.fail(&format!("ERROR {code}"), &message, context),
            Event::Prepared(id) => {
                let prepared = pending.prepares.take()?;
                (self.last_id, pending.statement_id, pending.parameters) =
                    (id, Some(id), prepared.placeholders);
                *remember(&mut self.prepared, id) = prepared;
            }
            Event::AsksForFile => self.is_uploading = true,
            Event::Nothing => {
                let id = pending.statement_id.map(|id| if id == LAST_PREPARED { self.last_id } else { id });
                let columns = id.and_then(|id| self.prepared.get_mut(&id)).map(|it| &mut it.columns);
                pending.follow_columns(expected, payload, columns.unwrap_or(&mut Vec::new()))?;
            }
        }
        if pending.reader.expected == Expected::Nothing {
            self.pending.pop_front();
        }
        Some(())
    }
}

impl Pending {
    /// Stores column definitions, and passes them to the reader where the server omits them.
    fn follow_columns(
        &mut self,
        expected: Expected,
        payload: &[u8],
        columns: &mut Vec<Vec<u8>>,
    ) -> Option<()> {
        match (expected, self.reader.expected) {
            (_, Expected::Columns(count)) if count > MAX_COLUMNS => return None,
            (Expected::Result, Expected::Columns(count)) if matches!(payload, [_, 0] | [0xfc, _, _, 0]) => {
                for index in 0..count as usize {
                    self.reader.follow(columns.get(index)?);
                }
            }
            (Expected::Result, _) => columns.clear(),
            (Expected::Ignored(_), _) if self.parameters > 0 => self.parameters -= 1,
            (Expected::Ignored(_) | Expected::Columns(_), _) => match payload {
                _ if payload.len() > MAX_DEFINITION => return None,
                [..0xfe, ..] if columns.len() < MAX_VALUES => columns.push(payload.to_vec()),
                _ => {}
            },
            _ => {}
        }
        Some(())
    }
}

impl Prepared {
    /// Reads parameters or query attributes. A name follows each type if both sides support attributes.
    fn values(&mut self, fields: &mut Fields, count: usize, has_names: bool) -> Option<Vec<String>> {
        let nulls = fields.take(count.div_ceil(8))?;
        if count > 0 && fields.int(1)? != 0 {
            self.types.clear();
            for _ in 0..count {
                self.types.extend(fields.take(2)?);
                if has_names {
                    fields.counted()?;
                }
            }
        }
        Some(parameters(fields, nulls, self.types.get(..2 * count)?, take(&mut self.long_data)))
    }
}

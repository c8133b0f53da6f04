//! Reads the packets of a program.

use super::answers::Expected;
use super::handshake::{SSL, TLS_REQUEST_LENGTH, as_root, limit_response, login};
use super::packet::{FULL, Fields, HEADER, encode, frame, lossy, payload};
use super::values::{binary, is_null};
use crate::session::mark_continued;
use crate::sql::{Action, Analysis, Dialect, Forecast, analyse, count_placeholders, join, literal};
use crate::{Login, Request, StatementKind};
use std::collections::{BTreeMap, VecDeque};
use std::mem::take;

pub(super) const QUIT: u8 = 0x01;
pub(super) const INIT_DB: u8 = 0x02;
pub(super) const QUERY: u8 = 0x03;
const FIELD_LIST: u8 = 0x04;
const STATISTICS: u8 = 0x09;
pub(super) const PING: u8 = 0x0e;
pub(super) const CHANGE_USER: u8 = 0x11;
pub(super) const PREPARE: u8 = 0x16;
pub(super) const EXECUTE: u8 = 0x17;
pub(super) const SEND_LONG_DATA: u8 = 0x18;
pub(super) const CLOSE: u8 = 0x19;
pub(super) const RESET_STATEMENT: u8 = 0x1a;
const SET_OPTION: u8 = 0x1b;
pub(super) const FETCH: u8 = 0x1c;
pub(super) const RESET_CONNECTION: u8 = 0x1f;

/// The capability to send several statements in one query.
const MULTI_STATEMENTS: u32 = 1 << 16;

/// The id that stands for the statement that was prepared last.
pub(super) const LAST_PREPARED: u32 = u32::MAX;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Role {
    /// A part of a login or of an uploaded file, which never waits for an answer.
    #[default]
    Continuation,
    TlsRequest,
    Command,
}

/// The meaning of one request.
#[derive(Debug, Default)]
pub(super) struct Command {
    pub role: Role,
    pub expected: Expected,
    pub analyses: VecDeque<Analysis>,
    /// The SQL of `COM_STMT_PREPARE`.
    pub prepares: Option<String>,
    pub execution: Option<Execution>,
    pub is_statement: bool,
    pub can_hold_commit: bool,
    /// Whether the command is a statement of a query that has others before it, and after it.
    pub continues: bool,
    pub has_more: bool,
}

/// The parts of `COM_STMT_EXECUTE` that matter if an earlier one did not reach the server.
#[derive(Debug, Default)]
pub(super) struct Execution {
    pub id: u32,
    /// The offset of the flag that announces types, and the types; `None` if the packet has them.
    omitted_types: Option<(usize, Vec<u8>)>,
}

impl Execution {
    /// Adds the types of the parameters to a packet that relies on those of an earlier execution.
    pub fn add_types(&self, packet: &mut Vec<u8>) {
        if let Some((flag, types)) = &self.omitted_types
            && packet.len() + types.len() < FULL
            && let Some((before, [_, after @ ..])) = payload(packet).split_at_checked(*flag)
        {
            *packet = encode(0, &[before, &[1], types, after].concat());
        }
    }
}

#[derive(Debug, Default)]
struct Prepared {
    sql: String,
    /// Two bytes for each parameter. Programs may send them only once.
    types: Vec<u8>,
    /// The start of each value that was sent ahead of the execution, by the index of its parameter.
    long_data: BTreeMap<usize, String>,
}

#[derive(Debug)]
pub(super) struct Requests {
    pub forecast: Forecast,
    /// The capabilities that the program has asked for; `None` before its handshake response.
    pub capabilities: Option<u32>,
    /// Whether the program sends a file, whose sequence numbers can wrap around to 0.
    pub is_uploading: bool,
    offers_tls: bool,
    user: String,
    unread: Vec<u8>,
    prepared: BTreeMap<u32, Prepared>,
}

impl Requests {
    pub fn new(offers_tls: bool) -> Self {
        Self {
            forecast: Forecast::new(Dialect::Mysql),
            capabilities: None,
            is_uploading: false,
            offers_tls,
            user: String::new(),
            unread: Vec::new(),
            prepared: BTreeMap::new(),
        }
    }

    pub fn add_prepared(&mut self, id: u32, sql: String) {
        self.prepared.insert(id, Prepared { sql, ..Prepared::default() });
    }

    pub fn receive(&mut self, bytes: &[u8]) -> Vec<(Request, Command)> {
        let mut unread = take(&mut self.unread);
        unread.extend_from_slice(bytes);
        let (mut requests, mut used) = (Vec::new(), 0);
        while let Some(packet) = frame(&unread[used..]) {
            let parts = self.split(packet);
            if !parts.is_empty() {
                used += packet.len();
                requests.extend(parts);
                continue;
            }
            let (mut request, mut command) =
                (Request { bytes: packet.to_vec(), ..Request::default() }, Command::default());
            if self.capabilities.is_none() {
                self.respond(&mut request, &mut command);
            } else if self.is_uploading {
                self.is_uploading = packet.len() > HEADER;
            } else if packet[3] == 0 {
                command.role = Role::Command;
                request.login = self.read(payload(packet), &mut command);
                self.admit(&mut request, &mut command);
            }
            if command.role == Role::TlsRequest {
                request.bytes = unread[used..].to_vec();
            }
            used += request.bytes.len();
            let changes_user = command.role == Role::Command && payload(packet).first() == Some(&CHANGE_USER);
            if request.login.is_some() && (changes_user || command.role == Role::Continuation) {
                let capabilities = self.capabilities.unwrap_or_default();
                request.bytes = as_root(&request.bytes, capabilities, changes_user).unwrap_or(request.bytes);
            }
            self.user = request.login.as_ref().map_or(&self.user, |login| &login.user).clone();
            requests.push((request, command));
        }
        unread.drain(..used);
        self.unread = unread;
        requests
    }

    /// Makes a request of each statement of a query. Returns none if the packet has to stay whole.
    fn split(&mut self, packet: &[u8]) -> Vec<(Request, Command)> {
        let is_allowed = self.capabilities.is_some_and(|it| it & MULTI_STATEMENTS != 0) && !self.is_uploading;
        let ([_, _, _, 0, QUERY, query @ ..], true) = (packet, is_allowed && packet.len() < FULL) else {
            return Vec::new();
        };
        let (statements, mut parts) = (self.forecast.split(query), Vec::new());
        for (index, (sql, _)) in statements.iter().enumerate() {
            let (continues, has_more) = (index > 0, index + 1 < statements.len());
            let mut command = Command { role: Role::Command, continues, has_more, ..Command::default() };
            let bytes = encode(0, &[&[QUERY], sql.as_bytes()].concat());
            let mut request =
                Request { login: self.read(payload(&bytes), &mut command), bytes, ..Request::default() };
            self.admit(&mut request, &mut command);
            parts.push((request, command));
        }
        mark_continued(parts.iter_mut().map(|(request, _)| request));
        parts
    }

    /// Reads the response to the server's greeting.
    fn respond(&mut self, request: &mut Request, command: &mut Command) {
        let wanted = limit_response(&mut request.bytes).unwrap_or(0);
        if wanted & SSL != 0 && request.bytes.len() == TLS_REQUEST_LENGTH && take(&mut self.offers_tls) {
            command.role = Role::TlsRequest;
        } else {
            self.capabilities = Some(wanted);
            let rest = request.bytes.get(TLS_REQUEST_LENGTH..).unwrap_or_default();
            request.login = login(Fields(rest), Some(wanted));
        }
    }

    /// Fills in a command, and returns the login that it names.
    fn read(&mut self, payload: &[u8], command: &mut Command) -> Option<Login> {
        let (&code, rest) = payload.split_first().unwrap_or((&0, &[]));
        let mut fields = Fields(rest);
        command.expected = first_answer(code);
        match code {
            INIT_DB => return Some(Login { user: self.user.clone(), database: lossy(rest) }),
            QUERY => command.analyses = analyse(&lossy(rest), Dialect::Mysql, &[]).into(),
            CHANGE_USER | RESET_CONNECTION => {
                let effects = "ROLLBACK; UNLOCK TABLES; DO RELEASE_ALL_LOCKS()";
                command.analyses = analyse(effects, Dialect::Mysql, &[]).into();
                return login(fields, None);
            }
            PREPARE => {
                self.add_prepared(LAST_PREPARED, lossy(rest));
                command.prepares = Some(lossy(rest));
            }
            EXECUTE => {
                let execution =
                    command.execution.insert(Execution { id: fields.int(4)? as u32, omitted_types: None });
                let analyses = self.execute(fields, execution);
                command.analyses = analyses.unwrap_or_else(|| vec![Analysis::opaque("execute ?")]).into();
            }
            SEND_LONG_DATA => {
                let prepared = self.prepared.get_mut(&(fields.int(4)? as u32))?;
                prepared.long_data.entry(fields.int(2)? as usize).or_insert_with(|| literal(fields.0));
            }
            SET_OPTION => {
                let is_on = fields.int(2)? == 0;
                self.capabilities = self
                    .capabilities
                    .map(|it| if is_on { it | MULTI_STATEMENTS } else { it & !MULTI_STATEMENTS });
            }
            RESET_STATEMENT => self.prepared.get_mut(&(fields.int(4)? as u32))?.long_data.clear(),
            CLOSE => drop(self.prepared.remove(&(fields.int(4)? as u32))),
            _ => {}
        }
        command.analyses.iter().rev().find_map(|analysis| match &analysis.action {
            Action::Use(database) => Some(Login { user: self.user.clone(), database: database.clone() }),
            _ => None,
        })
    }

    fn execute(&mut self, mut fields: Fields, execution: &mut Execution) -> Option<Vec<Analysis>> {
        let prepared = self.prepared.get_mut(&execution.id)?;
        let count = count_placeholders(&prepared.sql);
        // The cursor flags and the number of iterations.
        fields.take(5)?;
        let nulls = fields.take(count.div_ceil(8))?;
        match fields.int(1) {
            Some(0) => execution.omitted_types = Some((10 + nulls.len(), prepared.types.clone())),
            Some(_) => prepared.types = fields.take(2 * count)?.to_vec(),
            None => {}
        }
        let values = parameters(&mut fields, nulls, &prepared.types, take(&mut prepared.long_data));
        Some(analyse(&prepared.sql, Dialect::Mysql, &values))
    }

    fn admit(&mut self, request: &mut Request, command: &mut Command) {
        command.analyses.iter_mut().for_each(|analysis| self.forecast.admit(analysis));
        request.statement = join(&command.analyses);
        // Each of several statements commits by itself, so one transaction cannot stand for them.
        request.can_hold_commit = self.forecast.end_request()
            && !self.forecast.has_table_locks
            && command.analyses.len() == 1
            && command.analyses.iter().all(|it| it.fits_transaction && it.kind == Some(StatementKind::Write));
        (command.is_statement, command.can_hold_commit) =
            (request.statement.is_some(), request.can_hold_commit);
    }
}

/// The first packet of the answer to a command.
pub(super) fn first_answer(code: u8) -> Expected {
    match code {
        QUIT | SEND_LONG_DATA | CLOSE => Expected::Nothing,
        FIELD_LIST | FETCH => Expected::Rows,
        STATISTICS => Expected::Ignored(1),
        CHANGE_USER => Expected::Login,
        PREPARE => Expected::Prepared,
        _ => Expected::Result,
    }
}

/// Reads the values of `COM_STMT_EXECUTE`, and writes them as SQL.
pub(super) fn parameters(
    fields: &mut Fields,
    nulls: &[u8],
    types: &[u8],
    mut long_data: BTreeMap<usize, String>,
) -> Vec<String> {
    let value = |(index, pair): (usize, &[u8; 2])| match long_data.remove(&index) {
        None if is_null(nulls, index) => Some("NULL".into()),
        None => binary(fields, pair[0], pair[1] & 0x80 != 0),
        value => value,
    };
    types.as_chunks().0.iter().enumerate().map_while(value).collect()
}

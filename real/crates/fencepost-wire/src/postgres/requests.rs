//! Groups the messages of a program into requests.

use super::batch::{Batch, Execution, Part, Prepared, SharedPrepared, Step};
use super::message::{Fields, Frame, encode, frame};
use super::values::render;
use crate::session::mark_continued;
use crate::sql::{Action, Analysis, Dialect, Forecast, analyse, join};
use crate::{Login, Request, StatementKind};
use std::collections::BTreeMap;
use std::mem::take;

pub(super) const SSL_REQUEST: u32 = 80_877_103;
pub(super) const GSS_REQUEST: u32 = 80_877_104;

#[derive(Debug)]
pub(super) struct Requests {
    pub forecast: Forecast,
    /// Whether the startup message sets a default isolation level that reads from one snapshot.
    pub asks_for_snapshots: bool,
    offers_tls: bool,
    has_started: bool,
    /// Whether the start of the next message is unknown, so that bytes are only passed on.
    is_lost: bool,
    unread: Vec<u8>,
    batch: Batch,
    /// Whether a transaction was open before this batch.
    began_in_transaction: bool,
    prepared: BTreeMap<String, SharedPrepared>,
    /// The statements that the server has described, by their SQL. asyncpg parses them again without types.
    described: BTreeMap<String, SharedPrepared>,
    portals: BTreeMap<String, Execution>,
}

impl Requests {
    pub fn new(offers_tls: bool) -> Self {
        Self {
            forecast: Forecast::new(Dialect::Postgres),
            asks_for_snapshots: false,
            offers_tls,
            has_started: false,
            is_lost: false,
            unread: Vec::new(),
            batch: Batch::default(),
            began_in_transaction: false,
            prepared: BTreeMap::new(),
            described: BTreeMap::new(),
            portals: BTreeMap::new(),
        }
    }

    pub fn asks_for_tls(message: &[u8]) -> bool {
        message.ends_with(&SSL_REQUEST.to_be_bytes())
    }

    pub fn is_between_requests(&self) -> bool {
        self.batch.bytes.is_empty()
    }

    pub fn receive(&mut self, bytes: &[u8]) -> Vec<(Request, Batch)> {
        let mut unread = take(&mut self.unread);
        unread.extend_from_slice(bytes);
        let (mut requests, mut used) = (Vec::new(), 0);
        while used < unread.len() {
            match if self.is_lost { Frame::Invalid } else { frame(&unread[used..], self.has_started) } {
                Frame::Partial => break,
                Frame::Invalid => {
                    self.is_lost = true;
                    self.batch.bytes.extend_from_slice(&unread[used..]);
                    used = unread.len();
                    requests.push(self.finish());
                }
                Frame::Complete(message) => {
                    used += message.len();
                    if !self.has_started {
                        requests.push(self.start(message));
                        continue;
                    }
                    let parts = self.split(message);
                    requests.extend(if parts.is_empty() { self.add(message) } else { None });
                    requests.extend(parts);
                }
            }
        }
        unread.drain(..used);
        self.unread = unread;
        requests
    }

    fn start(&mut self, message: &[u8]) -> (Request, Batch) {
        self.batch.bytes = message.to_vec();
        let mut fields = Fields(&message[4..]);
        let mut login = None;
        match fields.int32() {
            Some(SSL_REQUEST) if self.offers_tls => self.batch.own_answer = Some(b'S'),
            Some(SSL_REQUEST | GSS_REQUEST) => self.batch.own_answer = Some(b'N'),
            Some(version) if version >> 16 == 3 => {
                let options: BTreeMap<_, _> =
                    std::iter::from_fn(|| fields.text().zip(fields.text())).collect();
                let user = options.get("user").cloned().unwrap_or_default();
                let database =
                    options.get("database").filter(|name| !name.is_empty()).unwrap_or(&user).clone();
                self.asks_for_snapshots = options.iter().any(|(name, value)| {
                    let option = format!("{name}={value}").to_lowercase();
                    option.contains("isolation=repeatable") || option.contains("isolation=serializable")
                });
                login = Some(Login { user, database });
                self.has_started = true;
                self.batch.steps.push_back(Step::Ready);
            }
            // A CancelRequest, or a version that the server will refuse.
            _ => self.is_lost = true,
        }
        let (request, batch) = self.finish();
        (Request { login, ..request }, batch)
    }

    /// Makes a request of each statement of a Query. Returns none if the message has to stay whole.
    fn split(&mut self, message: &[u8]) -> Vec<(Request, Batch)> {
        let ([b'Q', _, _, _, _, query @ .., 0], true) = (message, self.is_between_requests()) else {
            return Vec::new();
        };
        let (mut parts, mut is_implicit) = (Vec::new(), false);
        let mut add = |this: &mut Self, sql: &str, is_added, is_implicit| {
            let part = Some(Part { is_added, is_implicit, is_last: false });
            let added = this.add(&encode(b'Q', &[sql.as_bytes(), b"\0"].concat()));
            parts.extend(added.map(|(request, batch)| (request, Batch { part, ..batch })));
        };
        for (sql, action) in self.forecast.split(query) {
            if matches!(action, Action::Begin | Action::Commit | Action::Rollback) {
                is_implicit = false;
            } else if !self.forecast.is_in_transaction() {
                add(self, "BEGIN", true, false);
                is_implicit = true;
            }
            add(self, sql, false, is_implicit);
        }
        if is_implicit {
            add(self, "COMMIT", true, false);
        }
        if let Some((_, Batch { part: Some(part), .. })) = parts.last_mut() {
            part.is_last = true;
        }
        mark_continued(parts.iter_mut().map(|(request, _)| request));
        parts
    }

    /// Adds a message to the current request, and returns the request if it is complete now.
    fn add(&mut self, message: &[u8]) -> Option<(Request, Batch)> {
        let (tag, offset) = (message[0], self.batch.bytes.len());
        if offset == 0 {
            self.began_in_transaction = self.forecast.is_in_transaction();
        }
        self.batch.bytes.extend_from_slice(message);
        // The server answers a malformed message with an error, which ends all steps up to the next Sync.
        let _ = self.read(tag, Fields(&message[5..]), offset);
        if b"PBDEC".contains(&tag) {
            return None;
        }
        let is_ready = b"QSF".contains(&tag);
        let commits = is_ready && self.forecast.end_request();
        self.batch.steps.extend(is_ready.then_some(Step::Ready));
        let (mut request, mut batch) = self.finish();
        if commits && request.statement.is_none() {
            request.statement = join(&analyse("COMMIT", Dialect::Postgres, &[]));
        }
        request.can_hold_commit = commits
            && !self.began_in_transaction
            && request.statement.as_ref().is_some_and(|statement| statement.kind == StatementKind::Write)
            && batch.analyses().all(|analysis| analysis.fits_transaction);
        (batch.is_statement, batch.can_hold_commit) = (request.statement.is_some(), request.can_hold_commit);
        Some((request, batch))
    }

    fn read(&mut self, tag: u8, mut fields: Fields, offset: usize) -> Option<()> {
        if b"PBC".contains(&tag) {
            self.batch.steps.push_back(Step::Acknowledge);
        }
        match tag {
            b'Q' => {
                let sql = fields.text()?;
                for analysis in analyse(&sql, Dialect::Postgres, &[]) {
                    self.execute(Execution { analysis, offset, ..Execution::default() });
                }
                self.batch.query = (offset == 0).then_some(sql);
            }
            b'F' => {
                self.execute(Execution {
                    analysis: Analysis::opaque("function call"),
                    offset,
                    ..Execution::default()
                });
            }
            b'P' => {
                let (name, sql, parameter_types) =
                    (fields.text()?, fields.text(), fields.list(Fields::int32)?);
                let known = sql.as_ref().and_then(|sql| self.described.get(sql));
                let known = known.filter(|_| parameter_types.is_empty()).cloned();
                let prepared = Prepared { sql, parameter_types, columns: Vec::new() };
                self.prepared.insert(name, known.unwrap_or_else(|| SharedPrepared::new(prepared.into())));
            }
            b'B' => self.bind(fields)?,
            b'D' => {
                let prepared = match (fields.take(1)?, fields.text()?) {
                    (b"S", name) => self.prepared.get(&name).inspect(|prepared| {
                        self.described.extend(
                            prepared.borrow().sql.clone().map(|sql| (sql, SharedPrepared::clone(prepared))),
                        );
                    }),
                    (_, name) => self.portals.get(&name).map(|portal| &portal.prepared),
                };
                self.batch.steps.push_back(Step::Describe(prepared.cloned().unwrap_or_default()));
            }
            b'E' => {
                // A further Execute only fetches more rows, and so does one for a declared cursor.
                let execution = self.portals.remove(&fields.text()?).unwrap_or_default();
                self.execute(Execution { offset, ..execution });
            }
            b'C' => match (fields.take(1)?, fields.text()?) {
                (b"S", name) => drop(self.prepared.remove(&name)),
                (_, name) => drop(self.portals.remove(&name)),
            },
            _ => {}
        }
        Some(())
    }

    fn bind(&mut self, mut fields: Fields) -> Option<()> {
        let (portal, name) = (fields.text()?, fields.text()?);
        let (formats, values) = (fields.list(Fields::int16)?, fields.list(Fields::value)?);
        let prepared = self.prepared.get(&name).cloned().unwrap_or_default();
        let analysis = {
            let Prepared { sql, parameter_types, .. } = &*prepared.borrow();
            let oid = |index| parameter_types.get(index).copied().unwrap_or(0);
            let values: Vec<_> = values
                .iter()
                .enumerate()
                .map(|(index, value)| render(*value, oid(index), &formats, index))
                .collect();
            match sql {
                Some(sql) => analyse(sql, Dialect::Postgres, &values).pop().unwrap_or_default(),
                None => Analysis::opaque("execute ?"),
            }
        };
        let result_formats = fields.list(Fields::int16)?;
        self.portals.insert(portal, Execution { analysis, prepared, result_formats, offset: 0 });
        Some(())
    }

    fn execute(&mut self, mut execution: Execution) {
        self.forecast.admit(&mut execution.analysis);
        self.batch.steps.push_back(Step::Execute(Box::new(execution)));
    }

    fn finish(&mut self) -> (Request, Batch) {
        let mut batch = take(&mut self.batch);
        let statement = join(batch.analyses());
        batch.is_statement = statement.is_some();
        (Request { bytes: take(&mut batch.bytes), statement, ..Request::default() }, batch)
    }
}

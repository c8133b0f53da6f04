//! Describes the statements and results of a PostgreSQL connection. A login appears only if it fails.

use super::message::{Fields, Frame, frame};
use super::requests::{GSS_REQUEST, SSL_REQUEST};
use super::values::render;
use crate::sql::transcript::{MAX_VALUES, Query, truncate};
use crate::sql::{Dialect, Outcome};
use crate::text::digest;
use crate::transcribing::{Context, Conversation, enqueue, remember};
use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use postgres_protocol::message::backend::{ErrorResponseBody, Message};
use std::collections::{BTreeMap, VecDeque};
use std::mem::take;

/// The type of the result of a function such as `pg_advisory_lock`.
const VOID: u32 = 2278;

#[derive(Clone, Default)]
struct Statement {
    query: Query,
    /// The digest of the SQL; empty for a simple query.
    digest: String,
    result_formats: Vec<u16>,
}

#[derive(Default)]
struct Prepared {
    statement: Statement,
    sql: String,
    parameter_types: Vec<u32>,
}

#[derive(Default)]
struct Description {
    parameter_types: Vec<u32>,
    columns: Vec<(String, u32)>,
}

#[derive(Default)]
pub struct Transcript {
    has_started: bool,
    asks_for_encryption: bool,
    expects_password: bool,
    /// Whether the server ignores messages up to a Sync that the client has not sent yet.
    skips_to_sync: bool,
    prepared: BTreeMap<String, Prepared>,
    portals: BTreeMap<String, Statement>,
    /// The types that the server has reported, by [`Statement::digest`].
    described: BTreeMap<String, Description>,
    /// The unanswered messages with their tags.
    pending: VecDeque<(u8, Statement)>,
    outcome: Outcome,
}

impl Conversation for Transcript {
    fn client(&mut self, unread: &[u8], context: &mut Context) -> Option<usize> {
        let message = match frame(unread, self.has_started) {
            Frame::Complete(message) => message,
            Frame::Partial => return Some(0),
            Frame::Invalid => return None,
        };
        if self.has_started {
            self.request(message[0], Fields(&message[5..]), context)?;
        } else {
            match Fields(&message[4..]).int32()? {
                SSL_REQUEST | GSS_REQUEST => self.asks_for_encryption = true,
                version if version >> 16 == 3 => {
                    self.has_started = true;
                    self.pending.push_back((b'Q', simple(Query::named("LOGIN"))));
                }
                _ => return None,
            }
        }
        Some(message.len())
    }

    fn server(&mut self, unread: &[u8], context: &mut Context) -> Option<usize> {
        if take(&mut self.asks_for_encryption) {
            return (unread[0] == b'N').then_some(1);
        }
        match frame(unread, true) {
            // NegotiateProtocolVersion and FunctionCallResponse are unknown to the parser.
            Frame::Complete(message @ [b'v' | b'V', ..]) => Some(message.len()),
            Frame::Complete(message) if self.has_started => {
                self.answer(Message::parse(&mut BytesMut::from(message)).ok()??, context)?;
                Some(message.len())
            }
            Frame::Partial => Some(0),
            _ => None,
        }
    }
}

impl Transcript {
    fn request(&mut self, tag: u8, mut fields: Fields, context: &mut Context) -> Option<()> {
        let statement = match tag {
            b'Q' => Some(simple(Query::new(&truncate(fields.text()?), Dialect::Postgres, &[], context))),
            b'P' => {
                let (name, sql) = (name(&mut fields)?, truncate(fields.text()?));
                let query = Query::new(&sql, Dialect::Postgres, &[], context);
                let statement = Statement { digest: digest(sql.as_bytes()), ..simple(query) };
                let parameter_types = first_values(&fields.list(Fields::int32)?);
                *remember(&mut self.prepared, name) =
                    Prepared { statement: statement.clone(), sql, parameter_types };
                Some(statement)
            }
            b'B' => {
                let portal = name(&mut fields)?;
                self.portals.remove(&portal);
                self.bind(fields, context)
                    .inspect(|bound| remember(&mut self.portals, portal).clone_from(bound))
            }
            b'D' | b'C' => match (tag, fields.take(1)?, name(&mut fields)?) {
                (b'D', b"S", name) => self.prepared.get(&name).map(|it| it.statement.clone()),
                (b'D', _, name) => self.portals.get(&name).cloned(),
                (_, b"S", name) => self.prepared.remove(&name).map(|it| it.statement),
                (_, _, name) => self.portals.remove(&name),
            },
            b'E' => self.portals.get(&name(&mut fields)?).cloned(),
            b'S' => Some(simple(Query::named("SYNC"))),
            b'F' => Some(simple(Query::named("CALL"))),
            b'p' if take(&mut self.expects_password) => {
                context.passwords.learn(&fields.text()?);
                return Some(());
            }
            b'c' | b'f' => {
                // The server ignores a Sync that arrives during COPY.
                if self.pending.back().is_some_and(|(tag, _)| *tag == b'S') {
                    self.pending.pop_back();
                }
                return Some(());
            }
            _ => return b"pdHX".contains(&tag).then_some(()),
        };
        let statement = statement.unwrap_or_else(|| simple(Query::named("EXECUTE")));
        if b"QE".contains(&tag) {
            context.command(&statement.query.name, &statement.query.text);
        }
        self.skips_to_sync &= tag != b'S';
        if self.skips_to_sync { Some(()) } else { enqueue(&mut self.pending, (tag, statement)) }
    }

    fn bind(&self, mut fields: Fields, context: &mut Context) -> Option<Statement> {
        let Prepared { statement, sql, parameter_types } = self.prepared.get(&name(&mut fields)?)?;
        let (formats, values) = (fields.list(Fields::int16)?, fields.list(Fields::value)?);
        let described = self.described.get(&statement.digest);
        let value = |(index, value)| {
            let declared = parameter_types.get(index).filter(|oid| **oid != 0);
            let oid = declared.or_else(|| described?.parameter_types.get(index));
            render(value, oid.copied().unwrap_or(0), &formats, index)
        };
        let values: Vec<_> = values.into_iter().take(MAX_VALUES).enumerate().map(value).collect();
        Some(Statement {
            query: Query::new(sql, Dialect::Postgres, &values, context),
            digest: statement.digest.clone(),
            result_formats: first_values(&fields.list(Fields::int16)?),
        })
    }

    fn answer(&mut self, message: Message, context: &mut Context) -> Option<()> {
        match (message, self.pending.front()) {
            (Message::AuthenticationCleartextPassword, _) => self.expects_password = true,
            (Message::NotificationResponse(body), _) => {
                context.push(&format!(
                    "NOTIFY {} {}",
                    body.channel().unwrap_or("?"),
                    body.message().unwrap_or("?")
                ));
            }
            (Message::ErrorResponse(body), _) => self.fail(&body, context),
            (Message::ReadyForQuery(_), _) => {
                while self.pending.pop_front().is_some_and(|(tag, _)| !b"QSF".contains(&tag)) {}
            }
            (
                Message::ParseComplete | Message::BindComplete | Message::CloseComplete | Message::NoData,
                _,
            ) => {
                self.pending.pop_front();
            }
            (Message::ParameterDescription(body), Some((_, statement))) => {
                remember(&mut self.described, statement.digest.clone()).parameter_types =
                    body.parameters().take(MAX_VALUES).collect().ok()?;
            }
            (Message::RowDescription(body), Some((tag, statement))) => {
                let columns = body
                    .fields()
                    .take(MAX_VALUES)
                    .map(|it| Ok((format!("{:.63}", it.name()), it.type_oid())));
                remember(&mut self.described, statement.digest.clone()).columns = columns.collect().ok()?;
                if *tag == b'D' {
                    self.pending.pop_front();
                }
            }
            (Message::DataRow(_), _) if self.outcome.rows > 0 => self.outcome.rows += 1,
            (Message::DataRow(body), Some((_, statement))) => {
                let described = self.described.get(&statement.digest);
                let cells = body.ranges().take(MAX_VALUES).enumerate().map(|(index, range)| {
                    let (name, oid) =
                        described.and_then(|it| it.columns.get(index)).cloned().unwrap_or_default();
                    let value = range.and_then(|range| body.buffer().get(range));
                    let text = render(value, oid, &statement.result_formats, index);
                    Ok((name, if oid == VOID { "void".into() } else { text }))
                });
                self.outcome = Outcome { rows: 1, first_row: cells.collect().ok()? };
            }
            (Message::CommandComplete(body), _) => self.complete(body.tag().ok()?, context)?,
            (Message::EmptyQueryResponse | Message::PortalSuspended, _) => self.complete("OK", context)?,
            _ => {}
        }
        Some(())
    }

    fn complete(&mut self, text: &str, context: &mut Context) -> Option<()> {
        let (tag, statement) = self.pending.front()?;
        statement.query.succeed(
            &take(&mut self.outcome),
            if text == "SELECT 0" { "no rows" } else { text },
            context,
        );
        if *tag == b'E' {
            self.pending.pop_front();
        }
        Some(())
    }

    fn fail(&mut self, body: &ErrorResponseBody, context: &mut Context) {
        let [severity, code, message] = b"SCM".map(|tag| super::answers::error_field(body, tag));
        self.outcome = Outcome::default();
        let Some((tag, statement)) = self.pending.front() else {
            return context.push(&format!("{severity} {code} {message}"));
        };
        statement.query.fail(&format!("{severity} {code}"), &message, context);
        if !b"QSF".contains(tag) {
            let sync = self.pending.iter().position(|(tag, _)| *tag == b'S');
            self.pending.drain(..sync.unwrap_or(self.pending.len()));
            self.skips_to_sync = sync.is_none();
        }
    }
}

fn simple(query: Query) -> Statement {
    Statement { query, ..Statement::default() }
}

/// Reads the name of a statement or portal. The server ignores all but its start.
fn name(fields: &mut Fields) -> Option<String> {
    fields.text().map(|name| format!("{name:.63}"))
}

fn first_values<T: Copy>(list: &[T]) -> Vec<T> {
    list[..list.len().min(MAX_VALUES)].to_vec()
}

//! Matches the server's messages with the steps of one request, and collects its facts.

use super::batch::{Batch, MISSING_PORTAL, Step};
use super::message::encode;
use super::values::render;
use crate::sql::{Action, Outcome, Transaction};
use crate::{Fact, Failure, Handling};
use bytes::BytesMut;
use fallible_iterator::FallibleIterator;
use postgres_protocol::message::backend::{DataRowBody, ErrorResponseBody, Message};
use std::mem::take;

const INJECTED_CODE: &str = "57014";
const INJECTED_MESSAGE: &str = "canceling statement due to statement timeout";

/// The way in which a message reaches the program.
pub(super) enum Delivery {
    Unchanged,
    Dropped,
    Replaced(Vec<u8>),
}

/// A request that the server has not answered completely.
#[derive(Debug)]
pub(super) struct Pending {
    pub id: usize,
    pub batch: Batch,
    pub handling: Handling,
    pub facts: Vec<Fact>,
    pub has_failed: bool,
    outcome: Outcome,
}

impl Pending {
    pub fn new(id: usize, batch: Batch, handling: Handling) -> Self {
        Self { id, batch, handling, facts: Vec::new(), has_failed: false, outcome: Outcome::default() }
    }

    /// Drops the steps that the server skips after an error.
    pub fn skip_to_ready(&mut self) {
        self.batch.steps.retain(|step| matches!(step, Step::Ready));
    }

    /// Follows any message except ReadyForQuery.
    pub fn follow(&mut self, bytes: &[u8], transaction: &mut Transaction) -> Delivery {
        if bytes[0] == b'D' && self.outcome.rows > 0 {
            self.outcome.rows += 1;
            return Delivery::Unchanged;
        }
        let Ok(Some(message)) = Message::parse(&mut BytesMut::from(bytes)) else {
            return Delivery::Unchanged;
        };
        let steps = &mut self.batch.steps;
        match (message, steps.front()) {
            (Message::ErrorResponse(body), _) => return self.fail(&body, transaction),
            (Message::ParameterStatus(_) | Message::NotificationResponse(_), _) => {}
            (message, Some(Step::Hidden)) => {
                if !matches!(message, Message::NoticeResponse(_)) {
                    steps.pop_front();
                }
                return Delivery::Dropped;
            }
            (
                Message::ParseComplete | Message::BindComplete | Message::CloseComplete,
                Some(Step::Acknowledge),
            )
            | (Message::NoData, Some(Step::Describe(_))) => drop(steps.pop_front()),
            (Message::ParameterDescription(body), Some(Step::Describe(prepared))) => {
                prepared.borrow_mut().parameter_types = body.parameters().collect().unwrap_or_default();
            }
            (Message::RowDescription(body), Some(step)) => {
                let columns = body.fields().map(|field| Ok((field.name().into(), field.type_oid())));
                let columns = columns.collect().unwrap_or_default();
                if let Step::Execute(execution) = step {
                    execution.prepared.borrow_mut().columns = columns;
                } else if let Step::Describe(prepared) = step {
                    prepared.borrow_mut().columns = columns;
                    steps.pop_front();
                }
            }
            (Message::DataRow(body), _) => self.first_row(&body),
            (Message::CommandComplete(body), _) => self.complete(body.tag().unwrap_or_default(), transaction),
            (Message::EmptyQueryResponse | Message::PortalSuspended, _) => self.complete("", transaction),
            _ => {}
        }
        Delivery::Unchanged
    }

    fn first_row(&mut self, body: &DataRowBody) {
        let Some(Step::Execute(execution)) = self.batch.steps.front() else { return };
        let columns = &execution.prepared.borrow().columns;
        let cells = body.ranges().enumerate().map(|(index, range)| {
            let (name, oid) = columns.get(index).cloned().unwrap_or_default();
            let value = range.and_then(|range| body.buffer().get(range));
            Ok((name, render(value, oid, &execution.result_formats, index)))
        });
        self.outcome = Outcome { rows: 1, first_row: cells.collect().unwrap_or_default() };
    }

    /// Ends the current statement. `tag` is the text of its CommandComplete message.
    pub fn complete(&mut self, tag: &str, transaction: &mut Transaction) {
        let mut outcome = take(&mut self.outcome);
        let Some(Step::Execute(execution)) = self.batch.steps.front() else { return };
        outcome.rows = tag.rsplit(' ').next().and_then(|count| count.parse().ok()).unwrap_or(outcome.rows);
        transaction.succeed(&execution.analysis, &outcome, &mut self.facts);
        if execution.analysis.ends_transaction() {
            transaction.end(execution.analysis.action == Action::Commit && tag == "COMMIT", &mut self.facts);
        }
        self.batch.steps.pop_front();
    }

    fn fail(&mut self, body: &ErrorResponseBody, transaction: &mut Transaction) -> Delivery {
        let (code, message) = (error_field(body, b'C'), error_field(body, b'M'));
        let is_injected = self.handling == Handling::Fail && message.contains(MISSING_PORTAL);
        let error = if is_injected {
            (Some(Failure::Injected), INJECTED_CODE.into(), INJECTED_MESSAGE.into())
        } else {
            (failure(&code), code, message)
        };
        // An error of Parse or Bind belongs to the statement that was to be executed next.
        transaction.fail(self.batch.analyses().next(), error, &mut self.facts);
        self.has_failed = true;
        self.skip_to_ready();
        if !is_injected {
            return Delivery::Unchanged;
        }
        let fields = format!("SERROR\0VERROR\0C{INJECTED_CODE}\0M{INJECTED_MESSAGE}\0\0");
        Delivery::Replaced(encode(b'E', fields.as_bytes()))
    }
}

/// Classifies an SQLSTATE; `None` if a lock was not available.
fn failure(code: &str) -> Option<Failure> {
    Some(match code {
        "55P03" => return None,
        "40P01" => Failure::Deadlock,
        "40001" => Failure::Conflict,
        "23505" | "23P01" | "42P04" | "42P06" | "42P07" | "42701" | "42710" | "42723" => Failure::Duplicate,
        // The prepared statement does not exist any more.
        "26000" => Failure::Resend,
        _ => Failure::Other,
    })
}

/// The text of a field of an error; empty if it is missing.
pub(super) fn error_field(body: &ErrorResponseBody, tag: u8) -> String {
    let field = body.fields().find(|field| Ok(field.type_() == tag)).ok().flatten();
    field.map(|field| String::from_utf8_lossy(field.value_bytes()).into_owned()).unwrap_or_default()
}

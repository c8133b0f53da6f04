//! Follows one connection to PostgreSQL.

use super::answers::{Delivery, Pending};
use super::batch::{Batch, Part, Step};
use super::contents::FUNCTIONS;
use super::message::{Fields, Frame, encode, frame};
use super::requests::Requests;
use crate::sql::{Dialect, Transaction};
use crate::{Definitions, Handling, Output, Request, Session};
use std::collections::VecDeque;
use std::mem::take;

/// A connection to PostgreSQL, with the simple or the extended protocol.
#[derive(Debug)]
pub struct PostgresSession {
    requests: Requests,
    transaction: Transaction,
    /// The requests that the caller has not forwarded yet.
    received: VecDeque<Batch>,
    /// The forwarded requests that wait until a held commit is over, or for their turn in a Query.
    deferred: VecDeque<Pending>,
    sent: VecDeque<Pending>,
    hold: Option<Hold>,
    /// The start of a message from the server.
    unread: Vec<u8>,
    /// The number of bytes of `unread` that the program has got already.
    passed: usize,
    /// Whether the start of the server's next message is unknown, so that bytes are only passed on.
    is_lost: bool,
    /// Whether there was an error since the last ReadyForQuery. The server then skips all up to a Sync.
    is_skipping: bool,
    /// Whether the server has ignored a Sync during `COPY`, so that the program will send another one.
    repeats_sync: bool,
    /// Whether a part of a Query has failed, so that its other parts are not sent.
    skips_parts: bool,
    /// Whether the session asks the catalogue for the functions after the login, and whether it does so now.
    asks_for_functions: bool,
    is_listing: bool,
    wanted_tls: bool,
}

/// The state of a request with [`Handling::HoldCommit`].
#[derive(Debug, Default)]
struct Hold {
    /// The messages that the program gets when the transaction has ended.
    answer: Vec<u8>,
    /// The offset of the last CommandComplete in `answer`. An error of the commit takes its place.
    completion: usize,
    /// The request, while it waits for [`Session::commit_held`].
    waiting: Option<Pending>,
    is_ending: bool,
}

impl PostgresSession {
    /// `offers_tls` decides the answer to an SSLRequest. The connection to the server is never encrypted.
    pub fn new(offers_tls: bool) -> Self {
        Self {
            requests: Requests::new(offers_tls),
            transaction: Transaction::new(Dialect::Postgres),
            received: VecDeque::new(),
            deferred: VecDeque::new(),
            sent: VecDeque::new(),
            hold: None,
            unread: Vec::new(),
            passed: 0,
            is_lost: false,
            is_skipping: false,
            repeats_sync: false,
            skips_parts: false,
            asks_for_functions: false,
            is_listing: false,
            wanted_tls: false,
        }
    }

    /// Lets the session itself ask which functions may write, in a database that only the program can log in to.
    pub fn asking_for_functions(self, asks_for_functions: bool) -> Self {
        Self { asks_for_functions, ..self }
    }

    /// Whether this request has to wait for an answer, because the parts of a Query go to the server one at a time.
    fn must_wait(&self, next: Option<&Batch>) -> bool {
        self.sent.back().zip(next).is_some_and(|(last, next)| last.batch.part.or(next.part).is_some())
    }

    fn send_deferred(&mut self, output: &mut Output) {
        while self.hold.is_none()
            && !self.must_wait(self.deferred.front().map(|pending| &pending.batch))
            && let Some(mut pending) = self.deferred.pop_front()
        {
            let batch = &mut pending.batch;
            if let Some(part) = batch.part.filter(|_| self.skips_parts) {
                self.skips_parts = !part.is_last;
                output.answered.extend(batch.is_statement.then_some((pending.id, Vec::new())));
                self.correct_forecast();
                continue;
            }
            match pending.handling {
                Handling::Fail if batch.is_statement && !self.is_lost => batch.inject_failure(),
                Handling::HoldCommit if batch.can_hold_commit && !self.is_lost => {
                    batch.insert_hidden(0, 0, "BEGIN");
                    self.hold = Some(Hold::default());
                }
                _ => pending.handling = Handling::Normal,
            }
            output.to_server.append(&mut batch.bytes);
            if matches!(batch.steps.front(), Some(Step::Ready)) && take(&mut self.repeats_sync) {
                batch.steps.clear();
            }
            if !batch.steps.is_empty() {
                self.sent.push_back(pending);
            }
            self.retire(output);
        }
    }

    /// Reports the requests that get no further answers.
    fn retire(&mut self, output: &mut Output) {
        while let Some(pending) = self.sent.front_mut() {
            if self.is_skipping {
                pending.skip_to_ready();
            }
            if !pending.batch.steps.is_empty() {
                break;
            }
            if pending.batch.is_statement {
                output.answered.push((pending.id, take(&mut pending.facts)));
            }
            self.sent.pop_front();
        }
    }

    fn follow(&mut self, message: &[u8], output: &mut Output) {
        let unsent = &message[take(&mut self.passed)..];
        let Some(pending) = self.sent.front_mut() else {
            output.to_program.extend_from_slice(unsent);
            return;
        };
        let is_held = pending.handling == Handling::HoldCommit;
        let delivery = match message[0] {
            b'Z' => return self.ready(message.get(5) == Some(&b'I'), unsent, output),
            b'T' | b'C' if self.is_listing => Delivery::Dropped,
            b'D' if self.is_listing => {
                let name = message.get(7..).and_then(|row| Fields(row).value()?);
                std::sync::Arc::make_mut(&mut self.requests.forecast.definitions.functions)
                    .extend(name.map(|it| String::from_utf8_lossy(it).into_owned()));
                Delivery::Dropped
            }
            b'V' => {
                pending.complete("", &mut self.transaction);
                Delivery::Unchanged
            }
            b'C' if pending.batch.part.is_some_and(|part| part.is_added) => {
                pending.follow(message, &mut self.transaction);
                Delivery::Dropped
            }
            _ => pending.follow(message, &mut self.transaction),
        };
        if message[0] == b'G' && pending.batch.query.is_none() {
            self.repeats_sync = matches!(pending.batch.steps.back(), Some(Step::Ready));
        }
        self.is_skipping |= message[0] == b'E';
        // A FATAL error is the server's last message, so it cannot wait for a ReadyForQuery.
        let is_fatal = message[0] == b'E' && message[5..].starts_with(b"SFATAL");
        let target = match &mut self.hold {
            Some(hold) if is_held && !is_fatal && unsent.len() == message.len() => {
                match (message[0], &delivery) {
                    (b'C', Delivery::Unchanged) => hold.completion = hold.answer.len(),
                    (b'E', _) if hold.is_ending => hold.answer.truncate(hold.completion),
                    _ => {}
                }
                &mut hold.answer
            }
            _ => &mut output.to_program,
        };
        match delivery {
            Delivery::Dropped if unsent.len() == message.len() => {}
            Delivery::Replaced(bytes) if unsent.len() == message.len() => target.extend(bytes),
            _ => target.extend_from_slice(unsent),
        }
        self.retire(output);
    }

    /// Follows a ReadyForQuery message, of which the program still lacks the bytes `unsent`.
    fn ready(&mut self, is_idle: bool, unsent: &[u8], output: &mut Output) {
        let has_failed = take(&mut self.is_skipping);
        let Some(mut pending) = self.sent.pop_front() else { return };
        self.is_listing = take(&mut self.asks_for_functions);
        if self.is_listing {
            output.to_server.extend(encode(b'Q', format!("{FUNCTIONS}\0").as_bytes()));
            return self.sent.push_front(pending);
        }
        if pending.handling == Handling::HoldCommit {
            if let Some(hold) = self.hold.as_mut().filter(|hold| !hold.is_ending && !is_idle) {
                if has_failed {
                    return self.end_transaction(pending, "ROLLBACK", output);
                }
                output.answered.push((pending.id, take(&mut pending.facts)));
                output.is_commit_held = true;
                hold.waiting = Some(pending);
                return;
            }
            output.to_program.extend(self.hold.take().unwrap_or_default().answer);
        }
        let part = pending.batch.part.unwrap_or(Part { is_last: true, ..Part::default() });
        self.skips_parts |= has_failed && !part.is_last;
        if has_failed && part.is_implicit && !is_idle {
            pending.batch.part = Some(Part { is_last: true, ..Part::default() });
            return self.end_transaction(pending, "ROLLBACK", output);
        }
        if has_failed || part.is_last {
            output.to_program.extend_from_slice(unsent);
        }
        if is_idle {
            self.transaction.end(!has_failed && !pending.has_failed, &mut pending.facts);
        }
        self.transaction.is_open = !is_idle;
        if pending.batch.is_statement {
            output.answered.push((pending.id, pending.facts));
        }
        self.send_deferred(output);
        self.correct_forecast();
    }

    fn correct_forecast(&mut self) {
        let is_quiet = self.sent.is_empty()
            && self.received.is_empty()
            && self.hold.is_none()
            && self.deferred.is_empty();
        if is_quiet && self.requests.is_between_requests() {
            self.requests.forecast.correct(self.transaction.is_open, true, self.transaction.has_run());
        }
    }

    fn end_transaction(&mut self, mut pending: Pending, sql: &str, output: &mut Output) {
        let Batch { bytes, steps, .. } = Batch::hidden(sql);
        output.to_server.extend(bytes);
        pending.batch.steps = steps;
        self.sent.push_back(pending);
        if let Some(hold) = &mut self.hold {
            hold.is_ending = true;
        }
    }
}

impl Session for PostgresSession {
    fn set_definitions(&mut self, definitions: Definitions) {
        self.requests.forecast.definitions = definitions;
    }

    fn is_busy(&self) -> bool {
        self.must_wait(self.received.front())
    }

    fn receive(&mut self, bytes: &[u8]) -> Vec<Request> {
        self.wanted_tls &= bytes.is_empty();
        let (requests, batches): (_, Vec<_>) = self.requests.receive(bytes).into_iter().unzip();
        self.received.extend(batches);
        self.transaction.snapshots_by_default |= take(&mut self.requests.asks_for_snapshots);
        requests
    }

    fn forward(&mut self, id: usize, request: Request, handling: Handling) -> Output {
        let batch = Batch { bytes: request.bytes, ..self.received.pop_front().unwrap_or_default() };
        let mut output = Output::default();
        if let Some(answer) = batch.own_answer {
            output.to_program.push(answer);
            output.starts_tls = answer == b'S';
            self.wanted_tls =
                answer == b'N' && self.received.is_empty() && Requests::asks_for_tls(&batch.bytes);
        } else {
            self.deferred.push_back(Pending::new(id, batch, handling));
            self.send_deferred(&mut output);
        }
        output
    }

    fn answer(&mut self, bytes: &[u8]) -> Output {
        let mut output = Output::default();
        let mut unread = take(&mut self.unread);
        unread.extend_from_slice(bytes);
        let mut used = 0;
        while !self.is_lost {
            match frame(&unread[used..], true) {
                Frame::Complete(message) => {
                    used += message.len();
                    self.follow(message, &mut output);
                }
                Frame::Partial => break,
                Frame::Invalid => self.is_lost = true,
            }
        }
        unread.drain(..used);
        self.send_deferred(&mut output);
        let is_plain =
            |pending: &Pending| pending.handling == Handling::Normal && pending.batch.part.is_none();
        let is_login = self.asks_for_functions || self.is_listing;
        if self.is_lost || !is_login && self.sent.front().is_none_or(is_plain) {
            output.to_program.extend_from_slice(&unread[self.passed..]);
            if self.is_lost {
                unread.clear();
            }
            self.passed = unread.len();
        }
        self.unread = unread;
        output
    }

    fn commit_held(&mut self) -> Output {
        let mut output = Output::default();
        if let Some(pending) = self.hold.as_mut().and_then(|hold| hold.waiting.take()) {
            self.end_transaction(pending, "COMMIT", &mut output);
        }
        output
    }

    fn wanted_tls(&self) -> bool {
        self.wanted_tls
    }
}

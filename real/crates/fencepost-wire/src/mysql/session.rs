//! Follows one connection to MariaDB.

use super::answers::{Event, Expected, IN_TRANSACTION, MORE_RESULTS, Reader};
use super::effects::Effects;
use super::handshake::{DEPRECATE_EOF, TLS_REQUEST_LENGTH, limit_greeting};
use super::packet::{FULL, HEADER, encode, frame, payload};
use super::requests::{Command, PING, QUERY, RESET_STATEMENT, Requests, Role};
use crate::sql::Action;
use crate::tls::is_handshake;
use crate::{Definitions, Fact, Failure, Handling, Output, Request, Session, StatementKind};
use std::collections::{BTreeSet, VecDeque};
use std::mem::take;

const INJECTED_CODE: u16 = 1317;
const INJECTED_MESSAGE: &str = "Query execution was interrupted";

/// A connection to MariaDB, with the text or the binary protocol. The server gets one command at a time.
#[derive(Debug)]
pub struct MysqlSession {
    offers_tls: bool,
    /// The capabilities in the rewritten greeting; `None` before the greeting.
    offered: Option<u32>,
    has_received: bool,
    /// The number of packets of this exchange that the server does not know of: the request for TLS, or the answers to
    /// earlier statements of a query.
    sequence_shift: u8,
    /// The sequence number of the last packet for the program.
    last_sequence: u8,
    /// Whether the latest command has failed, so that the other statements of its query are not sent.
    has_failed: bool,
    requests: Requests,
    effects: Effects,
    /// The requests that the caller has not forwarded yet.
    received: VecDeque<Command>,
    /// The forwarded commands that wait for the answer to an earlier one.
    deferred: VecDeque<Pending>,
    current: Option<Pending>,
    reader: Reader,
    /// The prepared statements whose last execution did not reach the server.
    skipped: BTreeSet<u32>,
    /// The start of a packet from the server.
    unread: Vec<u8>,
    /// The number of bytes of `unread` that the program has got already.
    passed: usize,
}

#[derive(Debug, Default)]
struct Pending {
    id: usize,
    bytes: Vec<u8>,
    command: Command,
    stage: Stage,
    /// The sequence number with which the answer begins.
    sequence: u8,
    facts: Vec<Fact>,
    has_failed: bool,
    /// The packets that the program gets when the added commands are over.
    answer: Vec<u8>,
}

/// The command that the server is working on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Stage {
    #[default]
    Normal,
    /// A harmless command in place of the one that is to fail.
    Failing,
    Beginning,
    Running,
    /// None: the statement waits for [`Session::commit_held`].
    Held,
    Ending,
}

impl MysqlSession {
    /// `offers_tls` decides whether the greeting advertises TLS. The server's side is never encrypted.
    pub fn new(offers_tls: bool) -> Self {
        Self {
            offers_tls,
            offered: None,
            has_received: false,
            sequence_shift: 0,
            last_sequence: 0,
            has_failed: false,
            requests: Requests::new(offers_tls),
            effects: Effects::new(),
            received: VecDeque::new(),
            deferred: VecDeque::new(),
            current: Some(Pending::default()),
            reader: Reader::new(Expected::Login, false, false),
            skipped: BTreeSet::new(),
            unread: Vec::new(),
            passed: 0,
        }
    }

    fn expect(&mut self, expected: Expected, is_binary: bool) {
        let agreed = self.offered.unwrap_or(0) & self.requests.capabilities.unwrap_or(0);
        self.reader = Reader::new(expected, is_binary, agreed & DEPRECATE_EOF != 0);
    }

    fn send(&mut self, pending: &mut Pending, output: &mut Output) {
        let execution = pending.command.execution.as_ref();
        if let Some(execution) = execution.filter(|execution| self.skipped.remove(&execution.id)) {
            execution.add_types(&mut pending.bytes);
        }
        output.to_server.append(&mut pending.bytes);
        self.expect(pending.command.expected, execution.is_some());
    }

    /// Sends a command whose answer the program does not see.
    fn send_hidden(&mut self, code: u8, argument: &[u8], output: &mut Output) {
        output.to_server.extend(encode(0, &[&[code], argument].concat()));
        self.expect(Expected::Result, false);
    }

    fn send_deferred(&mut self, output: &mut Output) {
        while self.current.is_none()
            && let Some(mut pending) = self.deferred.pop_front()
        {
            if pending.command.continues && self.has_failed {
                output.answered.extend(pending.command.is_statement.then_some((pending.id, Vec::new())));
                continue;
            }
            self.sequence_shift = if pending.command.continues { self.last_sequence } else { 0 };
            pending.sequence = pending.sequence.wrapping_add(self.sequence_shift);
            match (pending.stage, &pending.command.execution) {
                (Stage::Beginning, _) => self.send_hidden(QUERY, b"BEGIN", output),
                (Stage::Failing, _) if pending.ends_transaction() => {
                    self.send_hidden(QUERY, b"ROLLBACK", output)
                }
                (Stage::Failing, Some(execution)) => {
                    // The reset drops the values that were sent ahead, as an execution does.
                    self.skipped.insert(execution.id);
                    self.send_hidden(RESET_STATEMENT, &execution.id.to_le_bytes(), output);
                }
                (Stage::Failing, None) => self.send_hidden(PING, &[], output),
                _ => self.send(&mut pending, output),
            }
            self.current = (self.reader.expected != Expected::Nothing).then_some(pending);
        }
        if self.current.is_none() && self.received.is_empty() {
            let Effects { transaction, autocommits } = &self.effects;
            self.requests.forecast.correct(transaction.is_open, *autocommits, transaction.has_run());
        }
    }

    fn follow(&mut self, packet: &[u8], output: &mut Output) {
        let (mut shown, passed) = (packet.to_vec(), take(&mut self.passed));
        if self.offered.is_none() {
            self.offered = Some(limit_greeting(&mut shown, self.offers_tls).unwrap_or(0));
            return output.to_program.extend(shown);
        }
        let Some(mut pending) = self.current.take_if(|pending| pending.stage != Stage::Held) else {
            return output.to_program.extend(&shown[passed..]);
        };
        let event = self.reader.follow(payload(packet));
        if matches!(pending.stage, Stage::Normal | Stage::Running) {
            for sequence in shown.iter_mut().skip(3).step_by(HEADER + FULL) {
                *sequence = sequence.wrapping_add(self.sequence_shift);
                self.last_sequence = *sequence;
            }
            if let Some(offset) = self.reader.status_offset.filter(|_| pending.command.has_more) {
                shown[HEADER + offset] |= MORE_RESULTS as u8;
            }
        }
        match (pending.stage, event) {
            (Stage::Normal, event) => {
                output.to_program.extend(&shown[passed..]);
                self.record(event, &mut pending);
            }
            (Stage::Running, event) => {
                if let Some(offset) = self.reader.status_offset {
                    shown[HEADER + offset] &= !(IN_TRANSACTION as u8);
                }
                pending.answer.extend(shown);
                self.record(event, &mut pending);
            }
            (Stage::Beginning | Stage::Ending, event @ Event::Error { .. }) if !pending.has_failed => {
                pending.answer = encode(pending.sequence, payload(packet));
                self.record(event, &mut pending);
            }
            _ => {}
        }
        if self.reader.expected == Expected::Nothing {
            self.advance(pending, output);
        } else {
            self.current = Some(pending);
        }
    }

    fn record(&mut self, event: Event, pending: &mut Pending) {
        let Pending { command: Command { analyses, prepares, .. }, facts, .. } = pending;
        match event {
            Event::Nothing => {}
            Event::AsksForFile => self.requests.is_uploading = true,
            Event::Prepared(id) => self.requests.add_prepared(id, prepares.take().unwrap_or_default()),
            Event::Error { code, message } => {
                self.effects.fail(analyses.front(), code, message, facts);
                pending.has_failed = true;
            }
            Event::Done { outcome, status, has_columns } => {
                // A procedure can return any number of results before its own OK.
                let is_inner = has_columns
                    && analyses.front().is_some_and(|it| it.action == Action::Nothing && it.kind.is_some());
                let count = if status & MORE_RESULTS == 0 { analyses.len() } else { usize::from(!is_inner) };
                for analysis in analyses.drain(..count.min(analyses.len())) {
                    self.effects.succeed(analysis, &outcome, status, facts);
                }
                if pending.stage == Stage::Normal {
                    self.effects.take_status(status);
                }
            }
        }
    }

    /// Takes the next step after a complete answer.
    fn advance(&mut self, mut pending: Pending, output: &mut Output) {
        pending.stage = match (pending.stage, pending.has_failed) {
            (Stage::Beginning, false) => {
                self.send(&mut pending, output);
                Stage::Running
            }
            (Stage::Running, false) => {
                output.answered.push((pending.id, take(&mut pending.facts)));
                output.is_commit_held = true;
                Stage::Held
            }
            (Stage::Running, true) => {
                self.send_hidden(QUERY, b"ROLLBACK", output);
                Stage::Ending
            }
            _ => return self.finish(pending, output),
        };
        self.current = Some(pending);
    }

    fn finish(&mut self, mut pending: Pending, output: &mut Output) {
        if pending.stage == Stage::Failing {
            let error = [&[0xff][..], &INJECTED_CODE.to_le_bytes(), b"#70100", INJECTED_MESSAGE.as_bytes()];
            pending.answer = encode(pending.sequence, &error.concat());
            let error = (Some(Failure::Injected), INJECTED_CODE.to_string(), INJECTED_MESSAGE.into());
            self.effects.transaction.fail(pending.command.analyses.front(), error, &mut pending.facts);
            if pending.ends_transaction() || !self.effects.transaction.is_open {
                self.effects.end(false, &mut pending.facts);
            }
        } else if pending.stage == Stage::Ending {
            self.effects.end(!pending.has_failed, &mut pending.facts);
        }
        output.to_program.extend(pending.answer);
        if pending.command.is_statement {
            output.answered.push((pending.id, pending.facts));
        }
        (self.sequence_shift, self.has_failed) = (0, pending.has_failed || pending.stage == Stage::Failing);
        self.send_deferred(output);
    }
}

impl Pending {
    fn ends_transaction(&self) -> bool {
        let first = self.command.analyses.front();
        first.is_some_and(|first| first.ends_transaction() || first.kind == Some(StatementKind::Commit))
    }
}

impl Session for MysqlSession {
    fn set_definitions(&mut self, definitions: Definitions) {
        self.requests.forecast.definitions = definitions;
    }

    fn is_busy(&self) -> bool {
        self.current.is_some() && self.received.front().is_some_and(|next| next.continues)
    }

    fn receive(&mut self, bytes: &[u8]) -> Vec<Request> {
        self.has_received |= !bytes.is_empty();
        let (requests, commands): (_, Vec<_>) = self.requests.receive(bytes).into_iter().unzip();
        self.received.extend(commands);
        requests
    }

    fn forward(&mut self, id: usize, request: Request, handling: Handling) -> Output {
        let (command, mut bytes) = (self.received.pop_front().unwrap_or_default(), request.bytes);
        let mut output = Output::default();
        match command.role {
            Role::TlsRequest => (self.sequence_shift, output.starts_tls) = (1, true),
            Role::Continuation => {
                if let Some(sequence) = bytes.get_mut(3) {
                    *sequence = sequence.wrapping_sub(self.sequence_shift);
                }
                output.to_server = bytes;
            }
            Role::Command => {
                let stage = match handling {
                    Handling::Fail if command.is_statement => Stage::Failing,
                    Handling::HoldCommit if command.can_hold_commit => Stage::Beginning,
                    _ => Stage::Normal,
                };
                let sequence = (bytes.len() / (HEADER + FULL) + 1) as u8;
                self.deferred.push_back(Pending {
                    id,
                    bytes,
                    command,
                    stage,
                    sequence,
                    ..Pending::default()
                });
                self.send_deferred(&mut output);
            }
        }
        output
    }

    fn answer(&mut self, bytes: &[u8]) -> Output {
        let mut output = Output::default();
        let mut unread = take(&mut self.unread);
        unread.extend_from_slice(bytes);
        let mut used = 0;
        while let Some(packet) = frame(&unread[used..]) {
            used += packet.len();
            self.follow(packet, &mut output);
        }
        unread.drain(..used);
        let is_rewritten = self.offered.is_none() || self.sequence_shift != 0;
        if !is_rewritten
            && self.current.as_ref().is_none_or(|it| it.stage == Stage::Normal && !it.command.has_more)
        {
            output.to_program.extend(&unread[self.passed..]);
            self.passed = unread.len();
        }
        self.unread = unread;
        output
    }

    fn commit_held(&mut self) -> Output {
        let mut output = Output::default();
        if let Some(pending) = self.current.as_mut().filter(|pending| pending.stage == Stage::Held) {
            pending.stage = Stage::Ending;
            self.send_hidden(QUERY, b"COMMIT", &mut output);
        }
        output
    }

    fn plain_length(&self, bytes: &[u8]) -> usize {
        let asks_for_tls = self.offers_tls
            && !self.has_received
            && bytes.get(TLS_REQUEST_LENGTH..).is_some_and(is_handshake);
        if asks_for_tls { TLS_REQUEST_LENGTH } else { bytes.len() }
    }

    fn wanted_tls(&self) -> bool {
        !self.offers_tls && self.offered.is_some() && !self.has_received
    }
}

//! Gives a copy its work, and takes its answer.

use super::copy::{CopyState, OpenRequest};
use super::network::write_to_program;
use super::role::Owner;
use super::services::MACHINES_PER_COPY;
use super::{Role, Testbed, Work};
use crate::program_socket::{check_message_size, read_available};
use crate::record::{Answer, Attempt, Happening};
use crate::words::shorten;
use fencepost_findings::obstacles::Failure;
use fencepost_machine::host::ProgramExit;
use fencepost_model::Instant;
use fencepost_wire::Statement;
use fencepost_wire::http::HttpResponse;
use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, TcpStream};

impl Testbed {
    /// The listener of a service that gets its requests.
    pub(super) fn listener(&self, copy: usize, wanted: Option<u16>) -> io::Result<(u16, SocketAddr)> {
        let listeners = self.listeners(self.process(copy));
        let named = listeners.iter().find(|(port, _)| Some(*port) == wanted);
        named.or(listeners.first()).copied().ok_or_else(|| self.error(Failure::StoppedListening))
    }

    /// Begins an attempt: starts the program, or sends the service its request.
    pub fn begin(&mut self, copy: usize) -> io::Result<()> {
        let mut work = self.subject.work[copy].clone();
        if let (Work::Request { request, .. }, Some(_)) = (&mut work, &self.subject.prelude) {
            *request = self.session_state.tokens.replace(request);
        }
        self.begin_with(copy, work)
    }

    pub(super) fn begin_with(&mut self, copy: usize, work: Work) -> io::Result<()> {
        let process = self.process(copy);
        if self.subject.is_service() {
            self.revive(self.only_process.unwrap_or(copy))?;
        }
        let (now, state) = (self.now(), &mut self.copies[copy]);
        (state.attempt, state.active_at) = (Some(self.record.attempts.len()), now);
        (state.counts, state.is_cut_off) = (BTreeMap::new(), false);
        let shares_process = process != Role::Copy(copy) && self.subject.prelude.is_none();
        let statuses = Vec::new();
        self.record.attempts.push(Attempt {
            copy,
            began: now,
            answer: None,
            last_line: None,
            statuses,
            shares_process,
            has_token: false,
        });
        self.programs.get_mut(&process).into_iter().for_each(|program| program.last_line = None);
        match work {
            Work::Run => self.launch_copy(copy)?,
            Work::Session => unreachable!("a session gives each request itself"),
            Work::Request { request, host, port } => {
                let (port, address) = self.listener(copy, port)?;
                let mut stream = TcpStream::connect(address)?;
                stream.set_nonblocking(true)?;
                let bytes = request.encode(&host.unwrap_or_else(|| format!("127.0.0.1:{port}")));
                self.wake(process, Some(Owner { copy, is_job: false }));
                write_to_program(&mut stream, &mut *self.host, &bytes)?;
                self.copies[copy].request =
                    Some(OpenRequest { stream: Some(stream), ..OpenRequest::default() });
            }
            Work::Send(mut command) => {
                let url = format!("http://127.0.0.1:{}", self.listener(copy, None)?.0);
                command.environment.push(("FENCEPOST_URL".into(), url.into()));
                // The machine differs from the service's own, so that they draw different random numbers.
                let machine = self.next_machine(copy) + self.copies.len() * MACHINES_PER_COPY;
                self.launch(Role::Sender(copy), &command, machine)?;
                self.copies[copy].request = Some(OpenRequest::default());
            }
        }
        self.copies[copy].earlier_places = self.host.places(self.programs[&process].id).reached;
        Ok(())
    }

    /// Takes the bytes that a service sends to the user's command on this connection.
    pub(super) fn tap_responses(&mut self, id: usize, bytes: &[u8], is_closed: bool) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        let (Role::Sender(copy), Some(tap)) = (connection.role, &mut connection.tap) else { return };
        let responses = tap.responses.read(bytes, is_closed).into_iter();
        let responses = responses.map(|response| (tap.open.pop_front().unwrap_or(true), response));
        if let Some(request) = &mut self.copies[copy].request {
            request.responses.extend(responses);
        }
    }

    /// Records the answers that the program in this role has given.
    pub(super) fn collect_answers(&mut self, role: Role) -> io::Result<()> {
        for copy in 0..self.copies.len() {
            if role == self.process(copy) || role == Role::Sender(copy) {
                self.collect_answer(role, copy)?;
            }
        }
        Ok(())
    }

    fn collect_answer(&mut self, role: Role, copy: usize) -> io::Result<()> {
        let mut is_closed = false;
        if let Some(OpenRequest { stream: Some(stream), reader, responses }) = &mut self.copies[copy].request
        {
            let bytes;
            (bytes, is_closed) = read_available(stream);
            responses.extend(reader.read(&bytes, is_closed).into_iter().map(|response| (true, response)));
            if let Some(all) = &mut self.session_state.response_bytes {
                all.extend(bytes);
                check_message_size(all.len())?;
            }
        }
        let exit = self.programs.get(&role).and_then(|program| self.host.exit_of(program.id));
        let response = self.copies[copy].request.as_ref().and_then(|request| request.response().cloned());
        let response = response.map(|HttpResponse { status, body, .. }| Answer::Http { status, body });
        let answer = match (&self.subject.work[copy], role) {
            (Work::Run, _) => exit.map(Answer::Exit),
            (Work::Request { .. } | Work::Session, _) => response.or(is_closed.then_some(Answer::Dropped)),
            (Work::Send(_), Role::Sender(_)) => exit.map(|exit| {
                let is_explained = |response: &Answer| exit == ProgramExit::Code(0) || !response.is_success();
                response.filter(is_explained).unwrap_or(Answer::Exit(exit))
            }),
            (Work::Send(_), _) => None,
        };
        if let Some(answer) = answer {
            self.set_answer(copy, answer);
        }
        Ok(())
    }

    pub(super) fn set_answer(&mut self, copy: usize, answer: Answer) {
        let Some(attempt) = self.copies[copy].attempt.filter(|_| self.is_working(copy)) else { return };
        self.record.attempts[attempt].answer = Some((self.now(), answer));
        self.copies[copy].active_at = self.now();
        let responses = self.copies[copy].request.take().unwrap_or_default().responses;
        self.record.attempts[attempt].has_token = responses.iter().any(|(_, it)| it.has_token);
        let statuses =
            Vec::from_iter(responses.iter().filter(|(may_write, _)| *may_write).map(|(_, it)| it.status));
        self.record.attempts[attempt].statuses = if statuses.len() > 1 { statuses } else { Vec::new() };
        self.keep_last_line(copy);
        self.note(copy, Happening::Answered);
    }

    /// Lets a copy be as if it had had no attempt.
    pub(super) fn forget_attempt(&mut self, copy: usize) {
        let starts = if self.subject.is_service() { self.copies[copy].starts } else { 0 };
        self.copies[copy] = CopyState { starts, ..CopyState::default() };
        for connection in self.connections.values_mut() {
            let steps = connection.unanswered.values_mut().map(|open| &mut open.owner);
            steps.chain([&mut connection.owner]).for_each(|owner| _ = owner.take_if(|it| it.copy == copy));
        }
        self.programs.values_mut().for_each(|program| (program.woken_for, program.worked_for) = (None, None));
    }

    pub(super) fn keep_last_line(&mut self, copy: usize) {
        let line = self.programs.get(&self.process(copy)).and_then(|program| program.last_line.as_ref());
        if let Some(attempt) = self.copies[copy].attempt.filter(|it| !self.record.attempts[*it].is_success())
        {
            self.record.attempts[attempt].last_line = line.map(|line| shorten(line, 200));
        }
    }

    /// The index of the copy's latest attempt; `None` if it has had none in this run.
    pub fn attempt_of(&self, copy: usize) -> Option<usize> {
        self.copies[copy].attempt
    }

    /// Whether the copy has an attempt without an answer.
    pub fn is_working(&self, copy: usize) -> bool {
        self.attempt_of(copy).is_some_and(|attempt| self.record.attempts[attempt].answer.is_none())
    }

    /// Whether a statement of the copy is held, or waits for its answer.
    pub fn has_open_statement(&self, copy: usize) -> bool {
        let mut open = self.connections.values().flat_map(|connection| connection.unanswered.values());
        self.is_held(copy)
            || open.any(|it| {
                it.owner.is_some_and(|it| it.copy == copy) && it.step.sent >= self.attempt_began(copy)
            })
    }

    /// The statements that have no answer yet, such as a blocking read of a queue.
    pub fn open_statements(&self) -> Vec<Statement> {
        let steps = self.connections.values().flat_map(|connection| connection.unanswered.values());
        steps.map(|open| open.step.statement.clone()).collect()
    }

    fn attempt_began(&self, copy: usize) -> Instant {
        self.attempt_of(copy).map_or(Instant::NEVER, |attempt| self.record.attempts[attempt].began)
    }

    /// The time of the copy's latest statement, answer or resumption.
    pub fn active_at(&self, copy: usize) -> Instant {
        self.copies[copy].active_at
    }
}

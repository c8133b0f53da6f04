//! Gives a copy its work, and takes its answer.

use super::command::FIRST_COPY_MACHINE;
use super::copy::OpenRequest;
use super::network::write_to_program;
use super::{Role, Testbed, Work};
use crate::program_socket::read_available;
use crate::record::{Answer, Attempt, Happening, ending};
use crate::words::shorten;
use fencepost_machine::host::ProgramExit;
use fencepost_model::{Instant, Span};
use fencepost_report::program::obstacles::Failure;
use fencepost_wire::Statement;
use fencepost_wire::http::HttpResponse;
use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, TcpStream};

/// The virtual time within which a service has to listen on a port.
const STARTUP: Span = Span::from_secs(120);
/// The time that a service gets to finish its start, once it listens.
const SETTLING: Span = Span::from_millis(500);
/// The starts of one copy get this many different machines, and so different random numbers.
const MACHINES_PER_COPY: usize = 4;

impl Testbed {
    /// Starts a service and waits until it listens, unless it runs already.
    pub(super) fn start_service(&mut self, copy: usize) -> io::Result<()> {
        if self.listeners(Role::Copy(copy)).is_empty() {
            let attempt = self.copies[copy].attempt.take();
            self.launch_copy(copy)?;
            self.await_listener(Role::Copy(copy))?;
            self.wait(SETTLING)?;
            self.collect_troubles(Role::Copy(copy));
            self.copies[copy].attempt = attempt;
        }
        Ok(())
    }

    fn launch_copy(&mut self, copy: usize) -> io::Result<()> {
        let (command, machine) = (self.subject.setup.copies[copy].clone(), self.next_machine(copy));
        self.launch(Role::Copy(copy), &command, machine)?;
        self.host.step_clock(self.programs[&Role::Copy(copy)].id, self.copies[copy].clock_error);
        Ok(())
    }

    fn next_machine(&mut self, copy: usize) -> usize {
        let start =
            self.variation as usize * MACHINES_PER_COPY + self.copies[copy].starts % MACHINES_PER_COPY;
        self.copies[copy].starts += 1;
        FIRST_COPY_MACHINE + copy + self.copies.len() * start
    }

    pub(super) fn await_listener(&mut self, role: Role) -> io::Result<()> {
        self.run_until(STARTUP, |it| it.programs[&role].has_ended || !it.listeners(role).is_empty())?;
        if !self.listeners(role).is_empty() {
            return Ok(());
        }
        self.collect_troubles(role);
        let program = &self.programs[&role];
        let copy = if let Role::Copy(copy) = role { Some(copy) } else { None };
        let (ending, line) =
            (ending(self.host.exit_of(program.id)), program.last_line.as_ref().map(|it| shorten(it, 200)));
        Err(self.error(Failure::NoListener { actor: role.actor(), copy, ending, limit: STARTUP, line }))
    }

    fn listeners(&self, role: Role) -> Vec<(u16, SocketAddr)> {
        let program = self.programs.get(&role).filter(|program| !program.has_ended);
        program.map(|program| self.host.listeners(program.id)).unwrap_or_default()
    }

    /// The ports on which a copy listens, as it sees them.
    pub fn ports(&self, copy: usize) -> Vec<u16> {
        self.listeners(Role::Copy(copy)).into_iter().map(|(port, _)| port).collect()
    }

    /// The real address of the service that the command in this role means by this port; `None` if it means
    /// none.
    pub(super) fn service_at(&self, role: Role, port: u16) -> Option<SocketAddr> {
        let Role::Sender(copy) = role else { return None };
        self.listeners(Role::Copy(copy)).into_iter().find(|(own, _)| *own == port).map(|(_, address)| address)
    }

    /// The listener of a service that gets its requests.
    fn listener(&self, copy: usize, wanted: Option<u16>) -> io::Result<(u16, SocketAddr)> {
        let listeners = self.listeners(Role::Copy(copy));
        let named = listeners.iter().find(|(port, _)| Some(*port) == wanted);
        named.or(listeners.first()).copied().ok_or_else(|| self.error(Failure::StoppedListening))
    }

    /// Begins an attempt: starts the program, or sends the service its request.
    pub fn begin(&mut self, copy: usize) -> io::Result<()> {
        if self.subject.is_service() {
            self.start_service(copy)?;
        }
        let (now, state) = (self.now(), &mut self.copies[copy]);
        (state.attempt, state.active_at) = (Some(self.record.attempts.len()), now);
        (state.counts, state.is_cut_off) = (BTreeMap::new(), false);
        self.record.attempts.push(Attempt { copy, began: now, answer: None, last_line: None });
        self.programs.get_mut(&Role::Copy(copy)).into_iter().for_each(|program| program.last_line = None);
        match self.subject.work[copy].clone() {
            Work::Run => self.launch_copy(copy)?,
            Work::Request { request, host, port } => {
                let (port, address) = self.listener(copy, port)?;
                let mut stream = TcpStream::connect(address)?;
                stream.set_nonblocking(true)?;
                let bytes = request.encode(&host.unwrap_or_else(|| format!("127.0.0.1:{port}")));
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
        self.copies[copy].earlier_places = self.host.places(self.programs[&Role::Copy(copy)].id).reached;
        Ok(())
    }

    /// Takes bytes of a service's response.
    pub(super) fn read_response(&mut self, copy: usize, bytes: &[u8], is_closed: bool) {
        let Some(request) = &mut self.copies[copy].request else { return };
        let responses = request.response.take().into_iter().chain(request.reader.read(bytes, is_closed));
        request.response = responses.max_by_key(|response| response.status);
    }

    /// Records the answer of the program in this role, if it has given one.
    pub(super) fn collect_answer(&mut self, role: Role) {
        let (Role::Copy(copy) | Role::Sender(copy)) = role else { return };
        let mut is_closed = false;
        if let Some(stream) = self.copies[copy].request.as_mut().and_then(|request| request.stream.as_mut()) {
            let bytes;
            (bytes, is_closed) = read_available(stream);
            self.read_response(copy, &bytes, is_closed);
        }
        let exit = self.programs.get(&role).and_then(|program| self.host.exit_of(program.id));
        let response = self.copies[copy].request.as_ref().and_then(|request| request.response.clone());
        let response = response.map(|HttpResponse { status, body }| Answer::Http { status, body });
        let answer = match (&self.subject.work[copy], role) {
            (Work::Run, _) => exit.map(Answer::Exit),
            (Work::Request { .. }, _) => response.or(is_closed.then_some(Answer::Dropped)),
            (Work::Send(_), Role::Sender(_)) => exit.map(|exit| {
                let is_explained = |response: &Answer| exit == ProgramExit::Code(0) || !response.is_success();
                response.filter(is_explained).unwrap_or(Answer::Exit(exit))
            }),
            (Work::Send(_), _) => None,
        };
        if let Some(answer) = answer {
            self.set_answer(copy, answer);
        }
    }

    pub(super) fn set_answer(&mut self, copy: usize, answer: Answer) {
        let Some(attempt) = self.copies[copy].attempt.filter(|_| self.is_working(copy)) else { return };
        self.record.attempts[attempt].answer = Some((self.now(), answer));
        (self.copies[copy].request, self.copies[copy].active_at) = (None, self.now());
        self.keep_last_line(copy);
        self.note(copy, Happening::Answered);
    }

    pub(super) fn keep_last_line(&mut self, copy: usize) {
        let line = self.programs.get(&Role::Copy(copy)).and_then(|program| program.last_line.as_ref());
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
        let mut own = self.connections.values().filter(|it| it.role == Role::Copy(copy));
        self.is_held(copy)
            || own.any(|it| it.unanswered.values().any(|step| step.sent >= self.attempt_began(copy)))
    }

    /// The statements that have no answer yet, such as a blocking read of a queue.
    pub fn open_statements(&self) -> Vec<Statement> {
        let steps = self.connections.values().flat_map(|connection| connection.unanswered.values());
        steps.map(|step| step.statement.clone()).collect()
    }

    fn attempt_began(&self, copy: usize) -> Instant {
        self.attempt_of(copy).map_or(Instant::NEVER, |attempt| self.record.attempts[attempt].began)
    }

    /// The time of the copy's latest statement, answer or resumption.
    pub fn active_at(&self, copy: usize) -> Instant {
        self.copies[copy].active_at
    }
}

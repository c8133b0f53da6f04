//! Carries requests from programs to servers and replies back.

use super::connection::{Connection, Queued, Reply, Tap, Upstream};
use super::{Hold, Message, Role, Testbed};
use crate::program_socket::read_available;
use crate::store::{Received, ServerKind, has_large_reply, usual_server};
use fencepost_findings::troubles::Problem;
use fencepost_machine::host::{Host, MAX_SHORT_SLEEPS, ProgramId, UncontrolledAction, Woken};
use fencepost_model::{Instant, Span};
use fencepost_wire::http::{RequestReader, ResponseReader};
use fencepost_wire::protocol::{self, HTTP, OPAQUE, STORE};
use fencepost_wire::{Output, Peer, Protocol, Session};
use std::collections::VecDeque;
use std::io::{self, Write};
use std::net::TcpStream;
use std::sync::atomic::Ordering;

/// The time that a message takes between a program and a server.
pub(super) const LATENCY: Span = Span::from_micros(200);

impl Testbed {
    pub(super) fn transmit(&mut self, connection: usize, message: Message) {
        let key = (self.host.now() + LATENCY, self.number());
        self.messages.insert(key, (connection, message));
    }

    /// The time before which a pause or a silent network keeps this message from arriving.
    pub(super) fn blocked_until(&self, connection: usize, message: &Message) -> Instant {
        let Some(connection) = self.connections.get(&connection) else { return Instant::START };
        let paused_until = self.paused_until(connection.role).max(self.job_waits_until(connection));
        let Some(copy) = self.copy_of(connection.role) else {
            let waits = matches!(message, Message::Reply(_)) && connection.role.is_worker();
            return if waits { paused_until } else { Instant::START };
        };
        let silent_until =
            if self.is_silenced(connection.server()) { copy.silent_until } else { Instant::START };
        let silent_until = silent_until.max(connection.retransmit_at);
        match message {
            Message::Reply(_) if matches!(copy.hold, Some(Hold::Reply(_))) => Instant::NEVER,
            Message::Reply(_) => silent_until.max(paused_until).max(copy.spinning.delayed_until),
            _ => silent_until,
        }
    }

    /// Accepts a program's connections and sends its requests on their way. Returns whether the program got
    /// something to read meanwhile.
    pub(super) fn collect_requests(&mut self, role: Role, program: ProgramId) -> io::Result<bool> {
        let mut can_continue = false;
        for incoming in self.host.accept(program) {
            let (id, port) = (self.number(), incoming.port);
            self.connections.insert(id, Connection::new(role, incoming));
            let owner = self.owner_of(id, None);
            self.connections.entry(id).and_modify(|connection| connection.owner = owner);
            if let Some(protocol) = self.protocol_at(role, port).filter(|protocol| protocol.speaks_first) {
                self.open(id, protocol)?;
            }
        }
        let own = self.connections.iter().filter(|(_, it)| it.role == role && it.socket.is_open());
        for id in own.map(|(id, _)| *id).collect::<Vec<_>>() {
            let Some(connection) = self.connections.get_mut(&id) else { continue };
            let (bytes, is_closed) = connection.socket.read(&mut *self.host, program);
            can_continue |= connection.socket.was_full();
            if role != Role::Command {
                connection.socket.check_size()?;
            }
            let bytes = [std::mem::take(&mut connection.held_back), bytes].concat();
            if !bytes.is_empty() && !self.host.may_forward(program, std::slice::from_ref(&bytes)) {
                connection.held_back = bytes;
                continue;
            }
            if !bytes.is_empty() {
                self.count_place(id, true);
                let now = self.host.now();
                self.programs.entry(role).and_modify(|program| program.sent_at = now);
                can_continue |= self.receive(id, &bytes)?;
            }
            if is_closed {
                self.closed_by_program(id);
            }
        }
        Ok(can_continue)
    }

    /// The protocol that the port stands for; `None` if only the first bytes can tell.
    fn protocol_at(&self, role: Role, port: u16) -> Option<&'static Protocol> {
        match self.named_server(port) {
            _ if self.service_at(role, port).is_some() => Some(&OPAQUE),
            _ if self.store_at(port).is_some() => Some(&STORE),
            Some(kind) => Some(protocol::named(kind.name()).unwrap_or(&STORE)),
            None => protocol::usual_at(port),
        }
    }

    /// Takes bytes from a program. Returns whether it was answered at once, as in a TLS handshake.
    fn receive(&mut self, id: usize, bytes: &[u8]) -> io::Result<bool> {
        let connection = self.connections.get_mut(&id).expect("the caller has read from it");
        let (role, address) = (connection.role, connection.address());
        let Ok(plain) = connection.decrypt(bytes, &self.subject.certificates.authority) else {
            self.trouble(role, Problem::Untrusted(address));
            self.hang_up(id);
            return Ok(true);
        };
        let is_answered = connection.send(&*self.host, Reply::default());
        self.receive_plain(id, &plain)?;
        Ok(is_answered || !self.connections.contains_key(&id))
    }

    pub(super) fn receive_plain(&mut self, id: usize, plain: &[u8]) -> io::Result<()> {
        let connection = self.connections.get_mut(&id).expect("the caller has just seen it");
        let (role, port, address) = (connection.role, connection.port, connection.address());
        if !connection.early.is_empty() {
            connection.early.extend(plain);
            return Ok(());
        }
        if connection.session.is_none() && !connection.is_in_handshake() {
            let by_port = self.protocol_at(role, port);
            if by_port.is_none() && usual_server(port).is_some() {
                let host = self.connections[&id].host.clone();
                self.report(role, UncontrolledAction::Refused(host, port));
                self.hang_up(id);
            } else if let Some(protocol) = by_port.or_else(|| protocol::recognise(plain)) {
                if protocol.name == HTTP.name && !plain.is_empty() && self.waits_for_own_server(id, plain) {
                    return Ok(());
                }
                self.open(id, protocol)?;
            } else if !plain.is_empty() {
                self.trouble(role, Problem::UnknownProtocol(address));
                self.hang_up(id);
            }
        }
        let Some(connection) = self.connections.get_mut(&id) else { return Ok(()) };
        if connection.scram.is_some() {
            self.continue_login(id, plain);
            return Ok(());
        }
        if let Some(tap) = &mut connection.tap {
            let requests = tap.requests.read(plain);
            tap.open.extend(requests.iter().map(|it| !it.request.is_safe()));
            self.session_state
                .inbox
                .extend(requests.into_iter().filter(|_| role == Role::Session).map(|request| (id, request)));
        }
        if connection.session.is_some() && !plain.is_empty() {
            self.update_definitions(id)?;
            for request in self.session(id).receive(plain) {
                self.transmit_request(id, request);
            }
        }
        Ok(())
    }

    fn closed_by_program(&mut self, id: usize) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        connection.socket.close();
        let (role, address) = (connection.role, connection.address());
        if connection.session.as_ref().is_some_and(|(_, session)| session.wanted_tls()) {
            self.subject.offers_tls.store(true, Ordering::Relaxed);
        } else if connection.is_in_handshake() {
            self.trouble(role, Problem::Untrusted(address));
        }
        self.note_leaving(id);
        self.transmit(id, Message::Hangup);
    }

    /// Begins a session, and connects it to its server, which starts now if it has to.
    fn open(&mut self, id: usize, protocol: &'static Protocol) -> io::Result<()> {
        let Connection { role, port, .. } = self.connections[&id];
        let mock =
            self.programs.get(&Role::Mock).filter(|_| protocol.name == HTTP.name && role != Role::Mock);
        let mock = mock.and_then(|mock| Some(self.host.listeners(mock.id).first()?.1));
        let kind = self.named_server(port).or_else(|| ServerKind::named(protocol.name));
        let service = self.service_at(role, port);
        let upstream = match (service.map(|it| it.1).or(mock).or_else(|| self.store_at(port)), kind) {
            // The service gets the requests of a session one at a time, and not on this connection.
            _ if role == Role::Session && service.is_some() => Upstream::None,
            (Some(address), _) => {
                let stream = TcpStream::connect(address)?;
                stream.set_nodelay(true)?;
                stream.set_nonblocking(true)?;
                Upstream::Program(stream)
            }
            (None, _) if self.subject.setup.database_at(port).is_some() => self.connect_to_database(port)?,
            (None, Some(kind)) => {
                let server = self.server_at(kind, port)?;
                let Some(link) = self.servers[server].process.connect_at(&mut *self.host, port)? else {
                    self.hang_up(id);
                    return Ok(());
                };
                Upstream::Server(server, link)
            }
            (None, None) => Upstream::None,
        };
        let connection = self.connections.get_mut(&id).expect("the caller has just seen it");
        let mut session = (protocol.session)(&Peer {
            host: &connection.host,
            offers_tls: self.subject.offers_tls.load(Ordering::Relaxed),
            stubs: &self.subject.stubs,
            is_relayed: mock.is_some() || matches!(upstream, Upstream::Database(_)),
        });
        let greeting = session.greeting();
        (connection.session, connection.upstream) = (Some((protocol, session)), upstream);
        connection.tap = service.map(|(service, _)| Tap {
            service,
            requests: RequestReader::default(),
            responses: ResponseReader::default(),
            open: VecDeque::new(),
        });
        self.apply(id, Output { to_program: greeting, ..Output::default() })
    }

    /// Lets a message arrive, and returns the programs that it may have woken.
    pub(super) fn deliver(&mut self, id: usize, message: Message) -> io::Result<Woken> {
        if matches!(&message, Message::Reply(reply) if !reply.bytes.is_empty()) {
            self.count_place(id, false);
        }
        let Some(connection) = self.connections.get_mut(&id) else { return Ok(Woken::Servers) };
        let (role, server) = (connection.role, connection.server());
        let queued = match message {
            Message::Reply(reply) => {
                let (closes, owner) = (reply.closes, connection.owner);
                connection.job_starts_by = Instant::START;
                connection.send(&*self.host, reply);
                self.wake(role, owner);
                if closes {
                    self.hang_up(id);
                }
                let program = self.programs.get(&role).filter(|_| !closes);
                return Ok(program.map_or(Woken::Any, |program| Woken::Only(program.id)));
            }
            Message::Hangup => None,
            Message::Check => return self.check_own_server(id).map(|()| Woken::Any),
            Message::Request(request, owner) => {
                Some(Queued { step: self.new_step(id, owner, &request), request, owner })
            }
        };
        if let Some(step) = queued.as_ref().and_then(|it| it.step.as_ref())
            && self.end_turn_at(role, step)?
        {
            return Ok(Woken::Any);
        }
        self.connections.get_mut(&id).expect("it was there a moment ago").waiting.push_back(queued);
        self.forward_waiting(id)?;
        Ok(if server.is_some() { Woken::Servers } else { Woken::Any })
    }

    pub(super) fn session(&mut self, id: usize) -> &mut dyn Session {
        let connection = self.connections.get_mut(&id).expect("the caller has just seen it");
        &mut *connection.session.as_mut().expect("requests and replies belong to a session").1
    }

    /// Does what a session has asked for.
    pub(super) fn apply(&mut self, id: usize, output: Output) -> io::Result<()> {
        let Output { to_server, to_program, answered, is_commit_held, starts_tls, closes } = output;
        self.send_upstream(id, &to_server)?;
        for (number, facts) in answered {
            self.finish_step(id, number, (facts, &to_program), is_commit_held)?;
        }
        let is_held = self.is_connection_held(id);
        let Some(connection) = self.connections.get_mut(&id) else { return Ok(()) };
        connection.expects_tls |= starts_tls;
        if to_program.is_empty() && !closes {
            return Ok(());
        }
        let reply = Reply { bytes: to_program, closes };
        if is_held && connection.holds_answer_to.is_some() {
            connection.held_replies.push(reply);
        } else {
            self.transmit(id, Message::Reply(reply));
        }
        Ok(())
    }

    pub(super) fn send_upstream(&mut self, id: usize, bytes: &[u8]) -> io::Result<()> {
        let Some(connection) = self.connections.get_mut(&id).filter(|_| !bytes.is_empty()) else {
            return Ok(());
        };
        match &mut connection.upstream {
            Upstream::None => Ok(()),
            Upstream::Server(server, link) => {
                let server = &mut self.servers[*server];
                server.was_spoken_to = true;
                server.process.send(&mut *self.host, *link, bytes)
            }
            Upstream::Database(_) => self.query_database(id, bytes),
            Upstream::Program(stream) => {
                let woken = connection.tap.as_ref().map(|tap| (tap.service, connection.owner));
                write_to_program(stream, &mut *self.host, bytes)?;
                woken.into_iter().for_each(|(service, owner)| self.wake(service, owner));
                Ok(())
            }
        }
    }

    /// Takes in what servers have sent. Returns whether one of them may have more to send.
    pub(super) fn collect_replies(&mut self) -> io::Result<bool> {
        let mut can_continue = false;
        for server in 0..self.servers.len() {
            let received = self.servers[server].process.receive(&mut *self.host)?;
            let received = [std::mem::take(&mut self.servers[server].unread), received].concat();
            let is_large = has_large_reply(&received);
            self.servers[server].was_spoken_to = false;
            self.dispatch(server, received)?;
            can_continue |= is_large || self.servers[server].was_spoken_to;
        }
        let relayed =
            self.connections.iter_mut().filter_map(|(id, connection)| match &mut connection.upstream {
                Upstream::Program(stream) => Some((*id, read_available(stream))),
                _ => None,
            });
        for (id, (bytes, is_closed)) in relayed.collect::<Vec<_>>() {
            can_continue |= !bytes.is_empty();
            self.tap_responses(id, &bytes, is_closed);
            self.answer(id, Some(bytes).filter(|bytes| !bytes.is_empty()), is_closed)?;
        }
        Ok(can_continue)
    }

    /// Hands a server's bytes to their sessions.
    fn dispatch(&mut self, server: usize, received: Received) -> io::Result<()> {
        for (link, bytes) in received {
            let is_linked =
                |it: &Connection| matches!(it.upstream, Upstream::Server(s, l) if (s, l) == (server, link));
            if let Some(id) = self.connections.iter().find(|(_, it)| is_linked(it)).map(|(id, _)| *id) {
                let is_closed = bytes.is_none();
                self.answer(id, bytes, is_closed)?;
            } else {
                self.servers[server].own.keep(link, bytes);
            }
        }
        Ok(())
    }

    pub(super) fn answer(&mut self, id: usize, bytes: Option<Vec<u8>>, is_closed: bool) -> io::Result<()> {
        if let Some(bytes) = bytes {
            let was_busy = self.session(id).is_busy();
            let output = self.session(id).answer(&bytes);
            self.apply(id, output)?;
            if was_busy {
                self.forward_waiting(id)?;
            }
        }
        if let Some(connection) = self.connections.get_mut(&id).filter(|_| is_closed) {
            connection.upstream = Upstream::None;
            self.apply(id, Output { closes: true, ..Output::default() })?;
        }
        Ok(())
    }

    /// Closes both ends of a connection. Its requests and replies that are under way are lost.
    pub(super) fn hang_up(&mut self, id: usize) {
        let Some(mut connection) = self.connections.remove(&id) else { return };
        connection.socket.close();
        match connection.upstream {
            Upstream::Server(server, link) => self.servers[server].process.close(link),
            Upstream::Program(stream) => drop(stream.shutdown(std::net::Shutdown::Both)),
            Upstream::None | Upstream::Database(_) => {}
        }
        for copy in &mut self.copies {
            copy.hold.take_if(|hold| *hold == Hold::Connection(id));
        }
    }

    pub(super) fn disconnect(&mut self, is_chosen: impl Fn(&Connection) -> bool) {
        let chosen: Vec<usize> =
            self.connections.iter().filter(|(_, it)| is_chosen(it)).map(|(id, _)| *id).collect();
        chosen.into_iter().for_each(|id| self.hang_up(id));
    }
}

/// Writes to a non-blocking socket of a program, and lets the program read whenever the socket is full.
pub(super) fn write_to_program(
    stream: &mut TcpStream,
    host: &mut dyn Host,
    mut bytes: &[u8],
) -> io::Result<()> {
    for _ in 0..MAX_SHORT_SLEEPS {
        match stream.write(bytes) {
            Ok(written) if written == bytes.len() => break,
            Ok(written) => bytes = &bytes[written..],
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => drop(host.settle(&mut || {})?),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            // The program has closed the connection. The next read shows that.
            Err(_) => break,
        }
    }
    Ok(())
}

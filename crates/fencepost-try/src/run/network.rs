//! Carries requests from the program copies to the servers, and replies back.

use super::{Message, Run, Server, injection};
use crate::database::{DatabaseRoute, DatabaseSession};
use crate::log::{CommandId, LogEntry, Observation};
use crate::store::{ServerKind, StoreLink, cluster_answer};
use crate::{frame, protocol};
use fencepost_model::{Instant, Span};
use std::io;

/// The time that a message takes between a program and its store.
const LATENCY: Span = Span::from_micros(200);

impl Run<'_> {
    /// All connections, as pairs of program copy index and connection index.
    fn connections(&self) -> Vec<(usize, usize)> {
        let copies = self.copies.iter().enumerate();
        copies
            .flat_map(|(copy, it)| (0..it.connections.len()).map(move |connection| (copy, connection)))
            .collect()
    }

    fn server_of(&self, copy: usize, connection: usize) -> Option<usize> {
        self.setup.server_at(self.copies[copy].connections[connection].port)
    }

    /// The earliest time at which the network carries a message that is sent now. Silence faults affect only
    /// connections to the lock's servers.
    fn gets_through(&mut self, copy: usize, connection: usize) -> Instant {
        let is_lock =
            self.server_of(copy, connection).is_some_and(|server| self.setup.lock_servers.contains(&server));
        let (now, copy) = (self.host.now(), &mut self.copies[copy]);
        if is_lock { copy.connections[connection].gets_through(now, copy.silent_until) } else { now }
    }

    fn transmit(&mut self, copy: usize, connection: usize, message: Message) {
        let travel = self.gets_through(copy, connection).since(self.host.now()) + LATENCY;
        self.send(travel, message);
    }

    /// Accepts a program copy's new connections, and schedules the delivery of its requests.
    pub(super) fn collect_requests(&mut self, copy: usize) -> io::Result<()> {
        let (program, known) = (self.copies[copy].program, self.copies[copy].connections.len());
        self.copies[copy].accept(&mut *self.host);
        for connection in 0..self.copies[copy].connections.len() {
            let port = self.copies[copy].connections[connection].port;
            let (server, kind) = (self.setup.server_at(port), self.setup.kind_at(port));
            // Connect to the server now rather than at the first request, because MySQL speaks first.
            if let Some(server) = server.filter(|_| connection >= known) {
                match self.servers[server].process.connect_at(&mut *self.host, port)? {
                    None => self.reply(copy, connection, None),
                    link => self.copies[copy].connections[connection].link = link,
                }
            }
            let connected = &mut self.copies[copy].connections[connection];
            let (commands, is_closed) =
                connected.receive(&mut *self.host, program, kind == ServerKind::Redis);
            for bytes in commands {
                let (command, place) = (self.commands, self.host.places(program));
                self.commands += 1;
                self.note(Observation::Sent {
                    copy,
                    place,
                    server,
                    command,
                    words: protocol::words(kind, &bytes),
                });
                self.transmit(copy, connection, Message::Request { copy, connection, command, bytes });
            }
            if is_closed {
                self.transmit(copy, connection, Message::Hangup { copy, connection });
            }
        }
        Ok(())
    }

    /// Closes both ends of a connection.
    pub(super) fn hang_up(&mut self, copy: usize, connection: usize) {
        let server = self.server_of(copy, connection);
        let connection = &mut self.copies[copy].connections[connection];
        connection.break_off();
        connection.session = None;
        if let Some((server, link)) = server.zip(connection.link.take()) {
            self.servers[server].process.close(link);
        }
    }

    /// Closes all connections to the servers that `is_chosen` selects. It gets a server's index, or `None`
    /// for the user's own database.
    pub(super) fn disconnect(&mut self, is_chosen: impl Fn(Option<usize>) -> bool) {
        for (copy, connection) in self.connections() {
            if is_chosen(self.server_of(copy, connection)) {
                self.hang_up(copy, connection);
            }
        }
    }

    /// Hands a request to its server.
    pub(super) fn execute(
        &mut self,
        copy: usize,
        connection: usize,
        command: CommandId,
        bytes: &[u8],
    ) -> io::Result<()> {
        let connected = &mut self.copies[copy].connections[connection];
        let (port, kind) = (connected.port, self.setup.kind_at(connected.port));
        connected.unanswered.push_back(command);
        connected.sql.sent(kind, command, bytes);
        if let Some(database) = self.setup.database_at(port) {
            return self.query(copy, connection, bytes, database);
        }
        // Drop the request if its connection broke while it was in flight.
        let Some((server, link)) = self.setup.server_at(port).zip(connected.link) else { return Ok(()) };
        let (Server { process, keys }, host) = (&mut self.servers[server], &mut *self.host);
        if kind != ServerKind::Redis {
            return process.send(host, link, bytes);
        }
        let words = frame::words(bytes);
        let error = self.failing.take_if(|failing| *failing == copy).map(|_| injection::ERROR.to_vec());
        if let Some(answer) = error.or_else(|| cluster_answer(&words, port)) {
            self.reply(copy, connection, Some(answer));
            return Ok(());
        }
        let step = connected.redis.step(words);
        self.databases.insert(connected.redis.database);
        if step.is_checked {
            keys.watch(&mut **process, host, &step.keys)?;
        }
        process.send(host, link, bytes)?;
        let at = host.now();
        let mut received = process.receive(host)?;
        let keys = keys.look(&mut **process, host, step, &mut received)?;
        self.log.push(LogEntry { at, what: Observation::Executed { copy, command, server, keys } });
        self.replies(server, received);
        Ok(())
    }

    /// Executes a request in the user's database. This may unblock requests of other program copies.
    fn query(
        &mut self,
        copy: usize,
        connection: usize,
        bytes: &[u8],
        database: &DatabaseRoute,
    ) -> io::Result<()> {
        let connected = &mut self.copies[copy].connections[connection];
        let session = match &mut connected.session {
            Some(session) => session,
            None => connected.session.insert(DatabaseSession::open(database)?),
        };
        let mut answers = vec![(copy, connection, session.ask(bytes)?)];
        for (copy, connection) in self.connections() {
            let session = self.copies[copy].connections[connection].session.as_mut();
            answers.extend(session.map(|session| (copy, connection, session.late_answer())));
        }
        for (copy, connection, bytes) in answers.into_iter().filter(|(_, _, bytes)| !bytes.is_empty()) {
            self.reply(copy, connection, Some(bytes));
        }
        Ok(())
    }

    fn reply(&mut self, copy: usize, connection: usize, bytes: Option<Vec<u8>>) {
        let connected = &mut self.copies[copy].connections[connection];
        let kind = self.setup.kind_at(connected.port);
        if let Some((command, statement, changed)) =
            bytes.as_ref().and_then(|it| connected.sql.answered(kind, it))
        {
            self.note(Observation::Queried { copy, command, statement, changed });
        }
        self.transmit(copy, connection, Message::Reply { copy, connection, bytes, delayed_at: None });
    }

    /// Schedules the delivery of what a server has sent.
    pub(super) fn replies(&mut self, server: usize, received: Vec<(StoreLink, Option<Vec<u8>>)>) {
        for (link, bytes) in received {
            let is_it = |&(copy, connection): &(usize, usize)| {
                self.copies[copy].connections[connection].link == Some(link)
                    && self.server_of(copy, connection) == Some(server)
            };
            if let Some((copy, connection)) = self.connections().into_iter().find(is_it) {
                self.reply(copy, connection, bytes);
            }
        }
    }

    /// Delivers a reply to a program copy; `bytes` is `None` if the store has closed the connection.
    pub(super) fn answer(
        &mut self,
        copy: usize,
        connection: usize,
        bytes: Option<Vec<u8>>,
        delayed_at: Option<u64>,
    ) -> io::Result<()> {
        let now = self.host.now();
        let seen_at = self.gets_through(copy, connection).max(self.copies[copy].paused_until);
        if seen_at > now {
            self.send(seen_at.since(now), Message::Reply { copy, connection, bytes, delayed_at });
            return Ok(());
        }
        let Some(bytes) = bytes else {
            self.copies[copy].connections[connection].break_off();
            return Ok(());
        };
        if self.copies[copy].connections[connection].client.is_none() {
            return Ok(());
        }
        let place = match delayed_at {
            Some(place) => place,
            None => {
                let place = self.host.reaches_place(self.copies[copy].program);
                if !self.inject_before_answer(copy, connection, place)? {
                    return Ok(());
                }
                place
            }
        };
        // Compute the delivery time only now, because a fault may just have been injected.
        let seen_at = self.gets_through(copy, connection).max(self.copies[copy].paused_until);
        if seen_at > now {
            let (bytes, delayed_at) = (Some(bytes), Some(place));
            self.send(seen_at.since(now), Message::Reply { copy, connection, bytes, delayed_at });
            return Ok(());
        }
        let connected = &mut self.copies[copy].connections[connection];
        for (command, reply) in connected.match_replies(self.setup.kind_at(connected.port), &bytes) {
            self.note(Observation::Answered { copy, place, command, reply });
        }
        self.copies[copy].connections[connection].deliver(&*self.host, &bytes);
        Ok(())
    }
}

//! Carries requests from the program copies to the servers, and replies back.

use super::{Message, Run, injection};
use crate::database::{DatabaseRoute, DatabaseSession};
use crate::lock_search::log::{CommandIndex, LogEntry, Observation};
use crate::lock_search::program_copy::{CopyConnection, ProgramConnection};
use crate::lock_search::protocol;
use crate::store::{Received, ServerKind, cluster_answer};
use fencepost_model::{Instant, Span};
use fencepost_wire::redis::{as_default_user, frame};
use std::io;

/// The time that a message takes between a program and its store.
const LATENCY: Span = Span::from_micros(200);

impl Run<'_> {
    pub(super) fn connections(&self) -> Vec<CopyConnection> {
        let counts = self.copies.iter().map(|copy| copy.connections.len()).enumerate();
        counts.flat_map(|(copy, count)| (0..count).map(move |index| CopyConnection { copy, index })).collect()
    }

    pub(super) fn connection(&mut self, via: CopyConnection) -> &mut ProgramConnection {
        &mut self.copies[via.copy].connections[via.index]
    }

    fn server_of(&mut self, via: CopyConnection) -> Option<usize> {
        self.setup.server_at(self.connection(via).port)
    }

    /// The earliest time at which the network carries a message that is sent now. Silence faults affect only
    /// connections to the lock's servers.
    fn delivery_time(&mut self, via: CopyConnection) -> Instant {
        let is_lock = self.server_of(via).is_some_and(|server| self.setup.lock_servers.contains(&server));
        let (now, silent_until) = (self.host.now(), self.copies[via.copy].silent_until);
        if is_lock { self.connection(via).delivery_time(now, silent_until) } else { now }
    }

    fn transmit(&mut self, via: CopyConnection, message: Message) {
        let travel = self.delivery_time(via).since(self.host.now()) + LATENCY;
        self.send(travel, message);
    }

    /// Accepts a program copy's new connections, and schedules the delivery of its requests. Returns whether
    /// a full socket may have blocked the copy.
    pub(super) fn collect_requests(&mut self, copy: usize) -> io::Result<bool> {
        let mut was_full = false;
        let (program, known) = (self.copies[copy].program, self.copies[copy].connections.len());
        self.copies[copy].accept(&mut *self.host);
        for index in 0..self.copies[copy].connections.len() {
            let via = CopyConnection { copy, index };
            let port = self.connection(via).port;
            let (server, kind) = (self.setup.server_at(port), self.setup.kind_at(port));
            // Connect to the server now rather than at the first request, because MySQL speaks first.
            if let Some(server) = server.filter(|_| index >= known) {
                match self.servers[server].process.connect_at(&mut *self.host, port)? {
                    None => self.reply(via, None),
                    link => self.connection(via).link = link,
                }
            }
            let connected = &mut self.copies[copy].connections[index];
            let (commands, is_closed) =
                connected.receive(&mut *self.host, program, kind == ServerKind::Redis);
            connected.socket.check_size()?;
            was_full |= connected.socket.was_full();
            for bytes in commands {
                let (command, place) = (self.commands, self.host.places(program).reached);
                self.commands += 1;
                let words = protocol::words(kind, &bytes);
                self.record(Observation::Sent { copy, place, server, command, words });
                self.transmit(via, Message::Request { via, command, bytes });
            }
            if is_closed {
                self.transmit(via, Message::Hangup { via });
            }
        }
        Ok(was_full)
    }

    /// Closes both ends of a connection.
    pub(super) fn hang_up(&mut self, via: CopyConnection) {
        let server = self.server_of(via);
        let connection = self.connection(via);
        connection.socket.close();
        connection.session = None;
        if let Some((server, link)) = server.zip(connection.link.take()) {
            self.servers[server].process.close(link);
        }
    }

    /// Closes all connections to the servers that `is_chosen` selects. It gets a server's index, or `None`
    /// for the user's own database.
    pub(super) fn disconnect(&mut self, is_chosen: impl Fn(Option<usize>) -> bool) {
        for via in self.connections() {
            if is_chosen(self.server_of(via)) {
                self.hang_up(via);
            }
        }
    }

    /// Hands a request to its server.
    pub(super) fn execute(
        &mut self,
        via: CopyConnection,
        command: CommandIndex,
        bytes: &[u8],
    ) -> io::Result<()> {
        let CopyConnection { copy, index } = via;
        let connected = &mut self.copies[copy].connections[index];
        let (port, kind) = (connected.port, self.setup.kind_at(connected.port));
        connected.unanswered.push_back(command);
        connected.sql.sent(kind, command, bytes);
        if let Some(database) = self.setup.database_at(port) {
            return self.query(via, bytes, database);
        }
        // Drop the request if its connection broke while it was in flight.
        let Some((server, link)) = self.setup.server_at(port).zip(connected.link) else { return Ok(()) };
        let mut reader = self.servers[server].reader(&mut *self.host);
        if kind != ServerKind::Redis {
            return reader.store.send(reader.host, link, bytes);
        }
        let words = frame::words(bytes);
        let error =
            self.failing.take_if(|failing| *failing == copy).map(|_| injection::READ_ONLY_ERROR.to_vec());
        if let Some(answer) = error.or_else(|| cluster_answer(&words, port)) {
            self.reply(via, Some(answer));
            return Ok(());
        }
        let login = as_default_user(&words);
        let step = connected.redis.step(words);
        self.databases.insert(connected.redis.database);
        if step.is_checked {
            reader.watch(&step.keys)?;
        }
        reader.store.send(reader.host, link, login.as_deref().unwrap_or(bytes))?;
        let at = reader.host.now();
        reader.others = reader.store.receive(reader.host)?;
        let (keys, received) = (reader.read_changes(step)?, reader.others);
        self.log.push(LogEntry { at, what: Observation::Executed { copy, command, server, keys } });
        self.schedule_replies(server, received);
        Ok(())
    }

    /// Executes a request in the user's database. This may unblock requests of other program copies.
    fn query(&mut self, via: CopyConnection, bytes: &[u8], database: &DatabaseRoute) -> io::Result<()> {
        let outside = &self.setup.seal.outside;
        let connected = self.connection(via);
        let session = match &mut connected.session {
            Some(session) => session,
            None => connected.session.insert(DatabaseSession::open(database, outside)?),
        };
        if let Some(answer) = session.send(bytes)? {
            self.reply(via, Some(answer));
        }
        for via in self.connections() {
            self.connection(via).session.iter_mut().for_each(DatabaseSession::renew_patience);
        }
        self.collect_late_answers();
        Ok(())
    }

    /// Waits for the answers that the user's database owes, unless other sessions may be blocking them.
    pub(super) fn collect_late_answers(&mut self) {
        if self.setup.databases.is_empty() {
            return;
        }
        let all = self.connections();
        for (index, via) in all.iter().enumerate() {
            let may_block = |via: &CopyConnection| {
                let session = self.copies[via.copy].connections[via.index].session.as_ref();
                session.is_some_and(DatabaseSession::may_hold_locks)
            };
            let may_be_blocked = all.iter().enumerate().any(|(other, via)| other != index && may_block(via));
            let stop = &self.setup.stop;
            let answer = self.connection(*via).session.as_mut().map(|it| it.answer(may_be_blocked, stop));
            if let Some(answer) = answer.filter(|answer| !answer.is_empty()) {
                self.reply(*via, Some(answer));
            }
        }
    }

    fn reply(&mut self, via: CopyConnection, bytes: Option<Vec<u8>>) {
        let kind = self.setup.kind_at(self.connection(via).port);
        let answered = bytes.as_ref().and_then(|it| self.connection(via).sql.answered(kind, it));
        if let Some((command, statement, changed)) = answered {
            self.record(Observation::Queried { copy: via.copy, command, statement, changed });
        }
        self.transmit(via, Message::Reply { via, bytes, delayed_at: None });
    }

    /// Schedules the delivery of what a server has sent.
    pub(super) fn schedule_replies(&mut self, server: usize, received: Received) {
        for (link, bytes) in received {
            for via in self.connections() {
                if self.connection(via).link == Some(link) && self.server_of(via) == Some(server) {
                    self.reply(via, bytes);
                    break;
                }
            }
        }
    }

    /// Delivers a reply to a program copy; `bytes` is `None` if the store has closed the connection.
    pub(super) fn answer(
        &mut self,
        via: CopyConnection,
        bytes: Option<Vec<u8>>,
        delayed_at: Option<u64>,
    ) -> io::Result<()> {
        let (copy, now) = (via.copy, self.host.now());
        let seen_at = self.delivery_time(via).max(self.copies[copy].paused_until);
        if seen_at > now {
            self.send(seen_at.since(now), Message::Reply { via, bytes, delayed_at });
            return Ok(());
        }
        let Some(bytes) = bytes else {
            self.connection(via).socket.close();
            return Ok(());
        };
        if !self.connection(via).socket.is_open() {
            return Ok(());
        }
        let Some(place) = delayed_at else {
            let places = self.host.places(self.copies[copy].program);
            places.reached += 1;
            let place = places.reached;
            let arrives = self.inject_before_answer(via, place)?;
            // Try the delivery again from the top, because a fault that was just injected may delay the
            // reply.
            return if arrives { self.answer(via, Some(bytes), Some(place)) } else { Ok(()) };
        };
        let kind = self.setup.kind_at(self.connection(via).port);
        for (command, reply) in self.connection(via).match_replies(kind, &bytes) {
            self.record(Observation::Answered { copy, place, command, reply });
        }
        self.copies[copy].connections[via.index].socket.deliver(&*self.host, &bytes);
        Ok(())
    }
}

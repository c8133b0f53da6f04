//! The server without sockets: it takes the bytes of clients and returns the bytes that it sends.

use super::database::RedisDatabase;
use super::dataset::Dataset;
use super::reply::{Bytes, CommandResult, Failure, Protocol, RespReply};
use super::request::next_command;
use super::scripts::Scripts;
use super::session::{ClientSession, ReplyMode};
use super::subscriptions::SubscriptionKind;
use super::table::{self, CommandSpec, Handler};
use super::waiting::{Blocked, BlockingCommand};
use fencepost_model::{StopFlag, Wall};
use std::collections::BTreeMap;

/// The number of a connection, as `CLIENT ID` returns it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ClientId(pub u64);

/// Bytes that the server sends, each with the connection that they go to, in order.
pub type ServerOutput = Vec<(ClientId, Vec<u8>)>;

/// A Redis server that speaks the real protocol, without sockets, clocks or threads: the same calls
/// return the same bytes. A clone has the same data and connections, but the two do not affect each
/// other. So a clone can try out what would happen next.
#[derive(Clone, Default)]
pub struct RespServer {
    pub(super) dataset: Dataset,
    pub(super) sessions: BTreeMap<ClientId, ClientSession>,
    pub(super) scripts: Scripts,
    pub(super) started: Wall,
    /// Raising this flag ends a running script with an error.
    pub stop: StopFlag,
    last_connection: u64,
    /// Connections with a blocked command, the longest wait first.
    waiting: Vec<ClientId>,
    /// Connections whose blocked command has ended. They may have sent more commands in the
    /// meantime.
    resumed: Vec<ClientId>,
    output: ServerOutput,
    missing: BTreeMap<String, u64>,
}

impl RespServer {
    pub fn new(now: Wall) -> RespServer {
        RespServer { dataset: Dataset { now, ..Dataset::default() }, started: now, ..RespServer::default() }
    }

    pub fn connect(&mut self) -> ClientId {
        self.last_connection += 1;
        let connection = ClientId(self.last_connection);
        self.sessions.insert(connection, ClientSession::new(connection));
        connection
    }

    /// Handles the end of a connection that the client has closed.
    pub fn disconnect(&mut self, connection: ClientId) {
        self.sessions.remove(&connection);
        self.waiting.retain(|other| *other != connection);
        self.dataset.disconnect(connection);
    }

    /// Whether the connection is open. The server closes it after `QUIT` or a protocol error. The caller
    /// still has to deliver earlier replies.
    pub fn is_open(&self, connection: ClientId) -> bool {
        self.sessions.contains_key(&connection)
    }

    /// Takes bytes from a client: a part of a command, or several. Returns everything that the server sends,
    /// to this client and to others, in order.
    pub fn receive(&mut self, connection: ClientId, bytes: &[u8], now: Wall) -> ServerOutput {
        self.set_time(now);
        if let Some(session) = self.sessions.get_mut(&connection) {
            session.input.extend_from_slice(bytes);
            self.read_commands(connection);
        }
        self.flush_output()
    }

    /// Like [`receive`](RespServer::receive), for one command that the caller has parsed.
    pub fn receive_command(&mut self, connection: ClientId, words: Vec<Bytes>) -> ServerOutput {
        let mut bytes = Vec::new();
        RespReply::strings(words).encode(Protocol::Resp2, &mut bytes);
        self.receive(connection, &bytes, self.dataset.now)
    }

    /// The next time at which the server acts without a request: a blocked command times out, or a
    /// key expires while a client tracks keys. `None` if there is no such time.
    pub fn next_deadline(&self) -> Option<Wall> {
        let timeouts = self.sessions.values().filter_map(|session| session.blocked.as_ref()?.deadline);
        let is_tracked = !self.dataset.tracking.trackers.is_empty();
        let databases = self.dataset.databases.iter().filter(|_| is_tracked);
        let deadlines = timeouts.chain(databases.filter_map(RedisDatabase::next_expiry));
        // A time-out or an expiry takes effect only after its last millisecond, so add one.
        deadlines.min().map(|last| Wall(last.saturating_add(1).saturating_mul(1_000_000)))
    }

    /// Does everything that is due until `now`, such as time-outs. Returns what the server sends.
    pub fn advance(&mut self, now: Wall) -> ServerOutput {
        self.set_time(now);
        self.flush_output()
    }

    /// Restarts the server process, with its data if it was saved. All connections are closed.
    pub fn restart(&mut self, keeps_data: bool, now: Wall) {
        let mut restarted = RespServer::new(now);
        if keeps_data {
            restarted.dataset.databases = std::mem::take(&mut self.dataset.databases);
        }
        restarted.last_connection = self.last_connection;
        restarted.missing = std::mem::take(&mut self.missing);
        *self = restarted;
    }

    /// Commands and options that clients have sent and the model does not know, with their counts.
    /// If there are any, the program may behave differently with a real server.
    pub fn missing_features(&self) -> &BTreeMap<String, u64> {
        &self.missing
    }

    /// Records that a client used a Redis feature that the model lacks.
    pub(super) fn record_missing(&mut self, what: impl Into<String>) {
        *self.missing.entry(what.into()).or_default() += 1;
    }

    pub(super) fn session(&mut self, connection: ClientId) -> &mut ClientSession {
        self.sessions.get_mut(&connection).expect("the connection is open")
    }

    /// Whether the client uses RESP2 and has a subscription. Such a client may send only a few commands, such
    /// as `UNSUBSCRIBE` and `PING`.
    pub(super) fn is_limited_to_pubsub(&self, connection: ClientId) -> bool {
        let session = self.sessions.get(&connection);
        session.is_some_and(|session| session.caller.protocol == Protocol::Resp2)
            && self.dataset.subscriptions.has_any(connection)
    }

    pub(super) fn connections(&self) -> impl Iterator<Item = ClientId> {
        self.sessions.keys().copied()
    }

    /// The reply of the blocked command after its time-out. `None` if the connection is not
    /// blocked.
    pub(super) fn reply_on_timeout(&self, connection: ClientId) -> Option<RespReply> {
        let blocked = self.sessions.get(&connection)?.blocked.as_ref()?;
        Some(blocked.wait.on_timeout.clone())
    }

    /// The line of `CLIENT LIST` about a connection.
    pub(super) fn describe(&self, connection: ClientId) -> String {
        let count = |topic| self.dataset.subscriptions.of(connection, topic).len();
        let session = &self.sessions[&connection];
        format!(
            "id={} addr=127.0.0.1:{} laddr=127.0.0.1:6379 name={} db={} sub={} psub={} ssub={} multi={} user=default \
             resp={}\n",
            connection.0,
            connection.0,
            String::from_utf8_lossy(&session.name),
            session.caller.database,
            count(SubscriptionKind::Channel),
            count(SubscriptionKind::Pattern),
            count(SubscriptionKind::ShardChannel),
            session.transaction.as_ref().map_or(-1, |transaction| transaction.commands.len() as i64),
            session.caller.protocol as i64,
        )
    }

    /// Runs the commands that have arrived, until one blocks.
    fn read_commands(&mut self, connection: ClientId) {
        while let Some(session) = self.sessions.get_mut(&connection) {
            if session.blocked.is_some() {
                return;
            }
            match next_command(&mut session.input) {
                Ok(None) => return,
                Ok(Some(words)) if words.is_empty() => {}
                Ok(Some(words)) => self.answer(connection, words),
                Err(failure) => {
                    self.send(connection, &RespReply::Error(failure));
                    self.disconnect(connection);
                }
            }
            if self.sessions.get(&connection).is_some_and(|session| session.is_closing) {
                self.disconnect(connection);
            }
        }
    }

    fn answer(&mut self, connection: ClientId, words: Vec<Bytes>) {
        let session = self.session(connection);
        session.replies = match session.replies {
            ReplyMode::SkipNext => ReplyMode::Skip,
            ReplyMode::Skip => ReplyMode::On,
            other => other,
        };
        let outcome = match self.admit(connection, &words) {
            Ok((command, arguments)) => {
                let outcome = self.queue_or_run(connection, command, arguments).transpose();
                if !command.name.starts_with("client|") && self.session(connection).transaction.is_none() {
                    self.dataset.tracking.end_caching_override(connection);
                }
                outcome
            }
            Err(failure) => {
                let is_exec = words[0].eq_ignore_ascii_case(b"EXEC");
                Some(Err(self.refuse(connection, failure, is_exec)))
            }
        };
        if let Some(outcome) = outcome {
            self.send(connection, &outcome.unwrap_or_else(RespReply::Error));
        }
        self.apply_effects(Some(connection));
    }

    /// Handles a command that was rejected before it ran, by failing the client's open transaction.
    fn refuse(&mut self, connection: ClientId, failure: Failure, is_exec: bool) -> Failure {
        let session = self.session(connection);
        if !is_exec {
            if let Some(transaction) = &mut session.transaction {
                transaction.has_errors = true;
            }
            return failure;
        }
        session.transaction = None;
        session.unwatch();
        let why = failure.0.strip_prefix("ERR ").unwrap_or(&failure.0);
        Failure::new(format!("EXECABORT Transaction discarded because of: {why}"))
    }

    /// Finds the command and checks that it may be sent now.
    fn admit<'w>(
        &mut self,
        connection: ClientId,
        words: &'w [Bytes],
    ) -> Result<(&'static CommandSpec, &'w [Bytes]), Failure> {
        let (command, arguments) = table::find(words).inspect_err(|not_found| {
            if not_found.is_missing {
                self.record_missing(not_found.name.clone());
            }
        })?;
        if self.is_limited_to_pubsub(connection) && !command.is_for_subscribers() {
            return Err(Failure::new(format!(
                "ERR Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in \
                 this context",
                command.name
            )));
        }
        Ok((command, arguments))
    }

    /// Runs or queues a command. Returns the reply, or `None` if the command waits.
    fn queue_or_run(
        &mut self,
        connection: ClientId,
        command: &'static CommandSpec,
        arguments: &[Bytes],
    ) -> Result<Option<RespReply>, Failure> {
        if let Some(transaction) = &mut self.session(connection).transaction
            && !command.runs_in_transaction()
        {
            transaction.commands.push((command, arguments.to_vec()));
            return Ok(Some(RespReply::Status("QUEUED".into())));
        }
        let Handler::Blocking(run) = command.run else {
            return self.run(connection, command, arguments).map(Some);
        };
        let number = self.session(connection).caller.database;
        let wait = run(arguments)?;
        let reply = wait.serve_first(self.dataset.database(number))?;
        if reply.is_none() {
            self.block(connection, number, wait);
        }
        Ok(reply)
    }

    /// Runs a parsed command and returns its reply, not yet encoded.
    pub(super) fn run_words(&mut self, connection: ClientId, words: &[Bytes]) -> RespReply {
        self.admit(connection, words)
            .and_then(|(command, arguments)| self.run(connection, command, arguments))
            .unwrap_or_else(RespReply::Error)
    }

    /// Runs a command at once. Blocking commands do not wait here, as in a transaction.
    pub(super) fn run(
        &mut self,
        connection: ClientId,
        command: &CommandSpec,
        arguments: &[Bytes],
    ) -> CommandResult {
        if let Handler::Server(run) = command.run {
            return run(self, connection, arguments);
        }
        let session = self.sessions.get_mut(&connection).expect("the connection is open");
        self.dataset.run(&mut session.caller, command, arguments)
    }

    fn block(&mut self, connection: ClientId, database: usize, wait: BlockingCommand) {
        let now = self.dataset.now.as_millis();
        let deadline = wait.timeout.map(|timeout| now.saturating_add(timeout));
        self.session(connection).blocked = Some(Blocked { wait, database, deadline });
        self.waiting.push(connection);
    }

    /// Ends a blocked command with this reply.
    pub(super) fn unblock(&mut self, connection: ClientId, reply: &RespReply) {
        self.session(connection).blocked = None;
        self.waiting.retain(|other| *other != connection);
        self.resumed.push(connection);
        self.send(connection, reply);
    }

    fn set_time(&mut self, now: Wall) {
        self.dataset.now = now;
        if !self.dataset.tracking.trackers.is_empty() {
            for number in 0..self.dataset.databases.len() {
                self.dataset.database(number).remove_expired();
            }
            self.apply_effects(None);
        }
        self.time_out_blocked(now);
    }

    fn time_out_blocked(&mut self, now: Wall) {
        let deadline = |(connection, session): (&ClientId, &ClientSession)| {
            Some((session.blocked.as_ref()?.deadline?, *connection))
        };
        let deadlines = self.sessions.iter().filter_map(deadline);
        let mut over: Vec<_> = deadlines.filter(|(deadline, _)| *deadline < now.as_millis()).collect();
        over.sort();
        for (_, connection) in over {
            self.unblock(
                connection,
                &self.reply_on_timeout(connection).expect("a waiting connection has a blocked command"),
            );
        }
    }

    /// Resumes unblocked connections and sends pending invalidations. Returns all output of the server.
    fn flush_output(&mut self) -> ServerOutput {
        // Run the commands that have arrived on connections whose blocked command has ended.
        while !self.resumed.is_empty() {
            for connection in std::mem::take(&mut self.resumed) {
                self.read_commands(connection);
            }
        }
        for (connection, keys) in self.dataset.tracking.take_broadcasts() {
            self.invalidate(connection, keys);
        }
        std::mem::take(&mut self.output)
    }

    /// Handles the effects that a command of `author` has on other clients. Transactions whose keys
    /// have changed fail, blocked commands are served, and clients that track keys are told.
    pub(super) fn apply_effects(&mut self, author: Option<ClientId>) {
        if !self.dataset.tracking.trackers.is_empty() {
            self.dataset.record_changes(author);
        }
        for number in 0..self.dataset.databases.len() {
            loop {
                let changed = self.dataset.databases[number].take_changed();
                if changed.is_empty() {
                    break;
                }
                for session in self.sessions.values_mut().filter(|session| !session.watched.is_empty()) {
                    let is_match = |(at, key): &(usize, Bytes)| *at == number && changed.contains(key);
                    session.watch_failed |= session.watched.iter().any(is_match);
                }
                if !self.waiting.is_empty() {
                    changed.iter().for_each(|key| self.serve(number, key));
                }
            }
        }
        for (connection, keys) in self.dataset.tracking.take_messages() {
            self.invalidate(connection, keys);
        }
    }

    /// Tells a client that keys have changed; `None` stands for all keys. In version 2 of the
    /// protocol, the message goes to another connection, which must have a subscription.
    fn invalidate(&mut self, connection: ClientId, keys: Option<Vec<Bytes>>) {
        let keys = keys.map_or(RespReply::Null, RespReply::strings);
        let redirect = self.dataset.tracking.trackers[&connection].redirect;
        let receiver = redirect.unwrap_or(connection);
        let Some(session) = self.sessions.get(&receiver) else { return };
        if session.caller.protocol == Protocol::Resp3 {
            self.write(receiver, &RespReply::Push(vec![RespReply::bulk("invalidate"), keys]));
        } else if redirect.is_some() && self.dataset.subscriptions.has_any(receiver) {
            let channel = RespReply::bulk("__redis__:invalidate");
            self.write(receiver, &RespReply::Push(vec![RespReply::bulk("message"), channel, keys]));
        }
    }

    /// Serves the commands that wait for this key, the longest wait first.
    fn serve(&mut self, number: usize, key: &Bytes) {
        for connection in self.waiting.clone() {
            let blocked =
                self.session(connection).blocked.clone().expect("a waiting connection has a blocked command");
            if blocked.database != number || !blocked.wait.keys.contains(key) {
                continue;
            }
            let database = self.dataset.database(number);
            if database.entry(key).is_some_and(|entry| (blocked.wait.accepts)(&entry.value)) {
                match (blocked.wait.serve)(database, key) {
                    Ok(None) => {}
                    Ok(Some(reply)) => self.unblock(connection, &reply),
                    Err(failure) => self.unblock(connection, &RespReply::Error(failure)),
                }
                self.dataset.record_changes(Some(connection));
            }
        }
    }

    /// Sends the reply to a command, after any messages that the command has published to subscribers.
    pub(super) fn send(&mut self, connection: ClientId, reply: &RespReply) {
        for (receiver, message) in std::mem::take(&mut self.dataset.published) {
            self.write(receiver, &message);
        }
        if self.session(connection).replies == ReplyMode::On {
            self.write(connection, reply);
        }
    }

    fn write(&mut self, connection: ClientId, reply: &RespReply) {
        let Some(session) = self.sessions.get(&connection) else { return };
        let mut bytes = Vec::new();
        reply.encode(session.caller.protocol, &mut bytes);
        match self.output.last_mut() {
            Some((last, earlier)) if *last == connection => earlier.append(&mut bytes),
            _ if bytes.is_empty() => {}
            _ => self.output.push((connection, bytes)),
        }
    }
}

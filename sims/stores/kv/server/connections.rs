//! Serves clients that speak the protocol of Redis over their own connections.
//!
//! [`RespServer`] keeps the state of the connections, and runs each command on this server's keys. So persistence,
//! faults and projections work as for any other client.

use super::{Input, KvServer, UNBLOCK_TIMER};
use crate::stores::kv::Command;
use fencepost_model::{OpTag, Span};
use fencepost_resp::{ClientId, RespServer, ServerOutput, next_command};
use fencepost_sim::{ConnectionId, ReplyTo, Server, ServerContext};
use std::collections::BTreeMap;
use std::mem::take;
use std::sync::Arc;

const OTHER_DATABASE: &str =
    "the client stored a key in another database than 0, which fencepost does not watch";

/// Something that the server sends on a connection.
#[doc(hidden)]
pub enum RespOutput {
    Bytes(Vec<u8>),
    /// The server closes the connection, as after `QUIT`.
    Close,
}

/// The open connections. They are lost when the process dies.
#[derive(Default)]
pub(super) struct Connections {
    server: RespServer,
    open: BTreeMap<ConnectionId, Connection>,
    /// The request that gave each key its value.
    creators: BTreeMap<Arc<str>, ReplyTo>,
    /// The requests and the output of this turn of the event loop. Both may wait for a sync.
    answered: Vec<ReplyTo>,
    unsent: ServerOutput,
    sent: Vec<(ConnectionId, RespOutput)>,
}

struct Connection {
    client: ClientId,
    /// The beginning of a command whose rest has not arrived.
    unread: Vec<u8>,
}

#[doc(hidden)]
impl KvServer {
    /// Accepts a connection. Returns `false` if the server does not listen yet, as in a delayed restart.
    pub fn accept(&mut self, connection: ConnectionId) -> bool {
        if self.is_silent {
            return false;
        }
        let connections = self.connections.get_or_insert_default();
        let client = connections.server.connect();
        connections.open.insert(connection, Connection { client, unread: Vec::new() });
        true
    }

    /// Takes bytes from a connection. `request` makes the request for each command that they complete.
    pub fn receive(
        &mut self,
        world: &mut ServerContext<'_>,
        connection: ConnectionId,
        bytes: &[u8],
        request: impl Fn(&ServerContext<'_>, &[Vec<u8>]) -> ReplyTo,
    ) {
        let Some(open) = self.connections.as_mut().and_then(|it| it.open.get_mut(&connection)) else {
            return;
        };
        open.unread.extend_from_slice(bytes);
        let mut commands = Vec::new();
        while let Some(parsed) = next_command(&mut open.unread).transpose() {
            match parsed {
                Ok(words) => commands.push(words),
                Err(_) => {
                    return world.report_not_simulated(
                        "the client does not speak the protocol of Redis, or uses TLS",
                    );
                }
            }
        }
        for words in commands.into_iter().filter(|words| !words.is_empty()) {
            // A fault at a sync can kill the server between two commands.
            if world.is_alive() {
                let from = request(world, &words);
                world.on_behalf_of(&from);
                self.take(world, Input::Command(from, Box::new(Command::Redis(words.into())), None));
            }
        }
    }

    /// Handles the end of a connection that the client has closed.
    pub fn hang_up(&mut self, world: &mut ServerContext<'_>, connection: ConnectionId) {
        self.disconnected(world, world.me(), connection);
        self.take(world, Input::HangUp(connection));
    }

    /// Everything that the server has sent since the last call, in order.
    pub fn take_output(&mut self) -> Vec<(ConnectionId, RespOutput)> {
        self.connections.as_mut().map(|it| take(&mut it.sent)).unwrap_or_default()
    }
}

impl KvServer {
    fn connections(&mut self) -> &mut Connections {
        self.connections.as_mut().expect("a connection has been accepted")
    }

    pub(super) fn forget_connection(&mut self, connection: ConnectionId) {
        if let Some(connections) = &mut self.connections
            && let Some(closed) = connections.open.remove(&connection)
        {
            connections.server.disconnect(closed.client);
        }
    }

    /// Executes a command of a connection. Its reply leaves at the end of this turn of the event loop.
    pub(super) fn execute_for_connection(
        &mut self,
        world: &mut ServerContext<'_>,
        from: ReplyTo,
        words: &[Vec<u8>],
    ) {
        let open = from.connection().and_then(|id| self.connections().open.get(&id).map(|it| it.client));
        let Some(client) = open else { return };
        let before = world.write_block().map(|block| (block, self.keys.clone()));
        let (mut output, changed) = self.run_connections(world, Some((client, words)));
        match before.and_then(|(block, before)| self.undo_if_blocked(block, before)) {
            Some(error) => output = vec![(client, format!("-{error}\r\n").into_bytes())],
            None => {
                self.attribute(world, &from, &changed);
                self.connections().answered.push(from);
            }
        }
        self.connections().unsent.extend(output);
        self.report_changes(world);
        self.arm_cycle(world);
    }

    /// Ends the blocked commands whose time-out has passed.
    pub(super) fn unblock(&mut self, world: &mut ServerContext<'_>) {
        let (output, _) = self.run_connections(world, None);
        self.connections().unsent.extend(output);
    }

    /// Does what is due, and then runs the command. Returns the output, and the keys that have got a new value or expiry.
    fn run_connections(
        &mut self,
        world: &mut ServerContext<'_>,
        command: Option<(ClientId, &[Vec<u8>])>,
    ) -> (ServerOutput, Vec<KeyChange>) {
        let (now, before) = (world.wall(), self.keys.entries());
        let server = &mut self.connections().server;
        let earlier_deadline = server.next_deadline();
        let mut output = server.load_keys(&before, now);
        if let Some((client, words)) = command {
            output.extend(server.receive_command(client, words.to_vec()));
        }
        report_gaps(world, server);
        let is_new = |deadline: &_| command.is_none() || earlier_deadline != Some(*deadline);
        if let Some(deadline) = server.next_deadline().filter(is_new) {
            let wait = Span(deadline.0.saturating_sub(now.0).max(1) as u64);
            let at = world.mono() + wait;
            world.timer(at, UNBLOCK_TIMER);
        }
        let after = server.stored_keys();
        let keys = before.keys().chain(after.keys().filter(|key| !before.contains_key(*key)));
        let changed = Vec::from_iter(keys.filter(|key| before.get(*key) != after.get(*key)).cloned());
        let changes = changed.iter().map(|key| {
            let living =
                before.get(key).filter(|it| !fencepost_resp::is_expired(it.expires_at, now.as_millis()));
            let is_new = after.get(key).is_some_and(|new| living.is_none_or(|old| old.value != new.value));
            KeyChange { key: String::from_utf8_lossy(key).into(), has_new_value: is_new }
        });
        let changes = changes.collect();
        self.keys.take_over(&changed, after, now.as_millis());
        if let Some((_, words)) = command.filter(|_| changed.is_empty()) {
            self.keys.note_untouched(words);
        }
        (output, changes)
    }

    /// Corrects the call that a command is taken to belong to. A client may undo or renew a key in the background, while
    /// it is busy with its next acquire. So a command that changes the client's own key belongs to the acquire that set it.
    fn attribute(&mut self, world: &mut ServerContext<'_>, from: &ReplyTo, changes: &[KeyChange]) {
        let creators = &mut self.connections().creators;
        if changes.iter().any(|change| change.has_new_value) {
            let created = changes.iter().filter(|change| change.has_new_value);
            return creators.extend(created.map(|change| (change.key.clone(), from.clone())));
        }
        let is_other_turn = |creator: OpTag, call: OpTag| {
            creator.owner == call.owner && creator.of_attempt() != call.of_attempt()
        };
        for creator in changes.iter().filter_map(|change| creators.get(&change.key)) {
            if creator.call().zip(from.call()).is_some_and(|(creator, call)| is_other_turn(creator, call)) {
                world.on_behalf_of(creator);
            }
        }
    }
}

struct KeyChange {
    key: Arc<str>,
    /// Whether the key was set or overwritten. Otherwise it was deleted, or has got another expiry.
    has_new_value: bool,
}

impl Connections {
    /// Sends the output of this turn of the event loop.
    pub(super) fn flush(&mut self, world: &mut ServerContext<'_>) {
        for request in self.answered.drain(..) {
            world.report_reply(&request);
        }
        for (client, bytes) in self.unsent.drain(..) {
            let connection = self.open.iter().find(|(_, open)| open.client == client);
            self.sent.extend(connection.map(|(id, _)| (*id, RespOutput::Bytes(bytes))));
        }
        let closed = self.open.extract_if(.., |_, open| !self.server.is_open(open.client));
        self.sent.extend(closed.map(|(id, _)| (id, RespOutput::Close)));
    }
}

/// Makes the run unclear if a client has used something that a real Redis would treat differently.
fn report_gaps(world: &mut ServerContext<'_>, server: &RespServer) {
    if let Some(feature) = server.missing_features().keys().next() {
        world.report_not_simulated(&format!("the client uses `{feature}`, which the simulated Redis lacks"));
    } else if server.has_keys_in_other_databases() {
        world.report_not_simulated(OTHER_DATABASE);
    }
}

//! The connections of clients, and the sessions that serve them, with or without a pooler.

use super::{PoolMode, SqlEngine, SqlSessionId, SqlSettings};
use fencepost_model::Mono;
use fencepost_sim::{ConnectionId, ServerContext};

struct Client {
    connection: ConnectionId,
    /// The database session that serves this client; `None` between transactions with transaction pooling.
    session: Option<SqlSessionId>,
    heard: Mono,
    unanswered_keepalives: u64,
}

/// Assigns database sessions to client connections. Session pooling behaves like a direct connection, because
/// both free a client's locks when it disconnects.
#[derive(Default)]
pub(super) struct Pooler {
    /// The connected clients, indexed by the number that `accept` gave them; `None` once a client has
    /// disconnected.
    clients: Vec<Option<Client>>,
    /// Unassigned sessions. As in PgBouncer, the most recently used one is reused first.
    idle: Vec<SqlSessionId>,
}

impl Pooler {
    /// Adds a connection, and returns the client's number.
    pub fn accept(&mut self, connection: ConnectionId, heard: Mono) -> usize {
        self.clients.push(Some(Client { connection, session: None, heard, unanswered_keepalives: 0 }));
        self.clients.len() - 1
    }

    pub fn client_on(&self, connection: ConnectionId) -> Option<usize> {
        self.clients.iter().rposition(|client| client.as_ref().is_some_and(|it| it.connection == connection))
    }

    /// Returns the database session for a client's next statement, and assigns one if necessary. `None` if
    /// the client was disconnected, or is not using the connection on which it was accepted.
    pub fn session(
        &mut self,
        number: usize,
        connection: ConnectionId,
        now: Mono,
        engine: &mut SqlEngine,
    ) -> Option<SqlSessionId> {
        let client = self.clients[number].as_mut().filter(|client| client.connection == connection)?;
        (client.heard, client.unanswered_keepalives) = (now, 0);
        Some(*client.session.get_or_insert_with(|| self.idle.pop().unwrap_or_else(|| engine.connect())))
    }

    /// With transaction pooling, returns the client's session to the pool. The session keeps any locks that
    /// it still holds.
    pub fn transaction_ended(&mut self, number: usize, mode: PoolMode) {
        if let (PoolMode::Transaction, Some(client)) = (mode, &mut self.clients[number]) {
            self.idle.extend(client.session.take());
        }
    }

    /// Removes an ended database session from the pool. Also disconnects client `number` if it was still
    /// using that session.
    pub fn session_ended(&mut self, session: SqlSessionId, number: usize) {
        self.idle.retain(|idle| *idle != session);
        self.clients[number].take_if(|client| client.session == Some(session));
    }

    pub fn close(&mut self, number: usize, engine: &mut SqlEngine) {
        if let Some(Client { session: Some(session), .. }) = self.clients[number].take() {
            engine.disconnect(session);
        }
    }

    /// Sends a TCP keepalive if one is due. Returns when to call again; `None` if the client is gone.
    pub fn keep_alive(
        &mut self,
        number: usize,
        world: &mut ServerContext<'_>,
        settings: &SqlSettings,
    ) -> Option<Mono> {
        let (client, now) = (self.clients[number].as_mut()?, world.mono());
        if client.unanswered_keepalives == settings.keepalive_count {
            world.time_out_connection(client.connection);
            return None;
        }
        if now >= client.heard + settings.keepalive_idle {
            if !world.keepalive_is_answered(client.connection) {
                client.unanswered_keepalives += 1;
                return Some(now + settings.keepalive_interval);
            }
            (client.heard, client.unanswered_keepalives) = (now, 0);
        }
        Some(client.heard + settings.keepalive_idle)
    }
}

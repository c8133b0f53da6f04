//! Connections of client processes: how they are opened, used and closed.

use super::link::LinkEnds;
use super::send_timer::SendTimer;
use super::{Datagram, DatagramRole, Network};
use crate::connection_id::ConnectionId;
use crate::exchange::Exchange;
use crate::packet::Message;
use fencepost_model::{Instant, ProcessId};
use std::rc::Rc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ConnectionState {
    Opening,
    Open,
    /// The client has closed the connection. Messages may still be in flight.
    Closed,
}

pub(crate) struct Connection {
    pub id: ConnectionId,
    pub client: ProcessId,
    pub server: ProcessId,
    /// The incarnation of the server that accepted the connection; `u16::MAX` until one has.
    pub server_incarnation: u16,
    pub state: ConnectionState,
    /// The request that waits until the connection is open.
    pub waiting: Option<Message>,
    /// The request that is under way.
    pub current: Option<Rc<Exchange>>,
    /// The arrival time of the last message sent in each direction. Later messages must not overtake it.
    pub last_arrival: [Instant; 2],
    /// The number of messages sent in each direction.
    pub sent: [u32; 2],
    /// The number of messages delivered in each direction, used to hold back those that arrive out of order.
    pub arrived: [u32; 2],
    /// Whether a power cut has lost a message in each direction.
    pub has_gap: [bool; 2],
    /// The latest retransmission timer of each direction; `None` if no partition has started one.
    pub timers: [Option<SendTimer>; 2],
    /// The number of messages in each direction up to the one that closed the sender's socket; 0 while it is open.
    pub sent_until_close: [u32; 2],
    /// The number of connections that the client had opened before, since its last start.
    pub number_in_client: u32,
    /// The number of latencies drawn so far for messages that are not part of an owner's operation.
    pub draws: u32,
    /// The number of this connection's messages that are in flight or queued.
    pub in_flight: u32,
    /// Whether this is a dedicated connection, which never returns to the pool.
    pub is_dedicated: bool,
    /// The state of both ends if this connection is a link between two servers; `None` for a client's
    /// connection. A link carries no requests, and does not use `state`.
    pub link: Option<LinkEnds>,
}

impl Connection {
    fn opening(id: ConnectionId, client: ProcessId, server: ProcessId) -> Connection {
        Connection {
            id,
            client,
            server,
            server_incarnation: u16::MAX,
            state: ConnectionState::Opening,
            waiting: None,
            current: None,
            last_arrival: [Instant::START; 2],
            sent: [0; 2],
            arrived: [0; 2],
            has_gap: [false; 2],
            timers: [None; 2],
            sent_until_close: [0; 2],
            number_in_client: 0,
            draws: 0,
            in_flight: 0,
            is_dedicated: false,
            link: None,
        }
    }

    /// Whether the client is still waiting on this connection for the answer to this request.
    #[inline]
    pub fn carries(&self, exchange: &Rc<Exchange>) -> bool {
        self.current.as_ref().is_some_and(|current| Rc::ptr_eq(current, exchange))
    }

    /// Whether the client has closed the connection and none of its messages is in flight.
    #[inline]
    pub fn is_finished(&self) -> bool {
        self.state == ConnectionState::Closed && self.in_flight == 0 && self.link.is_none()
    }
}

/// The connections that a client process has opened.
#[derive(Default)]
pub(super) struct Pool {
    /// Idle connections, newest last, each with its server.
    pub idle: Vec<(ProcessId, ConnectionId)>,
    /// The number of connections opened since the last start.
    opened: u32,
}

impl Pool {
    pub fn clear(&mut self) {
        let Pool { idle, opened } = self;
        idle.clear();
        *opened = 0;
    }
}

/// Describes a broken connection at the moment when its client notices the break.
pub(crate) struct Broken {
    pub client: ProcessId,
    pub server: ProcessId,
    /// The pending request, and whether it had been sent.
    pub request: Option<(Rc<Exchange>, bool)>,
}

/// A connection that its client has given up.
pub(crate) struct Abandoned {
    /// Whether the request had been sent.
    pub was_sent: bool,
    /// Whether the connection was open, so that the server must be told that it has been closed.
    pub was_open: bool,
}

impl Network {
    /// Returns the connection; `None` if it has ended.
    #[inline]
    pub fn connection(&self, id: ConnectionId) -> Option<&Connection> {
        self.connections.get(id.slot()).filter(|connection| connection.id == id)
    }

    /// The slots of all connections, in the order in which they were opened.
    pub fn connections_in_order(&self) -> Vec<usize> {
        let mut slots: Vec<usize> = self.connections.iter().map(|(slot, _)| slot).collect();
        slots.sort_unstable_by_key(|slot| self.connections[*slot].id);
        slots
    }

    /// Frees a connection's slot if it is closed and has no messages in flight.
    #[inline]
    pub fn forget_if_finished(&mut self, slot: usize) {
        if self.connections.get(slot).is_some_and(Connection::is_finished) {
            self.forget(slot);
        }
    }

    #[cold]
    fn forget(&mut self, slot: usize) {
        self.connections.remove(slot);
    }

    pub(super) fn insert(&mut self, client: ProcessId, server: ProcessId) -> &mut Connection {
        let entry = self.connections.vacant_entry();
        let id = ConnectionId { number: self.opened, slot: entry.key() as u32 };
        self.opened += 1;
        entry.insert(Connection::opening(id, client, server))
    }

    pub fn has_idle(&self, client: ProcessId, server: ProcessId) -> bool {
        self.pools[client.index()].idle.iter().any(|(to, _)| *to == server)
    }

    /// Takes the newest idle connection to this server out of the client's pool.
    #[inline]
    pub fn take_idle(&mut self, client: ProcessId, server: ProcessId) -> Option<ConnectionId> {
        let idle = &mut self.pools[client.index()].idle;
        if let Some((_, newest)) = idle.pop_if(|(to, _)| *to == server) {
            return Some(newest);
        }
        let index = idle.iter().rposition(|(to, _)| *to == server)?;
        Some(idle.remove(index).1)
    }

    /// Adds a connection whose handshake has not started yet.
    pub fn add_connection(
        &mut self,
        client: ProcessId,
        server: ProcessId,
        is_dedicated: bool,
    ) -> ConnectionId {
        let number_in_client = self.pools[client.index()].opened;
        self.pools[client.index()].opened += 1;
        let connection = self.insert(client, server);
        (connection.number_in_client, connection.is_dedicated) = (number_in_client, is_dedicated);
        connection.id
    }

    /// Whether a dedicated connection can carry another request, now or as soon as it is open.
    pub fn is_usable(&self, id: ConnectionId) -> bool {
        self.connection(id).is_some_and(|it| it.state != ConnectionState::Closed)
    }

    /// Whether a message to or from a client is under way or waiting.
    pub fn has_requests(&self) -> bool {
        let is_of_client = |datagram: &Datagram| !matches!(datagram.role, DatagramRole::BetweenServers);
        self.connections.iter().any(|(_, it)| it.link.is_none() && it.in_flight > 0)
            || self.datagrams.iter().any(|(_, datagram)| is_of_client(datagram))
    }

    /// Forgets the pool of a client that died.
    pub fn clear_pool(&mut self, client: ProcessId) {
        self.pools[client.index()].clear();
    }

    /// Closes the client's end of a broken connection. `None` if it was closed before.
    pub fn close_broken(&mut self, slot: usize) -> Option<Broken> {
        let Connection { id, client, server, state, .. } = self.connections[slot];
        if state == ConnectionState::Closed {
            return None;
        }
        let current = self.connections[slot].current.take();
        let was_sent = self.close_client_end(slot);
        self.pools[client.index()].idle.retain(|(_, idle)| *idle != id);
        self.forget_if_finished(slot);
        Some(Broken { client, server, request: current.map(|exchange| (exchange, was_sent)) })
    }

    /// Closes the client's end, because the client gives up its request. Messages that are under
    /// way still arrive.
    pub fn abandon(&mut self, slot: usize) -> Abandoned {
        let was_open = self.connections[slot].state == ConnectionState::Open;
        Abandoned { was_sent: self.close_client_end(slot), was_open }
    }

    /// Closes the client's end of a connection. If a request was still waiting for the handshake, drops it
    /// unsent and returns `false`.
    fn close_client_end(&mut self, slot: usize) -> bool {
        let connection = &mut self.connections[slot];
        connection.state = ConnectionState::Closed;
        connection.current = None;
        connection.waiting.take().map(|request| self.retire(&request)).is_none()
    }

    /// Removes the outgoing connections of a process whose machine lost power, without notifying its peers.
    /// Clients connected to that machine notice nothing.
    pub fn forget_connections_of(&mut self, process: ProcessId) {
        for slot in self.connections_in_order() {
            if self.connections[slot].client == process {
                self.close_client_end(slot);
                self.forget_if_finished(slot);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::packet::PacketKind;

    #[test]
    fn a_slot_is_reused_only_after_the_last_message_of_its_connection() {
        let mut network = Network::default();
        let first = network.insert(ProcessId(0), ProcessId(1)).id;
        let close = network.control(first.slot(), true, PacketKind::Close);
        network.abandon(first.slot());
        network.forget_if_finished(first.slot());
        assert!(network.connection(first).is_some(), "a message is in flight");

        network.retire(&close);
        network.forget_if_finished(first.slot());
        network.forget_if_finished(first.slot());
        let second = network.insert(ProcessId(0), ProcessId(1)).id;
        assert_eq!((second.slot(), second.number), (first.slot(), 1));
        assert!(network.connection(first).is_none(), "the old id does not refer to the new connection");
    }
}

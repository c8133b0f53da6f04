//! Connections of client processes: how they are opened, used and closed.

use super::link::LinkEnds;
use super::{ConnectionId, Datagram, DatagramRole, Network};
use crate::client::WaitRef;
use fencepost_model::{Instant, ProcessId};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum State {
    Opening,
    Open,
    /// The client has closed it. Messages may still be under way.
    Closed,
}

pub(crate) struct Connection {
    /// See [`ConnectionId`].
    pub number: u32,
    pub client: ProcessId,
    pub server: ProcessId,
    pub server_life: u16,
    pub state: State,
    /// The request that waits until the connection is open.
    pub waiting: Option<u32>,
    /// The request that is under way.
    pub current: Option<WaitRef>,
    /// When the last message of each direction arrives. Later messages cannot arrive earlier.
    pub last: [Instant; 2],
    /// The number of messages sent in each direction.
    pub sent: [u32; 2],
    /// The number of messages that arrived in each direction. A message that comes before its turn
    /// has to wait.
    pub arrived: [u32; 2],
    /// The number of connections that the client had opened before, since its last start.
    pub of_client: u32,
    /// The number of latencies drawn so far for messages that are not part of an owner's operation.
    pub draws: u32,
    /// The number of its messages that are under way or waiting.
    pub under_way: u32,
    /// Whether this is a dedicated connection, which never returns to the pool.
    pub is_dedicated: bool,
    /// The states of its ends, if it is a link between servers. A link has no requests, and does
    /// not use `state`.
    pub link: Option<LinkEnds>,
}

impl Connection {
    pub fn link(opener: ProcessId, acceptor: ProcessId, ends: LinkEnds) -> Connection {
        Connection { link: Some(ends), state: State::Closed, ..Connection::opening(opener, acceptor, 0) }
    }

    pub fn opening(client: ProcessId, server: ProcessId, of_client: u32) -> Connection {
        Connection {
            number: 0,
            client,
            server,
            server_life: u16::MAX,
            state: State::Opening,
            waiting: None,
            current: None,
            last: [Instant::START; 2],
            sent: [0; 2],
            arrived: [0; 2],
            of_client,
            draws: 0,
            under_way: 0,
            is_dedicated: false,
            link: None,
        }
    }

    /// The source and the target of messages in this direction.
    #[inline]
    pub fn ends(&self, to_server: bool) -> (ProcessId, ProcessId) {
        if to_server { (self.client, self.server) } else { (self.server, self.client) }
    }

    /// Whether nothing can happen on it any more, because the client has closed it and no message
    /// is under way.
    #[inline]
    pub fn is_over(&self) -> bool {
        self.state == State::Closed && self.under_way == 0 && self.link.is_none()
    }
}

/// The connections that a client process has opened.
#[derive(Default)]
pub(super) struct Pool {
    /// Idle connections, newest last, each with its server and its slot.
    idle: Vec<(ProcessId, u32)>,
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

/// A connection that its client has just learned is broken.
pub(crate) struct Broken {
    pub client: ProcessId,
    pub server: ProcessId,
    /// The wait for the answer, and whether the request had been sent.
    pub request: Option<(WaitRef, bool)>,
}

/// A connection that its client has given up.
pub(crate) struct Abandoned {
    /// Whether the request had been sent.
    pub was_sent: bool,
    /// Whether the server has to be told.
    pub was_open: bool,
}

impl Network {
    /// Takes the newest idle connection to this server out of the client's pool.
    #[inline]
    pub fn take_idle(&mut self, client: ProcessId, server: ProcessId) -> Option<u32> {
        let idle = &mut self.pools[client.index()].idle;
        if let Some((_, newest)) = idle.pop_if(|(to, _)| *to == server) {
            return Some(newest);
        }
        let index = idle.iter().rposition(|(to, _)| *to == server)?;
        Some(idle.remove(index).1)
    }

    /// Adds a connection whose handshake has not started yet.
    pub fn add_connection(&mut self, client: ProcessId, server: ProcessId, is_dedicated: bool) -> u32 {
        let pool = &mut self.pools[client.index()];
        pool.opened += 1;
        let connection = Connection::opening(client, server, pool.opened - 1);
        self.connections.add(Connection { is_dedicated, ..connection })
    }

    /// Whether a dedicated connection can carry another request, now or as soon as it is open.
    pub fn is_usable(&self, id: ConnectionId) -> bool {
        self.connections.get(id).is_some_and(|it| it.state != State::Closed)
    }

    /// Returns a connection to the client's pool after an answer.
    #[inline]
    pub(super) fn becomes_idle(&mut self, id: u32) {
        let Connection { client, server, is_dedicated, .. } = self.connections[id];
        if !is_dedicated {
            self.pools[client.index()].idle.push((server, id));
        }
    }

    /// Whether a message to or from a client is under way or waiting.
    pub fn has_requests(&self) -> bool {
        let is_of_client = |datagram: &Datagram| !matches!(datagram.role, DatagramRole::BetweenServers);
        self.connections.kept().any(|it| it.link.is_none() && it.under_way > 0)
            || self.datagrams.iter().any(|(_, datagram)| is_of_client(datagram))
    }

    /// Forgets the pool of a client that died.
    pub fn clear_pool(&mut self, client: ProcessId) {
        self.pools[client.index()].clear();
    }

    /// Closes the client's end of a broken connection. `None` if it was closed before.
    pub fn close_broken(&mut self, id: u32) -> Option<Broken> {
        let Connection { current, client, server, state, .. } = self.connections[id];
        if state == State::Closed {
            return None;
        }
        let was_sent = self.close_client_end(id);
        self.pools[client.index()].idle.retain(|(_, idle)| *idle != id);
        self.connections.forget_if_over(id);
        Some(Broken { client, server, request: current.map(|wait| (wait, was_sent)) })
    }

    /// Closes the client's end, because the client gives up its request. Messages that are under
    /// way still arrive.
    pub fn abandon(&mut self, id: u32) -> Abandoned {
        let was_open = self.connections[id].state == State::Open;
        Abandoned { was_sent: self.close_client_end(id), was_open }
    }

    /// Closes the client's end, and drops a request that waited for the connection to open. Returns
    /// `false` if there was such a request, which was never sent.
    fn close_client_end(&mut self, id: u32) -> bool {
        let connection = &mut self.connections[id];
        connection.state = State::Closed;
        connection.current = None;
        match connection.waiting.take() {
            Some(slot) => {
                self.take(slot);
                false
            }
            None => true,
        }
    }

    /// Removes the connections of clients on a machine that lost power. Nobody is told. Clients of
    /// a server on that machine go on as if nothing had happened.
    pub fn forget_connections_of(&mut self, process: ProcessId) {
        for ConnectionId { slot, .. } in self.connections.in_order() {
            if self.connections[slot].client == process {
                self.close_client_end(slot);
                self.connections.forget_if_over(slot);
            }
        }
    }
}

//! The network: streams and datagrams between processes, and the faults that affect them.
//!
//! The network owns its state and decides what happens to each message. It knows nothing about the rest of
//! the simulation: it returns actions for [`WorldState`](crate::world::WorldState) to carry out.
//!
//! Each connection delivers messages in order and exactly once, because lost packets are
//! retransmitted. If a connection breaks, the caller does not know whether its request had an
//! effect. A client process has a pool of connections. A request takes an idle connection or opens a
//! new one, which costs one round trip. The answer returns it to the pool. A request that times out
//! or is dropped closes its connection. Messages that are already under way still arrive, so the
//! server may process them later.

mod connection;
mod connections;
mod datagram;
mod disturbance;
mod link;
mod message;
mod receive;
mod retransmission;

pub(crate) use connection::{Abandoned, Connection, State};
pub use connections::ConnectionId;
pub(crate) use datagram::{Body, Datagram, DatagramCause, DatagramRole};
pub(crate) use disturbance::{DatagramEffect, DatagramFault, LinkDelay, Partition};
pub use link::LinkId;
pub(crate) use message::{Kind, Message};
pub(crate) use receive::Received;
pub(crate) use retransmission::{Arrival, GivenUp};

use crate::client::WaitRef;
use connection::Pool;
use connections::Connections;
use disturbance::Disturbances;
use fencepost_model::{Digest, Fault, Instant, OpTag, ProcessId, TenureId};
use message::Messages;
use std::any::Any;
use std::hash::Hash;

/// The names of a request and of its answer. Faults choose messages by these names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageLabel {
    /// For example `acquire`.
    pub ask: &'static str,
    /// For example `acquire-reply`.
    pub answer: &'static str,
}

/// The destination of an answer. A server may keep it for as long as it likes.
#[derive(Clone, Debug)]
pub struct ReplyTo {
    pub(crate) connection: ConnectionId,
    pub(crate) wait: WaitRef,
    pub(crate) label: &'static str,
    pub(crate) tag: Option<OpTag>,
    pub(crate) tenure: Option<TenureId>,
    /// The number of the request among the messages of its operation.
    pub(crate) n: u32,
    pub(crate) sent: Instant,
    /// The client, if the request came as a datagram. The answer is then a datagram, too.
    pub(crate) datagram: Option<ProcessId>,
}

impl ReplyTo {
    /// The connection on which the request came; `None` if it came as a datagram.
    pub fn connection(&self) -> Option<ConnectionId> {
        self.datagram.is_none().then_some(self.connection)
    }

    /// The name of the answer, by which scenario files choose it.
    pub fn label(&self) -> &'static str {
        self.label
    }
}

#[derive(Default)]
pub(crate) struct Network {
    pub connections: Connections,
    /// The connection pool of each process.
    pools: Vec<Pool>,
    /// The slots of those connections that are links between servers. They are never reused.
    links: Vec<u32>,
    pub messages: Messages,
    pub datagrams: slab::Slab<Datagram>,
    pub disturbances: Disturbances,
    /// Messages that a partition holds back.
    held: Vec<u32>,
    /// Messages that arrived out of order and wait for earlier ones.
    early: Vec<u32>,
    /// The size of all messages that are under way or waiting.
    pub bytes: u64,
    pub delivered: u64,
}

/// The array index of a direction.
#[inline]
fn way(to_server: bool) -> usize {
    usize::from(to_server)
}

impl Network {
    pub fn begin(&mut self, processes: usize) {
        self.pools.resize_with(processes, Pool::default);
    }

    pub fn clear(&mut self) {
        let Network {
            connections,
            pools,
            links,
            messages,
            datagrams,
            disturbances,
            held,
            early,
            bytes,
            delivered,
        } = self;
        connections.clear();
        pools.iter_mut().for_each(Pool::clear);
        links.clear();
        messages.clear();
        datagrams.clear();
        disturbances.clear();
        held.clear();
        early.clear();
        (*bytes, *delivered) = (0, 0);
    }

    /// Stores a message. It is not sent until [`Network::depart`] is called.
    #[inline(always)]
    pub fn put(&mut self, message: Message) -> u32 {
        self.bytes += u64::from(message.bytes);
        self.connections[message.connection].under_way += 1;
        self.messages.put(message)
    }

    /// Removes a message from the network and returns its content. Its other fields can still be
    /// read in the same slot until another message is stored.
    #[inline(always)]
    pub fn take(&mut self, slot: u32) -> Option<Box<dyn Any>> {
        let Message { connection, bytes, .. } = self.messages[slot];
        self.bytes -= u64::from(bytes);
        self.connections[connection].under_way -= 1;
        self.messages.open(slot)
    }

    /// The source and the target of a message.
    #[inline]
    pub fn ends(&self, slot: u32) -> (ProcessId, ProcessId) {
        let message = &self.messages[slot];
        self.connections[message.connection].ends(message.to_server)
    }

    /// Numbers the next random latency draw for a message outside any operation. Also returns a value that
    /// distinguishes it from other draws between the same processes.
    pub fn next_draw(&mut self, slot: u32) -> (u32, u8) {
        let (source, _) = self.ends(slot);
        let id = self.messages[slot].connection;
        let connection = &mut self.connections[id];
        if connection.link.is_some() {
            let (n, to_server) = self.next_link_draw(source, id);
            return (n, 8 + u8::from(to_server));
        }
        connection.draws += 1;
        (connection.of_client << 10 | connection.draws, 2)
    }

    /// Adds all state that affects future messages to the digest. `what` looks up a fault by its index, so
    /// that the fault is hashed and not the index.
    pub fn fold_into<'a>(&self, digest: &mut Digest, what: impl Fn(u32) -> &'a Fault) {
        let Disturbances { partitions, delays, datagrams } = &self.disturbances;
        for partition in partitions {
            (partition.who, partition.other, partition.direction).hash(digest);
        }
        for delay in delays {
            (delay.who, delay.direction, delay.by).hash(digest);
        }
        for disturbance in datagrams {
            (disturbance.who, disturbance.direction, what(disturbance.fault)).hash(digest);
        }
        for id in self.connections.in_order() {
            let connection = &self.connections[id.slot];
            (id, connection.last, connection.sent, connection.arrived).hash(digest);
        }
        (&self.held, &self.early).hash(digest);
    }
}

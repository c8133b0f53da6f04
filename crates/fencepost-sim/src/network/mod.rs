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
mod datagram;
mod disturbance;
mod latencies;
mod link;
mod message;
mod retransmission;
mod send_timer;

pub(crate) use connection::{Abandoned, Connection, ConnectionState};
pub(crate) use datagram::{Body, Datagram, DatagramRole};
pub(crate) use disturbance::{DatagramEffect, DatagramFault, LinkDelay, Partition};
pub(crate) use latencies::LinkLatencies;
pub use link::LinkId;
pub(crate) use message::{Content, Received, ServerInput};
pub(crate) use retransmission::{Arrival, GivenUp};

use crate::packet::{Message, Packet};
use connection::Pool;
use disturbance::Disturbances;
use fencepost_model::{Digest, Fault, TcpSchedule};
use slab::Slab;
use std::hash::Hash;

#[derive(Default)]
pub(crate) struct Network {
    /// The connections that are open or have messages in flight.
    pub connections: Slab<Connection>,
    /// The number of connections opened so far in the run.
    opened: u32,
    /// The connection pool of each process.
    pools: Vec<Pool>,
    /// The slots in `connections` that hold links between servers. These slots are never reused.
    links: Vec<usize>,
    pub datagrams: Slab<Datagram>,
    pub disturbances: Disturbances,
    tcp: TcpSchedule,
    /// Messages that a partition holds back.
    held: Vec<Message>,
    /// Messages that arrived out of order and wait for earlier ones.
    out_of_order: Vec<Message>,
    /// The size of all messages that are under way or waiting.
    pub bytes: u64,
    pub delivered: u64,
    /// The number of those that only open or close a connection.
    pub delivered_without_data: u64,
}

/// Converts a message's direction to an array index: 1 towards the server, 0 towards the client.
#[inline]
fn direction_index(to_server: bool) -> usize {
    usize::from(to_server)
}

impl Network {
    pub fn begin(&mut self, processes: usize, tcp: TcpSchedule) {
        self.tcp = tcp;
        self.pools.resize_with(processes, Pool::default);
    }

    pub fn clear(&mut self) {
        let Network {
            connections,
            pools,
            links,
            opened,
            datagrams,
            disturbances,
            tcp: _,
            held,
            out_of_order,
            bytes,
            delivered,
            delivered_without_data,
        } = self;
        connections.clear();
        pools.iter_mut().for_each(Pool::clear);
        links.clear();
        datagrams.clear();
        disturbances.clear();
        held.clear();
        out_of_order.clear();
        (*opened, *bytes, *delivered, *delivered_without_data) = (0, 0, 0, 0);
    }

    pub fn delivered_data(&self) -> u64 {
        self.delivered - self.delivered_without_data
    }

    /// Returns the inputs from which the random latency of a message is derived, if it belongs to no
    /// operation. These are a counter, and a tag that separates it from other kinds of traffic between the
    /// same processes.
    pub fn next_draw(&mut self, message: &Packet) -> (u32, u8) {
        let Packet { source, connection: id, .. } = *message;
        let connection = &mut self.connections[id];
        if connection.link.is_some() {
            let (n, to_server) = self.next_link_draw(source, id);
            return (n, 8 + u8::from(to_server));
        }
        connection.draws += 1;
        (connection.number_in_client << 10 | connection.draws, 2)
    }

    /// Adds all network state that affects future messages to the digest. `what` looks up a fault by its
    /// index in the plan, so that equal faults hash the same whatever their index.
    pub fn fold_into<'a>(&self, digest: &mut Digest, what: impl Fn(u32) -> &'a Fault) {
        let Disturbances { partitions, delays, datagrams } = &self.disturbances;
        for partition in partitions {
            (&partition.sides.processes, &partition.sides.others, partition.direction).hash(digest);
        }
        for delay in delays {
            (&delay.who.processes, delay.direction, delay.by).hash(digest);
        }
        for disturbance in datagrams {
            (&disturbance.who.processes, disturbance.direction, what(disturbance.fault)).hash(digest);
        }
        for slot in self.connections_in_order() {
            let connection = &self.connections[slot];
            (connection.id, connection.last_arrival, connection.sent, connection.arrived).hash(digest);
            if self.tcp.is_like_linux {
                (connection.timers, connection.sent_until_close).hash(digest);
            }
        }
        (&self.held, &self.out_of_order).hash(digest);
    }
}

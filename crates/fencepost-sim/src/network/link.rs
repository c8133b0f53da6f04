//! Links: streams between servers. One server opens a link, and then both can write. Messages
//! arrive in order and exactly once, or the link breaks.
//!
//! A link uses the same kind of connection as clients do. Partitions hold its messages back, and it
//! breaks if a message is retransmitted in vain for too long or if a fault loses one. Only the ends
//! differ: both write without being asked, and both have to be told when the link opens or breaks.

use super::{Connection, ConnectionState, Network, Received, ServerInput, direction_index};
use crate::connection_id::ConnectionId;
use crate::machine::{Machines, Process};
use crate::packet::{Message, Packet, PacketKind};
use fencepost_model::ProcessId;

/// Identifies a link. Both ends use the same id.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LinkId(pub(crate) ConnectionId);

impl LinkId {
    #[doc(hidden)]
    pub const fn connection(self) -> ConnectionId {
        self.0
    }
}

/// The states of the two ends of a link: that of the server that opened it, and that of its peer.
pub(crate) struct LinkEnds {
    /// The state of each end of the connection, indexed by [`end`].
    ends: [LinkEnd; 2],
    /// The number of links that the same server had opened to the same peer before.
    number: u32,
}

#[derive(Clone, Copy)]
struct LinkEnd {
    state: ConnectionState,
    /// The incarnation of the process at this end. The link does not survive a restart.
    incarnation: u16,
    /// The number of travel times drawn for messages from this end.
    draws: u32,
    /// The sequence number of the first message that this end gave up retransmitting, or `u32::MAX`. That
    /// message and all later ones are never delivered.
    given_up: u32,
}

impl LinkEnd {
    fn opening(incarnation: u16) -> LinkEnd {
        LinkEnd { state: ConnectionState::Opening, incarnation, draws: 0, given_up: u32::MAX }
    }
}

/// The index of the end that sends messages in this direction.
fn end(to_server: bool) -> usize {
    1 - direction_index(to_server)
}

impl Network {
    /// Adds a link whose handshake has not started yet. `incarnation` is the opener's
    /// incarnation.
    pub fn add_link(&mut self, opener: ProcessId, acceptor: ProcessId, incarnation: u16) -> LinkId {
        assert!(opener != acceptor, "a server has no link to itself");
        let mut newest_first = self.links.iter().rev().map(|link| &self.connections[*link]);
        let last = newest_first.find(|link| (link.client, link.server) == (opener, acceptor));
        let number = last.and_then(|last| last.link.as_ref()).map_or(0, |ends| ends.number + 1);
        let ends = LinkEnds { ends: [LinkEnd::opening(incarnation), LinkEnd::opening(u16::MAX)], number };
        let connection = self.insert(opener, acceptor);
        (connection.link, connection.state) = (Some(ends), ConnectionState::Closed);
        let id = connection.id;
        self.links.push(id.slot());
        LinkId(id)
    }

    /// All links that were ever opened, in order.
    pub fn links(&self) -> &[usize] {
        &self.links
    }

    fn end_of_link(&mut self, id: usize, to_server: bool) -> &mut LinkEnd {
        let ends = self.connections[id].link.as_mut();
        &mut ends.expect("only links are handled here").ends[end(to_server)]
    }

    /// Whether a process sends towards the server that accepted the link (`true`) or away from it (`false`).
    /// `None` if the process is at neither end, if its end is not in `state`, or if it has restarted.
    fn direction_from(
        &self,
        (process, incarnation): (ProcessId, u16),
        id: usize,
        state: ConnectionState,
    ) -> Option<bool> {
        let connection = &self.connections[id];
        let to_server = connection.client == process;
        if !to_server && connection.server != process {
            return None;
        }
        let ours = connection.link.as_ref()?.ends[end(to_server)];
        (ours.state == state && ours.incarnation == incarnation).then_some(to_server)
    }

    /// The direction in which this incarnation of a process can write to a link; `None` if the link
    /// is not open.
    pub fn writing_direction(&self, writer: (ProcessId, u16), id: usize) -> Option<bool> {
        self.direction_from(writer, id, ConnectionState::Open)
    }

    /// Closes one end of a link. Returns the direction in which to notify the peer (`true`: towards the
    /// server that accepted the link); `None` if this end was already closed.
    pub fn close_link(&mut self, closer: (ProcessId, u16), id: usize) -> Option<bool> {
        let opening = self.direction_from(closer, id, ConnectionState::Opening);
        let to_server = opening.or(self.direction_from(closer, id, ConnectionState::Open))?;
        self.end_of_link(id, to_server).state = ConnectionState::Closed;
        Some(to_server)
    }

    /// Returns the sequence number for a message's random latency, and whether the message goes to the server
    /// that accepted the link. Each direction of a link is numbered separately.
    pub fn next_link_draw(&mut self, source: ProcessId, id: usize) -> (u32, bool) {
        let connection = &self.connections[id];
        let to_server = connection.client == source;
        let number = connection.link.as_ref().map_or(0, |ends| ends.number);
        let end = self.end_of_link(id, to_server);
        end.draws += 1;
        (number << 18 | end.draws, to_server)
    }

    pub(super) fn receive_on_link(&mut self, message: Packet, target: &Process) -> Received {
        let Packet { connection: id, source, to_server, kind, position, body, .. } = message;
        let (link, incarnation) = (LinkId(self.connections[id].id), target.incarnation);
        if kind == PacketKind::Data && position >= self.end_of_link(id, to_server).given_up {
            return Received::Nothing;
        }
        let end = self.end_of_link(id, !to_server);
        let is_match = target.alive && end.incarnation == incarnation;
        match (kind, end.state) {
            (PacketKind::Open, _) if target.alive => {
                (end.state, end.incarnation) = (ConnectionState::Open, incarnation);
                Received::Accept(ServerInput::LinkOpened(link, source))
            }
            (PacketKind::Accept, ConnectionState::Opening) if is_match => {
                end.state = ConnectionState::Open;
                Received::ForServer(ServerInput::LinkOpened(link, source))
            }
            (PacketKind::Data, ConnectionState::Open) if is_match => {
                body.map_or(Received::Nothing, |body| Received::ForServer(ServerInput::Stream(link, body)))
            }
            (PacketKind::Close | PacketKind::GaveUp, ConnectionState::Opening | ConnectionState::Open)
                if is_match =>
            {
                end.state = ConnectionState::Closed;
                Received::ForServer(ServerInput::LinkBroke(link))
            }
            // The machine is up but does not know this connection, so it replies with a reset.
            (PacketKind::Open | PacketKind::Accept | PacketKind::Data, _) => {
                Received::Reply(PacketKind::Close)
            }
            _ => Received::Nothing,
        }
    }

    /// Breaks a link because a message was retransmitted for too long. `held` is the message's index among
    /// those that partitions hold back. Returns a notification for the sender, unless its end is already
    /// closed.
    ///
    /// The abandoned message keeps its sequence number, because a gap would block all later messages.
    pub(super) fn give_up_link(&mut self, held: usize, machines: &Machines) -> Option<Message> {
        let Packet { connection: id, source: sender, to_server, position, .. } = *self.held[held];
        let end = self.end_of_link(id, to_server);
        end.given_up = end.given_up.min(position);
        self.time_out_notice(id, sender, machines)
    }

    /// The notification that tells `sender` that its link has timed out; `None` if its end is already closed.
    pub(super) fn time_out_notice(
        &mut self,
        id: usize,
        sender: ProcessId,
        machines: &Machines,
    ) -> Option<Message> {
        let incarnation = machines[sender].incarnation;
        let to_server = self.connections[id].client == sender;
        let is_in = |state| self.direction_from((sender, incarnation), id, state).is_some();
        (is_in(ConnectionState::Open) || is_in(ConnectionState::Opening))
            .then(|| self.control(id, !to_server, PacketKind::GaveUp))
    }

    /// Closes one end of a link without a notice, and abandons its messages that have not arrived.
    pub fn abort_link(&mut self, process: ProcessId, id: usize) {
        let to_server = self.connections[id].client == process;
        let arrived = self.connections[id].arrived[direction_index(to_server)];
        let end = self.end_of_link(id, to_server);
        (end.state, end.given_up) = (ConnectionState::Closed, end.given_up.min(arrived));
    }

    /// Removes the links of a machine that lost power. Nobody is told.
    pub fn forget_links_of(&mut self, process: ProcessId) {
        for index in 0..self.links.len() {
            let id = self.links[index];
            let Connection { client, server, .. } = self.connections[id];
            if client == process || server == process {
                self.end_of_link(id, client == process).state = ConnectionState::Closed;
            }
        }
    }
}

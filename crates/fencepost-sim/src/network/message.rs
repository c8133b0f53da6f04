//! The messages of streams, and how a machine's kernel handles one before any process sees it.

use super::{Connection, ConnectionState, Network};
use crate::exchange::{Exchange, MessageCause};
use crate::machine::Process;
use crate::server::ServerInput;
use fencepost_model::{Instant, ProcessId};
use std::any::Any;
use std::hash::{Hash, Hasher};
use std::rc::Rc;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum PacketKind {
    Open,
    Accept,
    Data,
    Close,
    /// The kernel's notice to its own process that a link to another server has timed out.
    GaveUp,
    /// A placeholder for a message whose sender lost power before retransmitting it. It fills the gap in the
    /// sequence, so that later messages can arrive.
    Lost,
}

/// A message of a stream. It is boxed, because it is moved from queue to queue.
pub(crate) type Message = Box<Packet>;

pub(crate) struct Packet {
    /// The slot of the connection, which is not reused until [`Network::retire`] is called.
    pub connection: usize,
    pub source: ProcessId,
    pub target: ProcessId,
    pub to_server: bool,
    pub kind: PacketKind,
    pub label: &'static str,
    pub body: Option<Box<dyn Any>>,
    pub bytes: u32,
    /// `None` for control messages and for messages between servers.
    pub exchange: Option<Rc<Exchange>>,
    pub sent: Instant,
    /// The sequence number among the connection's messages in this direction, from 0.
    pub position: u32,
}

impl Packet {
    #[inline]
    pub fn cause(&self) -> MessageCause {
        self.exchange.as_ref().map(|exchange| exchange.cause).unwrap_or_default()
    }
}

/// Hashes which message of which stream this is, but not its content. The content follows from the earlier
/// events of the run.
impl Hash for Packet {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.connection, self.to_server, self.position, self.kind).hash(state);
    }
}

/// The part of a message that its sender chooses.
pub(crate) struct Content {
    pub label: &'static str,
    pub body: Option<Box<dyn Any>>,
    pub bytes: u32,
    pub exchange: Option<Rc<Exchange>>,
}

/// The next step after a machine has received a control message or a message between servers.
pub(crate) enum Received {
    Nothing,
    /// The machine replies with a control message of this kind.
    Reply(PacketKind),
    /// The machine accepts a link, and its server is told.
    Accept(ServerInput),
    /// The handshake is complete, so the request that waited for it can be sent.
    Send(Message),
    /// The client's connection is gone.
    Reset,
    /// The server has to handle this input.
    ForServer(ServerInput),
}

impl Network {
    /// Creates a data message on the connection in `slot`. It counts as in flight until it is passed to
    /// [`Network::retire`].
    #[inline(always)]
    pub fn message(&mut self, slot: usize, to_server: bool, content: Content) -> Message {
        let Content { label, body, bytes, exchange } = content;
        let Connection { client, server, in_flight, .. } = &mut self.connections[slot];
        let (source, target) = if to_server { (*client, *server) } else { (*server, *client) };
        *in_flight += 1;
        self.bytes += u64::from(bytes);
        let (connection, kind, sent, position) = (slot, PacketKind::Data, Instant::START, 0);
        // Allocating first lets the compiler write the fields straight into the box.
        let packet = Box::new_uninit();
        Box::write(
            packet,
            Packet {
                connection,
                source,
                target,
                to_server,
                kind,
                label,
                body,
                bytes,
                exchange,
                sent,
                position,
            },
        )
    }

    /// Creates a kernel-level control message, such as the one that closes a connection.
    pub fn control(&mut self, slot: usize, to_server: bool, kind: PacketKind) -> Message {
        let label = match kind {
            PacketKind::Open => "open",
            PacketKind::Accept => "accept",
            _ => "close",
        };
        let mut message =
            self.message(slot, to_server, Content { label, body: None, bytes: 0, exchange: None });
        message.kind = kind;
        message
    }

    /// Stops counting a delivered or dropped message as in flight. Returns its connection.
    #[inline(always)]
    pub fn retire(&mut self, message: &Packet) -> &mut Connection {
        self.bytes -= u64::from(message.bytes);
        let connection = &mut self.connections[message.connection];
        connection.in_flight -= 1;
        connection
    }

    /// Handles a control message or a message between servers. `target` is the receiving process.
    pub fn receive(&mut self, message: Packet, target: &Process) -> Received {
        let connection = self.retire(&message);
        if connection.link.is_some() {
            return self.receive_on_link(message, target);
        }
        connection.receive_control(message.kind, message.to_server, target)
    }

    /// Handles an answer at the client's machine, and returns its connection to the pool. Returns `false` if the client no
    /// longer waits for this answer.
    #[inline(always)]
    pub fn receive_answer(&mut self, message: &Packet, exchange: &Rc<Exchange>) -> bool {
        let connection = self.retire(message);
        if !connection.carries(exchange) {
            self.forget_if_finished(message.connection);
            return false;
        }
        connection.current = None;
        if !connection.is_dedicated {
            let idle = (connection.server, connection.id);
            self.pools[exchange.client.index()].idle.push(idle);
        }
        true
    }
}

impl Connection {
    /// Whether this incarnation of the server accepted the connection. A restart forgets all connections.
    #[inline]
    pub fn is_known_to(&self, server: &Process) -> bool {
        server.alive && self.server_incarnation == server.incarnation
    }

    fn receive_control(&mut self, kind: PacketKind, to_server: bool, target: &Process) -> Received {
        match kind {
            PacketKind::Open if target.alive => {
                self.server_incarnation = target.incarnation;
                Received::Reply(PacketKind::Accept)
            }
            PacketKind::Open => Received::Reply(PacketKind::Close),
            PacketKind::Accept if self.state == ConnectionState::Opening => {
                self.state = ConnectionState::Open;
                self.waiting.take().map_or(Received::Nothing, Received::Send)
            }
            PacketKind::Close if !to_server => Received::Reset,
            PacketKind::Close if self.is_known_to(target) => {
                Received::ForServer(ServerInput::Disconnected(self.client, self.id))
            }
            _ => Received::Nothing,
        }
    }
}

//! The messages of streams. The network carries them, and a stopped process queues them.

use crate::exchange::{Exchange, MessageCause};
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
    /// The slot of the connection, which is not reused until `Network::retire` is called.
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
    /// Whether a partition has blocked the message, so that its sender has to send it again.
    pub needs_retransmission: bool,
}

impl Packet {
    /// Whether this message opens its connection, or answers the one that does.
    pub fn is_handshake(&self) -> bool {
        self.position == 0
    }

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

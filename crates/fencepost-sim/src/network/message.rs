//! The messages of streams that are under way, in slots that are reused. Messages are large and
//! there are many, so a message is never moved: it is read where it was stored.

use crate::client::WaitRef;
use fencepost_model::{Instant, OpTag, TenureId};
use std::any::Any;
use std::ops::{Index, IndexMut};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Open,
    Accept,
    Data,
    Close,
    /// The kernel tells its own process that a link has timed out.
    GaveUp,
    /// A placeholder for a message whose sender lost power before retransmitting it. It fills the gap in the
    /// sequence, so that later messages can arrive.
    Lost,
}

pub(crate) struct Message {
    pub connection: u32,
    pub to_server: bool,
    pub kind: Kind,
    pub label: &'static str,
    /// The name of the answer to a request.
    pub answer: &'static str,
    pub body: Option<Box<dyn Any>>,
    pub wait: WaitRef,
    pub tag: Option<OpTag>,
    pub tenure: Option<TenureId>,
    pub n: u32,
    pub sent: Instant,
    pub bytes: u32,
    /// Its position among the messages of its direction, from 0.
    pub position: u32,
}

impl Message {
    /// Creates a kernel-level control message, such as the one that closes a connection.
    pub fn control(connection: u32, to_server: bool, kind: Kind) -> Message {
        let label = match kind {
            Kind::Open => "open",
            Kind::Accept => "accept",
            _ => "close",
        };
        Message { kind, ..Message::data(connection, to_server, label, None, 0) }
    }

    /// Creates a data message that is not part of an owner's operation.
    pub fn data(
        connection: u32,
        to_server: bool,
        label: &'static str,
        body: Option<Box<dyn Any>>,
        bytes: u32,
    ) -> Message {
        Message {
            connection,
            to_server,
            kind: Kind::Data,
            label,
            answer: "",
            body,
            wait: WaitRef::NONE,
            tag: None,
            tenure: None,
            n: 0,
            sent: Instant::START,
            bytes,
            position: 0,
        }
    }
}

#[derive(Default)]
pub(crate) struct Messages {
    slots: Vec<Message>,
    free: Vec<u32>,
}

impl Messages {
    pub fn clear(&mut self) {
        let Messages { slots, free } = self;
        slots.clear();
        free.clear();
    }

    #[inline]
    pub fn put(&mut self, message: Message) -> u32 {
        match self.free.pop() {
            Some(slot) => {
                self.slots[slot as usize] = message;
                slot
            }
            None => {
                self.slots.push(message);
                u32::try_from(self.slots.len() - 1).expect("fewer than 2^32 messages at once")
            }
        }
    }

    /// Takes the content of a message and frees the slot. The other fields can still be read there
    /// until another message is stored.
    #[inline]
    pub fn open(&mut self, slot: u32) -> Option<Box<dyn Any>> {
        self.free.push(slot);
        self.slots[slot as usize].body.take()
    }
}

impl Index<u32> for Messages {
    type Output = Message;

    #[inline]
    fn index(&self, slot: u32) -> &Message {
        &self.slots[slot as usize]
    }
}

impl IndexMut<u32> for Messages {
    #[inline]
    fn index_mut(&mut self, slot: u32) -> &mut Message {
        &mut self.slots[slot as usize]
    }
}

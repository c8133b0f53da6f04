//! Datagrams. Each may be lost, duplicated or overtaken, and nobody tells the sender.

use super::{MessageLabel, ReplyTo};
use crate::client::WaitRef;
use crate::draws::Origins;
use fencepost_model::{Instant, OpTag, Origin, ProcessId, TenureId};
use std::any::Any;

pub(crate) struct Datagram {
    pub source: ProcessId,
    pub target: ProcessId,
    pub role: DatagramRole,
    pub label: &'static str,
    pub body: Body,
    pub cause: DatagramCause,
    pub sent: Instant,
}

/// The content of a message. It is boxed once, when it is sent.
pub(crate) struct Body {
    pub content: Box<dyn Any>,
    pub bytes: u32,
    /// Copies the content, because a datagram may arrive twice.
    copy: fn(&dyn Any) -> Box<dyn Any>,
}

impl Body {
    pub fn of<T: Clone + 'static>(content: T) -> Body {
        Body { content: Box::new(content), bytes: size_of::<T>() as u32, copy: copy_of::<T> }
    }

    fn twin(&self) -> Body {
        Body { content: (self.copy)(&*self.content), ..*self }
    }
}

#[derive(Clone, Copy)]
pub(crate) enum DatagramRole {
    /// A request of a client. Also holds the name of its answer.
    Request(WaitRef, &'static str),
    Answer(WaitRef),
    BetweenServers,
}

/// The operation that sent a datagram, used to key its random draws and to attribute its effects.
#[derive(Clone, Copy)]
pub(crate) struct DatagramCause {
    pub tag: Option<OpTag>,
    pub tenure: Option<TenureId>,
    pub n: u32,
}

fn copy_of<T: Clone + 'static>(body: &dyn Any) -> Box<dyn Any> {
    Box::new(body.downcast_ref::<T>().expect("a body is copied as what it is").clone())
}

impl Datagram {
    pub fn request(
        (source, target): (ProcessId, ProcessId),
        label: MessageLabel,
        wait: WaitRef,
        body: Body,
        cause: DatagramCause,
    ) -> Datagram {
        let role = DatagramRole::Request(wait, label.answer);
        Datagram { source, target, role, label: label.ask, body, cause, sent: Instant::START }
    }

    pub fn answer<T: Clone + 'static>(
        source: ProcessId,
        target: ProcessId,
        to: &ReplyTo,
        body: T,
    ) -> Datagram {
        let cause = DatagramCause { tag: to.tag, tenure: to.tenure, n: to.n };
        let (role, body) = (DatagramRole::Answer(to.wait), Body::of(body));
        Datagram { source, target, role, label: to.label, body, cause, sent: Instant::START }
    }

    pub fn between_servers<T: Clone + 'static>(
        source: ProcessId,
        target: ProcessId,
        label: &'static str,
        body: T,
        n: u32,
    ) -> Datagram {
        let cause = DatagramCause { tag: None, tenure: None, n };
        let (role, body) = (DatagramRole::BetweenServers, Body::of(body));
        Datagram { source, target, role, label, body, cause, sent: Instant::START }
    }

    pub fn twin(&self) -> Datagram {
        Datagram { body: self.body.twin(), ..*self }
    }

    /// The key for this datagram's random draws. `incarnation` is the sender's, and `twin` marks a duplicate.
    pub fn origin(&self, origins: &Origins, incarnation: u16, twin: bool) -> Origin {
        let is_answer = matches!(self.role, DatagramRole::Answer(_));
        let kind = 4 + u8::from(is_answer) + 2 * u8::from(twin);
        match self.cause.tag {
            Some(tag) => origins.operation(tag, kind),
            None => origins.between(self.source, incarnation, self.target, kind),
        }
    }
}

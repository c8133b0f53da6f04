//! Datagrams. Each may be lost, duplicated or overtaken, and nobody tells the sender.

use crate::draws::Origins;
use crate::exchange::{Exchange, MessageCause};
use fencepost_model::{Instant, Origin, ProcessId};
use std::any::Any;
use std::rc::Rc;

pub(crate) struct Datagram {
    pub source: ProcessId,
    pub target: ProcessId,
    pub role: DatagramRole,
    pub label: &'static str,
    pub body: Body,
    pub cause: MessageCause,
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

    fn duplicate(&self) -> Body {
        Body { content: (self.copy)(&*self.content), ..*self }
    }
}

#[derive(Clone)]
pub(crate) enum DatagramRole {
    Request(Rc<Exchange>),
    Answer(Rc<Exchange>),
    BetweenServers,
}

fn copy_of<T: Clone + 'static>(body: &dyn Any) -> Box<dyn Any> {
    Box::new(
        body.downcast_ref::<T>().expect("`Body::of` chose this function for the type of the body").clone(),
    )
}

impl Datagram {
    pub fn request(exchange: &Rc<Exchange>, label: &'static str, body: Body) -> Datagram {
        let Exchange { client: source, server: target, .. } = **exchange;
        let (role, cause) = (DatagramRole::Request(exchange.clone()), exchange.cause);
        Datagram { source, target, role, label, body, cause, sent: Instant::START }
    }

    pub fn answer(source: ProcessId, exchange: &Rc<Exchange>, body: Body) -> Datagram {
        let Exchange { client: target, answer_label: label, .. } = **exchange;
        let (role, cause) = (DatagramRole::Answer(exchange.clone()), exchange.cause);
        Datagram { source, target, role, label, body, cause, sent: Instant::START }
    }

    pub fn between_servers<T: Clone + 'static>(
        source: ProcessId,
        target: ProcessId,
        label: &'static str,
        body: T,
        n: u32,
    ) -> Datagram {
        let cause = MessageCause { tag: None, tenure: None, n };
        let (role, body) = (DatagramRole::BetweenServers, Body::of(body));
        Datagram { source, target, role, label, body, cause, sent: Instant::START }
    }

    pub fn duplicate(&self) -> Datagram {
        Datagram { body: self.body.duplicate(), role: self.role.clone(), ..*self }
    }

    /// The key for this datagram's random draws. `incarnation` is that of the sender. `duplicate` is set for
    /// the second copy of a duplicated datagram, which gets its own random values.
    pub fn origin(&self, origins: &Origins, incarnation: u16, duplicate: bool) -> Origin {
        let is_answer = matches!(self.role, DatagramRole::Answer(_));
        let kind = 4 + u8::from(is_answer) + 2 * u8::from(duplicate);
        match self.cause.tag {
            Some(tag) => origins.operation(tag, kind),
            None => origins.between(self.source, incarnation, self.target, kind),
        }
    }
}

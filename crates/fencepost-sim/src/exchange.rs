//! The single record of a request and its answer. The client's future, its time-out, the connection, both
//! messages and the server all refer to the same record.

use crate::connection_id::ConnectionId;
use crate::waker;
use fencepost_model::{Instant, OpTag, ProcessId, TenureId};
use std::any::Any;
use std::cell::Cell;
use std::fmt;
use std::rc::Rc;
use std::task::{Context, Waker};

/// The answer of a store that has turned a write away.
#[derive(Clone)]
pub(crate) struct WriteRefused;

/// The names of a request and of its answer. Faults select their target messages by these names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageLabel {
    /// The name of the request, such as `acquire`.
    pub ask: &'static str,
    /// The name of the answer, such as `acquire-reply`.
    pub answer: &'static str,
}

/// The labels at which shipped scenarios and `verify` aim their faults.
impl MessageLabel {
    pub const ACQUIRE: MessageLabel = MessageLabel { ask: "acquire", answer: "acquire-reply" };
    pub const EXTEND: MessageLabel = MessageLabel { ask: "extend", answer: "extend-reply" };
    pub const RELEASE: MessageLabel = MessageLabel { ask: "release", answer: "release-reply" };
    pub const STATUS: MessageLabel = MessageLabel { ask: "status", answer: "status-reply" };
}

/// Identifies the operation that sent a message. The operation keys the message's random latency, and the
/// message's effects are attributed to it.
#[derive(Clone, Copy, Default)]
pub(crate) struct MessageCause {
    /// The owner's operation that sent the message; `None` if it was sent outside any operation.
    pub tag: Option<OpTag>,
    pub tenure: Option<TenureId>,
    /// The position of the message among those that the operation has sent, from 1.
    pub n: u32,
}

pub(crate) struct Exchange {
    pub client: ProcessId,
    pub server: ProcessId,
    pub answer_label: &'static str,
    pub cause: MessageCause,
    /// The connection that carries the request; `None` if it is sent as a datagram.
    pub connection: Option<ConnectionId>,
    /// When the request left the client's machine. A handshake may delay that.
    pub sent: Cell<Instant>,
    pub answer: Cell<Option<Box<dyn Any>>>,
    pub wait: Wait,
}

/// The handle with which a server answers a request. The server may store it and answer at any later time.
#[derive(Clone)]
pub struct ReplyTo(pub(crate) Rc<Exchange>);

impl ReplyTo {
    /// The connection on which the request came; `None` if it came as a datagram.
    pub fn connection(&self) -> Option<ConnectionId> {
        self.0.connection
    }

    /// The client's call that has sent the request. A server may use it only for its reports.
    #[doc(hidden)]
    pub fn call(&self) -> Option<OpTag> {
        self.0.cause.tag
    }

    /// The name of the answer, such as `acquire-reply`. Faults in scenario files select messages by this
    /// name.
    pub fn label(&self) -> &'static str {
        self.0.answer_label
    }
}

impl fmt::Debug for ReplyTo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} to {:?}", self.label(), self.0.client)
    }
}

/// The request that is being handled, as the observer identifies it.
#[derive(Clone, Copy)]
pub(crate) struct Requester {
    pub tag: Option<OpTag>,
    pub tenure: Option<TenureId>,
    /// When the client sent the request; `None` if servers may have forwarded it in several messages.
    pub sent: Option<Instant>,
}

impl Requester {
    pub fn of(from: &ReplyTo) -> Requester {
        let MessageCause { tag, tenure, .. } = from.0.cause;
        Requester { tag, tenure, sent: Some(from.0.sent.get()) }
    }
}

/// A task's wait for an answer, or for the end of a sleep.
#[derive(Default)]
pub(crate) struct Wait {
    pub status: Cell<WaitStatus>,
    /// The index of the task to wake when the wait ends. Only valid if `is_direct` is set.
    task: Cell<u32>,
    /// Whether the future was polled with the simulator's own waker, so that its task can be woken by index.
    is_direct: Cell<bool>,
    /// The waker to call instead, if a combinator with its own waker polled the future.
    waker: Cell<Option<Box<Waker>>>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum WaitStatus {
    #[default]
    Open,
    Answered,
    /// The deadline passed or the connection broke. A sleep always ends with this status.
    Unanswered,
    /// No connection could be opened, so the request cannot have had an effect.
    NeverSent,
    /// The waiting future was dropped.
    Cancelled,
}

impl Wait {
    #[inline]
    pub fn is_open(&self) -> bool {
        self.status.get() == WaitStatus::Open
    }

    /// Whether its end can wake this task.
    pub fn may_wake(&self, task: u32) -> bool {
        self.is_open() && (!self.is_direct.get() || self.task.get() == task)
    }

    /// Registers the task to wake when the wait ends.
    #[inline]
    pub fn register(&self, context: &Context<'_>) {
        let task = waker::task_of(context.waker());
        self.is_direct.set(task.is_some());
        match task {
            Some(task) => self.task.set(task),
            None => self.register_waker(context.waker()),
        }
    }

    #[cold]
    fn register_waker(&self, waker: &Waker) {
        self.waker.set(Some(Box::new(waker.clone())));
    }

    /// Ends the wait, unless it has ended already. Returns the task to poll next; a combinator's waker is
    /// called here instead.
    #[inline]
    pub fn end(&self, status: WaitStatus) -> Option<u32> {
        if !self.is_open() {
            return None;
        }
        self.status.set(status);
        if self.is_direct.get() {
            return Some(self.task.get());
        }
        self.call_waker();
        None
    }

    #[cold]
    fn call_waker(&self) {
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }
}

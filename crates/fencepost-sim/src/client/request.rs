//! A client's request to a server, and the wait for its answer.

use super::{DedicatedConnection, SimEnv};
use crate::exchange::{Exchange, MessageCause, MessageLabel, WaitStatus};
use crate::machine::Due;
use crate::network::{Body, ConnectionId, Datagram};
use crate::world::WorldState;
use fencepost_lock::Reply;
use fencepost_model::{Mono, PointKind, ProcessId};
use std::cell::Cell;
use std::future::Future;
use std::marker::PhantomData;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

impl SimEnv {
    /// Sends a request to a server over a stream, and waits for the answer until `deadline` on the
    /// machine's monotonic clock. The outcome is *refused* if there was no connection, so that
    /// nothing was sent. It is *unknown* if the deadline passed or the connection broke. Dropping
    /// the future gives the request up.
    ///
    /// Panics if the server answers with another type, which is a bug in the system's own code.
    pub fn request<Q: Clone + 'static, A: 'static>(
        &self,
        server: ProcessId,
        label: MessageLabel,
        body: Q,
        deadline: Mono,
    ) -> impl Future<Output = Reply<A>> + 'static {
        Request::new(self, Transport::Pool, server, label, Body::of(body), deadline)
    }

    /// Like [`SimEnv::request`], but with datagrams. The request and the answer may be lost,
    /// duplicated or overtaken.
    pub fn ask<Q: Clone + 'static, A: 'static>(
        &self,
        server: ProcessId,
        label: MessageLabel,
        body: Q,
        deadline: Mono,
    ) -> impl Future<Output = Reply<A>> + 'static {
        Request::new(self, Transport::Datagram, server, label, Body::of(body), deadline)
    }
}

impl DedicatedConnection {
    /// Like [`SimEnv::request`], but over this connection, and one request at a time. Giving the
    /// request up closes the connection.
    pub fn request<Q: Clone + 'static, A: 'static>(
        &self,
        label: MessageLabel,
        body: Q,
        deadline: Mono,
    ) -> impl Future<Output = Reply<A>> + 'static {
        Request::new(
            &self.env,
            Transport::Dedicated(self.id.clone()),
            self.server,
            label,
            Body::of(body),
            deadline,
        )
    }
}

/// A request that is sent on the first poll and cancelled on drop. This is a hand-written future for speed:
/// it is polled for every message, and needs only one call into the simulated world.
struct Request<A> {
    pending: PendingRequest,
    answer: PhantomData<fn() -> A>,
}

/// The part of a [`Request`] that does not depend on the type of the answer, and is compiled only once.
struct PendingRequest {
    env: SimEnv,
    exchange: Rc<Exchange>,
    /// `None` once the request has been sent.
    unsent: Option<(Transport, Body)>,
    /// Whether the fault injection point just before sending has been reached.
    is_at_point: bool,
}

enum Transport {
    Pool,
    /// Holds the dedicated connection, once a request has opened it.
    Dedicated(Rc<Cell<Option<ConnectionId>>>),
    Datagram,
}

impl<A> Request<A> {
    #[inline]
    fn new(
        env: &SimEnv,
        transport: Transport,
        server: ProcessId,
        label: MessageLabel,
        body: Body,
        deadline: Mono,
    ) -> Request<A> {
        let exchange = Exchange::new(env.process, server, label, deadline);
        let (env, unsent) = (env.clone(), Some((transport, body)));
        Request { pending: PendingRequest { env, exchange, unsent, is_at_point: false }, answer: PhantomData }
    }
}

impl<A: 'static> Future for Request<A> {
    type Output = Reply<A>;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Reply<A>> {
        let Exchange { wait, answer, .. } = &*self.pending.exchange;
        Poll::Ready(match wait.status.get() {
            WaitStatus::Open => {
                self.pending.send_and_wait(context);
                return Poll::Pending;
            }
            WaitStatus::Answered => {
                let answer = answer.take().expect("a finished future is not polled again");
                Reply::Done(*answer.downcast().expect("servers answer in their port's type"))
            }
            WaitStatus::NeverSent => Reply::Refused,
            WaitStatus::Unanswered | WaitStatus::Cancelled => Reply::Unknown,
        })
    }
}

impl PendingRequest {
    fn send_and_wait(&mut self, context: &Context<'_>) {
        let PendingRequest { env, exchange, unsent, is_at_point } = self;
        exchange.wait.register(context);
        env.with(|state| {
            if !std::mem::replace(is_at_point, true) && state.watches_points(PointKind::Send) {
                state.point(
                    PointKind::Send,
                    env.process,
                    state.clients.running_owner(),
                    Some(exchange.label.ask),
                );
            }
            if let Some((transport, body)) = unsent.take_if(|_| !state.waits_to_resume(env)) {
                state.send_request(exchange, transport, body);
            }
        });
    }

    #[cold]
    fn cancel(&self) {
        self.exchange.wait.status.set(WaitStatus::Cancelled);
        let mut state = self.env.shared.state.borrow_mut();
        if self.env.is_alive(&state) {
            state.abandon_request(&self.exchange);
        }
    }
}

impl Drop for PendingRequest {
    #[inline]
    fn drop(&mut self) {
        if self.exchange.wait.is_open() && self.unsent.is_none() {
            self.cancel();
        }
    }
}

impl WorldState {
    #[inline(always)]
    fn send_request(&mut self, exchange: &Rc<Exchange>, transport: Transport, body: Body) {
        if let Some(operation) = &self.clients.operation {
            let n = operation.sends.get() + 1;
            operation.sends.set(n);
            exchange.cause.set(MessageCause { tag: Some(operation.tag), tenure: operation.tenure, n });
        }
        let Exchange { client, server, deadline, .. } = **exchange;
        let connection = match transport {
            Transport::Pool => {
                self.network.take_idle(client, server).unwrap_or_else(|| self.connect(client, server, false))
            }
            Transport::Dedicated(current) => {
                let usable = current.get().filter(|id| self.network.is_usable(*id));
                let id = usable.unwrap_or_else(|| self.connect(client, server, true));
                current.set(Some(id));
                id
            }
            Transport::Datagram => {
                self.set_timer(client, deadline, Due::TimeOut(exchange.clone()));
                return self.send_datagram(Datagram::request(exchange, body));
            }
        };
        self.request(connection, exchange, body);
        self.set_timer(client, deadline, Due::TimeOut(exchange.clone()));
    }

    /// Whether the running task has to wait because its process was stopped. It goes on when the
    /// process resumes, and never if the process died.
    #[inline]
    pub(super) fn waits_to_resume(&mut self, env: &SimEnv) -> bool {
        if !env.is_alive(self) {
            return true;
        }
        let process = &mut self.machines[env.process];
        let waits = process.stopped > 0;
        if waits {
            process.waiting.tasks.push(self.clients.task);
        }
        waits
    }
}

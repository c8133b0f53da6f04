//! A client's request to a server, and the wait for its answer.

use super::{DedicatedConnection, SimEnv, WaitRef, WaitResult};
use crate::machine::Due;
use crate::network::{Body, ConnectionId, Datagram, DatagramCause, MessageLabel};
use crate::world::{Request, WorldState};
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
        Exchange::new(self, Transport::Stream, server, label, Body::of(body), deadline)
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
        Exchange::new(self, Transport::Datagram, server, label, Body::of(body), deadline)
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
        let body = Body::of(body);
        let mut exchange = Exchange::new(&self.env, Transport::Stream, self.server, label, body, deadline);
        exchange.dedicated = Some(self.id.clone());
        exchange
    }
}

/// A request that is sent on the first poll and cancelled on drop. This is a hand-written future for speed:
/// it is polled for every message, and needs only one call into the simulated world.
struct Exchange<A> {
    env: SimEnv,
    transport: Transport,
    server: ProcessId,
    label: MessageLabel,
    deadline: Mono,
    /// The content; `None` once it was sent.
    body: Option<Body>,
    /// Whether the fault injection point just before sending has been reached.
    is_at_point: bool,
    /// The wait for the answer; `None` before the request is sent and after it is over.
    wait: Option<WaitRef>,
    /// The dedicated connection, if it uses one.
    dedicated: Option<Rc<Cell<Option<ConnectionId>>>>,
    answer: PhantomData<fn() -> A>,
}

impl<A> Exchange<A> {
    fn new(
        env: &SimEnv,
        transport: Transport,
        server: ProcessId,
        label: MessageLabel,
        body: Body,
        deadline: Mono,
    ) -> Exchange<A> {
        let (env, body, answer) = (env.clone(), Some(body), PhantomData);
        let (is_at_point, wait, dedicated) = (false, None, None);
        Exchange { env, transport, server, label, deadline, body, is_at_point, wait, dedicated, answer }
    }
}

impl<A: 'static> Future for Exchange<A> {
    type Output = Reply<A>;

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Reply<A>> {
        let Exchange { env, transport, server, label, deadline, body, is_at_point, wait, dedicated, .. } =
            self.get_mut();
        let ended = env.with(|state| {
            if body.is_some() && state.stops_before_sending(env, label.ask, !*is_at_point) {
                *is_at_point = true;
                return Poll::Pending;
            }
            if let Some(body) = body.take() {
                let transport = dedicated.as_ref().map_or(*transport, |id| Transport::Dedicated(id.get()));
                let sent = state.send_request(env, transport, *server, *label, body, *deadline);
                if let Some(id) = dedicated {
                    let slot = state.clients.waits.connection(sent);
                    id.set(slot.map(|slot| state.network.connections.id_of(slot)));
                }
                *wait = Some(sent);
            }
            state.clients.waits.take_result(wait, context)
        });
        ended.map(|ended| match ended {
            WaitResult::Answer(answer) => {
                Reply::Done(*answer.downcast().expect("servers answer in their port's type"))
            }
            WaitResult::NeverSent => Reply::Refused,
            WaitResult::Elapsed | WaitResult::Broken => Reply::Unknown,
        })
    }
}

impl<A> Drop for Exchange<A> {
    fn drop(&mut self) {
        if let Some(wait) = self.wait {
            self.env.give_up(wait);
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Transport {
    Stream,
    /// Over a dedicated connection, if it has been opened.
    Dedicated(Option<ConnectionId>),
    Datagram,
}

impl WorldState {
    #[inline]
    fn send_request(
        &mut self,
        env: &SimEnv,
        transport: Transport,
        server: ProcessId,
        label: MessageLabel,
        body: Body,
        deadline: Mono,
    ) -> WaitRef {
        let (tag, tenure, n) = match &self.clients.operation {
            Some(operation) => {
                operation.sends.set(operation.sends.get() + 1);
                (Some(operation.tag), operation.tenure, operation.sends.get())
            }
            None => (None, None, 0),
        };
        let client = env.process;
        let dedicated = match transport {
            Transport::Stream => None,
            Transport::Dedicated(id) => Some(id),
            Transport::Datagram => {
                let wait = self.clients.waits.open(None);
                self.set_timer(client, deadline, Due::Wait(wait));
                let cause = DatagramCause { tag, tenure, n };
                self.send_datagram(Datagram::request((client, server), label, wait, body, cause));
                return wait;
            }
        };
        self.request(Request { client, server, label, body, deadline, tag, tenure, n, dedicated })
    }

    /// Whether code that is about to send has to wait, because its process was stopped at this
    /// point or before. Its task goes on when the process resumes.
    #[inline]
    fn stops_before_sending(&mut self, env: &SimEnv, label: &str, at_point: bool) -> bool {
        if at_point {
            self.point(PointKind::Send, env.process, self.clients.running_owner(), Some(label));
        }
        self.waits_to_resume(env)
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

impl SimEnv {
    /// Cancels a wait whose future is being dropped.
    pub(crate) fn give_up(&self, open: WaitRef) {
        let mut state = self.shared.state.borrow_mut();
        if let Some(connection) = state.clients.waits.close(open)
            && self.is_alive(&state)
            && state.network.connections[connection].current == Some(open)
        {
            state.abandon(connection);
        }
    }
}

//! A client's request to a server, and the wait for its answer.

use super::{DedicatedConnection, SimEnv};
use crate::connection_id::ConnectionId;
use crate::exchange::{Exchange, MessageCause, MessageLabel, Wait, WaitStatus};
use crate::machine::TimerAction;
use crate::network::{Body, Datagram};
use crate::world::WorldState;
use fencepost_lock::{Env, Reply, ResourceReply, ResourceRequest};
use fencepost_model::{Mono, PointKind, ProcessId, Span};
use std::cell::Cell;
use std::future::Future;
use std::marker::PhantomData;
use std::mem::replace;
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

    /// Whether the next [`SimEnv::request`] to this server can use an open connection.
    pub fn has_idle_connection(&self, server: ProcessId) -> bool {
        self.with(|state| state.network.has_idle(self.process, server))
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

    /// A request to the resource or the provider. Like the time-out of a socket, its time begins when it is sent. So a
    /// pause before that does not make the owner give up a write that has only just left.
    pub(super) fn operate(
        &self,
        session: Option<&DedicatedConnection>,
        label: MessageLabel,
        (server, body): (ProcessId, ResourceRequest),
        deadline: Mono,
    ) -> impl Future<Output = Reply<ResourceReply>> + 'static {
        let (transport, server) = match session {
            Some(session) => (Transport::Dedicated(session.id.clone()), session.server),
            None if self.with(|state| state.plan.workload.datagrams) => (Transport::Datagram, server),
            None => (Transport::Pool, server),
        };
        Request::new(self, transport, server, label, Body::of(body), deadline).timed_from_sending()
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

    /// Like [`request`](Self::request), for the protected data. Its time begins when it is sent, as for the resource.
    #[doc(hidden)]
    pub fn request_data<Q: Clone + 'static, A: 'static>(
        &self,
        label: MessageLabel,
        body: Q,
        deadline: Mono,
    ) -> impl Future<Output = Reply<A>> + 'static {
        let transport = Transport::Dedicated(self.id.clone());
        Request::new(&self.env, transport, self.server, label, Body::of(body), deadline).timed_from_sending()
    }
}

/// A request that is sent on the first poll and cancelled on drop. This is a hand-written future for speed:
/// it is polled for every message, and needs only one call into the simulated world.
struct Request<A> {
    env: SimEnv,
    progress: Progress,
    answer: PhantomData<fn() -> A>,
}

#[repr(u8)]
enum Progress {
    Unsent(Unsent),
    Sending,
    Sent(Rc<Exchange>),
}

struct Unsent {
    transport: Transport,
    server: ProcessId,
    label: MessageLabel,
    body: Body,
    deadline: Mono,
    /// A time from the sending that replaces the deadline.
    timeout: Option<Span>,
    /// Whether the request has reached its fault injection point, which lies just before it is sent.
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
        let unsent = Unsent { transport, server, label, body, deadline, timeout: None, is_at_point: false };
        Request { env: env.clone(), progress: Progress::Unsent(unsent), answer: PhantomData }
    }

    /// Keeps the time that is left until the deadline now, however late the request is sent. Does nothing if the
    /// workload starts its timers early.
    fn timed_from_sending(mut self) -> Request<A> {
        let has_early_timer = self.env.shared.state.borrow().plan.workload.has_early_timer;
        if let Progress::Unsent(unsent) = &mut self.progress
            && !has_early_timer
        {
            unsent.timeout = Some(unsent.deadline.since(self.env.mono()));
        }
        self
    }
}

impl<A: 'static> Future for Request<A> {
    type Output = Reply<A>;

    #[inline(always)]
    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Reply<A>> {
        let Request { env, progress, .. } = self.get_mut();
        let exchange = match progress {
            Progress::Sent(exchange) if !exchange.wait.is_open() => exchange,
            _ => {
                env.send_and_wait(progress, context);
                return Poll::Pending;
            }
        };
        Poll::Ready(match exchange.answer.take() {
            Some(answer) => match answer.downcast() {
                Ok(answer) => Reply::Done(*answer),
                Err(other) if other.is::<crate::exchange::WriteRefused>() => Reply::Refused,
                Err(_) => panic!("the server answered with the wrong type"),
            },
            None if exchange.wait.status.get() == WaitStatus::NeverSent => Reply::Refused,
            None => Reply::Unknown,
        })
    }
}

impl<A> Drop for Request<A> {
    #[inline]
    fn drop(&mut self) {
        if let Progress::Sent(exchange) = &self.progress
            && exchange.wait.is_open()
        {
            self.env.cancel(exchange);
        }
    }
}

impl SimEnv {
    fn send_and_wait(&self, progress: &mut Progress, context: &Context<'_>) {
        self.with(|state| {
            if let Progress::Unsent(unsent) = progress {
                if !replace(&mut unsent.is_at_point, true) && state.watches_points(PointKind::Send) {
                    state.point(
                        PointKind::Send,
                        self.process,
                        state.clients.running_owner(),
                        Some(unsent.label.ask),
                    );
                }
                if state.waits_to_resume(self) {
                    return;
                }
            }
            let exchange = match replace(progress, Progress::Sending) {
                Progress::Unsent(unsent) => state.send_request(self.process, unsent),
                Progress::Sent(exchange) => exchange,
                Progress::Sending => unreachable!("a request is not polled while it is being sent"),
            };
            exchange.wait.register(context);
            // The replaced value is the placeholder `Progress::Sending`. It owns nothing, so skip its
            // destructor.
            std::mem::forget(replace(progress, Progress::Sent(exchange)));
        });
    }

    #[cold]
    fn cancel(&self, exchange: &Rc<Exchange>) {
        exchange.wait.status.set(WaitStatus::Cancelled);
        let mut state = self.shared.state.borrow_mut();
        if self.is_alive(&state) {
            state.abandon_request(exchange);
        }
    }
}

impl WorldState {
    #[inline(always)]
    fn send_request(&mut self, client: ProcessId, request: Unsent) -> Rc<Exchange> {
        let Unsent { transport, server, label, body, deadline, timeout, .. } = request;
        let deadline = timeout.map_or(deadline, |time| self.machines.clock_of(client).mono(self.now) + time);
        let connection = match transport {
            Transport::Pool => {
                self.network.take_idle(client, server).or_else(|| Some(self.connect(client, server, false)))
            }
            Transport::Dedicated(current) => {
                if !current.get().is_some_and(|id| self.network.is_usable(id)) {
                    current.set(Some(self.connect(client, server, true)));
                }
                current.get()
            }
            Transport::Datagram => None,
        };
        let cause = self.clients.operation.as_ref().map_or_else(MessageCause::default, |operation| {
            operation.sends.set(operation.sends.get() + 1);
            MessageCause { tag: Some(operation.tag), tenure: operation.tenure, n: operation.sends.get() }
        });
        let (sent, answer, wait) = (Cell::new(self.now), Cell::new(None), Wait::default());
        let exchange = Rc::new(Exchange {
            client,
            server,
            answer_label: label.answer,
            cause,
            connection,
            sent,
            answer,
            wait,
        });
        if let Some(connection) = connection {
            self.request(connection, &exchange, label.ask, body);
            self.set_timer(client, deadline, TimerAction::TimeOut(exchange.clone()));
        } else {
            self.set_timer(client, deadline, TimerAction::TimeOut(exchange.clone()));
            self.send_datagram(Datagram::request(&exchange, label.ask, body));
        }
        exchange
    }

    /// Whether the current task must yield because its process is paused, suspended or dead. Unless the
    /// process is dead, the task is queued to continue when the process resumes.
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

//! The resource and the provider as simulated processes, each based on the state machine
//! [`Resource`].

use super::{Server, ServerContext, StartKind};
use crate::machine::DeathCause;
use crate::{ConnectionId, ReplyTo};
use fencepost_lock::{
    CheckResult, Decision, Resource, ResourceRequest, ResourceResult, Ticket, TransactionId,
};
use fencepost_model::{EventKind, Gate, ProcessId, ResourceEvent, Span};
use std::any::Any;
use std::collections::BTreeMap;

/// The range of the delay between the token check and the write, if the resource does not do both atomically.
const CHECK_TO_WRITE: (Span, Span) = (Span::from_millis(1), Span::from_millis(20));

/// Runs the resource or the provider. Its state is durable, so only faults of links and pauses
/// affect it.
///
/// A transaction is rolled back when its connection closes. A client closes the connection when it
/// gives up a request, and its machine does when the client dies. An owner that is paused keeps its
/// rows locked. So does an owner whose machine lost power, or was cut off until it gave the
/// connection up, because then nothing closes at this end. Servers such as PostgreSQL and MySQL
/// only discover that through TCP keepalive, which starts after two hours by default.
pub(crate) struct ResourceServer {
    resource: Resource,
    /// Writes that passed the gate's check but have not been applied yet, by timer id.
    pending_writes: BTreeMap<u32, (ReplyTo, ResourceRequest)>,
    timers: u32,
    /// The requests that are blocked on a row lock.
    waiting: BTreeMap<Ticket, ReplyTo>,
    /// The transactions of open connections.
    transactions: BTreeMap<ConnectionId, TransactionId>,
}

impl ResourceServer {
    pub fn new(gate: Gate, locks: usize) -> ResourceServer {
        ResourceServer {
            resource: Resource::new(gate, locks),
            pending_writes: BTreeMap::new(),
            timers: 0,
            waiting: BTreeMap::new(),
            transactions: BTreeMap::new(),
        }
    }

    fn execute(
        &mut self,
        world: &mut ServerContext<'_>,
        from: ReplyTo,
        request: ResourceRequest,
        checked: CheckResult,
    ) {
        match checked {
            CheckResult::Done(result) => decide(world, &from, request, result),
            CheckResult::Deferred => self.write_later(world, from, request),
            CheckResult::Waits(ticket) => drop(self.waiting.insert(ticket, from)),
        }
    }

    /// Answers the requests that are no longer blocked on a row lock.
    fn wake(&mut self, world: &mut ServerContext<'_>) {
        while let Some((ticket, request, checked)) = self.resource.next_ready() {
            let from = self.waiting.remove(&ticket).expect("every blocked request is in `waiting`");
            world.on_behalf_of(&from);
            self.execute(world, from, request, checked);
        }
    }

    fn write_later(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, request: ResourceRequest) {
        let (min, max) = CHECK_TO_WRITE;
        let width = u128::from(max.saturating_sub(min).0) + 1;
        let drawn = (u128::from(world.random()) * width) >> 64;
        self.timers += 1;
        self.pending_writes.insert(self.timers, (from, request));
        let at = world.mono() + min + Span(drawn as u64);
        world.timer(at, self.timers);
    }
}

impl Server for ResourceServer {
    fn start(&mut self, _world: &mut ServerContext<'_>, _boot: StartKind) {}

    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>) {
        let request: ResourceRequest =
            *body.downcast().expect("clients send only `ResourceRequest`s to the resource");
        if let (Some(connection), Some(transaction)) = (from.connection(), request.transaction) {
            self.transactions.insert(connection, transaction);
        }
        let checked = self.resource.check(request);
        self.execute(world, from, request, checked);
        self.wake(world);
    }

    fn timer(&mut self, world: &mut ServerContext<'_>, timer: u32) {
        if let Some((from, request)) = self.pending_writes.remove(&timer) {
            let result = self.resource.write(request);
            world.on_behalf_of(&from);
            decide(world, &from, request, result);
        }
    }

    fn disconnected(&mut self, world: &mut ServerContext<'_>, _client: ProcessId, connection: ConnectionId) {
        let Some(transaction) = self.transactions.remove(&connection) else { return };
        self.waiting.retain(|_, from| from.connection() != Some(connection));
        self.resource.connection_closed(transaction);
        self.wake(world);
    }

    fn died(&mut self, _world: &mut ServerContext<'_>, _death: DeathCause) {
        self.pending_writes.clear();
        self.waiting.clear();
        let open = std::mem::take(&mut self.transactions);
        open.into_values().for_each(|transaction| self.resource.connection_closed(transaction));
    }
}

fn decide(world: &mut ServerContext<'_>, from: &ReplyTo, request: ResourceRequest, result: ResourceResult) {
    world.report_access(request, result);
    world.reply_without_effect(from, result.reply);
}

impl ServerContext<'_> {
    /// Reports the gate's decision about the protected data. A repeat of an earlier answer is not reported.
    #[doc(hidden)]
    pub fn report_access(&mut self, request: ResourceRequest, result: ResourceResult) {
        if let Some(Decision { access, accepted }) = result.decided
            && let Some(cause) = self.cause()
            && let Some(tag) = cause.tag
        {
            let event = ResourceEvent::Decided {
                tag,
                tenure: cause.tenure.expect("only lock holders send requests to the resource"),
                lock: request.lock,
                access,
                token: request.token,
                sequence: request.sequence,
                accepted,
                sent: cause.sent.expect("every request has a send time"),
            };
            self.emit(EventKind::Resource(event));
        }
    }
}

//! Servers: state machines that the simulator drives with messages and timers.

mod files;
mod kernel;
mod operation;
mod resource;

pub use kernel::Pid;
pub use operation::Operation;

pub(crate) use resource::ResourceServer;

use crate::connection_id::ConnectionId;
use crate::exchange::{ReplyTo, Requester};
use crate::machine::{DeathCause, Disk, TimerAction, machine_of};
use crate::network::{Body, Datagram, LinkId};
use crate::world::WorldState;
use fencepost_model::{
    EventKind, FaultKind, Instant, LogChange, Mono, ProcessId, RowChange, Span, StoreEvent, Wall,
};
use std::any::Any;
use std::rc::Rc;
use std::sync::Arc;

/// Whether a server starts for the first time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartKind {
    First,
    /// The server has run before. Everything that was only in memory is gone.
    Again,
}

/// A server of a system, or the resource. Its handlers are called one at a time, in the order of
/// events. Each handler is atomic, like a command of a single-threaded server.
pub trait Server {
    fn start(&mut self, world: &mut ServerContext<'_>, boot: StartKind);

    /// Whether the server syncs its files before it starts again. Otherwise it can read data that a killed process has
    /// left unsynced, and that a later power cut may lose.
    fn syncs_at_start(&self) -> bool {
        false
    }

    /// Called when a request arrives. The server answers it through `from`, now or later.
    fn message(&mut self, world: &mut ServerContext<'_>, from: ReplyTo, body: Box<dyn Any>);

    /// Called when a timer fires that was set with [`ServerContext::timer`].
    fn timer(&mut self, _world: &mut ServerContext<'_>, _timer: u32) {}

    /// Called when a connection of a client has closed. The client may have others. A [`ReplyTo`]
    /// names the connection on which its request came.
    fn disconnected(
        &mut self,
        _world: &mut ServerContext<'_>,
        _client: ProcessId,
        _connection: ConnectionId,
    ) {
    }

    /// Called when a datagram of another server arrives.
    fn datagram(&mut self, _world: &mut ServerContext<'_>, _from: ProcessId, _body: Box<dyn Any>) {}

    /// Called when a link to or from `peer` is open. See [`ServerContext::connect`].
    fn linked(&mut self, _world: &mut ServerContext<'_>, _link: LinkId, _peer: ProcessId) {}

    /// Called when a message arrives that the other end of a link wrote.
    fn stream(&mut self, _world: &mut ServerContext<'_>, _link: LinkId, _body: Box<dyn Any>) {}

    /// Called when a link to another server is gone: the peer closed it, does not know it or is not
    /// listening, or retransmission timed out. The last messages may or may not have arrived.
    fn unlinked(&mut self, _world: &mut ServerContext<'_>, _link: LinkId) {}

    /// Called when a sync is done that was begun with [`ServerContext::sync`].
    fn synced(&mut self, _world: &mut ServerContext<'_>, _ticket: u32) {}

    /// Called when the machine is short of memory. The server evicts something if its settings
    /// allow that.
    fn evict(&mut self, _world: &mut ServerContext<'_>) {}

    /// Whether a fault that only some stores feel can have an effect on this server.
    #[doc(hidden)]
    fn offers(&self, kind: FaultKind) -> bool {
        kind == FaultKind::Evict
    }

    /// A copy of the server's data, for a later restore.
    #[doc(hidden)]
    fn back_up(&self) -> Option<Rc<dyn Any>> {
        None
    }

    /// Called for each operation, even while the server is down. If the operation takes the data of its targets away,
    /// they have just died, and their disks are empty. Returns whether this server has acted on it.
    #[doc(hidden)]
    fn operate(&mut self, _world: &mut ServerContext<'_>, _operation: &Operation<'_>) -> bool {
        false
    }

    /// Called when the process has died. The server forgets everything that was only in memory, and
    /// reports the loss with [`ServerContext::report_row`]. The disk is already as the next start will
    /// find it. Nothing can be sent from here.
    fn died(&mut self, world: &mut ServerContext<'_>, death: DeathCause);
}

/// The simulated world, as a server sees it in one of its handlers.
pub struct ServerContext<'a> {
    pub(crate) state: &'a mut WorldState,
    process: ProcessId,
    cause: Option<Requester>,
}

impl<'a> ServerContext<'a> {
    #[inline]
    pub(crate) fn new(state: &'a mut WorldState, process: ProcessId) -> Self {
        ServerContext { state, process, cause: None }
    }

    pub fn me(&self) -> ProcessId {
        self.process
    }

    #[inline]
    pub fn wall(&mut self) -> Wall {
        self.state.machines.clock_of(self.process).wall(self.state.now)
    }

    #[inline]
    pub fn mono(&mut self) -> Mono {
        self.state.machines.clock_of(self.process).mono(self.state.now)
    }

    pub fn random(&mut self) -> u64 {
        self.state.random_of(self.process)
    }

    /// Sets a timer: [`Server::timer`] is called when the machine's monotonic clock reads `at`.
    pub fn timer(&mut self, at: Mono, timer: u32) {
        self.state.set_timer(self.process, at, TimerAction::Server(timer));
    }

    /// Like [`timer`](Self::timer), for a heartbeat. If the plan skips idle time, the timer can be late once nothing has
    /// happened for `settles_in`. All such timers wait together, so no server misses the heartbeats of another.
    #[doc(hidden)]
    pub fn repeating_timer(&mut self, at: Mono, timer: u32, settles_in: Span) {
        self.state.set_repeating_timer(self.process, at, TimerAction::Server(timer), settles_in);
    }

    /// Whether a [`repeating_timer`](Self::repeating_timer) can be late in this run.
    #[doc(hidden)]
    pub fn skips_idle(&self) -> bool {
        self.state.idle.is_allowed()
    }

    /// Ends an idle period, because the server now answers polls differently, and no event shows that.
    #[doc(hidden)]
    pub fn end_idle_period(&mut self) {
        self.state.observer.log.note_news(self.state.now);
    }

    /// Whether this run also skips the ticks that can change nothing, such as those of an election without a majority.
    #[doc(hidden)]
    pub fn skips_futile_ticks(&self) -> bool {
        self.state.skips_futile_ticks()
    }

    /// Like [`timer`](Self::timer), for the pings of a failure detector that has dealt with any fault within `settles_in`.
    /// Under a long lease, an idle period can postpone it. Returns whether that has happened.
    #[doc(hidden)]
    pub fn detector_timer(&mut self, at: Mono, timer: u32, settles_in: Span) -> bool {
        /// Pings go on for this long after any news, so that a fault near a client's step meets them in any phase.
        const LEAST_QUIET: Span = Span::from_secs(10);
        if !self.state.skips_long_waits() || self.time_since_fault() <= settles_in {
            self.timer(at, timer);
            return false;
        }
        self.state.set_repeating_timer(self.process, at, TimerAction::Server(timer), LEAST_QUIET)
    }

    /// Sets a timer for the end of the current idle period, if the run's faults spare all servers. Otherwise it sets none,
    /// and returns `false`.
    #[doc(hidden)]
    pub fn rests_if_spared(&mut self, at: Mono, timer: u32) -> bool {
        self.state.postpone_if_spared(self.process, at, TimerAction::Server(timer))
    }

    /// The time since a fault last began or ended. It may only decide how soon a repeating timer settles.
    #[doc(hidden)]
    pub fn time_since_fault(&self) -> Span {
        self.state.now.since(self.state.observer.log.last_fault())
    }

    pub fn disk(&mut self) -> &mut Disk {
        &mut self.state.machines[machine_of(self.process)].disk
    }

    /// Begins a sync of everything that was written. [`Server::synced`] is called when it is done.
    pub fn sync(&mut self, ticket: u32) {
        self.state.begin_sync(self.process, ticket);
    }

    /// Sends a datagram to another server. It may be lost, duplicated or overtaken.
    pub fn send<T: Clone + 'static>(&mut self, to: ProcessId, label: &'static str, body: T) {
        let n = self.state.machines[self.process].next_draw().1;
        self.state.send_datagram(Datagram::between_servers(self.process, to, label, body, n));
    }

    /// Whether the client's machine would answer a TCP keepalive on this connection now. It does so
    /// even while the process is paused, but not while the machine sleeps.
    pub fn keepalive_is_answered(&self, connection: ConnectionId) -> bool {
        let WorldState { network, faults, plan, .. } = &*self.state;
        network.connection(connection).is_some_and(|open| {
            network.is_usable(connection)
                && !network.disturbances.blocks(self.process, open.client)
                && !network.disturbances.blocks(open.client, self.process)
                && faults.suspensions(plan, machine_of(open.client)) == 0
        })
    }

    /// Attributes the server's next actions to the request `from`. For servers that handle a request later.
    pub fn on_behalf_of(&mut self, from: &ReplyTo) {
        self.cause = Some(Requester::of(from));
    }

    /// Registers `name` as the id by which servers refer to this request. The simulator can then attribute a
    /// replicated command to its client. If a name is reused, the first request keeps it.
    pub fn name_request(&mut self, name: (u64, u64), from: &ReplyTo) {
        self.state.observer.name_request(name, Requester::of(from));
    }

    /// Attributes the server's next actions to the request registered as `name` by any server. If there is
    /// none, they are attributed to the server itself.
    pub fn on_behalf_of_named(&mut self, name: (u64, u64)) {
        // Omit the request's send time, because the command may have been forwarded in several messages.
        let named = self.state.observer.request_named(name);
        self.cause = named.map(|cause| Requester { sent: None, ..cause });
    }

    /// Attributes the server's next actions to the server itself instead of a client's request.
    pub fn by_itself(&mut self) {
        self.cause = None;
    }

    /// Answers a request. The answer is lost if the connection is gone, as on a real network.
    pub fn reply<A: Clone + 'static>(&mut self, to: &ReplyTo, answer: A) {
        self.report_reply(to);
        self.reply_without_effect(to, answer);
    }

    /// Tells the checkers that a request has been answered, without sending anything.
    #[doc(hidden)]
    #[inline(always)]
    pub fn report_reply(&mut self, to: &ReplyTo) {
        self.report_answer(to, to.0.sent.get());
    }

    #[inline(always)]
    fn report_answer(&mut self, to: &ReplyTo, sent: Instant) {
        if let Some(tag) = to.0.cause.tag {
            self.state.emit_store(StoreEvent::Answered { node: self.process, tag, sent });
        }
    }

    /// Answers a request that neither changed nor renewed anything. The checkers do not count the reply as
    /// successful contact with the store.
    pub fn reply_without_effect<A: Clone + 'static>(&mut self, to: &ReplyTo, answer: A) {
        match to.connection() {
            Some(id) => self.state.reply(id, &to.0, Box::new(answer), size_of::<A>() as u32),
            None => self.state.send_datagram(Datagram::answer(self.process, &to.0, Body::of(answer))),
        }
    }

    /// Reports a change of a row in the store.
    #[inline]
    pub fn report_row(&mut self, key: &Arc<str>, change: RowChange) {
        let (tag, sent) = self.cause.map_or((None, None), |cause| (cause.tag, cause.sent));
        let event =
            StoreEvent::Row { node: self.process, key: key.clone(), change, tag, sent, primary: true };
        self.state.emit_store(event);
    }

    /// Reports that this server of a [`Service`](crate::Service) has just granted or extended a lock for one `ttl`,
    /// or has freed it (`None`). `holder` is any number that identifies the attempt. An expiry needs no report.
    ///
    /// This is optional, and adds the property `exclusive-grant`. With a leader, only the leader reports. Otherwise
    /// a grant counts once a majority has reported it.
    pub fn report_holder(&mut self, lock: &str, holder: Option<u64>) {
        let (node, caller) = (self.me(), self.cause().and_then(|cause| cause.tag));
        let entry = holder.map(|number| number.saturating_add(1));
        if let Err(doubt) = self.state.change_holder(node, lock, entry, caller) {
            self.state.doubt(doubt);
        }
    }

    /// Like `report_holder` with `None`, but does nothing if the lock has another holder by now.
    pub fn report_freed(&mut self, lock: &str, holder: u64) {
        if self.state.is_holder(self.process, lock, holder.saturating_add(1)) {
            self.report_holder(lock, None);
        }
    }

    /// Reports a change of the server's part of a replicated log.
    pub fn report_log_change(&mut self, change: LogChange) {
        self.state.change_log(self.process, change);
    }

    /// Reports that the server has applied the committed entry at `index`. `digest` stands for it, or for the new state.
    pub fn report_applied(&mut self, index: u64, digest: u64) {
        self.report_log_change(LogChange::Applied {
            index,
            digest,
            within: self.state.reports.latest_term(),
        });
    }

    /// Reports that after the entry `previous`, an index and its term, a Raft log has entries of just these terms.
    pub fn report_log(&mut self, previous: (u64, u64), terms: &[u64]) {
        self.state.store_log(self.process, previous, terms);
    }

    /// Reports a state for [`Service::with_invariant`](crate::Service::with_invariant).
    pub fn report_state(&mut self, state: impl Any) {
        self.state.change_state(self.process, Box::new(state));
    }

    /// Reports that a replica's copy of a row has changed. The change is not attributed to a client's
    /// operation, and never counts as a grant.
    pub fn report_replica_row(&mut self, key: &Arc<str>, change: RowChange) {
        let (node, key) = (self.process, key.clone());
        let event = StoreEvent::Row { node, key, change, tag: None, sent: None, primary: false };
        self.state.emit_store(event);
    }

    pub fn promoted(&mut self) {
        self.state.emit_store(StoreEvent::Promoted { node: self.process });
    }

    pub fn demoted(&mut self) {
        self.state.emit_store(StoreEvent::Demoted { node: self.process });
    }

    /// Reports that the server is in service again, and whether it lost rows that it had before.
    pub fn report_up(&mut self, lost_rows: bool) {
        self.state.emit_store(StoreEvent::NodeUp { node: self.process, lost_rows });
    }

    /// The client operation being handled. Only the protected resource may use this, and only for reporting.
    pub(crate) fn cause(&self) -> Option<Requester> {
        self.cause
    }

    pub(crate) fn emit(&mut self, kind: EventKind) {
        self.state.emit(kind);
    }

    /// Opens a stream to another server. [`Server::linked`] tells both when it is open; this server
    /// is told one round trip later. If nobody listens at the other end, [`Server::unlinked`] tells
    /// this server.
    pub fn connect(&mut self, to: ProcessId) -> LinkId {
        self.state.open_link(self.process, to)
    }

    /// Writes a message to a link, after everything that was written before. The message is lost if
    /// the link is not open, as on a real network. Faults choose messages by `label`.
    pub fn write<T: 'static>(&mut self, link: LinkId, label: &'static str, body: T) {
        self.state.write_link(self.process, link, label, Box::new(body), size_of::<T>() as u32);
    }

    /// Like [`write`](ServerContext::write), for a body of this size.
    #[doc(hidden)]
    pub fn write_sized(&mut self, link: LinkId, label: &'static str, body: Box<dyn Any>, bytes: usize) {
        self.state.write_link(self.process, link, label, body, bytes as u32);
    }

    /// Closes a link, after everything that was written before. The other end is told. This server
    /// is told nothing more about the link.
    pub fn close(&mut self, link: LinkId) {
        self.state.close_link(self.process, link);
    }

    /// Closes a link as TCP does after a time-out. A peer behind a partition is not told, and gets no more messages.
    #[doc(hidden)]
    pub fn abort(&mut self, link: LinkId, peer: ProcessId) {
        let me = self.me();
        match self.state.network.disturbances.blocks(me, peer) {
            true => self.state.network.abort_link(me, link.0.slot()),
            false => self.close(link),
        }
    }
}

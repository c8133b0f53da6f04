//! The kernel's side of TCP. Each connection between two machines travels over one link of the simulator.

use super::machine::{Answer, Machine};
use super::socket::{Route, Status, Stream};
use fencepost_model::{Cause, DrawPurpose, Origin, Plan, ProcessId, ProcessRole, Roster, Span};
use fencepost_sim::{LinkId, MessageLabel, ServerContext};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use tokio::sync::mpsc::UnboundedSender;

/// The label of messages that belong to no call of a client.
pub(super) const DATA: &str = "data";
/// The first port that the kernel chooses by itself.
const FIRST_FREE_PORT: u16 = 32_768;
/// The draw that decides whether a run splits segments.
const SPLITS: Cause =
    Cause { purpose: DrawPurpose::Plan, origin: Origin::Plan(u64::from_be_bytes(*b"segments")), n: 0 };
/// The longest time between the two parts of a segment.
const MAX_GAP: Span = Span::from_millis(2);

pub(super) fn address_of(process: ProcessId) -> IpAddr {
    Ipv4Addr::from_bits(Ipv4Addr::new(10, 0, 0, 1).to_bits() + process.0).into()
}

fn refuse(answer: Answer<Stream>) {
    let _ = answer.send(Err(ErrorKind::ConnectionRefused.into()));
}

/// The contents of TCP's headers, which a link does not carry. All machines of a run share them.
pub(super) struct Network {
    machines: BTreeMap<IpAddr, ProcessId>,
    /// The addresses of the caller and of the called, while a link opens. The entry of a refused link is removed.
    opening: RefCell<BTreeMap<LinkId, [SocketAddr; 2]>>,
    /// For each end that was closed in order, the number of messages that it had sent.
    closed: RefCell<BTreeMap<(LinkId, ProcessId), u64>>,
    /// Whether some segments arrive in two parts, as in a quarter of all runs.
    splits: bool,
    /// `None` unless the segments are read.
    pub tap: Option<Rc<dyn Tap>>,
}

/// Sees each segment with data that leaves or arrives.
pub(super) trait Tap {
    /// Returns a number for the segment.
    fn leaves(&self, world: &mut ServerContext<'_>, route: Passage, bytes: &[u8]) -> usize;
    fn arrives(&self, world: &mut ServerContext<'_>, number: usize);
}

/// The way of a segment from the running process.
#[derive(Clone, Copy)]
pub(super) struct Passage {
    pub link: LinkId,
    #[cfg_attr(not(feature = "redis"), expect(dead_code, reason = "only the tap for Redis reads it"))]
    pub target: ProcessId,
    pub label: &'static str,
}

impl Network {
    pub fn of(roster: &Roster, plan: &Plan) -> Network {
        let all = (0..).map(ProcessId).zip(&roster.processes);
        let own = all.filter(|(_, process)| process.role != ProcessRole::Resource);
        let machines = own.map(|(id, _)| (address_of(id), id)).collect();
        let splits = plan.rules.harsh_io && plan.key.below(SPLITS, 4) == 0;
        Network { machines, splits, opening: RefCell::default(), closed: RefCell::default(), tap: None }
    }

    /// The addresses of the caller and of the called, for a link that opens.
    pub fn addresses(&self, link: LinkId) -> Option<[SocketAddr; 2]> {
        self.opening.borrow().get(&link).copied()
    }

    /// Ends the opening of a link. If the called end does this, the caller is refused.
    pub fn end_opening(&self, link: LinkId) {
        self.opening.borrow_mut().remove(&link);
    }

    /// Notes that an end closes in order, after this many segments. Otherwise its peer sees a reset.
    pub fn note_close(&self, link: LinkId, process: ProcessId, sent: u64) {
        self.closed.borrow_mut().insert((link, process), sent);
    }

    /// `answer` is the label for whatever the receiver sends back.
    pub fn send(&self, world: &mut ServerContext<'_>, route: Passage, bytes: Vec<u8>, answer: &'static str) {
        let tap = self.tap.as_ref().filter(|_| !bytes.is_empty());
        let (number, size) = (tap.map(|tap| tap.leaves(world, route, &bytes)), bytes.len());
        world.write_sized(route.link, route.label, Box::new(Segment { bytes, answer, number }), size);
    }

    pub fn note_arrival(&self, world: &mut ServerContext<'_>, segment: &Segment) {
        if let (Some(tap), Some(number)) = (&self.tap, segment.number) {
            tap.arrives(world, number);
        }
    }
}

/// The body of a message on a link.
pub(super) struct Segment {
    pub bytes: Vec<u8>,
    /// The label for whatever the receiver sends back.
    pub answer: &'static str,
    /// The number that the [`Tap`] gave it.
    pub number: Option<usize>,
}

struct End {
    feed: UnboundedSender<Vec<u8>>,
    status: Arc<Status>,
    /// The rest of a segment that was split, and the segments behind it.
    held: Vec<Vec<u8>>,
    /// Whether the peer has shut down its writing direction.
    is_at_end: bool,
    peer: ProcessId,
    answer: &'static str,
    sent: u64,
    received: u64,
}

impl End {
    fn pass_on(&mut self, bytes: Vec<u8>) {
        self.is_at_end = bytes.is_empty();
        self.status.change_unread(|unread| unread + bytes.len());
        let _ = self.feed.send(bytes);
    }

    fn release(&mut self) {
        std::mem::take(&mut self.held).into_iter().for_each(|bytes| self.pass_on(bytes));
    }

    /// Tells the stream that the peer has closed or reset the connection.
    fn disconnect(mut self, is_reset: bool, is_harsh: bool) {
        self.release();
        self.status.is_reset.store(is_reset && !self.is_at_end, Relaxed);
        self.status.takes_last_write.store(!is_reset && is_harsh, Relaxed);
    }
}

/// The listeners and connections of one process.
pub(super) struct Sockets {
    machine: Arc<Machine>,
    network: Rc<Network>,
    me: ProcessId,
    listeners: BTreeMap<u16, (IpAddr, UnboundedSender<Stream>)>,
    connecting: BTreeMap<LinkId, Answer<Stream>>,
    ends: BTreeMap<Route, End>,
    /// The number of ports that the kernel has chosen.
    chosen: u64,
    /// The end for which the kernel has to call `release`, and the time until then.
    pub just_split: Option<(Route, Span)>,
}

impl Sockets {
    pub fn new(machine: Arc<Machine>, network: Rc<Network>, me: ProcessId) -> Sockets {
        let (listeners, connecting, ends) = Default::default();
        Sockets { machine, network, me, listeners, connecting, ends, chosen: 0, just_split: None }
    }

    fn is_own(&self, address: IpAddr) -> bool {
        address.is_unspecified() || address.is_loopback() || address == address_of(self.me)
    }

    fn free_port(&mut self) -> u16 {
        self.chosen += 1;
        FIRST_FREE_PORT + (self.chosen % u64::from(FIRST_FREE_PORT)) as u16
    }

    fn listener(&self, at: SocketAddr) -> Option<UnboundedSender<Stream>> {
        let (bound, accept) = self.listeners.get(&at.port())?;
        (!accept.is_closed() && (bound.is_unspecified() || *bound == at.ip())).then(|| accept.clone())
    }

    fn add(&mut self, route: Route, peer: ProcessId, addresses: [SocketAddr; 2]) -> Stream {
        let (stream, feed) = Stream::new(self.machine.clone(), route, addresses);
        let (status, held) = (stream.status.clone(), Vec::new());
        let end = End { feed, status, held, is_at_end: false, peer, answer: DATA, sent: 0, received: 0 };
        self.ends.insert(route, end);
        stream
    }

    pub fn listen(&mut self, mut at: SocketAddr, accept: UnboundedSender<Stream>) -> io::Result<SocketAddr> {
        if at.port() == 0 {
            at.set_port(self.free_port());
        }
        if !self.is_own(at.ip()) {
            return Err(ErrorKind::AddrNotAvailable.into());
        } else if self.listeners.get(&at.port()).is_some_and(|(_, other)| !other.is_closed()) {
            return Err(ErrorKind::AddrInUse.into());
        }
        self.listeners.insert(at.port(), (at.ip(), accept));
        Ok(at)
    }

    pub fn connect(&mut self, world: &mut ServerContext<'_>, to: SocketAddr, answer: Answer<Stream>) {
        let from = SocketAddr::new(address_of(self.me), self.free_port());
        if self.is_own(to.ip()) {
            let _ = answer.send(self.connect_within(from, to));
        } else if let Some(peer) = self.network.machines.get(&to.ip()) {
            let link = world.connect(*peer);
            self.network.opening.borrow_mut().insert(link, [from, to]);
            self.connecting.insert(link, answer);
        } else {
            let _ = answer.send(Err(ErrorKind::HostUnreachable.into()));
        }
    }

    fn connect_within(&mut self, from: SocketAddr, to: SocketAddr) -> io::Result<Stream> {
        let accept = self.listener(to).ok_or(ErrorKind::ConnectionRefused)?;
        let _ = accept.send(self.add(Route::Loopback(2 * self.chosen), self.me, [to, from]));
        Ok(self.add(Route::Loopback(2 * self.chosen + 1), self.me, [from, to]))
    }

    pub fn cancel_connects(&mut self, world: &mut ServerContext<'_>) {
        self.connecting.retain(|link, answer| {
            let is_wanted = !answer.is_closed();
            if !is_wanted {
                world.close(*link);
            }
            is_wanted
        });
    }

    /// `call` is the client's call to which the bytes belong.
    pub fn write(
        &mut self,
        world: &mut ServerContext<'_>,
        route: Route,
        bytes: Vec<u8>,
        call: Option<MessageLabel>,
    ) {
        match (route, self.ends.get_mut(&route)) {
            (_, None) => {}
            (Route::Loopback(end), _) => self.deliver(world, Route::Loopback(end ^ 1), bytes),
            (Route::Link(link), Some(end)) => {
                let call = call.filter(|_| !bytes.is_empty());
                let MessageLabel { ask, answer } =
                    call.unwrap_or(MessageLabel { ask: end.answer, answer: DATA });
                let label = if bytes.is_empty() { "shutdown" } else { ask };
                end.sent += 1;
                self.network.send(world, Passage { link, target: end.peer, label }, bytes, answer);
            }
        }
    }

    pub fn close(&mut self, world: &mut ServerContext<'_>, route: Route) {
        let (Some(end), is_harsh) = (self.ends.remove(&route), self.machine.is_harsh) else { return };
        // Linux resets a connection that is closed with unread data (RFC 2525, 2.17).
        let resets = is_harsh && end.status.unread.load(Relaxed) > 0;
        match route {
            Route::Loopback(end) => {
                let peer = self.ends.remove(&Route::Loopback(end ^ 1));
                peer.into_iter().for_each(|peer| peer.disconnect(resets, is_harsh));
            }
            Route::Link(link) => {
                if !resets {
                    self.network.note_close(link, self.me, end.sent);
                }
                world.close(link);
            }
        }
    }

    /// Closes all connections in order, as the kernel does for a process that was killed.
    pub fn close_all(&mut self, world: &mut ServerContext<'_>) {
        Vec::from_iter(self.ends.keys().copied()).into_iter().for_each(|route| self.close(world, route));
    }

    pub fn linked(&mut self, world: &mut ServerContext<'_>, link: LinkId, peer: ProcessId) {
        let (addresses, route) = (self.network.addresses(link), Route::Link(link));
        let accept = addresses.and_then(|[_, to]| self.listener(to));
        match (self.connecting.remove(&link), addresses, accept) {
            (None, Some([from, to]), Some(accept)) => {
                return drop(accept.send(self.add(route, peer, [to, from])));
            }
            (Some(answer), Some(addresses), _) => drop(answer.send(Ok(self.add(route, peer, addresses)))),
            (answer, ..) => {
                answer.into_iter().for_each(refuse);
                world.close(link);
            }
        }
        self.network.end_opening(link);
    }

    pub fn receive(&mut self, world: &mut ServerContext<'_>, link: LinkId, segment: Segment) {
        self.network.note_arrival(world, &segment);
        let Segment { bytes, answer, .. } = segment;
        if let Some(end) = self.ends.get_mut(&Route::Link(link)) {
            end.received += 1;
            if !bytes.is_empty() {
                end.answer = answer;
            }
            self.deliver(world, Route::Link(link), bytes);
        }
    }

    fn deliver(&mut self, world: &mut ServerContext<'_>, route: Route, mut bytes: Vec<u8>) {
        let Some(end) = self.ends.get_mut(&route) else { return };
        if !end.held.is_empty() {
            return end.held.push(bytes);
        }
        if self.network.splits && !bytes.is_empty() && world.random() >> 62 == 0 && world.is_alive() {
            end.held.push(bytes.split_off((world.random() >> 32) as usize % bytes.len()));
            self.just_split = Some((route, Span(1 + world.random() % MAX_GAP.0)));
            if bytes.is_empty() {
                return;
            }
        }
        end.pass_on(bytes);
    }

    /// Passes on the segments that an end holds back.
    pub fn release(&mut self, route: Route) {
        self.ends.get_mut(&route).into_iter().for_each(End::release);
    }

    pub fn unlinked(&mut self, link: LinkId) {
        if let Some(answer) = self.connecting.remove(&link) {
            refuse(answer);
        } else if let Some(end) = self.ends.remove(&Route::Link(link)) {
            let is_reset = self.network.closed.borrow_mut().remove(&(link, end.peer)) != Some(end.received);
            end.disconnect(is_reset, self.machine.is_harsh);
        }
    }
}

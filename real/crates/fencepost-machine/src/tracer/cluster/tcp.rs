//! The TCP sockets of a machine. They are really Unix sockets, which have no timers and reach no network.
//!
//! The tracer keeps their addresses, and makes `listen` and `connect` on a copy of the descriptor.

use super::calls::{OpenFile, pass};
use super::forks::Handle;
use super::handshake::{self, Handshake};
use super::tcp_timers::TimerOptions;
use super::wires::Peer;
use super::{Step, address_of, machine_at};
use crate::cluster::{MachineId, MachineOutput, StreamId};
use crate::host::{Socket, UncontrolledAction};
use crate::tracer::descriptor::{Processes, inode};
use crate::tracer::memory;
use crate::tracer::network::socket::{self, Address};
use crate::tracer::registers::Registers;
use crate::tracer::table::name_of;
use fencepost_model::Span;
use libc::pid_t;
use nix::errno::Errno;
use nix::sys::socket::{
    AddressFamily, Backlog, SockFlag, SockType, UnixAddr, accept4, bind, connect, getpeername, listen,
};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::os::fd::{AsRawFd, OwnedFd};

/// The ports for sockets that ask for none. The callers from other machines have those of the second range.
const OWN_PORTS: std::ops::Range<u16> = 32_768..46_000;
const CALLER_PORTS: std::ops::Range<u16> = 46_000..61_000;
/// The options for the timers, each with Linux's default and the values that it accepts.
const TIMER_OPTIONS: [(i32, i32, std::ops::RangeInclusive<i32>); 4] = [
    (libc::TCP_KEEPIDLE, 7_200, 1..=32_767),
    (libc::TCP_KEEPINTVL, 75, 1..=32_767),
    (libc::TCP_KEEPCNT, 9, 1..=127),
    (libc::TCP_USER_TIMEOUT, 0, 0..=i32::MAX),
];
const FLAGS: SockFlag = SockFlag::SOCK_NONBLOCK.union(SockFlag::SOCK_CLOEXEC);

#[derive(Debug)]
pub(super) struct Sockets {
    /// By inode, which survives `dup` and `fork`.
    all: BTreeMap<u64, Tcp>,
    /// The sockets that the program has bound, in that order. Some may have been closed.
    bound: Vec<Socket>,
    /// Receives the connections to other machines.
    gateway: OwnedFd,
    gateway_name: UnixAddr,
    ports: usize,
    /// The inodes of the sockets that have timed out, until the program has got that error.
    pub timed_out: BTreeSet<u64>,
    /// The inodes of the sockets whose handshake is pending.
    pub dialling: BTreeMap<StreamId, u64>,
}

#[derive(Debug, Default)]
pub(super) struct Tcp {
    own: Option<SocketAddrV4>,
    peer: Option<SocketAddrV4>,
    pub handshake: Option<Handshake>,
    /// The connections that a listener has not accepted yet; `None` for other sockets.
    backlog: Option<VecDeque<Connection>>,
    /// The options of TCP and IP that the program has set. Only those for the timers have an effect.
    options: BTreeMap<(i32, i32), i32>,
    timers: TimerOptions,
}

#[derive(Clone, Copy, Debug)]
struct Connection {
    from: SocketAddrV4,
    to: SocketAddrV4,
    /// `None` for a connection within the machine.
    stream: Option<StreamId>,
}

/// The real name of the listener with this inode.
fn name_of_listener(inode: u64) -> nix::Result<UnixAddr> {
    UnixAddr::new_abstract(format!("fencepost/{inode}").as_bytes())
}

fn listen_under_name(socket: &OwnedFd) -> nix::Result<UnixAddr> {
    let name = name_of_listener(nix::sys::stat::fstat(socket)?.st_ino)?;
    bind(socket.as_raw_fd(), &name)?;
    listen(socket, Backlog::MAXCONN).map(|()| name)
}

impl Sockets {
    pub fn new(processes: &Processes) -> nix::Result<Sockets> {
        let gateway = processes.socket(AddressFamily::Unix, SockType::Stream)?;
        let gateway_name = listen_under_name(&gateway)?;
        Ok(Sockets {
            all: BTreeMap::new(),
            bound: Vec::new(),
            gateway,
            gateway_name,
            ports: 0,
            timed_out: BTreeSet::new(),
            dialling: BTreeMap::new(),
        })
    }

    pub fn is_tcp(&self, file: &OpenFile) -> bool {
        file.is(libc::S_IFSOCK) && self.all.contains_key(&file.status.st_ino)
    }

    pub fn get(&mut self, inode: u64) -> &mut Tcp {
        self.all.entry(inode).or_default()
    }

    pub fn timer_options(&self, inode: u64) -> TimerOptions {
        self.all.get(&inode).map(|it| it.timers).unwrap_or_default()
    }

    fn next_port(&mut self, range: std::ops::Range<u16>) -> u16 {
        self.ports += 1;
        range.start + (self.ports % range.len()) as u16
    }

    fn connect_to_listener(&mut self, socket: &OwnedFd, connection: Connection) -> nix::Result<()> {
        for inode in self.bound.iter().map(|it| it.inode) {
            if let Some(Tcp { own: Some(own), backlog: Some(backlog), .. }) = self.all.get_mut(&inode)
                && overlap(*own, connection.to)
                && connect(socket.as_raw_fd(), &name_of_listener(inode)?).is_ok()
            {
                backlog.push_back(connection);
                return Ok(());
            }
        }
        Err(Errno::ECONNREFUSED)
    }

    /// Connects a socket to the tracer, and returns the tracer's end.
    fn connect_to_gateway(&self, socket: &OwnedFd) -> nix::Result<Handle> {
        connect(socket.as_raw_fd(), &self.gateway_name)?;
        accept4(&self.gateway, FLAGS).map(Handle::from)
    }
}

fn overlap(one: SocketAddrV4, other: SocketAddrV4) -> bool {
    one.port() == other.port()
        && (one.ip() == other.ip() || one.ip().is_unspecified() || other.ip().is_unspecified())
}

impl Step<'_> {
    pub(super) fn create_socket(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        socket::check_kind(call.int(0), call.int(1), call.int(2))?;
        match (call.int(0), call.int(1) & !FLAGS.bits()) {
            (libc::AF_INET6, _) => Err(Errno::EAFNOSUPPORT),
            (libc::AF_INET, libc::SOCK_STREAM) => {
                let mut unix = *call;
                (unix.arguments[0], unix.arguments[2]) = (libc::AF_UNIX as u64, 0);
                unix.replace_call(id)?;
                self.pass_until_return(id, call)
            }
            _ => pass(id),
        }
    }

    pub(super) fn finish_socket(&mut self, id: pid_t, call: &Registers, result: i64) -> nix::Result<()> {
        self.life.sockets.all.extend(inode(id, result as i32).map(|inode| (inode, Tcp::default())));
        call.finish_call(id, result)
    }

    pub(super) fn finish_accept(&mut self, id: pid_t, call: &Registers, accepted: i32) -> nix::Result<()> {
        self.program().socket_timeouts.inherit_from_listener(id, call, accepted.into());
        let sockets = &mut self.life.sockets.all;
        let Some(listener) = inode(id, call.int(0)).and_then(|it| sockets.get_mut(&it)) else {
            return Ok(());
        };
        let Some(Connection { from: peer, to: own, stream }) =
            listener.backlog.as_mut().and_then(VecDeque::pop_front)
        else {
            return Ok(());
        };
        let (options, timers) = (listener.options.clone(), listener.timers);
        let new = Tcp { own: Some(own), peer: Some(peer), options, timers, ..Tcp::default() };
        let Some(inode) = inode(id, accepted) else { return Ok(()) };
        sockets.insert(inode, new);
        if let Some(stream) = stream {
            let process = self.tracer.threads[&id].process;
            self.life.wires.set_their_end(stream, Socket { process, descriptor: accepted, inode });
        }
        // The kernel has replaced the size of the buffer, but every buffer has room for an IPv4 address.
        if call.arguments[1] == 0 { Ok(()) } else { show(id, call, peer, size_of::<libc::sockaddr_in>()) }
    }

    pub(super) fn handle_socket_call(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        let file = self.open(id, call, call.int(0))?;
        let (name, inode) = (name_of(call.number), file.status.st_ino);
        let error = match self.life.sockets.all.get(&inode).and_then(|it| it.handshake) {
            _ if (name, call.int(1), call.int(2)) != ("getsockopt", libc::SOL_SOCKET, libc::SO_ERROR) => None,
            Some(Handshake::Failed(error)) => Some(error),
            _ => self.take_time_out(&file, false).err(),
        };
        let is_for_kernel = name.ends_with("sockopt")
            && error.is_none()
            && call.int(1) == libc::SOL_SOCKET
            && !matches!(
                call.int(2),
                libc::SO_DOMAIN | libc::SO_PROTOCOL | libc::SO_REUSEPORT | libc::SO_KEEPALIVE
            );
        if !self.life.sockets.is_tcp(&file) || is_for_kernel {
            drop(file);
            return self.delegate(id, call);
        }
        let origin = Socket { process: self.tracer.threads[&id].process, descriptor: call.int(0), inode };
        let any = SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, 0);
        let room = || memory::read(id, call.arguments[2]).map(|it| u32::from_ne_bytes(it) as usize);
        let tcp = self.life.sockets.get(inode);
        match name {
            "bind" => self.bind(origin, address_in(id, call)?)?,
            "connect" if tcp.handshake.is_some() => return self.await_handshake(id, call, file, false),
            "connect" => {
                self.connect(&file, origin, address_in(id, call)?)?;
                return self.await_handshake(id, call, file, true);
            }
            "listen" if tcp.backlog.is_some() => {}
            "listen" => {
                if tcp.own.is_none() {
                    self.bind(origin, any)?;
                }
                listen_under_name(&file.copy)?;
                self.life.sockets.get(inode).backlog = Some(VecDeque::new());
            }
            "getsockname" => show(id, call, tcp.own.unwrap_or(any), room()?)?,
            "getpeername" if tcp.handshake.is_some_and(|it| it != Handshake::Accepted) => {
                return Err(Errno::ENOTCONN);
            }
            "getpeername" => show(id, call, tcp.peer.ok_or(Errno::ENOTCONN)?, room()?)?,
            "setsockopt" => {
                let value = memory::read(id, call.arguments[3]).map_or(0, i32::from_ne_bytes);
                tcp.set_option((call.int(1), call.int(2)), value)?;
            }
            _ => tcp.show_option(id, call, error)?,
        }
        drop(file);
        call.skip_call(id, 0).map(|()| true)
    }

    fn is_own(&self, address: Ipv4Addr) -> bool {
        let is_name = |network: &crate::tracer::network::Network| network.names.is_foreign(address.into());
        let is_foreign = self.tracer.programs[self.life.program].network.as_deref().is_some_and(is_name);
        address == address_of(self.machine)
            || address.is_unspecified()
            || address.is_loopback() && !is_foreign
    }

    fn bind(&mut self, origin: Socket, mut asked: SocketAddrV4) -> nix::Result<()> {
        if !self.is_own(*asked.ip()) {
            return Err(Errno::EADDRNOTAVAIL);
        }
        let (sockets, processes) =
            (&mut self.life.sockets, &self.tracer.programs[self.life.program].processes);
        if sockets.get(origin.inode).own.is_some() {
            return Err(Errno::EINVAL);
        }
        if asked.port() == 0 {
            asked.set_port(sockets.next_port(OWN_PORTS));
        }
        let shares =
            |inode| sockets.all[&inode].options.get(&(libc::SOL_SOCKET, libc::SO_REUSEPORT)) == Some(&1);
        let is_in_use = sockets.bound.iter().any(|old| {
            sockets.all[&old.inode].own.is_some_and(|own| overlap(own, asked))
                && !(shares(old.inode) && shares(origin.inode))
                && socket::is_open(processes, *old)
        });
        if is_in_use {
            return Err(Errno::EADDRINUSE);
        }
        sockets.get(origin.inode).own = Some(asked);
        sockets.bound.push(origin);
        Ok(())
    }

    fn connect(&mut self, file: &OpenFile, origin: Socket, mut to: SocketAddrV4) -> nix::Result<()> {
        if to.ip().is_unspecified() {
            to.set_ip(Ipv4Addr::LOCALHOST);
        }
        let (is_own, sockets) = (self.is_own(*to.ip()), &mut self.life.sockets);
        if sockets.get(origin.inode).peer.is_some() {
            return Err(Errno::EISCONN);
        }
        let bound = sockets.get(origin.inode).own;
        let port = bound.map_or_else(|| sockets.next_port(OWN_PORTS), |it| it.port());
        let host = if to.ip().is_loopback() { Ipv4Addr::LOCALHOST } else { address_of(self.machine) };
        let own = SocketAddrV4::new(host, port);
        let machine = machine_at(*to.ip());
        if is_own {
            let result = sockets.connect_to_listener(&file.copy, Connection { from: own, to, stream: None });
            sockets.get(origin.inode).handshake =
                Some(result.map_or_else(Handshake::Failed, |()| Handshake::Accepted));
        } else if machine.0 < self.machines {
            let end = sockets.connect_to_gateway(&file.copy)?;
            *self.streams += 1;
            let stream = StreamId(*self.streams);
            self.life.wires.emit(MachineOutput::Connect { stream, to: machine, port: to.port() })?;
            self.life.wires.add(
                stream,
                end,
                handshake::fill(&file.copy)?,
                Peer::new(machine, self.life.now),
            )?;
            self.life.sockets.dialling.insert(stream, origin.inode);
            self.life.sockets.get(origin.inode).handshake = Some(Handshake::Pending(stream));
            self.life.wires.set_their_end(stream, origin);
        } else {
            let program = self.program();
            let host =
                program.network.as_ref().map(|it| it.names.host((*to.ip()).into())).unwrap_or_default();
            program.troubles.insert(UncontrolledAction::Refused(host, to.port()));
            return Err(Errno::ECONNREFUSED);
        }
        let sockets = &mut self.life.sockets;
        sockets.bound.retain(|it| it.inode != origin.inode);
        let tcp = sockets.get(origin.inode);
        (tcp.own, tcp.peer) = (Some(own), Some(to));
        Ok(())
    }

    pub(super) fn connect_from(&mut self, stream: StreamId, from: MachineId, port: u16) -> nix::Result<()> {
        let end = Handle::from(self.program().processes.socket(AddressFamily::Unix, SockType::Stream)?);
        let (sockets, peer) = (&mut self.life.sockets, Peer::new(from, self.life.now));
        let from = SocketAddrV4::new(address_of(from), sockets.next_port(CALLER_PORTS));
        let to = SocketAddrV4::new(address_of(self.machine), port);
        match sockets.connect_to_listener(&end, Connection { from, to, stream: Some(stream) }) {
            Ok(()) => {
                self.life.wires.emit(MachineOutput::Data { stream, bytes: Vec::new() })?;
                self.life.wires.add(stream, end, 0, peer)?;
                self.life.wires.hear(stream, self.life.now);
                Ok(())
            }
            Err(_) => self.life.wires.emit(MachineOutput::Closed { stream, reset: true }),
        }
    }
}

impl Tcp {
    /// Forgets a failed `connect`, unless it has used up the Unix socket.
    pub fn allow_another_connect(&mut self, socket: &OwnedFd) {
        if getpeername::<UnixAddr>(socket.as_raw_fd()).is_err() {
            (self.handshake, self.peer) = (None, None);
        }
    }

    fn option(&self, option: (i32, i32)) -> i32 {
        let default =
            TIMER_OPTIONS.iter().find(|it| option == (libc::IPPROTO_TCP, it.0)).map_or(0, |it| it.1);
        self.options.get(&option).copied().unwrap_or(default)
    }

    fn set_option(&mut self, option: (i32, i32), value: i32) -> nix::Result<()> {
        if TIMER_OPTIONS.iter().any(|it| option == (libc::IPPROTO_TCP, it.0) && !it.2.contains(&value)) {
            return Err(Errno::EINVAL);
        }
        self.options.insert(option, value);
        let [idle, interval, probes, limit] =
            TIMER_OPTIONS.map(|it| self.option((libc::IPPROTO_TCP, it.0)) as u64);
        self.timers = TimerOptions {
            idle: (self.option((libc::SOL_SOCKET, libc::SO_KEEPALIVE)) != 0).then_some(Span::from_secs(idle)),
            interval: Span::from_secs(interval),
            probes: probes as u32,
            user_timeout: (limit > 0).then_some(Span::from_millis(limit)),
        };
        Ok(())
    }

    /// Answers `getsockopt`. A structure, such as that of `TCP_INFO`, is all zeros.
    fn show_option(&self, id: pid_t, call: &Registers, error: Option<Errno>) -> nix::Result<()> {
        const MAX_BYTES: u32 = 256;
        let value = match (call.int(1), call.int(2)) {
            (libc::SOL_SOCKET, libc::SO_ERROR) => error.map_or(0, |it| it as i32),
            (libc::SOL_SOCKET, libc::SO_DOMAIN) => libc::AF_INET,
            (libc::SOL_SOCKET, libc::SO_PROTOCOL) => libc::IPPROTO_TCP,
            (libc::IPPROTO_IP, libc::IP_OPTIONS) => return memory::write(id, call.arguments[4], &[0; 4]),
            option => self.option(option),
        };
        let length = u32::from_ne_bytes(memory::read(id, call.arguments[4])?).min(MAX_BYTES);
        let mut bytes = value.to_ne_bytes().to_vec();
        bytes.resize(length as usize, 0);
        memory::write(id, call.arguments[3], &bytes)?;
        memory::write(id, call.arguments[4], &length.to_ne_bytes())
    }
}

fn address_in(id: pid_t, call: &Registers) -> nix::Result<SocketAddrV4> {
    match Address::read(id, call.arguments[1], call.arguments[2])? {
        Address::Inet(SocketAddr::V4(address)) => Ok(address),
        _ => Err(Errno::EAFNOSUPPORT),
    }
}

/// Writes an address to the buffer of a call, which has room for this many bytes.
fn show(id: pid_t, call: &Registers, address: SocketAddrV4, room: usize) -> nix::Result<()> {
    let bytes = Address::Inet(address.into()).encode(false);
    memory::write(id, call.arguments[1], &bytes[..room.min(bytes.len())])?;
    memory::write(id, call.arguments[2], &(bytes.len() as u32).to_ne_bytes())
}

//! Binds and connects the internet sockets of a program, always on loopback.

use super::socket::{self, Kind, OpenSocket};
use super::{Action, Call, Network, Reach, errno};
use crate::host::{IncomingConnection, Socket, UncontrolledAction, host_and_port, short_sleep};
use crate::tracer::descriptor::Processes;
use crate::tracer::sys;
use nix::errno::Errno;
use nix::sys::socket::{SockaddrStorage, bind, connect, getpeername, getsockopt, setsockopt, sockopt};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// The state of a TCP socket that is neither connected nor connecting (`TCP_CLOSE`).
const UNCONNECTED: u8 = 7;
/// The most short sleeps while the kernel completes a handshake on loopback, which rarely needs any.
const MAX_HANDSHAKE_SLEEPS: usize = 20_000;
/// The lowest port that a machine of a cluster gives to a socket that asks for any.
const FIRST_FREE_PORT: u16 = 32_768;

#[derive(Clone, Copy, Debug)]
pub(super) struct Dialled {
    pub address: SocketAddr,
    /// Whether the connection goes to the caller, and not to the same program or to another server.
    pub goes_to_caller: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Bound {
    origin: Socket,
    pub kind: Kind,
    /// The address that the program asked for, with the real port if it asked for any free one.
    pub asked: SocketAddr,
    pub real_port: u16,
    /// Whether the socket is really bound to `::1`, and not to 127.0.0.1. Only UDP sockets are.
    pub is_on_ipv6: bool,
    sharing: Sharing,
}

/// The options that the program had set when it bound a socket.
#[derive(Clone, Copy, Debug)]
struct Sharing {
    reuses_port: bool,
    reuses_address: bool,
    /// Whether the socket is for IPv6, and also takes IPv4.
    is_dual: bool,
}

impl Bound {
    /// Whether the socket also gets what is sent to this address.
    fn covers(&self, address: IpAddr) -> bool {
        let own = self.asked.ip();
        own == address
            || (own.is_unspecified() && (own.is_ipv4() == address.is_ipv4() || self.sharing.is_dual))
    }

    fn receives(&self, processes: &Processes) -> bool {
        socket::is_open(processes, self.origin)
    }
}

impl Network {
    /// Binds the socket to loopback, on a free port unless it is the port of a server.
    pub(super) fn bind(&mut self, call: &Call, asked: SocketAddr) -> nix::Result<()> {
        let socket = &call.socket;
        let sharing = Sharing {
            reuses_port: getsockopt(&socket.copy, sockopt::ReusePort)?,
            reuses_address: getsockopt(&socket.copy, sockopt::ReuseAddr)?,
            is_dual: socket.is_v6 && !getsockopt(&socket.copy, sockopt::Ipv6V6Only)?,
        };
        let mut new = Bound {
            origin: socket.origin,
            kind: socket.kind,
            asked,
            real_port: 0,
            is_on_ipv6: false,
            sharing,
        };
        if self.bound.values().any(|old| self.conflict(old, &new) && old.receives(call.processes)) {
            return Err(Errno::EADDRINUSE);
        }
        let is_real = matches!(self.reach, Reach::Server { port, .. } if port == asked.port());
        if !is_real {
            // With these options, the kernel may choose a port that another socket has.
            setsockopt(&socket.copy, sockopt::ReusePort, &false)?;
            setsockopt(&socket.copy, sockopt::ReuseAddr, &false)?;
        }
        let port = if is_real { asked.port() } else { 0 };
        new.is_on_ipv6 = socket.kind == Kind::Datagram
            && asked.ip() == Ipv6Addr::LOCALHOST
            && bind(socket.raw(), &socket.loopback_of(true, port)).is_ok();
        if !new.is_on_ipv6 {
            allow_ipv4(socket);
            bind(socket.raw(), &socket.loopback(port))?;
        }
        setsockopt(&socket.copy, sockopt::ReusePort, &sharing.reuses_port)?;
        setsockopt(&socket.copy, sockopt::ReuseAddr, &sharing.reuses_address)?;
        new.real_port = socket.real_port()?;
        if asked.port() == 0 && self.reach == Reach::Machine {
            // The real port differs from run to run, and other machines would see it.
            self.bound.retain(|_, old| old.receives(call.processes));
            let is_free = |port: &u16| self.bound.values().all(|old| old.asked.port() != *port);
            new.asked.set_port((FIRST_FREE_PORT..=u16::MAX).find(is_free).ok_or(Errno::EADDRINUSE)?);
        } else if asked.port() == 0 {
            new.asked.set_port(new.real_port);
        }
        let real = |it: &Bound| (it.kind, it.real_port, it.is_on_ipv6);
        self.bound.retain(|_, old| real(old) != real(&new));
        self.bound.insert(socket.inode, new);
        Ok(())
    }

    /// Whether the kernel would refuse to bind `new` while `old` is open.
    fn conflict(&self, old: &Bound, new: &Bound) -> bool {
        let may_share = (old.sharing.reuses_port && new.sharing.reuses_port)
            || (old.sharing.reuses_address
                && new.sharing.reuses_address
                && !self.listening.contains(&old.origin.inode));
        (old.kind, old.asked.port()) == (new.kind, new.asked.port())
            && (old.covers(new.asked.ip()) || new.covers(old.asked.ip()))
            && !may_share
    }

    /// Binds a socket that has no port yet, before the kernel binds it to all interfaces. Returns its port.
    pub(super) fn ensure_bound(&mut self, call: &Call) -> nix::Result<u16> {
        let socket = &call.socket;
        if socket.real_port()? == 0 {
            let any: IpAddr =
                if socket.is_v6 { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() };
            self.bind(call, SocketAddr::new(any, 0))?;
        }
        socket.real_port()
    }

    pub(super) fn listen(&mut self, call: &Call) -> nix::Result<Action> {
        self.ensure_bound(call)?;
        send_at_once(&call.socket);
        self.listening.retain(|inode| self.bound.get(inode).is_some_and(|it| it.receives(call.processes)));
        if !self.listening.contains(&call.socket.inode) {
            self.listening.push(call.socket.inode);
        }
        Ok(Action::Pass)
    }

    /// The open TCP listeners, each with the port that the program sees and its real address.
    pub fn listeners(&self, processes: &Processes) -> Vec<(u16, SocketAddr)> {
        let open = self.listening_sockets().filter(|it| it.receives(processes));
        open.map(|it| (it.asked.port(), (Ipv4Addr::LOCALHOST, it.real_port).into())).collect()
    }

    /// The real port of the socket that gets the datagrams for this address; `None` if there is none.
    pub(super) fn real_datagram_port(&self, to: SocketAddr, processes: &Processes) -> Option<u16> {
        let fits =
            |it: &&Bound| it.kind == Kind::Datagram && it.asked.port() == to.port() && it.covers(to.ip());
        self.bound.values().filter(fits).find(|it| it.receives(processes)).map(|it| it.real_port)
    }

    fn listening_sockets(&self) -> impl Iterator<Item = &Bound> {
        self.listening.iter().filter_map(|inode| self.bound.get(inode))
    }

    /// The program's own socket at this address; `None` if it has none there.
    pub(super) fn own_socket(&self, call: &Call, to: SocketAddr) -> Option<Bound> {
        let same_port = |it: &&Bound| it.kind == call.socket.kind && it.asked.port() == to.port();
        let mut candidates: Vec<&Bound> = match call.socket.kind {
            Kind::Stream => self.listening_sockets().filter(same_port).collect(),
            Kind::Datagram => self.bound.values().filter(same_port).collect(),
        };
        candidates.retain(|it| match it.asked.ip() {
            own if own == to.ip() => true,
            own if own.is_unspecified() => self.names.is_this_machine(to.ip()),
            _ => self.names.is_localhost(to.ip()),
        });
        candidates.sort_by_key(|it| (it.asked.ip() != to.ip(), it.asked.is_ipv4() != to.is_ipv4()));
        candidates.into_iter().find(|it| it.receives(call.processes)).copied()
    }

    pub(super) fn connect(&mut self, call: &mut Call, to: SocketAddr) -> nix::Result<Action> {
        let socket = &call.socket;
        if to.is_ipv6() && !socket.is_v6 {
            return Err(Errno::EAFNOSUPPORT);
        }
        allow_ipv4(socket);
        if socket.kind == Kind::Datagram {
            return self.connect_datagram(call, to);
        }
        let gateway = self.gateway.local_addr().map_err(errno)?.port();
        if sys::tcp_info(socket.raw())?[0] != UNCONNECTED {
            // A repeated call only asks how the first one went, and the kernel ignores its address.
            return connect(socket.raw(), &socket.loopback(gateway)).map(|()| Action::Return(0));
        }
        let inner = self.route(call, to)?;
        let socket = &call.socket;
        send_at_once(socket);
        // Fast Open would put off the handshake until the first send. Not all kernels have it.
        let _ = setsockopt(&socket.copy, sockopt::TcpFastOpenConnect, &false);
        let result = connect(socket.raw(), &socket.loopback(inner.unwrap_or(gateway)));
        if matches!(result, Ok(()) | Err(Errno::EINPROGRESS | Errno::EINTR)) {
            self.dialled.insert(socket.inode, Dialled { address: to, goes_to_caller: inner.is_none() });
            if inner.is_none() {
                self.accept(socket, to)?;
            }
        }
        match result {
            // The tracer's tick has interrupted a blocking call. The program waits for the handshake that
            // has begun, so the kernel ignores its address.
            Err(Errno::EINTR) => Ok(Action::Pass),
            result => result.map(|()| Action::Return(0)),
        }
    }

    /// The real port of the own listener or the other server at this address; `None` if the connection goes to
    /// the caller. Fails if it is refused.
    fn route(&self, call: &mut Call, to: SocketAddr) -> nix::Result<Option<u16>> {
        let (host, port) = (self.names.host(to.ip()), to.port());
        let route = match (&self.reach, self.own_socket(call, to).map(|own| own.real_port)) {
            (Reach::Ports(ports), _) if ports.contains(&port) => Some(None),
            (_, Some(own)) => return Ok(Some(own)),
            (Reach::Anywhere, None) => Some(None),
            (Reach::Server { peers, .. }, None) => peers.get(&port).map(|peer| Some(*peer)),
            (Reach::Ports(_) | Reach::Machine, None) => None,
        };
        call.contacts.insert(host_and_port(&host, port));
        call.troubles.extend(route.is_none().then_some(UncontrolledAction::Refused(host, port)));
        route.filter(|_| !call.refuses).ok_or(Errno::ECONNREFUSED)
    }

    /// Takes the other end of a new connection from the gateway, whose backlog therefore never fills.
    fn accept(&mut self, socket: &OpenSocket, to: SocketAddr) -> nix::Result<()> {
        let port = socket.real_port()?;
        for _ in 0..MAX_HANDSHAKE_SLEEPS {
            match self.gateway.accept() {
                Ok((client, from)) if from.port() == port => {
                    let (host, socket) = (self.names.host(to.ip()), Some(socket.origin));
                    self.incoming.push(IncomingConnection { client, socket, host, port: to.port() });
                    return Ok(());
                }
                // Close connections from other processes.
                Ok(_) => {}
                Err(error) if error.kind() == std::io::ErrorKind::WouldBlock => short_sleep(),
                Err(error) => return Err(errno(error)),
            }
        }
        Err(Errno::ETIMEDOUT)
    }

    fn connect_datagram(&mut self, call: &Call, to: SocketAddr) -> nix::Result<Action> {
        let own = self.own_socket(call, to);
        if own.is_some_and(|own| own.is_on_ipv6) && call.socket.real_port()? == 0 {
            self.bind(call, (Ipv6Addr::LOCALHOST, 0).into())?;
        }
        self.ensure_bound(call)?;
        let is_on_ipv6 = self.is_on_ipv6(&call.socket);
        let port = match own.filter(|own| own.is_on_ipv6 == is_on_ipv6) {
            Some(own) => own.real_port,
            None => self.stand_in(to, is_on_ipv6, call.processes)?.local_addr().map_err(errno)?.port(),
        };
        connect(call.socket.raw(), &call.socket.loopback_of(is_on_ipv6, port))?;
        self.dialled.insert(call.socket.inode, Dialled { address: to, goes_to_caller: false });
        Ok(Action::Return(0))
    }

    pub(super) fn is_on_ipv6(&self, socket: &OpenSocket) -> bool {
        self.bound.get(&socket.inode).is_some_and(|bound| bound.is_on_ipv6)
    }

    /// The result of `getsockname`; `None` if it is the real address.
    pub(super) fn own_address(&self, socket: &OpenSocket) -> Option<SocketAddr> {
        let is_dialled = self.dialled.contains_key(&socket.inode);
        let mut address = match self.bound.get(&socket.inode) {
            Some(bound) if !is_dialled => return Some(bound.asked),
            Some(bound) => bound.asked,
            None if is_dialled => return None,
            // An accepted socket has the port of its listener.
            None => {
                let port = socket.real_port().ok()?;
                self.listening_sockets().find(|it| it.real_port == port)?.asked
            }
        };
        if address.ip().is_unspecified() {
            let is_remote = self.dialled.get(&socket.inode).is_some_and(|it| !it.address.ip().is_loopback());
            address
                .set_ip(self.names.own_address().filter(|_| is_remote).unwrap_or(Ipv4Addr::LOCALHOST).into());
        }
        Some(address)
    }

    /// The result of `getpeername`; `None` if it is the real address or an error.
    pub(super) fn peer_address(&self, socket: &OpenSocket) -> Option<SocketAddr> {
        let dialled = self.dialled.get(&socket.inode)?;
        getpeername::<SockaddrStorage>(socket.raw()).ok().map(|_| dialled.address)
    }
}

/// Turns off Nagle's algorithm, which waits for an acknowledgement that the kernel delays in real time. Accepted
/// sockets inherit this.
fn send_at_once(socket: &OpenSocket) {
    // This fails for a socket that is not for TCP, and so does the program's call.
    let _ = setsockopt(&socket.copy, sockopt::TcpNoDelay, &true);
}

/// Lets an IPv6 socket use 127.0.0.1, because many containers have no `::1`.
fn allow_ipv4(socket: &OpenSocket) {
    if socket.is_v6 {
        // This fails for a bound socket, on which the option is already off.
        let _ = setsockopt(&socket.copy, sockopt::Ipv6V6Only, &false);
    }
}

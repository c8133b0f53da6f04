//! Gives the tracer access to a program's sockets and to the addresses in its memory.

use crate::host::Socket;
use crate::tracer::descriptor::{Descriptor, Processes};
use crate::tracer::memory;
use crate::tracer::registers::Registers;
use libc::pid_t;
use nix::errno::Errno;
use nix::sys::socket::{
    AddressFamily, SockType, SockaddrLike, SockaddrStorage, getsockname, getsockopt, sockopt,
};
use nix::sys::stat::fstat;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::os::fd::{AsRawFd, OwnedFd, RawFd};

/// A copy of a program's descriptor for an internet or Unix socket. The socket cannot close while the copy
/// exists, so it is kept only for one call.
pub(super) struct OpenSocket {
    pub copy: OwnedFd,
    pub origin: Socket,
    pub inode: u64,
    pub kind: Kind,
    pub is_unix: bool,
    pub is_v6: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Stream,
    /// UDP and Unix datagram sockets.
    Datagram,
}

impl OpenSocket {
    /// Copies a descriptor. `None` if it is no socket, or one of another family such as netlink.
    pub fn of(
        processes: &Processes,
        descriptor: Descriptor,
        call: &Registers,
    ) -> nix::Result<Option<OpenSocket>> {
        let copy = processes.copy_descriptor(descriptor, call)?;
        let file = fstat(&copy)?;
        if file.st_mode & libc::S_IFMT != libc::S_IFSOCK {
            return Ok(None);
        }
        let family = getsockname::<SockaddrStorage>(copy.as_raw_fd()).ok().and_then(|name| name.family());
        let (is_unix, is_v6) = (family == Some(AddressFamily::Unix), family == Some(AddressFamily::Inet6));
        if !is_unix && !is_v6 && family != Some(AddressFamily::Inet) {
            return Ok(None);
        }
        let kind = match getsockopt(&copy, sockopt::SockType)? {
            SockType::Stream | SockType::SeqPacket => Kind::Stream,
            _ => Kind::Datagram,
        };
        let origin =
            Socket { process: descriptor.process, descriptor: descriptor.number, inode: file.st_ino };
        Ok(Some(OpenSocket { copy, origin, inode: file.st_ino, kind, is_unix, is_v6 }))
    }

    pub fn raw(&self) -> RawFd {
        self.copy.as_raw_fd()
    }

    /// The port to which the socket is really bound; 0 if it has none.
    pub fn real_port(&self) -> nix::Result<u16> {
        let name: SockaddrStorage = getsockname(self.raw())?;
        let port = name.as_sockaddr_in().map(|it| it.port());
        port.or(name.as_sockaddr_in6().map(|it| it.port())).ok_or(Errno::EAFNOSUPPORT)
    }

    /// This port on `::1` or on 127.0.0.1.
    pub fn loopback_of(&self, is_ipv6: bool, port: u16) -> SockaddrStorage {
        if is_ipv6 { SocketAddr::from((Ipv6Addr::LOCALHOST, port)).into() } else { self.loopback(port) }
    }

    /// This port on 127.0.0.1, in the address format of the socket.
    pub fn loopback(&self, port: u16) -> SockaddrStorage {
        let host = Ipv4Addr::LOCALHOST;
        SocketAddr::new(if self.is_v6 { host.to_ipv6_mapped().into() } else { host.into() }, port).into()
    }
}

/// Whether the program still has the socket, under any descriptor of any process.
pub(in crate::tracer) fn is_open(processes: &Processes, origin: Socket) -> bool {
    processes.find(origin).is_some()
}

/// Allows only the sockets whose traffic the tracer controls, and those that ask the kernel for its interfaces.
pub(in crate::tracer) fn check_kind(family: i32, kind: i32, protocol: i32) -> nix::Result<()> {
    match (family, kind & !(libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC), protocol) {
        (libc::AF_UNIX, ..)
        | (libc::AF_NETLINK, _, libc::NETLINK_ROUTE)
        | (libc::AF_INET | libc::AF_INET6, libc::SOCK_STREAM, 0 | libc::IPPROTO_TCP)
        | (libc::AF_INET | libc::AF_INET6, libc::SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => Ok(()),
        (libc::AF_INET | libc::AF_INET6 | libc::AF_NETLINK, ..) => Err(Errno::EPROTONOSUPPORT),
        _ => Err(Errno::EAFNOSUPPORT),
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::tracer) enum Address {
    /// An internet address. IPv4 addresses are never in their IPv6 form.
    Inet(SocketAddr),
    /// A path, or an abstract name that begins with a zero byte.
    Unix(Vec<u8>),
    Other,
}

impl Address {
    /// Reads a `sockaddr` from the memory of a thread.
    pub fn read(thread: pid_t, at: u64, length: u64) -> nix::Result<Address> {
        let mut bytes = vec![0; (length as u32 as usize).min(size_of::<libc::sockaddr_un>())];
        memory::read_into(thread, at, &mut bytes)?;
        if let Some(address) = parse_inet(&bytes) {
            return Ok(Address::Inet(SocketAddr::new(address.ip().to_canonical(), address.port())));
        }
        Ok(match bytes.strip_prefix(&(libc::AF_UNIX as u16).to_ne_bytes()) {
            None | Some([]) => Address::Other,
            Some(name @ [0, ..]) => Address::Unix(name.to_vec()),
            Some(path) => Address::Unix(path.iter().copied().take_while(|byte| *byte != 0).collect()),
        })
    }

    /// The `sockaddr` that the kernel would give to a socket of this family.
    pub fn encode(&self, is_v6: bool) -> Vec<u8> {
        let family = |family: i32| (family as u16).to_ne_bytes();
        match self {
            Address::Inet(address) => {
                let port = address.port().to_be_bytes();
                let v6 = |host: Ipv6Addr| {
                    [&family(libc::AF_INET6)[..], &port, &[0; 4], &host.octets(), &[0; 4]].concat()
                };
                match address.ip() {
                    IpAddr::V6(host) => v6(host),
                    IpAddr::V4(host) if is_v6 => v6(host.to_ipv6_mapped()),
                    IpAddr::V4(host) => [&family(libc::AF_INET)[..], &port, &host.octets(), &[0; 8]].concat(),
                }
            }
            Address::Unix(name) if name.starts_with(&[0]) => [&family(libc::AF_UNIX)[..], name].concat(),
            Address::Unix(path) => [&family(libc::AF_UNIX)[..], path, &[0]].concat(),
            Address::Other => Vec::new(),
        }
    }
}

fn parse_inet(bytes: &[u8]) -> Option<SocketAddr> {
    let family = i32::from(u16::from_ne_bytes(bytes.get(..2)?.try_into().ok()?));
    let port = u16::from_be_bytes(bytes.get(2..4)?.try_into().ok()?);
    let host: IpAddr = match family {
        libc::AF_INET => Ipv4Addr::from(<[u8; 4]>::try_from(bytes.get(4..8)?).ok()?).into(),
        libc::AF_INET6 => Ipv6Addr::from(<[u8; 16]>::try_from(bytes.get(8..24)?).ok()?).into(),
        _ => return None,
    };
    Some(SocketAddr::new(host, port))
}

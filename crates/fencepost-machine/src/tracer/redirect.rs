//! Redirects the connections of a program to fencepost.

use super::registers::Registers;
use super::{Tracer, memory, sys, thread::State};
use crate::host::UncontrolledAction;
use libc::pid_t;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// A socket address in the program's memory that is replaced during a call.
#[derive(Debug)]
pub(super) struct ReplacedAddress {
    address: u64,
    original: Vec<u8>,
}

impl ReplacedAddress {
    pub fn restore(&self, thread: pid_t) -> nix::Result<()> {
        memory::write(thread, self.address, &self.original)
    }
}

/// The size of the largest socket address that is supported.
const MAX_ADDRESS_BYTES: usize = size_of::<libc::sockaddr_un>();

/// A pseudo port number that means that the program listens on a Unix socket.
pub(super) const UNIX_SOCKET: u16 = 0;

impl Tracer {
    pub(super) fn handle_connect(&mut self, id: pid_t, call: Registers) -> nix::Result<bool> {
        let mut bytes = vec![0; (call.arguments[2] as usize).min(MAX_ADDRESS_BYTES)];
        memory::read_into(id, call.arguments[1], &mut bytes)?;
        let (process, socket) = (self.threads[&id].process, call.int(0));
        let program = &mut self.programs[self.threads[&id].program];
        let Some(address) = parse(&bytes) else {
            let is_foreign = !program.listening.contains(&UNIX_SOCKET) && !is_datagram(process, socket);
            if let Some(path) = unix_server(&bytes).filter(|_| is_foreign) {
                program.troubles.insert(UncontrolledAction::UnixSocket(path));
                return refuse(id, call);
            }
            return sys::resume(id, 0).map(|()| true);
        };
        let redirect = program.redirects.get(&address.port()).copied();
        if let Some(to) = redirect.filter(|_| !program.refuses) {
            let original = bytes.clone();
            write_loopback(&mut bytes, to);
            memory::write(id, call.arguments[1], &bytes)?;
            program.redirected.insert(process, socket, address.port());
            let rewritten = ReplacedAddress { address: call.arguments[1], original };
            self.threads.get_mut(&id).expect("a stopped thread is known to the tracer").state =
                State::Connecting(rewritten);
            sys::resume_until_return(id)?;
            return Ok(false);
        }
        if program.listening.contains(&address.port()) || is_datagram(process, socket) {
            return sys::resume(id, 0).map(|()| true);
        }
        if redirect.is_none() {
            program.troubles.insert(UncontrolledAction::Refused(address));
        }
        refuse(id, call)
    }
}

fn refuse(id: pid_t, call: Registers) -> nix::Result<bool> {
    call.skip_call(id, -i64::from(libc::ECONNREFUSED)).map(|()| true)
}

/// Extracts the path from the address of a Unix socket. `None` for other addresses, and for system services
/// such as nscd, D-Bus and syslog.
pub(super) fn unix_server(address: &[u8]) -> Option<String> {
    let path = address.strip_prefix(&(libc::AF_UNIX as u16).to_ne_bytes())?;
    let path = String::from_utf8_lossy(path.split(|byte| *byte == 0).next()?);
    let system = ["/nscd/", "/systemd/", "/dbus/", "/sss/", "/avahi-daemon/", "/uuidd/", "/dev/log"];
    (!path.is_empty() && !system.iter().any(|part| path.contains(part))).then(|| path.into_owned())
}

/// Whether this is a datagram socket, on which `connect` sends nothing. Name resolvers connect such sockets
/// only to compare addresses.
fn is_datagram(process: pid_t, socket: i32) -> bool {
    let kind = sys::copy_descriptor(process, socket)
        .and_then(|socket| nix::sys::socket::getsockopt(&socket, nix::sys::socket::sockopt::SockType));
    kind.is_ok_and(|kind| kind == nix::sys::socket::SockType::Datagram)
}

pub(super) fn local_port(process: pid_t, socket: i32) -> Option<u16> {
    let socket = std::net::TcpListener::from(sys::copy_descriptor(process, socket).ok()?);
    socket.local_addr().ok().map(|address| address.port())
}

pub(super) fn parse(bytes: &[u8]) -> Option<SocketAddr> {
    let family = i32::from(u16::from_ne_bytes(bytes.get(..2)?.try_into().ok()?));
    let port = u16::from_be_bytes(bytes.get(2..4)?.try_into().ok()?);
    let host: IpAddr = match family {
        libc::AF_INET => Ipv4Addr::from(<[u8; 4]>::try_from(bytes.get(4..8)?).ok()?).into(),
        libc::AF_INET6 => Ipv6Addr::from(<[u8; 16]>::try_from(bytes.get(8..24)?).ok()?).into(),
        _ => return None,
    };
    Some(SocketAddr::new(host, port))
}

/// Changes the address to this port on 127.0.0.1, in the address format of the socket.
fn write_loopback(bytes: &mut [u8], port: u16) {
    bytes[2..4].copy_from_slice(&port.to_be_bytes());
    let host = Ipv4Addr::LOCALHOST;
    if i32::from(u16::from_ne_bytes([bytes[0], bytes[1]])) == libc::AF_INET6 {
        bytes[8..24].copy_from_slice(&host.to_ipv6_mapped().octets());
    } else {
        bytes[4..8].copy_from_slice(&host.octets());
    }
}

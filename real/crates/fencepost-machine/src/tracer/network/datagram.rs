//! Delivers a program's datagrams to its own sockets and to other machines, answers DNS queries, and drops all others.

use super::socket::{Address, Kind};
use super::{Action, Call, Network, errno, unix};
use crate::host::host_and_port;
use crate::tracer::descriptor::Processes;
use crate::tracer::memory::{self, Message};
use crate::tracer::registers::Registers;
use libc::pid_t;
use nix::errno::Errno;
use nix::sys::socket::{AddressFamily, MsgFlags, SockType, SockaddrStorage, bind, sendto};
use std::collections::btree_map::Entry;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, UdpSocket};
use std::os::fd::AsRawFd;

const MAX_DATAGRAM_BYTES: u64 = 1 << 18;
const MAX_UDP_BYTES: usize = 65_507;
/// The size of `struct mmsghdr`, and the offset of its field for the number of bytes sent.
const BATCH_ENTRY: u64 = 64;
const BATCH_LENGTH: u64 = 56;
/// The most messages that the kernel takes in one `sendmmsg`.
const MAX_BATCH: u32 = 1024;

/// A datagram for another machine of the cluster.
#[derive(Debug)]
pub(in crate::tracer) struct Datagram {
    pub from_port: u16,
    pub to: SocketAddrV4,
    pub bytes: Vec<u8>,
}

impl Network {
    /// Delivers a datagram from another machine, if the program has a socket for it.
    pub fn deliver(
        &mut self,
        from: SocketAddr,
        to: SocketAddr,
        bytes: &[u8],
        processes: &Processes,
    ) -> nix::Result<()> {
        let Some(port) = self.real_datagram_port(to, processes) else { return Ok(()) };
        self.stand_in(from, false, processes)?
            .send_to(bytes, (Ipv4Addr::LOCALHOST, port))
            .map(drop)
            .map_err(errno)
    }

    pub(super) fn send_datagrams(&mut self, call: &mut Call) -> nix::Result<Action> {
        let (thread, registers) = (call.thread, call.registers);
        match registers.number {
            // These calls have no address, and the socket's peer is on loopback.
            libc::SYS_sendfile | libc::SYS_splice | libc::SYS_pwritev2 => Ok(Action::Pass),
            libc::SYS_sendmmsg => {
                let count = u64::from((registers.arguments[2] as u32).min(MAX_BATCH));
                for entry in (0..count).map(|index| registers.arguments[1] + index * BATCH_ENTRY) {
                    let sent = self.send_datagram(call, &Message::at(thread, entry)?)?;
                    memory::write(thread, entry + BATCH_LENGTH, &(sent as u32).to_ne_bytes())?;
                }
                Ok(Action::Return(count as i64))
            }
            _ => match Message::of(thread, registers)? {
                // The peer of a Unix socket belongs to the program, and the message may carry descriptors.
                Message { name: None, .. } if call.socket.is_unix => Ok(Action::Pass),
                message => self.send_datagram(call, &message).map(|sent| Action::Return(sent as i64)),
            },
        }
    }

    fn send_datagram(&mut self, call: &mut Call, message: &Message) -> nix::Result<usize> {
        let (socket, flags) = (&call.socket, MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_NOSIGNAL);
        let bytes = message.bytes(call.thread, MAX_DATAGRAM_BYTES)?;
        let to = match message.name {
            Some((at, length)) => Address::read(call.thread, at, length)?,
            None if socket.is_unix => return nix::sys::socket::send(socket.raw(), &bytes, flags),
            None => Address::Inet(self.dialled.get(&socket.inode).ok_or(Errno::EDESTADDRREQ)?.address),
        };
        match to {
            Address::Inet(SocketAddr::V4(to)) if !socket.is_unix && self.names.is_other_machine(*to.ip()) => {
                if bytes.len() > MAX_UDP_BYTES {
                    return Err(Errno::EMSGSIZE);
                }
                let real = self.ensure_bound(call)?;
                let from_port = self.bound.get(&socket.inode).map_or(real, |sender| sender.asked.port());
                self.outgoing.push(Datagram { from_port, to, bytes: bytes.clone() });
            }
            Address::Inet(to) if !socket.is_unix => {
                let (from, is_on_ipv6) = (self.ensure_bound(call)?, self.is_on_ipv6(socket));
                if let Some(own) = self.own_socket(call, to) {
                    if own.is_on_ipv6 == is_on_ipv6 {
                        return sendto(
                            socket.raw(),
                            &bytes,
                            &socket.loopback_of(is_on_ipv6, own.real_port),
                            flags,
                        );
                    }
                    // One socket is really on `::1` and the other on 127.0.0.1, so the tracer relays the datagram.
                    let port = self.bound.get(&socket.inode).map_or(from, |sender| sender.asked.port());
                    let relay =
                        self.stand_in(SocketAddr::new(to.ip(), port), own.is_on_ipv6, call.processes)?;
                    relay.send_to(&bytes, (loopback(own.is_on_ipv6), own.real_port)).map_err(errno)?;
                } else if let Some(reply) = self.names.answer(&bytes) {
                    self.stand_in(to, is_on_ipv6, call.processes)?
                        .send_to(&reply, (loopback(is_on_ipv6), from))
                        .map_err(errno)?;
                } else {
                    call.contacts.insert(host_and_port(&self.names.host(to.ip()), to.port()) + " (UDP)");
                }
            }
            Address::Unix(name) if socket.is_unix => {
                if let Some(real) = self.own_unix_socket(call, &name) {
                    return sendto(socket.raw(), &bytes, &real, flags);
                }
                call.contacts.extend(unix::foreign_name(&name).map(unix::contact));
            }
            _ => return Err(Errno::EAFNOSUPPORT),
        }
        Ok(bytes.len())
    }

    /// The socket that stands in for this address. It sends the replies to DNS queries.
    pub(super) fn stand_in(
        &mut self,
        address: SocketAddr,
        is_on_ipv6: bool,
        processes: &Processes,
    ) -> nix::Result<&UdpSocket> {
        Ok(match self.stand_ins.entry((address, is_on_ipv6)) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => {
                let family = if is_on_ipv6 { AddressFamily::Inet6 } else { AddressFamily::Inet };
                let socket = processes.socket(family, SockType::Datagram)?;
                bind(socket.as_raw_fd(), &SockaddrStorage::from(SocketAddr::new(loopback(is_on_ipv6), 0)))?;
                new.insert(socket.into())
            }
        })
    }

    /// Replaces the real source of received datagrams with the address that the program expects. Resolvers
    /// ignore a reply from any other address.
    pub fn rewrite_sources(&self, thread: pid_t, call: &Registers, result: i64) -> nix::Result<()> {
        // The first two fields of `msghdr` are the address and its length.
        let header = |at| self.rewrite_source(thread, memory::word(thread, at)?, at + 8);
        match call.number {
            _ if result < 0 => Ok(()),
            libc::SYS_recvfrom => self.rewrite_source(thread, call.arguments[4], call.arguments[5]),
            libc::SYS_recvmsg => header(call.arguments[1]),
            libc::SYS_recvmmsg => {
                (0..result as u64).try_for_each(|it| header(call.arguments[1] + it * BATCH_ENTRY))
            }
            _ => Ok(()),
        }
    }

    fn rewrite_source(&self, thread: pid_t, at: u64, length_at: u64) -> nix::Result<()> {
        if at == 0 {
            return Ok(());
        }
        let length = u32::from_ne_bytes(memory::read(thread, length_at)?);
        let Ok(Address::Inet(real)) = Address::read(thread, at, length.into()) else { return Ok(()) };
        let server = self.stand_ins.iter().find(|(_, socket)| socket.local_addr().is_ok_and(|it| it == real));
        let own = || {
            self.bound.values().find(|it| {
                (it.kind, it.real_port, it.is_on_ipv6) == (Kind::Datagram, real.port(), real.is_ipv6())
            })
        };
        let shown = server
            .map(|((address, _), _)| *address)
            .or_else(|| Some(SocketAddr::new(real.ip(), own()?.asked.port())));
        let is_v6 = length as usize == size_of::<libc::sockaddr_in6>();
        shown.map_or(Ok(()), |shown| memory::write(thread, at, &Address::Inet(shown).encode(is_v6)))
    }
}

fn loopback(is_ipv6: bool) -> IpAddr {
    if is_ipv6 { Ipv6Addr::LOCALHOST.into() } else { Ipv4Addr::LOCALHOST.into() }
}

/// The flags of a call that sends; 0 if it has none.
pub(super) fn send_flags(call: &Registers) -> i32 {
    match call.number {
        libc::SYS_sendto | libc::SYS_sendmmsg => call.int(3),
        libc::SYS_sendmsg => call.int(2),
        _ => 0,
    }
}

//! The open network, in which a program may dial any host and bind any port without reaching anything real.
//!
//! The tracer makes `bind`, `connect` and datagram sends itself, on a copy of the program's descriptor and
//! with a loopback address. The kernel never acts on an internet address that the program has named.

mod datagram;
mod dns;
mod inet;
mod socket;
mod unix;

use super::descriptor::Processes;
use super::{Tracer, memory};
use crate::host::{IncomingConnection, UncontrolledAction};
use crate::tracer::registers::Registers;
use libc::pid_t;
use nix::errno::Errno;
use socket::{Address, Kind, OpenSocket};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};

pub(super) use unix::SocketFiles;

/// The sockets of one program. They are identified by inode, which survives `dup` and `fork`.
#[derive(Debug)]
pub(super) struct Network {
    /// Receives all connections that leave the program.
    gateway: TcpListener,
    /// The connections that the caller has not accepted yet.
    pub incoming: Vec<IncomingConnection>,
    dialled: BTreeMap<u64, inet::Dialled>,
    bound: BTreeMap<u64, inet::Bound>,
    /// The TCP sockets on which the program has called `listen`, in that order.
    listening: Vec<u64>,
    /// The sockets that play the name servers, by the address that the program uses.
    name_servers: BTreeMap<SocketAddr, UdpSocket>,
    /// The peer of other connected datagram sockets. Nothing is ever sent to it.
    sink: UdpSocket,
    names: dns::Names,
    unix: Vec<unix::Bound>,
}

/// A system call on a socket, with the parts of the program that it needs.
struct Call<'a> {
    thread: pid_t,
    registers: &'a Registers,
    socket: OpenSocket,
    processes: &'a Processes,
    troubles: &'a mut BTreeSet<UncontrolledAction>,
    refuses: bool,
}

/// The tracer's handling of a system call.
enum Action {
    /// Skips the call and returns this result.
    Return(i64),
    /// Leaves the call to the kernel.
    Pass,
    /// Counts the call as a send to this port.
    Send(u16),
}

impl Network {
    pub fn new() -> io::Result<Network> {
        let gateway = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        gateway.set_nonblocking(true)?;
        Ok(Network {
            gateway,
            incoming: Vec::new(),
            dialled: BTreeMap::new(),
            bound: BTreeMap::new(),
            listening: Vec::new(),
            name_servers: BTreeMap::new(),
            sink: UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?,
            names: dns::Names::new(),
            unix: Vec::new(),
        })
    }

    pub fn has_listened(&self) -> bool {
        !self.listening.is_empty()
    }

    fn handle(&mut self, call: &mut Call, files: &mut SocketFiles, program: usize) -> nix::Result<Action> {
        let (registers, is_unix) = (call.registers, call.socket.is_unix);
        match registers.number {
            libc::SYS_bind => {
                match Address::read(call.thread, registers.arguments[1], registers.arguments[2])? {
                    Address::Unix(name) if is_unix => self.bind_unix(call, name, files, program),
                    Address::Inet(asked) if !is_unix => {
                        self.bind(&call.socket, asked).map(|()| Action::Return(0))
                    }
                    _ if is_unix => Ok(Action::Pass),
                    _ => Err(Errno::EAFNOSUPPORT),
                }
            }
            libc::SYS_connect => {
                match Address::read(call.thread, registers.arguments[1], registers.arguments[2])? {
                    Address::Unix(name) if is_unix => self.connect_unix(call, &name),
                    Address::Inet(to) if !is_unix => self.connect(call, to),
                    // The kernel disconnects the socket, or rejects the address.
                    _ => {
                        self.dialled.remove(&call.socket.inode);
                        Ok(Action::Pass)
                    }
                }
            }
            libc::SYS_listen if is_unix => Ok(Action::Pass),
            libc::SYS_listen => self.listen(call),
            libc::SYS_getsockname if is_unix => call.show(self.unix_name(&call.socket, false)),
            libc::SYS_getpeername if is_unix => call.show(self.unix_name(&call.socket, true)),
            libc::SYS_getsockname => call.show(self.own_address(&call.socket).map(Address::Inet)),
            libc::SYS_getpeername => call.show(self.peer_address(&call.socket).map(Address::Inet)),
            _ if call.socket.kind == Kind::Datagram => self.send_datagrams(call),
            // TCP Fast Open would connect to the address in the call. Programs fall back to `connect`.
            _ if !is_unix && datagram::send_flags(registers) & libc::MSG_FASTOPEN != 0 => {
                Err(Errno::EOPNOTSUPP)
            }
            _ => match self.dialled.get(&call.socket.inode) {
                Some(dialled) if !dialled.is_own => Ok(Action::Send(dialled.address.port())),
                _ => Ok(Action::Pass),
            },
        }
    }
}

impl Call<'_> {
    /// Answers `getsockname` or `getpeername` with this address. `None` leaves the answer to the kernel.
    fn show(&self, address: Option<Address>) -> nix::Result<Action> {
        let Some(address) = address else { return Ok(Action::Pass) };
        let bytes = address.encode(self.socket.is_v6);
        let room = u32::from_ne_bytes(memory::read(self.thread, self.registers.arguments[2])?) as usize;
        memory::write(self.thread, self.registers.arguments[1], &bytes[..room.min(bytes.len())])?;
        memory::write(self.thread, self.registers.arguments[2], &(bytes.len() as u32).to_ne_bytes())?;
        Ok(Action::Return(0))
    }
}

impl Tracer {
    /// Handles a system call that concerns the open network, and returns whether the thread is running now.
    /// `None` for other calls and other programs.
    pub(super) fn handle_open_call(&mut self, id: pid_t, call: &Registers) -> Option<nix::Result<bool>> {
        let (number, process) = (self.threads[&id].program, self.threads[&id].process);
        let program = &mut self.programs[number];
        let network = program.network.as_mut()?;
        let action = match call.number {
            #[cfg(target_arch = "x86_64")]
            libc::SYS_unlink => Ok(self.socket_files.unlink(id, call, number)),
            libc::SYS_unlinkat => Ok(self.socket_files.unlink(id, call, number)),
            libc::SYS_bind
            | libc::SYS_connect
            | libc::SYS_listen
            | libc::SYS_getsockname
            | libc::SYS_getpeername
            | libc::SYS_write
            | libc::SYS_writev
            | libc::SYS_sendto
            | libc::SYS_sendmsg
            | libc::SYS_sendmmsg
            | libc::SYS_sendfile
            | libc::SYS_splice => {
                let descriptor =
                    if call.number == libc::SYS_splice { call.arguments[2] } else { call.arguments[0] };
                let (processes, troubles) = (&program.processes, &mut program.troubles);
                match OpenSocket::of(processes, process, descriptor as i32) {
                    Ok(Some(socket)) => {
                        let refuses = program.refuses;
                        let mut call =
                            Call { thread: id, registers: call, socket, processes, troubles, refuses };
                        network.handle(&mut call, &mut self.socket_files, number)
                    }
                    // A socket that the tracer cannot inspect must not get an address.
                    Err(error) if names_address(call) => Err(error),
                    _ => Ok(Action::Pass),
                }
            }
            _ => return None,
        };
        Some(match action.unwrap_or_else(|error| Action::Return(-(error as i64))) {
            Action::Return(result) => call.skip_call(id, result).map(|()| true),
            Action::Pass => self.pass_call(id, call),
            Action::Send(port) => self.send_or_hold(id, call, Some(port)),
        })
    }
}

/// Whether the call may give a socket an address of its own or a destination.
fn names_address(call: &Registers) -> bool {
    !matches!(call.number, libc::SYS_write | libc::SYS_writev | libc::SYS_sendfile | libc::SYS_splice)
}

fn errno(error: io::Error) -> Errno {
    Errno::from_raw(error.raw_os_error().unwrap_or(libc::EIO))
}

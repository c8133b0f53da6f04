//! The network of a program, in which it may dial any host and bind any port without reaching anything real.
//!
//! The tracer makes `bind`, `connect` and datagram sends itself, on a copy of the program's descriptor and
//! with a loopback address. The kernel never acts on an internet address that the program has named.

mod datagram;
mod dns;
mod inet;
pub(super) mod socket;
mod unix;

use super::descriptor::{Descriptor, Processes};
use super::program::Program;
use super::{Tracer, memory};
use crate::files::Files;
use crate::host::{IncomingConnection, UncontrolledAction};
use crate::tracer::registers::Registers;
use libc::pid_t;
use nix::errno::Errno;
use socket::{Address, Kind, OpenSocket};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::os::unix::fs::{FileTypeExt, MetadataExt};

pub(super) use datagram::Datagram;
pub(super) use unix::SocketFiles;

/// The TCP ports that a program reaches, on any host.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Reach {
    /// All connections go to the caller.
    Anywhere,
    /// Connections to these ports go to the caller.
    Ports(Vec<u16>),
    /// A server really listens on `port`. `peers` maps each port that it may dial to that of another server.
    Server { port: u16, peers: BTreeMap<u16, u16> },
    /// A machine of a cluster, which handles TCP itself.
    Machine,
}

impl Reach {
    pub fn is_server(&self) -> bool {
        matches!(self, Reach::Server { .. } | Reach::Machine)
    }
}

/// The sockets of one program. They are identified by inode, which survives `dup` and `fork`.
#[derive(Debug)]
pub(super) struct Network {
    pub reach: Reach,
    /// Receives all connections that leave the program.
    gateway: TcpListener,
    /// The connections that the caller has not accepted yet.
    pub incoming: Vec<IncomingConnection>,
    /// The datagrams for other machines of the cluster that the caller has not taken yet.
    pub outgoing: Vec<Datagram>,
    dialled: BTreeMap<u64, inet::Dialled>,
    bound: BTreeMap<u64, inet::Bound>,
    /// The TCP sockets on which the program has called `listen`, in that order.
    listening: Vec<u64>,
    /// The sockets that stand in for the destinations of datagrams, by the address that the program uses.
    /// The flag says whether the socket is on `::1`.
    stand_ins: BTreeMap<(SocketAddr, bool), UdpSocket>,
    /// The stream sockets that were seen. A send on one of them needs no inspection.
    streams: BTreeSet<u64>,
    pub names: dns::Names,
    unix: Vec<unix::Bound>,
}

/// A system call on a socket, with the parts of the program that it needs.
struct Call<'a> {
    thread: pid_t,
    registers: &'a Registers,
    socket: OpenSocket,
    processes: &'a Processes,
    files: &'a Files,
    contacts: &'a mut BTreeSet<String>,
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
    pub fn new(reach: Reach) -> io::Result<Network> {
        let gateway = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        gateway.set_nonblocking(true)?;
        Ok(Network {
            reach,
            gateway,
            incoming: Vec::new(),
            outgoing: Vec::new(),
            dialled: BTreeMap::new(),
            bound: BTreeMap::new(),
            listening: Vec::new(),
            stand_ins: BTreeMap::new(),
            streams: BTreeSet::new(),
            names: dns::Names::new(),
            unix: Vec::new(),
        })
    }

    pub fn has_listened(&self) -> bool {
        !self.listening.is_empty()
    }

    fn handle(&mut self, call: &mut Call, files: &mut SocketFiles, program: usize) -> nix::Result<Action> {
        let (registers, is_unix) = (call.registers, call.socket.is_unix);
        if call.socket.kind == Kind::Stream {
            self.streams.insert(call.socket.inode);
        }
        match registers.number {
            libc::SYS_bind => {
                match Address::read(call.thread, registers.arguments[1], registers.arguments[2])? {
                    Address::Unix(name) if is_unix => self.bind_unix(call, name, files, program),
                    Address::Inet(asked) if !is_unix => self.bind(call, asked).map(|()| Action::Return(0)),
                    // With nothing but a family, the program asks for any free abstract name.
                    _ if is_unix && registers.int(2) == 2 => self.bind_unix(call, Vec::new(), files, program),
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
            _ => Ok(self.send_on_stream(call.socket.inode)),
        }
    }

    fn send_on_stream(&self, inode: u64) -> Action {
        match self.dialled.get(&inode) {
            Some(dialled) if dialled.goes_to_caller => Action::Send(dialled.address.port()),
            _ => Action::Pass,
        }
    }

    /// Decides about a send without a copy of its descriptor; `None` if that is not possible.
    fn quick_send(&self, call: &Registers, of: Descriptor) -> Option<Action> {
        if NAMING_CALLS.contains(&call.number) || datagram::send_flags(call) & libc::MSG_FASTOPEN != 0 {
            return None;
        }
        let file = std::fs::metadata(format!("/proc/{}/fd/{}", of.thread, of.number)).ok()?;
        if !file.file_type().is_socket() {
            return Some(Action::Pass);
        }
        self.streams.contains(&file.ino()).then(|| self.send_on_stream(file.ino()))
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
    /// Handles a call that creates a socket, names an address, or may send.
    pub(super) fn handle_socket_call(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        let action = self.socket_action(id, call);
        match action.unwrap_or_else(|error| Action::Return(-(error as i64))) {
            Action::Return(result) => call.skip_call(id, result).map(|()| true),
            Action::Pass => self.pass_call(id, call),
            Action::Send(port) => self.send_or_hold(id, call, port),
        }
    }

    fn socket_action(&mut self, thread: pid_t, registers: &Registers) -> nix::Result<Action> {
        if registers.number == libc::SYS_socket {
            return socket::check_kind(registers.int(0), registers.int(1), registers.int(2))
                .map(|()| Action::Pass);
        }
        let (index, process) = (self.threads[&thread].program, self.threads[&thread].process);
        let Program { network, processes, files, footprint, troubles, refuses, .. } =
            &mut self.programs[index];
        let network = network.as_mut().ok_or(Errno::ESRCH)?;
        let number = registers.int(if registers.number == libc::SYS_splice { 2 } else { 0 });
        let descriptor = Descriptor { thread, process, number };
        if let Some(action) = network.quick_send(registers, descriptor) {
            return Ok(action);
        }
        match OpenSocket::of(processes, descriptor, registers) {
            Ok(Some(socket)) => {
                let (contacts, refuses) = (&mut footprint.contacts, *refuses);
                let mut call =
                    Call { thread, registers, socket, processes, files, contacts, troubles, refuses };
                network.handle(&mut call, &mut self.socket_files, index)
            }
            // A socket that the tracer cannot inspect must not get an address.
            Err(error) if !PLAIN_SENDS.contains(&registers.number) => Err(error),
            _ => Ok(Action::Pass),
        }
    }
}

/// The calls that set or read the addresses of a socket.
const NAMING_CALLS: [i64; 5] =
    [libc::SYS_bind, libc::SYS_connect, libc::SYS_listen, libc::SYS_getsockname, libc::SYS_getpeername];
/// The calls that send without naming a destination.
const PLAIN_SENDS: [i64; 5] =
    [libc::SYS_write, libc::SYS_writev, libc::SYS_pwritev2, libc::SYS_sendfile, libc::SYS_splice];

fn errno(error: io::Error) -> Errno {
    Errno::from_raw(error.raw_os_error().unwrap_or(libc::EIO))
}

//! Fencepost's end of a connection that a program has opened.

use fencepost_findings::obstacles::Failure;
use fencepost_machine::host::{
    Host, IncomingConnection, MAX_SHORT_SLEEPS, ProgramId, Socket, Traffic, short_sleep,
};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, TcpStream};

/// A socket whose bytes have always arrived before virtual time goes on.
#[derive(Debug, Default)]
pub struct ProgramSocket {
    /// `None` once the connection is closed.
    stream: Option<TcpStream>,
    /// The program's own socket, and the traffic through it that was seen so far.
    peer: Option<Socket>,
    seen: Traffic,
    /// The number of injection points that the program had reached when this socket was last read. Every
    /// send adds one, so a change means that there may be new data.
    places: u64,
    /// Bytes that did not fit into the kernel's buffer. They follow once the program has read the others.
    unsent: Vec<u8>,
    /// The number of bytes that the program has sent since its latest reply.
    unanswered: usize,
    was_full: bool,
}

/// After sending this much at once, the sender may be blocked with more to send.
pub(crate) const FULL_SOCKET_BYTES: usize = 32 * 1024;

/// The size of the largest request or reply. Fencepost keeps several copies of each in memory.
const MAX_MESSAGE_BYTES: usize = 32 << 20;

/// Fails if a request or a reply of this size is too large.
pub(crate) fn check_message_size(bytes: usize) -> io::Result<()> {
    if bytes <= MAX_MESSAGE_BYTES {
        return Ok(());
    }
    Err(Failure::TooLarge(MAX_MESSAGE_BYTES).into())
}

/// Returns everything that has arrived, and whether the other end has closed the connection.
pub(crate) fn read_available(stream: &mut TcpStream) -> (Vec<u8>, bool) {
    let mut bytes = Vec::with_capacity(16 * 1024);
    let is_open = stream.read_to_end(&mut bytes).is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
    (bytes, !is_open)
}

impl ProgramSocket {
    pub fn new(IncomingConnection { client, socket, .. }: IncomingConnection) -> ProgramSocket {
        let is_ready = client.set_nonblocking(true).and_then(|()| client.set_nodelay(true)).is_ok();
        ProgramSocket { stream: is_ready.then_some(client), peer: socket, ..ProgramSocket::default() }
    }

    /// The program's own end; `None` if it is not known.
    pub fn peer(&self) -> Option<Socket> {
        self.peer
    }

    pub fn is_open(&self) -> bool {
        self.stream.is_some()
    }

    /// Whether the latest [`ProgramSocket::read`] has moved so much that the program may be able to go on.
    pub fn was_full(&self) -> bool {
        self.was_full
    }

    pub fn check_size(&self) -> io::Result<()> {
        check_message_size(self.unanswered)
    }

    /// Returns everything that the program has sent, and whether it has closed the connection.
    pub fn read(&mut self, host: &mut dyn Host, program: ProgramId) -> (Vec<u8>, bool) {
        let unsent = self.unsent.len();
        if unsent > 0 {
            self.deliver(host, &[]);
        }
        self.was_full = self.unsent.len() < unsent;
        let Some(stream) = &mut self.stream else { return (Vec::new(), false) };
        let has_sent = std::mem::replace(&mut self.places, host.places(program).reached) != self.places;
        let traffic = self.peer.filter(|_| has_sent).and_then(|peer| host.traffic(peer)).unwrap_or_default();
        let mut all = Vec::new();
        for _ in 0..MAX_SHORT_SLEEPS {
            let (bytes, is_closed) = read_available(stream);
            self.seen.sent += bytes.len() as u64;
            self.unanswered += bytes.len();
            all.extend(bytes);
            self.was_full |= all.len() >= FULL_SOCKET_BYTES;
            if is_closed || self.seen.sent >= traffic.sent {
                return (all, is_closed);
            }
            short_sleep();
        }
        (all, false)
    }

    /// Sends bytes to the program, which may have ended already.
    pub fn deliver(&mut self, host: &dyn Host, bytes: &[u8]) {
        let Some(stream) = &mut self.stream else { return };
        self.unsent.extend(bytes);
        if !bytes.is_empty() {
            self.unanswered = 0;
        }
        let before = self.seen.received;
        while !self.unsent.is_empty() {
            match stream.write(&self.unsent) {
                Ok(written) => self.seen.received += self.unsent.drain(..written).len() as u64,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(_) => self.unsent.clear(),
            }
        }
        let Some(peer) = self.peer.filter(|_| self.seen.received > before) else { return };
        for _ in 0..MAX_SHORT_SLEEPS {
            let has_arrived = host.traffic(peer).is_none_or(|traffic| traffic.received >= self.seen.received);
            if has_arrived || host.is_full(peer, stream) {
                return;
            }
            short_sleep();
        }
    }

    pub fn close(&mut self) {
        if let Some(stream) = self.stream.take() {
            // Shut the socket down explicitly. Dropping it is not enough, because a process forked by a
            // concurrent run may have inherited it.
            let _ = stream.shutdown(Shutdown::Both);
        }
    }
}

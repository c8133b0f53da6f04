//! One running instance ("copy") of the program under test, with its connections to the store.

use crate::database::DatabaseSession;
use crate::log::CommandIndex;
use crate::protocol::SqlSession;
use crate::store::{RedisSession, ServerKind, StoreLink, read_available};
use fencepost_machine::host::{
    Host, IncomingConnection, MAX_SHORT_SLEEPS, ProgramExit, ProgramId, Socket, StartedProgram, Traffic,
    short_sleep,
};
use fencepost_model::{Instant, Span};
use fencepost_wire::redis::frame;
use std::collections::VecDeque;
use std::io::{Read, Write};
use std::net::TcpStream;

/// TCP's first retransmission time-out, on Linux with a fast network.
const FIRST_RETRANSMISSION: Span = Span::from_millis(200);

/// Output lines longer than this many bytes are split.
const MAX_LINE_BYTES: usize = 4096;
/// The most output that is kept in memory, in bytes.
pub const MAX_OUTPUT_BYTES: usize = 100 * MAX_LINE_BYTES;

#[derive(Debug)]
pub struct ProgramCopy {
    pub program: ProgramId,
    /// Output that has not been consumed yet.
    pub output: ProgramOutput,
    pub connections: Vec<ProgramConnection>,
    /// All threads of the program are paused until this time.
    pub paused_until: Instant,
    /// A thread that was stopped before a send stays stopped until this time.
    pub held_until: Instant,
    /// All traffic between the program and the store is dropped until this time.
    pub silent_until: Instant,
    /// The number of bytes that the program has printed.
    pub printed: usize,
    /// How the program ended; `None` until this is recorded in the log.
    pub ended: Option<ProgramExit>,
}

/// A connection, by the index of its program copy and its index among the connections of that copy.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CopyConnection {
    pub copy: usize,
    pub index: usize,
}

#[derive(Debug, Default)]
pub struct ProgramConnection {
    /// The socket that leads to the program; `None` once either side has closed it.
    pub client: Option<TcpStream>,
    pub port: u16,
    /// The connection to the database, if the program connected to one.
    pub session: Option<DatabaseSession>,
    /// The connection to the store.
    pub link: Option<StoreLink>,
    pub redis: RedisSession,
    pub sql: SqlSession,
    /// Commands without an answer, the oldest first.
    pub unanswered: VecDeque<CommandIndex>,
    /// The time of the next retransmission, if data was lost.
    retransmit_at: Instant,
    sent: Vec<u8>,
    /// The program's own socket, and the traffic through it that was seen so far.
    socket: Option<Socket>,
    seen: Traffic,
    /// The number of injection points that the program had reached when this connection was last read. Every
    /// send adds one, so a change means that there may be new data.
    places: u64,
}

/// The output of a program, split into lines.
#[derive(Debug)]
pub struct ProgramOutput {
    streams: [std::fs::File; 2],
    partial: [Vec<u8>; 2],
    /// Lines that have not been consumed yet.
    lines: Vec<String>,
    kept: usize,
    /// Whether lines were dropped, because the program printed too much without waiting.
    pub is_truncated: bool,
}

impl ProgramCopy {
    pub fn new(started: StartedProgram) -> ProgramCopy {
        ProgramCopy {
            program: started.program,
            output: ProgramOutput::new(started.output, started.errors),
            connections: Vec::new(),
            paused_until: Instant::START,
            held_until: Instant::START,
            silent_until: Instant::START,
            printed: 0,
            ended: None,
        }
    }

    pub fn accept(&mut self, host: &mut dyn Host) {
        for IncomingConnection { client, socket, port } in host.accept(self.program) {
            let is_ready = client.set_nonblocking(true).and_then(|()| client.set_nodelay(true)).is_ok();
            let client = is_ready.then_some(client);
            self.connections.push(ProgramConnection { client, port, socket, ..ProgramConnection::default() });
        }
    }
}

impl ProgramConnection {
    /// The time at which data sent now gets through. Until `silent_until` it is lost, and TCP retransmits it
    /// with exponential back-off.
    pub fn delivery_time(&mut self, now: Instant, silent_until: Instant) -> Instant {
        if self.retransmit_at <= now && now < silent_until {
            let mut pause = FIRST_RETRANSMISSION;
            self.retransmit_at = now;
            while self.retransmit_at < silent_until {
                self.retransmit_at += pause;
                pause = pause.saturating_mul(2);
            }
        }
        self.retransmit_at.max(now)
    }

    /// Returns the commands that the program has sent completely, and whether it has closed the
    /// connection. Commands that the host holds back are returned by a later call.
    ///
    /// For servers other than Redis, all data is returned as one request.
    pub fn receive(
        &mut self,
        host: &mut dyn Host,
        program: ProgramId,
        is_redis: bool,
    ) -> (Vec<Vec<u8>>, bool) {
        let Some(client) = &mut self.client else { return (Vec::new(), false) };
        let has_sent = std::mem::replace(&mut self.places, host.places(program).reached) != self.places;
        let traffic =
            self.socket.filter(|_| has_sent).and_then(|socket| host.traffic(socket)).unwrap_or_default();
        let mut is_closed = false;
        for _ in 0..MAX_SHORT_SLEEPS {
            let (bytes, has_ended) = read_available(client);
            self.seen.sent += bytes.len() as u64;
            self.sent.extend(bytes);
            is_closed = has_ended;
            if is_closed || self.seen.sent >= traffic.sent {
                break;
            }
            short_sleep();
        }
        let commands = match is_redis {
            true => frame::take(&mut self.sent),
            false if self.sent.is_empty() => Vec::new(),
            false => vec![std::mem::take(&mut self.sent)],
        };
        if !host.may_forward(program, &commands) {
            self.sent.splice(..0, commands.concat());
            return (Vec::new(), false);
        }
        if is_closed {
            self.client = None;
        }
        (commands, is_closed)
    }

    /// Splits data from the server into replies, each with the command that it answers. That is `None`
    /// for a message that the server sends by itself.
    pub fn match_replies(&mut self, kind: ServerKind, bytes: &[u8]) -> Vec<(Option<CommandIndex>, Vec<u8>)> {
        if kind != ServerKind::Redis {
            return vec![(std::mem::take(&mut self.unanswered).pop_back(), Vec::new())];
        }
        let matched = |reply: Vec<u8>| {
            // Push messages are not replies to a command, except for those that confirm a subscription.
            let is_answer =
                !reply.starts_with(b">") || reply.windows(11).take(16).any(|it| it == b"subscribe\r\n");
            (is_answer.then(|| self.unanswered.pop_front()).flatten(), reply)
        };
        frame::take(&mut bytes.to_vec()).into_iter().map(matched).collect()
    }

    /// Closes the program's end of the connection.
    pub fn close(&mut self) {
        if let Some(client) = self.client.take() {
            // Shut the socket down explicitly. Dropping it is not enough, because a process forked by a
            // concurrent run may have inherited it.
            let _ = client.shutdown(std::net::Shutdown::Both);
        }
    }

    /// Drops commands that were held back, because the program was killed before it sent them.
    pub fn discard_unsent(&mut self) {
        self.sent.clear();
    }

    /// Whether the program encrypts its traffic: the first bytes are a TLS handshake.
    pub fn is_encrypted(&self) -> bool {
        self.sent.starts_with(&[0x16, 0x03])
    }

    /// Sends bytes to the program, which may have ended already.
    pub fn deliver(&mut self, host: &dyn Host, bytes: &[u8]) {
        let Some(client) = &mut self.client else { return };
        // A blocking write is safe: few replies exceed the socket's buffer, and the program keeps reading
        // meanwhile.
        let _ = client.set_nonblocking(false).and_then(|()| client.write_all(bytes));
        let _ = client.set_nonblocking(true);
        self.seen.received += bytes.len() as u64;
        let Some(socket) = self.socket else { return };
        for _ in 0..MAX_SHORT_SLEEPS {
            let is_there = |traffic: Traffic| traffic.received >= self.seen.received;
            if host.traffic(socket).is_none_or(is_there) {
                return;
            }
            short_sleep();
        }
    }
}

impl ProgramOutput {
    fn new(output: std::fs::File, errors: std::fs::File) -> ProgramOutput {
        ProgramOutput {
            streams: [output, errors],
            partial: [Vec::new(), Vec::new()],
            lines: Vec::new(),
            kept: 0,
            is_truncated: false,
        }
    }

    /// Empties the pipes, so that the program does not block while it writes. Returns the number of
    /// bytes in the fuller pipe.
    pub fn drain(&mut self) -> usize {
        let (mut buffer, mut most) = ([0; MAX_LINE_BYTES], 0);
        for (stream, partial) in self.streams.iter_mut().zip(&mut self.partial) {
            let mut length = 0;
            while let Ok(read @ 1..) = stream.read(&mut buffer) {
                length += read;
                for byte in &buffer[..read] {
                    if *byte == b'\n' || partial.len() == MAX_LINE_BYTES {
                        let line = String::from_utf8_lossy(partial).trim_end().to_owned();
                        partial.clear();
                        self.kept += line.len() + 1;
                        if self.kept < MAX_OUTPUT_BYTES {
                            self.lines.push(line);
                        } else {
                            self.is_truncated = true;
                        }
                    }
                    if *byte != b'\n' {
                        partial.push(*byte);
                    }
                }
            }
            most = most.max(length);
        }
        most
    }

    pub fn take(&mut self) -> Vec<String> {
        self.drain();
        self.kept = 0;
        std::mem::take(&mut self.lines)
    }

    /// Like [`take`](ProgramOutput::take), but includes the text after the last line break.
    pub fn take_all(&mut self) -> Vec<String> {
        let mut lines = self.take();
        for partial in &mut self.partial {
            if !partial.is_empty() {
                lines.push(String::from_utf8_lossy(&std::mem::take(partial)).into_owned());
            }
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Seek;

    fn printed(text: &str) -> Vec<String> {
        let mut file = tempfile::tempfile().expect("a temporary file can be created");
        file.write_all(text.as_bytes()).expect("the file is writable");
        file.rewind().expect("the file is seekable");
        let nothing = tempfile::tempfile().expect("a temporary file can be created");
        ProgramOutput::new(file, nothing).take_all()
    }

    #[test]
    fn a_long_line_is_split_and_loses_nothing() {
        let long: String = ('a'..='z').cycle().take(2 * MAX_LINE_BYTES + 3).collect();
        let lines = printed(&format!("first\n{long}\nlast"));
        assert_eq!(
            lines.iter().map(String::len).collect::<Vec<_>>(),
            [5, MAX_LINE_BYTES, MAX_LINE_BYTES, 3, 4]
        );
        assert_eq!(lines[1..4].concat(), long);
        assert_eq!(printed(&long[..MAX_LINE_BYTES]).len(), 1);
    }
}

//! One running instance ("copy") of the program under test, with its connections to the store.

use crate::database::DatabaseSession;
use crate::lock_search::log::CommandIndex;
use crate::lock_search::protocol::SqlSession;
use crate::program_output::ProgramOutput;
use crate::program_socket::ProgramSocket;
use crate::store::{RedisSession, ServerKind, StoreLink};
use fencepost_machine::host::{Host, ProgramExit, ProgramId, StartedProgram};
use fencepost_model::{Instant, Span};
use fencepost_wire::redis::frame;
use std::collections::VecDeque;

/// TCP's first retransmission time-out, on Linux with a fast network.
const FIRST_RETRANSMISSION: Span = Span::from_millis(200);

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
    pub socket: ProgramSocket,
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
        for incoming in host.accept(self.program) {
            let (port, socket) = (incoming.port, ProgramSocket::new(incoming));
            self.connections.push(ProgramConnection { socket, port, ..ProgramConnection::default() });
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
        if !self.socket.is_open() {
            return (Vec::new(), false);
        }
        let (bytes, is_closed) = self.socket.read(host, program);
        self.sent.extend(bytes);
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
            self.socket.close();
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

    /// Drops commands that were held back, because the program was killed before it sent them.
    pub fn discard_unsent(&mut self) {
        self.sent.clear();
    }

    /// Whether the program encrypts its traffic: the first bytes are a TLS handshake.
    pub fn is_encrypted(&self) -> bool {
        self.sent.starts_with(&[0x16, 0x03])
    }
}

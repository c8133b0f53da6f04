//! One connection of a program: its encryption, its protocol, and the requests that are under way.

use super::role::{Owner, Role};
use crate::database::DatabaseSession;
use crate::program_socket::ProgramSocket;
use crate::record::Step;
use crate::store::StoreLink;
use fencepost_machine::host::{Host, IncomingConnection};
use fencepost_model::Instant;
use fencepost_wire::http::{RequestReader, ResponseReader};
use fencepost_wire::postgres::scram::ScramLogin;
use fencepost_wire::tls::{Authority, TlsConnection, is_handshake};
use fencepost_wire::{Login, Protocol, Request, Session};
use std::collections::{BTreeMap, VecDeque};
use std::net::TcpStream;

pub(super) struct Connection {
    pub role: Role,
    pub host: String,
    pub port: u16,
    pub socket: ProgramSocket,
    /// `None` until the port or the first bytes have shown the protocol.
    pub session: Option<(&'static Protocol, Box<dyn Session>)>,
    pub upstream: Upstream,
    tls: Option<TlsConnection>,
    /// Whether the protocol has agreed on a TLS handshake.
    pub expects_tls: bool,
    /// The user and the database, if the connection goes to PostgreSQL.
    pub login: Option<Login>,
    /// Whether that login is the latest request.
    pub has_only_logged_in: bool,
    /// The exchange about the password, and the login that waits for its end; `None` at other times.
    pub scram: Option<(ScramLogin, Request)>,
    /// Requests that have arrived and wait, because the first of them is held. `None` is the end of the
    /// connection.
    pub waiting: VecDeque<Option<Queued>>,
    /// The statements without an answer, by the id of their request.
    pub unanswered: BTreeMap<usize, OpenStep>,
    /// The id of the request whose answer is to be held; `None` if there is none.
    pub holds_answer_to: Option<usize>,
    pub held_replies: Vec<Reply>,
    /// The id of the request whose commit is held; `None` if there is none.
    pub holds_commit_of: Option<usize>,
    /// Whether the open transaction may have changed other data than its answers show.
    pub is_uncertain: bool,
    /// Whether the open transaction may have created a function.
    pub may_have_defined: bool,
    /// Whether the open transaction is known to have written.
    pub has_written: bool,
    /// Whether the latest statement was one that an idle program sends too.
    pub is_polling: bool,
    /// The owner of the latest request or answer; `None` if that belongs to no attempt.
    pub owner: Option<Owner>,
    /// The time up to which the answer that brings a job waits for the end of its request.
    pub job_starts_by: Instant,
    /// `None` unless the connection goes to a service.
    pub tap: Option<Tap>,
    /// The beginning of a call that waits for the program's own server.
    pub early: Vec<u8>,
    /// Bytes of the program that the host does not let pass yet.
    pub held_back: Vec<u8>,
    /// The time at which TCP sends again what a silent network has lost.
    pub retransmit_at: Instant,
}

/// The other end of a connection.
pub(super) enum Upstream {
    /// The session answers by itself.
    None,
    Server(usize, StoreLink),
    /// The user's mock or store, or a service that gets its request from a command.
    Program(TcpStream),
    /// The user's own PostgreSQL.
    Database(DatabaseSession),
}

pub(super) struct Queued {
    pub request: Request,
    /// The step that the request becomes; `None` if it is not recorded.
    pub step: Option<Step>,
    pub owner: Option<Owner>,
}

/// A statement without an answer. One without an owner is recorded only if it finds work.
pub(super) struct OpenStep {
    /// The host's time at which the server got it, which may be before this run.
    pub since: Instant,
    pub step: Step,
    pub owner: Option<Owner>,
}

/// The HTTP between a command and a service.
pub(super) struct Tap {
    pub service: Role,
    pub requests: RequestReader,
    pub responses: ResponseReader,
    /// Whether each request without a response may write.
    pub open: VecDeque<bool>,
}

#[derive(Default)]
pub(super) struct Reply {
    pub bytes: Vec<u8>,
    pub closes: bool,
}

impl Connection {
    pub fn new(role: Role, incoming: IncomingConnection) -> Connection {
        Connection {
            role,
            host: incoming.host.clone(),
            port: incoming.port,
            socket: ProgramSocket::new(incoming),
            session: None,
            upstream: Upstream::None,
            tls: None,
            expects_tls: false,
            login: None,
            has_only_logged_in: false,
            scram: None,
            waiting: VecDeque::new(),
            unanswered: BTreeMap::new(),
            holds_answer_to: None,
            held_replies: Vec::new(),
            holds_commit_of: None,
            is_uncertain: false,
            may_have_defined: false,
            has_written: false,
            is_polling: false,
            owner: None,
            job_starts_by: Instant::START,
            tap: None,
            early: Vec::new(),
            held_back: Vec::new(),
            retransmit_at: Instant::START,
        }
    }

    pub fn address(&self) -> String {
        format!("{}:{}", self.host, self.port)
    }

    pub fn server(&self) -> Option<usize> {
        match self.upstream {
            Upstream::Server(server, _) => Some(server),
            _ => None,
        }
    }

    /// Whether the connection goes to a server or to a store of the user.
    pub fn is_to_server(&self) -> bool {
        matches!(self.upstream, Upstream::Server(..) | Upstream::Database(_))
            || self.speaks(&fencepost_wire::protocol::STORE)
    }

    pub fn speaks(&self, protocol: &Protocol) -> bool {
        self.session.as_ref().is_some_and(|(own, _)| own.name == protocol.name)
    }

    pub fn has_tls(&self) -> bool {
        self.tls.is_some()
    }

    /// Whether a TLS handshake has begun and not ended.
    pub fn is_in_handshake(&self) -> bool {
        self.tls.as_ref().is_some_and(|tls| !tls.is_established())
    }

    /// Returns the plain text in bytes from the program. The error says why the handshake failed.
    pub fn decrypt(&mut self, bytes: &[u8], authority: &Authority) -> Result<Vec<u8>, String> {
        if let Some(tls) = &mut self.tls {
            return tls.receive(bytes);
        }
        let plain = match &self.session {
            Some((_, session)) if !self.expects_tls => session.plain_length(bytes),
            _ if is_handshake(bytes) => 0,
            _ => bytes.len(),
        };
        let (plain, encrypted) = bytes.split_at(plain);
        if encrypted.is_empty() {
            return Ok(plain.to_vec());
        }
        let decrypted = self.tls.insert(authority.accept(&self.host)).receive(encrypted)?;
        Ok([plain, &decrypted].concat())
    }

    /// Sends a reply to the program, and whatever TLS has to say. Returns whether anything was sent.
    pub fn send(&mut self, host: &dyn Host, Reply { mut bytes, closes }: Reply) -> bool {
        if let Some(tls) = &mut self.tls {
            tls.send(&bytes);
            if closes {
                tls.close();
            }
            bytes = tls.take_output();
        }
        if !bytes.is_empty() {
            self.socket.deliver(host, &bytes);
        }
        !bytes.is_empty()
    }
}

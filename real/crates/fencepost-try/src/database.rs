//! Connects programs to the user's own PostgreSQL database.
//!
//! The database runs in real time while virtual time stands still, so queries take no time.

use crate::program_socket::read_available;
use fencepost_findings::obstacles::Failure;
use fencepost_machine::host::short_sleep;
use fencepost_machine::seal::OutsideNetwork;
use fencepost_model::StopFlag;
use fencepost_wire::postgres::relay::{expects_answer, is_complete, is_in_transaction, with_database};
use std::io::{self, Write};
use std::net::TcpStream;

/// A database, and the port on which the programs expect it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DatabaseRoute {
    /// The port to which the programs connect.
    pub port: u16,
    /// The host and port of the database.
    pub address: String,
    /// The database that programs reach, whichever they name; `None` if the user has named the whole server.
    pub name: Option<String>,
}

#[derive(Debug)]
pub struct DatabaseSession {
    stream: TcpStream,
    /// The name of the database and the bytes of the start-up message so far; `None` once that is sent.
    start_up: Option<(String, Vec<u8>)>,
    /// Whether the database still has to answer the last request.
    owes_answer: bool,
    /// The number of polls that are left for an answer that another session may be blocking.
    patience: usize,
    is_in_transaction: bool,
    has_used_advisory_locks: bool,
}

/// The maximum number of polls for the database's answer, with a short sleep in between. The wait is bounded
/// because the query may be blocked by another client's row lock.
const MAX_POLLS: usize = 500;

impl DatabaseSession {
    pub fn open(database: &DatabaseRoute, outside: &OutsideNetwork) -> io::Result<DatabaseSession> {
        let stream = outside
            .connect(&database.address)
            .map_err(|error| Failure::NoDatabase(database.address.clone(), error.to_string()))?;
        stream.set_nodelay(true)?;
        stream.set_nonblocking(true)?;
        Ok(DatabaseSession {
            stream,
            start_up: database.name.clone().map(|name| (name, Vec::new())),
            owes_answer: false,
            patience: 0,
            is_in_transaction: false,
            has_used_advisory_locks: false,
        })
    }

    /// Sends a program's request.
    pub fn send(&mut self, bytes: &[u8]) -> io::Result<()> {
        let mut bytes = bytes.to_vec();
        if let Some((name, begun)) = &mut self.start_up {
            begun.append(&mut bytes);
            let Some(whole) = with_database(begun, name) else { return Ok(()) };
            (bytes, self.start_up) = (whole, None);
        }
        self.stream.set_nonblocking(false)?;
        self.stream.write_all(&bytes)?;
        self.stream.set_nonblocking(true)?;
        self.has_used_advisory_locks |= bytes.windows(8).any(|it| it.eq_ignore_ascii_case(b"advisory"));
        (self.owes_answer, self.patience) = (self.owes_answer || expects_answer(&bytes), MAX_POLLS);
        Ok(())
    }

    /// Waits a little longer for the answer, because another session may just have released a lock.
    pub fn renew_patience(&mut self) {
        self.patience = self.patience.max(MAX_POLLS / 10);
    }

    pub fn may_hold_locks(&self) -> bool {
        self.is_in_transaction || self.has_used_advisory_locks
    }

    /// Returns the answer that the database owes. If it `may_be_blocked`, this may be only a part, or empty.
    pub fn answer(&mut self, may_be_blocked: bool, stop: &StopFlag) -> Vec<u8> {
        let mut answer = Vec::new();
        while self.owes_answer && !stop.is_raised() {
            let (bytes, is_closed) = read_available(&mut self.stream);
            answer.extend(bytes);
            if is_closed || is_complete(&answer) {
                (self.owes_answer, self.is_in_transaction) = (false, is_in_transaction(&answer));
            } else if may_be_blocked && self.patience == 0 {
                break;
            } else {
                self.patience = self.patience.saturating_sub(1);
                short_sleep();
            }
        }
        answer
    }
}

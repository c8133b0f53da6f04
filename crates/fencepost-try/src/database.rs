//! Connects programs to the user's own PostgreSQL database.
//!
//! The database runs in real time while virtual time stands still, so queries take no time.

use crate::protocol::postgres::{asks_for_encryption, expects_answer, is_complete};
use crate::store::read_available;
use fencepost_machine::host::short_sleep;
use std::io::{self, Write};
use std::net::TcpStream;

/// A database, and the port on which the programs expect it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DatabaseRoute {
    /// The port to which the programs connect.
    pub port: u16,
    /// The host and port of the database.
    pub address: String,
}

#[derive(Debug)]
pub struct DatabaseSession {
    stream: TcpStream,
    /// Whether the database still has to answer the last request.
    owes_answer: bool,
}

/// The maximum number of polls for the database's answer, with a short sleep in between. The wait is bounded
/// because the query may be blocked by another client's row lock.
const MAX_POLLS: usize = 500;

impl DatabaseSession {
    pub fn open(database: &DatabaseRoute) -> io::Result<DatabaseSession> {
        let stream = TcpStream::connect(&database.address).map_err(|error| {
            io::Error::other(format!("the database at {} does not answer: {error}", database.address))
        })?;
        stream.set_nodelay(true)?;
        stream.set_nonblocking(true)?;
        Ok(DatabaseSession { stream, owes_answer: false })
    }

    /// Sends a program's request and returns the answer, which is empty if there is none yet.
    pub fn ask(&mut self, bytes: &[u8]) -> io::Result<Vec<u8>> {
        if asks_for_encryption(bytes) {
            return Ok(b"N".to_vec());
        }
        self.stream.set_nonblocking(false)?;
        self.stream.write_all(bytes)?;
        self.stream.set_nonblocking(true)?;
        self.owes_answer = expects_answer(bytes);
        if !self.owes_answer {
            return Ok(Vec::new());
        }
        Ok(self.answer(MAX_POLLS))
    }

    /// Returns the answer to a request that another client had blocked. Empty if there is none yet.
    pub fn late_answer(&mut self) -> Vec<u8> {
        if self.owes_answer { self.answer(MAX_POLLS / 10) } else { Vec::new() }
    }

    fn answer(&mut self, max_polls: usize) -> Vec<u8> {
        let mut answer = Vec::new();
        for _ in 0..max_polls {
            let (bytes, is_closed) = read_available(&mut self.stream);
            answer.extend(bytes);
            if is_closed || is_complete(&answer) {
                self.owes_answer = false;
                return answer;
            }
            short_sleep();
        }
        answer
    }
}

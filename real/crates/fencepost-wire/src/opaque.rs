//! Passes on a protocol that is not understood.

use crate::{Fact, Handling, Output, Request, Session, Statement, StatementKind};

/// A connection on which every message of the program may write anything.
#[derive(Debug)]
pub struct OpaqueSession {
    statement: Statement,
}

impl OpaqueSession {
    pub fn new(host: &str) -> OpaqueSession {
        let name = format!("a message to {host}");
        OpaqueSession { statement: Statement::plain(name.clone(), name, StatementKind::Write, host) }
    }
}

impl Session for OpaqueSession {
    fn receive(&mut self, bytes: &[u8]) -> Vec<Request> {
        vec![Request { bytes: bytes.to_vec(), statement: Some(self.statement.clone()), ..Request::default() }]
    }

    /// Closes the connection for [`Handling::Fail`], because no error of the protocol is known.
    fn forward(&mut self, id: usize, request: Request, handling: Handling) -> Output {
        match handling {
            Handling::Fail => Output { closes: true, ..Output::default() },
            _ => Output {
                to_server: request.bytes,
                answered: vec![(id, vec![Fact::Opaque])],
                ..Output::default()
            },
        }
    }

    fn answer(&mut self, bytes: &[u8]) -> Output {
        Output { to_program: bytes.to_vec(), ..Output::default() }
    }
}

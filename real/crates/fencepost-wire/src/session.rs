//! Follows one connection between a program and a server.

use crate::redis::KeyAccess;
use crate::{Definitions, Fact, Statement};
use std::fmt::Debug;

/// The state of one connection. The caller moves the bytes, and decides when each request goes on.
///
/// No input makes a session panic. Bytes that it does not understand are passed on unchanged.
pub trait Session: Debug {
    /// Returns the bytes that the program gets when it connects, if the session itself plays the server.
    fn greeting(&mut self) -> Vec<u8> {
        Vec::new()
    }

    /// The number of these bytes that precede a TLS handshake which the program begins without waiting for an
    /// answer. Only they go to [`Session::receive`].
    fn plain_length(&self, bytes: &[u8]) -> usize {
        bytes.len()
    }

    /// Takes the result of [`Contents::definitions`](crate::Contents::definitions). Calls of its functions count as writes from now on.
    fn set_definitions(&mut self, _definitions: Definitions) {}

    /// Returns whether the next request is part of a message whose earlier statements still run. If it is forwarded
    /// now, the session keeps it until then.
    fn is_busy(&self) -> bool {
        false
    }

    /// Takes bytes from the program, and returns the requests that are complete now.
    fn receive(&mut self, bytes: &[u8]) -> Vec<Request>;

    /// Passes a request on. Call this once for each request, in their order. `id` names it in
    /// [`Output::answered`].
    fn forward(&mut self, id: usize, request: Request, handling: Handling) -> Output;

    /// Takes bytes from the server.
    fn answer(&mut self, bytes: &[u8]) -> Output;

    /// Commits a statement that [`Handling::HoldCommit`] has held, and lets the program see its answer.
    fn commit_held(&mut self) -> Output {
        Output::default()
    }

    /// Returns whether TLS was not offered, and the program has sent nothing since it learned that.
    fn wanted_tls(&self) -> bool {
        false
    }
}

/// Bytes of a program that belong together, such as the messages that prepare, bind and execute a statement.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Request {
    pub bytes: Vec<u8>,
    /// `None` for requests that touch no data, such as a login, `PING`, `SET` of an option, or `BEGIN`.
    pub statement: Option<Statement>,
    /// The account that has to exist before this request is passed on; `None` if the request names none.
    pub login: Option<Login>,
    /// Whether the statement writes outside a transaction, and can get [`Handling::HoldCommit`].
    pub can_hold_commit: bool,
    /// `None` unless the request goes to Redis.
    pub access: Option<Box<KeyAccess>>,
}

/// Marks the statements of a message, except for the first.
pub(crate) fn mark_continued<'a>(requests: impl Iterator<Item = &'a mut Request>) {
    requests.filter_map(|it| it.statement.as_mut()).skip(1).for_each(|statement| statement.continues = true);
}

/// The user and the database that a program names.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Login {
    pub user: String,
    /// Empty if the program names no database.
    pub database: String,
}

/// The way in which a request is passed on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Handling {
    #[default]
    Normal,
    /// The statement has no effect, and the program gets an error, as from a server in trouble.
    Fail,
    /// The same, for Redis only, with the error of a primary that has become a replica. Some clients retry after it.
    ReadOnly,
    /// The statement runs in a transaction that stays open until [`Session::commit_held`].
    HoldCommit,
}

/// The things that the caller of a [`Session`] has to do next.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Output {
    pub to_server: Vec<u8>,
    pub to_program: Vec<u8>,
    /// The results of statements, by the id of their request. A held statement appears twice: when it has
    /// run, and when it has committed.
    pub answered: Vec<(usize, Vec<Fact>)>,
    /// Whether a statement with [`Handling::HoldCommit`] has run, and now waits for its commit.
    pub is_commit_held: bool,
    /// Whether a TLS handshake follows these bytes. The session gets only decrypted bytes afterwards.
    pub starts_tls: bool,
    /// Whether the connection ends after these bytes.
    pub closes: bool,
}

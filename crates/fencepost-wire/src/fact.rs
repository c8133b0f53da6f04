//! Statements and their results, in terms that are the same for every protocol.

use serde::{Deserialize, Serialize};

/// Something that a program asks a server to do: an SQL statement, a Redis command, an HTTP call or a mail.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Statement {
    /// The text without values, such as `update item set sold = ? where id = ?`. It is the same in each
    /// run, whether or not the statement was prepared.
    pub name: String,
    /// The text with its values, for people.
    pub text: String,
    pub kind: StatementKind,
    /// The tables, keys or hosts that the statement names. Tables have no schema and no quotes.
    pub objects: Vec<String>,
}

/// The purpose of a statement, as far as it is known before the server answers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum StatementKind {
    #[default]
    Read,
    /// The statement may change data. This includes scripts and calls of stored functions.
    Write,
    /// The statement takes or releases a lock of the database, such as `SELECT … FOR UPDATE`.
    Lock,
    Commit,
    Rollback,
}

/// Something that a statement did, according to the server's answer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fact {
    Read {
        object: String,
        /// The result in a few words, such as `sold = 0`, `no rows` or `12 rows`.
        result: String,
    },
    /// A write was accepted, even if it left the same values. It lasts only if [`Fact::Committed`] follows.
    Wrote {
        object: String,
        rows: u64,
    },
    /// A write changed nothing, because no row met its condition.
    Unmatched {
        object: String,
    },
    /// A transaction ended and its writes are visible. A write outside a transaction is followed by this too.
    Committed,
    RolledBack,
    /// The statement took a lock. `is_row` marks row and table locks, whose `lock` is the table.
    Granted {
        lock: String,
        is_row: bool,
    },
    /// The statement did not get a lock, because somebody else held it.
    Refused {
        lock: String,
    },
    Released {
        lock: String,
    },
    /// The statement began a snapshot that the whole transaction reads, as with `REPEATABLE READ`.
    TookSnapshot,
    Called(Call),
    /// The statement is a message to a store of the user, and may have changed anything there.
    Sent {
        /// The bytes, each as one character. The headers of an HTTP request are left out.
        content: String,
        /// The status of the response; `None` unless the protocol is HTTP.
        status: Option<u16>,
    },
    Failed {
        kind: Failure,
        code: String,
        message: String,
    },
    /// The statement may have changed data in a way that its answer does not show, as a stored function can.
    Opaque,
}

/// A call to the outside: an HTTP request or a mail.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    /// The HTTP method, or `MAIL`.
    pub method: String,
    pub host: String,
    /// The path with its query, or the recipients of a mail.
    pub target: String,
    /// The content: parsed JSON, the fields of a form or a mail, or else text.
    pub body: serde_json::Value,
    /// The idempotency key; `None` if the call has none.
    pub key: Option<String>,
}

/// The kind of an error that a server reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Failure {
    Deadlock,
    /// The transaction could not be serialised with another one.
    Conflict,
    /// A row or a table with this key or name exists already.
    Duplicate,
    /// The program is expected to send the statement again in another form, as after `NOSCRIPT`.
    Resend,
    /// The error was made with [`Handling::Fail`](crate::Handling::Fail).
    Injected,
    Other,
}

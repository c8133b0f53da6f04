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
    #[serde(default)]
    pub verb: Verb,
    /// The columns that an `UPDATE` or an upsert sets, each with its value or expression.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub assigned: Vec<(String, String)>,
    /// Whether the statement changes the schema of an SQL database.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub defines: bool,
    /// Whether the answer may not show all that an SQL statement writes, as with a stored function or a `WITH` clause.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hides_writes: bool,
    /// Whether the statement came in one message with the one before it. Other connections can get between the two,
    /// but a pause or the death of the program cannot.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub continues: bool,
}

impl Statement {
    /// Describes a statement of which only the kind and one object are known.
    pub(crate) fn plain(name: String, text: String, kind: StatementKind, object: &str) -> Statement {
        Statement { name, text, kind, objects: vec![object.to_owned()], ..Statement::default() }
    }
}

/// The way in which a statement writes. Several writes in one statement have a verb only if they share it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verb {
    #[default]
    Other,
    /// Adds something each time that it succeeds, as `INSERT`, `INCR` and `RPUSH` do.
    Add,
    Update,
    Remove,
    /// Inserts a row, or replaces the one that has its key.
    Upsert,
    /// Removes all keys of a database.
    Flush,
    /// Sets the expiry of a key.
    Expire,
    /// Subscribes to a channel.
    Listen,
}

impl Verb {
    /// Derives the verb from [`Statement::name`], for logs of earlier releases.
    pub fn of_name(name: &str) -> Verb {
        let command =
            |name: &str| crate::redis::keys::verb(name.split(' ').next().unwrap_or_default().as_bytes());
        match name.strip_prefix("EXEC [") {
            Some(queued) => Verb::common(queued.trim_end_matches(']').split("; ").map(command)),
            None if name.starts_with(char::is_uppercase) => command(name),
            None => crate::sql::join(&crate::sql::analyse(name, crate::sql::Dialect::Postgres, &[]))
                .map_or(Verb::Other, |statement| statement.verb),
        }
    }

    /// Returns the verb that all of these share. An expiry next to another write only belongs to that write.
    pub(crate) fn common(verbs: impl IntoIterator<Item = Verb>) -> Verb {
        let merge = |one, other| match (one, other) {
            (Verb::Expire, verb) | (verb, Verb::Expire) => verb,
            _ if one == other => one,
            _ => Verb::Other,
        };
        verbs.into_iter().reduce(merge).unwrap_or_default()
    }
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
        /// The first 64 columns of the first row of an SQL result, with values of at most 80 characters.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        cells: Vec<(String, String)>,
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
    /// A message went out by `PUBLISH`, or by a `NOTIFY` whose transaction has committed.
    Published {
        channel: String,
        /// Parsed JSON, or else text.
        message: serde_json::Value,
    },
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
    /// The HTTP status with which the stub or mock answered; `None` for a mail.
    #[serde(default)]
    pub status: Option<u16>,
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

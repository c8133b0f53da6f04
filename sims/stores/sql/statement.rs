//! The statements that the server understands, and its answers.

use fencepost_lock::ResourceReply;
use fencepost_model::{Mode, Span, Wall};
use std::sync::Arc;

/// An SQL statement. Outside a transaction, each one is committed by itself.
#[derive(Clone, Debug)]
pub enum Statement {
    Begin,
    Commit,
    Rollback,
    /// `SELECT 1`.
    Ping,
    /// `pg_advisory_lock`, `pg_advisory_xact_lock` or `GET_LOCK`.
    Lock(NamedLock, LockScope),
    /// `pg_advisory_unlock` or `RELEASE_LOCK`.
    Unlock(NamedLock),
    /// A statement about the row with this primary key.
    Row(Arc<str>, RowStatement),
}

/// A lock that belongs to no row.
#[derive(Clone, Debug)]
pub struct NamedLock {
    /// The number by which the server tells locks apart.
    pub key: u64,
    /// `Shared` for PostgreSQL's functions that end in `_shared`.
    pub mode: Mode,
    /// The lock's readable name, from which the numeric `key` was derived. Used only in store events.
    pub name: Arc<str>,
}

words! {
    /// The time for which the server keeps a lock.
    pub enum LockScope {
        /// until it is unlocked or the session ends: `pg_advisory_lock`
        Session = "session",
        /// until the transaction ends: `pg_advisory_xact_lock`
        Transaction = "transaction",
    }
}

/// A statement about one row of the table `locks(name PRIMARY KEY, owner, until, version)`.
#[derive(Clone, Copy, Debug)]
pub enum RowStatement {
    Select,
    SelectForUpdate,
    /// Reads the row and takes a shared lock on it: `SELECT … FOR SHARE`, or `LOCK IN SHARE MODE` in MariaDB.
    SelectForShare,
    Insert(RowValues),
    Update(RowCondition, RowValues),
    Delete(RowCondition),
}

/// The values that a statement writes.
#[derive(Clone, Copy, Debug)]
pub struct RowValues {
    pub owner: u64,
    pub until: SqlTime,
    /// The amount that the statement adds to the row's `version` column.
    pub increment: u64,
}

impl RowValues {
    /// The values of a free lock: no owner, and an expiry in the distant past.
    pub const EMPTY: RowValues = RowValues { owner: 0, until: SqlTime::At(Wall(0)), increment: 0 };
}

/// A timestamp in an SQL statement, taken from either the client's clock or the server's.
#[derive(Clone, Copy, Debug)]
pub enum SqlTime {
    /// A fixed timestamp, which the client computed from its own clock.
    At(Wall),
    /// The later of such a timestamp and the row's expiry (`GREATEST`).
    AtLeast(Wall),
    /// `now()` plus an interval.
    FromNow(Span),
}

/// The part of a `WHERE` clause that follows the primary key.
#[derive(Clone, Copy, Debug)]
pub enum RowCondition {
    Always,
    /// Matches a row that has this owner: `owner = ?`.
    Owner(u64),
    /// Matches a row whose lease has expired by this time: `until <= ?`.
    Expired(SqlTime),
}

/// The columns of a row besides its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SqlRow {
    pub owner: u64,
    pub until: Wall,
    pub version: u64,
}

/// The result of a statement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SqlAnswer {
    Done,
    /// No row matched, the named lock was not granted, or the session did not hold it.
    Nothing,
    /// The row that was read, written or deleted.
    Row(SqlRow),
    Failed(SqlError),
    /// The result of reading or writing the data that the lock protects.
    Data(ResourceReply),
}

/// The reason why a statement had no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SqlError {
    DuplicateKey,
    LockTimeout,
    Deadlock,
    /// The row has changed since the transaction took its snapshot, or the transaction fits no serial order.
    Serialization,
    /// An earlier statement of the transaction has failed.
    TransactionAborted,
    /// The server had closed the connection.
    SessionEnded,
    /// The server is a standby, is still starting, or was replaced.
    NotPrimary,
}

//! The lock's commands and their replies, and the queries that bypass the log.

use crate::stores::log::CommandId;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A command in the log. A tenure is identified by the `CommandId` of its acquire command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RaftCommand {
    /// Take the lock, or a place in its queue.
    Acquire {
        lock: Arc<str>,
        /// Whether to wait in the queue if somebody else has the lock.
        wait: bool,
    },
    /// Renew the lease.
    Extend { lock: Arc<str>, tenure: CommandId },
    /// Re-enter a lock that is already held, incrementing its hold count.
    Enter { lock: Arc<str>, tenure: CommandId },
    /// Undo one `Enter`.
    Leave { lock: Arc<str>, tenure: CommandId },
    /// Release the lock, or leave its queue.
    Release {
        lock: Arc<str>,
        tenure: CommandId,
        /// How much to decrease the hold count. Any number above the count releases the lock completely.
        holds: u32,
    },
    /// End a tenure whose lease has run out. It has no effect if the lease was extended in the meantime.
    Expire {
        tenure: CommandId,
        /// Index of the entry that granted the tenure or extended it last.
        extended: u64,
    },
    /// Remove a waiter that has been silent for too long.
    Forget { tenure: CommandId },
}

/// The answer to a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RaftOutcome {
    /// The lock was granted or extended. The fencing token is the index of the log entry that granted it.
    Granted { token: u64 },
    /// The tenure's new hold count.
    Holds(u32),
    /// The acquire waits in the lock's queue.
    Queued,
    /// Another tenure has the lock.
    Held,
    /// The tenure neither holds the lock nor waits in its queue.
    NotHeld,
    /// The tenure has released the lock, decreased its hold count, or left the queue.
    Released,
}

/// Query for the holder of a lock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HolderQuery {
    pub lock: Arc<str>,
}

/// A watch that is answered when a waiter gets the lock or loses its place in the queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TurnWatch {
    pub lock: Arc<str>,
    pub tenure: CommandId,
}

/// The answer to a query or a watch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockView {
    /// The tenure that holds the lock; `None` if the lock is free.
    Holder(Option<CommandId>),
    /// The tenure no longer waits: it has the lock, or has lost its place.
    WaitsNoMore,
}

/// Something that expires unless it is renewed: a lease, or a place in the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Deadline {
    /// The lease of a tenure.
    Lease {
        tenure: CommandId,
        /// Index of the entry that granted the tenure or extended it last.
        extended: u64,
    },
    /// A place in a queue.
    Place { tenure: CommandId },
}

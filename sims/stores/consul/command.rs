//! Requests to the servers, and their answers.

use fencepost_model::Span;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

pub type ConsulSessionId = u64;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionOptions {
    /// The session's minimum lifetime after its last renewal. Consul expires it only after twice this time.
    pub ttl: Span,
    /// Time without a heartbeat after which the node's health check fails and the session ends.
    pub check: Span,
    /// How long nobody gets the locks of a session that has ended without releasing them.
    pub lock_delay: Span,
    /// Whether the end of the session deletes its keys, instead of releasing them.
    pub deletes: bool,
}

/// The fields of a Consul key that locks use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsulKey {
    /// The session that has locked the key.
    pub session: Option<ConsulSessionId>,
    /// How often the key was locked (`LockIndex`). Starts again when the key is deleted.
    pub lock_index: u64,
    /// The log index of the last change to the key (`ModifyIndex`).
    pub modified: u64,
}

/// A request that goes through the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConsulCommand {
    /// Create a session. Its id is the index of the log entry.
    Open(SessionOptions),
    /// End a session, on its client's request.
    Destroy { session: ConsulSessionId },
    /// End the session or lock-delay whose deadline has passed. Only leaders propose this.
    End(ConsulDeadline),
    /// Lock the key for a session (`?acquire=`).
    Acquire { key: Arc<str>, session: ConsulSessionId },
    /// Unlock the key, if this session has it (`?release=`).
    Release { key: Arc<str>, session: ConsulSessionId },
    /// Store a list of sessions in the key, if its `ModifyIndex` still equals `modified` (`?cas=`).
    Swap { key: Arc<str>, modified: u64, list: Vec<ConsulSessionId> },
}

/// A timer that ends a session or a lock-delay.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum ConsulDeadline {
    /// The session was not renewed.
    Ttl(ConsulSessionId),
    /// The health check of the session's node fails.
    Check(ConsulSessionId),
    /// The lock-delay that began at this log index is over.
    Delay(u64),
}

/// The answer to a command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConsulAnswer {
    /// A session was created with this id.
    Opened { session: ConsulSessionId },
    /// A session or a lock-delay has ended.
    Ended,
    /// The session does not exist or has ended. Nothing was changed.
    NoSession,
    /// The session now holds the key, or already held it.
    Acquired(ConsulKey),
    /// Another session has the key.
    Held,
    /// The lock-delay of the last session is not over.
    Delayed,
    /// The session held the key, and has unlocked it.
    Released,
    /// The session does not have the key.
    NotHeld,
    /// Whether the compare-and-swap succeeded.
    Swapped(bool),
}

/// A request that does not go through the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConsulQuery {
    /// Read the lock fields of one key.
    Key(Arc<str>),
    /// Read all keys with this prefix (`?recurse`).
    Folder(Arc<str>),
    /// Restart the session's TTL.
    Renew { session: ConsulSessionId },
    /// A heartbeat from the session's node.
    Alive { session: ConsulSessionId },
}

/// A blocking query: it is answered when the key has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyChange {
    /// A key, or a folder if it ends with `/`.
    pub key: Arc<str>,
    /// The latest `ModifyIndex` that the client has seen.
    pub after: u64,
}

/// The answer to a query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConsulView {
    Key(ConsulKey),
    Folder(ConsulFolder),
    Alive,
    /// The session does not exist or has ended.
    NoSession,
}

/// A summary of the keys under one prefix. At most one of them stores a list of sessions: a semaphore's
/// holders.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConsulFolder {
    /// The highest `ModifyIndex` of the keys in the folder (`X-Consul-Index`).
    pub modified: u64,
    /// The sessions that have locked a key in the folder.
    pub sessions: Vec<ConsulSessionId>,
    pub list: Vec<ConsulSessionId>,
    /// The `ModifyIndex` of the key that lists the semaphore's holders; 0 if it was never written.
    pub list_modified: u64,
}

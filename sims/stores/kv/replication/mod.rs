//! Replication of a key-value server: asynchronous, from one primary to its replicas, as in Redis.

mod history;
mod message;
mod primary;
mod replica;
mod role;

use super::{Answer, RequiredCopies};
use fencepost_model::{Mono, ProcessId, Span};
use fencepost_sim::{LinkId, ReplyTo};
use history::ReplicationStream;
pub(super) use message::{CommandWithWait, FromPrimary, FromReplica};
use primary::WAIT_TIMER;

/// Time between two checks of the links. At each one, a replica acknowledges what it has, or tries
/// to connect (`replicationCron`, once a second).
const CRON: Span = Span::from_secs(1);
/// Number of `CRON` intervals between a primary's pings (`repl-ping-replica-period 10`).
const PING_EVERY: u64 = 10;
/// A link that has been silent for this long is closed (`repl-timeout 60`).
const TIMEOUT: Span = Span::from_secs(60);

pub(super) struct Replication {
    /// This server's primary; `None` if it is a primary itself. This survives a restart, because Redis writes
    /// it to its configuration file.
    pub follows: Option<ProcessId>,
    history: ReplicationStream,
    upstream: Upstream,
    /// The links to the replicas.
    feeds: Vec<ReplicaLink>,
    /// The bytes that this event loop iteration adds to the replication stream.
    records: Vec<u8>,
    /// The messages to send at the end of this event loop iteration.
    outbox: Vec<(LinkId, OutgoingMessage)>,
    waiters: Vec<Waiter>,
    waiters_so_far: u32,
    cron_ticks: u64,
    is_cron_postponed: bool,
}

enum OutgoingMessage {
    ToPrimary(FromReplica),
    ToReplica(FromPrimary),
}

#[derive(Default)]
struct Upstream {
    link: Option<LinkId>,
    /// Whether the primary has answered `PSYNC`.
    is_synced: bool,
    heard: Mono,
}

struct ReplicaLink {
    link: LinkId,
    acked: u64,
}

/// A client that waits for replicas to acknowledge its write.
struct Waiter {
    number: u32,
    to: ReplyTo,
    answer: Answer,
    offset: u64,
    replicas: usize,
}

impl Replication {
    /// Creates the state of a server that begins as a replica of `follows`, or as a primary if that
    /// is `None`. `backlog` is in bytes.
    pub fn new(follows: Option<ProcessId>, backlog: usize) -> Replication {
        Replication {
            follows,
            history: ReplicationStream::new(0, backlog),
            upstream: Upstream::default(),
            feeds: Vec::new(),
            records: Vec::new(),
            outbox: Vec::new(),
            waiters: Vec::new(),
            waiters_so_far: 0,
            cron_ticks: 0,
            is_cron_postponed: false,
        }
    }

    /// Clears everything but the configuration, because the process has died.
    pub fn forget(&mut self) {
        *self = Replication::new(self.follows, self.history.backlog_size());
    }
}

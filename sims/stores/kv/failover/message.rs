//! The messages of a failover. All are datagrams; a lost one is sent again at the sender's next periodic
//! check.

use fencepost_model::ProcessId;

/// A message between servers, sentinels and the manager of a hosted service.
#[derive(Clone, Debug)]
pub(in crate::stores::kv) enum FailoverMessage {
    /// To a server: `PING`, with `INFO replication`.
    Ping,
    Pong(ReplicationReport),
    /// Tells a server to replicate from the given primary (`REPLICAOF`) or, with `None`, to become the
    /// primary (`REPLICAOF NO ONE`). The number is the epoch of the failover.
    ReplicaOf(Option<ProcessId>, u64),
    /// From sentinel to sentinel: `SENTINEL IS-MASTER-DOWN-BY-ADDR`. If there is a candidate, it
    /// also asks for a vote in this epoch.
    IsDown {
        primary: ProcessId,
        epoch: u64,
        candidate: Option<ProcessId>,
    },
    /// The reply to `IsDown`: whether the primary is down, and the sentinel's last vote with its epoch.
    IsDownReply {
        primary: ProcessId,
        is_down: bool,
        vote: Option<(ProcessId, u64)>,
    },
    /// From sentinel to sentinel: the sender's epoch, the primary, and the epoch in which it became
    /// primary. In Redis, this *hello* goes through the servers.
    Hello {
        epoch: u64,
        primary: ProcessId,
        since: u64,
    },
}

/// A server's report about itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::stores::kv) struct ReplicationReport {
    /// The server's primary; `None` if it is a primary itself.
    pub follows: Option<ProcessId>,
    /// The server's offset in the replication stream, in bytes.
    pub offset: u64,
}

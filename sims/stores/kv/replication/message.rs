//! Messages between replicas and primaries, and a client's command with `WAIT`.

use super::super::log::Rows;
use super::super::{Command, RequiredCopies};

pub(in crate::stores::kv) enum FromReplica {
    /// `PSYNC id offset`: the replica's stream id and position.
    Psync(u64, u64),
    /// `REPLCONF ACK offset`: how much of the stream the replica has applied.
    Ack(u64),
}

pub(in crate::stores::kv) enum FromPrimary {
    /// `+CONTINUE id`, with the bytes that the replica has missed.
    Continue(u64, Vec<u8>),
    /// `+FULLRESYNC id offset`: a full resync, with the stream's id and offset and a copy of all keys.
    Full(u64, u64, Rows),
    /// The next bytes of the stream.
    Stream(Vec<u8>),
    /// `REPLCONF GETACK`: asks the replica for its offset.
    GetAck,
    /// `PING`, by which a replica tells a quiet primary from a dead one.
    Ping,
}

/// A command that is followed by a `WAIT` on the same connection.
#[derive(Clone, Debug)]
pub(in crate::stores::kv) struct CommandWithWait {
    pub command: Command,
    pub copies: RequiredCopies,
}

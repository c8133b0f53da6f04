//! The messages, and the values that the servers agree on.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

pub const SERVERS: usize = 3;
pub const MAJORITY: usize = SERVERS / 2 + 1;
/// The longest that the leader lets a client wait for a lock before it refuses.
pub const LONGEST_WAIT: Duration = Duration::from_millis(400);

/// A round times [`SERVERS`], plus the index of the only server that may use the ballot.
pub type Ballot = u64;
/// A position in the log, starting at 1. Each slot is one instance of Paxos.
pub type Slot = u64;
/// The latest accepted entry of each slot. There may be gaps.
pub type Log = BTreeMap<Slot, Entry>;
/// The index of the proposing server, and a number that it uses once.
pub type RequestId = (usize, u64);

pub fn owner(ballot: Ballot) -> usize {
    (ballot % SERVERS as u64) as usize
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Entry {
    pub ballot: Ballot,
    pub value: Value,
}

#[derive(Clone, Serialize, Deserialize)]
pub enum Value {
    Noop,
    Request(RequestId, Request),
    /// Ends a lease, unless it was renewed after the slot `renewed`.
    Expire {
        lock: String,
        token: u64,
        renewed: Slot,
    },
}

#[derive(Clone, Serialize, Deserialize)]
pub struct Request {
    pub lock: String,
    pub holder: u64,
    pub verb: Verb,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Verb {
    /// Takes a free lock. A retry by the holder renews its lease.
    Acquire,
    Extend {
        token: u64,
    },
    Release,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
pub enum Outcome {
    Granted { token: u64 },
    Released,
    Refused,
}

#[derive(Clone, Copy, Hash, Serialize, Deserialize)]
pub struct Lease {
    pub holder: u64,
    pub token: u64,
    /// The slot of the grant or of its latest renewal.
    pub renewed: Slot,
}

#[derive(Clone, Default, Hash, Serialize, Deserialize)]
pub struct Table {
    pub leases: BTreeMap<String, Lease>,
    pub last_token: u64,
}

/// The table after all values up to `slot`.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Snapshot {
    pub slot: Slot,
    pub table: Table,
}

/// A reply travels on the connection of the message that it answers.
#[derive(Clone, Serialize, Deserialize)]
pub enum Message {
    /// Asks whether an election is needed, so that an isolated server cannot depose a working leader.
    Probe,
    Probed {
        leaderless: bool,
        promised: Ballot,
    },
    /// Phase 1a, for all slots after `applied`.
    Prepare {
        ballot: Ballot,
        applied: Slot,
    },
    /// Phase 1b. It has a snapshot if some of these slots are compacted.
    Promise {
        ballot: Ballot,
        snapshot: Option<Snapshot>,
        log: Log,
    },
    /// Phase 2a, and the heartbeat. All slots up to `chosen` are decided.
    Accept {
        ballot: Ballot,
        first: Slot,
        values: Vec<Value>,
        chosen: Slot,
    },
    /// Phase 2b.
    Accepted {
        from: usize,
        ballot: Ballot,
        slots: Range<Slot>,
    },
    Rejected {
        promised: Ballot,
    },
    /// Asks the leader for the chosen values after `applied`.
    Fetch {
        from: usize,
        applied: Slot,
    },
    Install {
        ballot: Ballot,
        snapshot: Snapshot,
    },
    Request(Request),
    Done(Outcome),
    /// Tells a client to try another server. Its request may still take effect.
    Redirect {
        leader: Option<usize>,
    },
}

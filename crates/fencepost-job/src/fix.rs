//! The names of the changes that `compare` runs and may recommend.

use fencepost_model::Gate;
use fencepost_scenario::Cure;
use serde::{Deserialize, Serialize};

fencepost_model::named! {
    /// A change that a user can make. Its word is its label in the table, and its meaning is the advice.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Fix {
        /// give the lock an expiry
        Expiry = "expiry",
        /// commit before you release the lock
        CommitFirst = "commit first",
        /// write in the lock's own transaction
        InTransaction = "in transaction",
        /// check its fencing token in reads and writes
        Fence = "fencing",
        /// add a version check to the write
        VersionCheck = "version check",
        /// add a unique index
        UniqueIndex = "unique index",
        /// make all writes in one transaction, together with the job's id
        OneTransaction = "one transaction",
        /// give each step a unique key, so that the next holder can finish the job
        ResumableSteps = "resumable steps",
        /// claim the job, call with its id as the key, and record the call
        IdempotencyKey = "idempotency key",
        /// claim the job with a version check before you call
        ClaimFirst = "claim first",
        /// insert a unique key for each tick, in the transaction that does the work
        TickKey = "key per tick",
        /// keep the lock for a while after short work
        HoldAtLeast = "lockAtLeastFor",
        /// stop leading as soon as the lock reports a loss
        StopWhenTold = "stop when told",
        /// make the standby synchronous
        SyncStandby = "sync standby",
    }
}

impl Fix {
    /// The same change as a cure that a name such as `raft-fenced` can have.
    pub const fn cure(self) -> Option<Cure> {
        match self {
            Fix::InTransaction => Some(Cure::SameTransaction),
            Fix::Fence => Some(Cure::Fence),
            Fix::VersionCheck => Some(Cure::VersionCheck),
            _ => None,
        }
    }

    /// The situation that the fix needs, to complete "if"; `None` if it fits every job of its kind.
    pub const fn condition(self) -> Option<&'static str> {
        match self {
            Fix::InTransaction => Some("the data is in the lock's database"),
            Fix::OneTransaction => Some("all writes go to one database"),
            Fix::IdempotencyKey => Some("the service takes an idempotency key"),
            Fix::TickKey => Some("the work only writes to one database"),
            _ => None,
        }
    }

    /// Its word as a part of a name, and as a term of `explain`.
    pub fn term(self) -> String {
        self.word().to_lowercase().replace(' ', "-")
    }

    pub fn of_gate(gate: Gate) -> Option<Fix> {
        let cure = Cure::of_gate(gate)?;
        Fix::ALL.iter().map(|(fix, ..)| *fix).find(|fix| fix.cure() == Some(cure))
    }
}

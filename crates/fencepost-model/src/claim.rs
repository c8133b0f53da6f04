//! The claims of a lock, their assumptions, and the assumptions that a run exceeded.

use crate::Span;
use serde::{Deserialize, Serialize};
use std::fmt;

named! {
    /// An assumption that a claim may depend on. Each one is measured exactly from the events of a run,
    /// and has a limit that follows from the settings. It excuses a violation only if the measured
    /// value exceeds the limit.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    #[serde(rename_all = "kebab-case")]
    pub enum Assumption {
        /// an owner is not paused past its deadline
        BoundedPause = "bounded pause",
        /// messages are processed soon after they were sent
        BoundedDelay = "bounded delay",
        /// the clocks of owner and store run at nearly one rate
        BoundedDrift = "bounded drift",
        /// wall clocks that decide about the same lease agree
        BoundedSkew = "bounded skew",
        /// nobody changes a wall clock that decides about a lease
        NoWallStep = "no wall step",
        /// a suspended machine does not miss its deadline
        MonotonicCountsSuspension = "monotonic clock counts suspended time",
        /// the owner checks its deadline before each operation
        OwnerObeysDeadline = "owner obeys its deadline",
        /// the store answers a renewal in time
        RenewalsGetThrough = "renewals get through",
        /// the holder is done before its lease ends
        WorkWithinLease = "work within the lease",
        /// a restarted store has everything that it promised
        DurableNodes = "durable nodes",
        /// a promoted replica has everything that was promised
        SynchronousReplication = "synchronous replication",
        /// the store evicts nothing
        NoEviction = "no eviction",
        /// no administrator removes a tenure
        NoForcedRelease = "no forced release",
        /// a majority of the servers is up and connected
        MajorityAlive = "majority alive",
        /// no message is lost or applied twice
        NoLossOrDuplicate = "no loss or duplicate",
        /// the resource refuses old tokens
        ResourceChecksTokens = "resource checks tokens",
        /// nobody is granted the lock before the last update is visible
        OwnerCommitsBeforeRelease = "owner commits before it releases",
        /// the owner records every job that the provider has done
        OwnerRecords = "owner records what was done outside",
        /// the holder's connection to the database stays open until it releases the lock
        SessionSurvives = "session survives",
        /// the wall clocks of all clients agree within a limit, and nobody changes them by more than that
        ClientClocksAgree = "clocks of clients agree",
        /// no fault occurs while an unused lease runs out
        UndisturbedExpiry = "undisturbed expiry",
        /// an ordinary request is answered before its time-out
        TimelyAnswers = "timely answers",
        /// the lock's time-outs let it get past a silent machine within a lease
        ShortTimeouts = "short time-outs",
        /// faults stay the same for long enough that the lock can recover
        SteadyFaults = "steady faults",
        /// a leader or a holder that fails is gone for everybody
        CleanFailures = "clean failures",
        /// no store is emptied, or restored from a backup
        DataIsKept = "data is kept",
        /// all clients use the same servers, lock name and settings, each under an identity of its own
        OneLock = "clients share one lock",
    }
}

/// A measured value or a limit of an assumption.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Quantity {
    Span(Span),
    Ppm(u64),
    Times(u64),
}

/// An assumption, such as "bounded pause", with the limit up to which it counts as satisfied.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Bound {
    pub assumption: Assumption,
    /// The largest measured value that still satisfies the assumption.
    pub limit: Quantity,
}

/// A set of assumptions that is sufficient for a property.
pub type Alternative = Vec<Bound>;

/// A property that a lock claims, with alternative sets of assumptions. An empty set means that the
/// property always holds. A property that a lock does not claim has no `Claim` at all.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Claim {
    pub property: &'static str,
    /// The property must hold if any one of these sets of assumptions is satisfied.
    pub alternatives: Vec<Alternative>,
}

/// An assumption whose measured value exceeded its limit.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Exceeded {
    pub assumption: Assumption,
    /// The measured value, up to and including the violation.
    pub measured: Quantity,
    pub limit: Quantity,
    /// The name of the process, machine or operation that exceeded the limit.
    pub by: String,
}

/// Whether a violation contradicts the lock's claims.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Standing {
    /// The violation happened although the run satisfied the claim's assumptions, so the claim is wrong.
    /// Always unexpected, unless a deliberate bug is switched on.
    Inside,
    /// The lock is not to blame: in each of the claim's alternative sets of assumptions, the run broke at
    /// least one. Lists the first broken one of each set, without duplicates.
    Outside(Vec<Exceeded>),
    /// The lock does not claim this property under these settings.
    NotClaimed,
}

impl Assumption {
    /// Whether the assumption is about timing, as opposed to data being stored, lost or rejected.
    pub const fn is_about_timing(self) -> bool {
        matches!(
            self,
            Assumption::BoundedPause
                | Assumption::BoundedDelay
                | Assumption::BoundedDrift
                | Assumption::BoundedSkew
                | Assumption::NoWallStep
                | Assumption::ClientClocksAgree
                | Assumption::MonotonicCountsSuspension
                | Assumption::OwnerObeysDeadline
                | Assumption::RenewalsGetThrough
                | Assumption::WorkWithinLease
        )
    }
}

impl fmt::Display for Assumption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.word())
    }
}

impl fmt::Display for Quantity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Quantity::Span(span) => f.write_str(&span.in_seconds()),
            Quantity::Ppm(ppm) => write!(f, "{ppm} ppm"),
            Quantity::Times(1) => f.write_str("once"),
            Quantity::Times(0) => f.write_str("never"),
            Quantity::Times(times) => write!(f, "{times} times"),
        }
    }
}

impl fmt::Display for Exceeded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} by {}, limit {}", self.assumption, self.measured, self.by, self.limit)
    }
}

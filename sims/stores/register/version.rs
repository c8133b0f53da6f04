//! The ballots and versions of a register.

use fencepost_model::StoreValue;

/// A Paxos ballot, which lets one proposer write once. Ballots are ordered by number, with a random
/// tie-breaker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ballot {
    /// The ballot's round number. A proposer picks one that is higher than any it has seen.
    pub number: u64,
    /// A random number, drawn anew for each ballot.
    pub tie_breaker: u64,
}

/// One version of a register's content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Version {
    /// The version number. A writer picks one that is larger than that of the version it read.
    pub number: u64,
    /// The content; `None` if the register is empty.
    pub content: Option<StoreValue>,
}

/// A version, with the ballot under which a node accepted it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AcceptedVersion {
    pub ballot: Ballot,
    pub version: Version,
}

//! The measures of one run, in the form in which they are stored.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Times and durations are whole microseconds; times count from the start of the run. The calm tail
/// is not measured.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Measures {
    /// When the calm tail began.
    pub until_us: u64,
    /// Number of owners, without those of probes.
    pub owners: u32,
    /// Every granted acquire, in the order in which the owners got the replies.
    pub grants: Vec<GrantTaken>,
    /// Acquires that were refused, except for those counted in `gave_up`.
    pub refused: u64,
    /// Acquires that ended because the caller's patience ran out, or because the caller dropped
    /// them.
    pub gave_up: u64,
    pub unknown: u64,
    /// Time from a call of release to the next owner's belief, if somebody was waiting at the call.
    pub hand_overs_us: Vec<u64>,
    pub recoveries: Vec<Recovery>,
    pub time: TimeShares,
    /// Duration of each overlap of two conflicting grants.
    pub grant_overlaps_us: Vec<u64>,
    /// Duration of each overlap of two conflicting beliefs.
    pub belief_overlaps_us: Vec<u64>,
    /// Writes of an older tenure that the resource accepted after an operation of a newer one.
    pub stale_writes: u64,
    pub messages: u64,
    pub syncs: u64,
    pub windows: Vec<Window>,
    /// Only added up during a sweep, and not stored.
    #[serde(skip)]
    pub contention: super::ContentionMetrics,
}

/// An acquire that was granted. Stored as `[at, took, owner, under fault]`, because there are many.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "(u64, u64, u32, u8)", into = "(u64, u64, u32, u8)")]
pub struct GrantTaken {
    /// When the owner got the reply.
    pub at_us: u64,
    pub took_us: u64,
    /// The owner's number in the cast.
    pub owner: u32,
    /// Whether a fault was in force at any time during the call.
    pub under_fault: bool,
}

/// The delay that the death of a process caused for owners that wanted the lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Recovery {
    pub at_us: u64,
    pub death: Death,
    pub of: Bereft,
    /// Time until a new tenure of an affected lock began; `None` if none began before the calm
    /// tail.
    pub took_us: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Death {
    /// It was killed. Its machine went on and closed its connections.
    Kill,
    /// Its machine lost power, and its peers saw only silence.
    PowerCut,
    /// It was killed and started again at once.
    Restart,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Bereft {
    /// A client with an owner that thought it held the lock.
    Holder,
    Server,
}

/// Time in each state, summed over all locks. The three add up to the measured time, once for each
/// lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct TimeShares {
    /// Some owner thought it held the lock.
    pub held_us: u64,
    /// No owner thought it held the lock, and nobody asked for it.
    pub free_us: u64,
    /// No owner thought it held the lock, although somebody asked for it.
    pub blocked_us: u64,
}

/// The period in which a fault was in force. A death lasts until the process is back or, for a
/// client, until somebody has the lock again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Window {
    pub fault: u32,
    /// The kind of fault, as scenario files name it.
    pub word: String,
    /// The target of the fault, as the run resolved it.
    pub target: String,
    pub from_us: u64,
    /// The same as `from_us` for a fault that happens at once.
    pub until_us: u64,
}

impl Measures {
    /// Number of grants of each owner. Owners without a grant come last.
    pub fn grants_by_owner(&self) -> Vec<u64> {
        let mut counted = BTreeMap::new();
        for grant in &self.grants {
            *counted.entry(grant.owner).or_insert(0) += 1;
        }
        let without = (self.owners as usize).saturating_sub(counted.len());
        counted.into_values().chain(std::iter::repeat_n(0, without)).collect()
    }
}

impl From<(u64, u64, u32, u8)> for GrantTaken {
    fn from((at_us, took_us, owner, under_fault): (u64, u64, u32, u8)) -> GrantTaken {
        GrantTaken { at_us, took_us, owner, under_fault: under_fault != 0 }
    }
}

impl From<GrantTaken> for (u64, u64, u32, u8) {
    fn from(grant: GrantTaken) -> (u64, u64, u32, u8) {
        (grant.at_us, grant.took_us, grant.owner, u8::from(grant.under_fault))
    }
}

//! The measurements of one run, in their stored form.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The measurements of one run, excluding its final fault-free period. Times and durations are whole
/// microseconds; times count from the start of the run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", default)]
pub struct Measures {
    /// The time of the first election. Zero for a lock without a leader, and up to stored run 9.
    pub ready_us: u64,
    /// When measuring stopped, which is when the final fault-free period began.
    pub until_us: u64,
    /// The number of owners, excluding the probes that test the lock at the end of the run.
    pub owners: u32,
    /// Every granted acquire, in the order in which the owners got the replies.
    pub grants: Vec<GrantTaken>,
    /// Acquires that were refused, except for those counted in `gave_up`.
    pub refused: u64,
    /// Acquires that timed out or were cancelled by the caller.
    pub gave_up: u64,
    pub unknown: u64,
    /// Times from a release call until the next owner learned that it had the lock, if somebody was already
    /// waiting.
    pub hand_overs_us: Vec<u64>,
    pub recoveries: Vec<Recovery>,
    pub time: TimeShares,
    /// Duration of each overlap of two conflicting grants.
    pub grant_overlaps_us: Vec<u64>,
    /// The duration of each period in which two conflicting owners both thought they held the lock.
    pub belief_overlaps_us: Vec<u64>,
    /// Writes of an older tenure that the resource accepted after an operation of a newer one.
    pub stale_writes: u64,
    pub messages: u64,
    pub syncs: u64,
    pub windows: Vec<Window>,
    /// Contention metrics. They are aggregated across runs, but not serialised.
    #[serde(skip)]
    pub contention: super::ContentionMetrics,
    /// Unlike the other measurements, these include the final fault-free period. They are not serialised.
    #[serde(skip)]
    pub overruns: super::Overruns,
    /// The longest time from the beginning or an extension of a belief until its next extension.
    #[serde(skip)]
    pub longest_unrenewed: fencepost_model::Span,
    /// The longest time for which a holder relied on a lease after its grant or its last renewal.
    #[serde(skip)]
    pub oldest_lease: fencepost_model::Span,
}

/// An acquire that was granted. Stored as `[at, took, owner, under fault]`, because there are many.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "(u64, u64, u32, u8)", into = "(u64, u64, u32, u8)")]
pub struct GrantTaken {
    /// When the owner got the reply.
    pub at_us: u64,
    pub took_us: u64,
    /// The owner's index in `Roster::owners`.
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
    pub of: Victim,
    /// The time from the crash until an affected lock was next acquired; `None` if measuring stopped first.
    pub took_us: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Death {
    /// The process was killed. Its machine stayed up and closed its connections.
    Kill,
    /// The process's machine lost power, and its peers saw only silence.
    PowerCut,
    /// The process was killed and started again at once.
    Restart,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Victim {
    /// The process that died was a client, and one of its owners thought it held the lock.
    Holder,
    Server,
}

/// The time for which locks were held, free or blocked, summed over all locks. The total is the time since the first election,
/// multiplied by the number of locks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct TimeShares {
    /// The time for which some owner thought it held the lock.
    pub held_us: u64,
    /// The time for which nobody held the lock or asked for it.
    pub free_us: u64,
    /// The time for which somebody asked for the lock, but nobody held it.
    pub blocked_us: u64,
}

/// The period in which a fault was active. A crash lasts until the server is back or, for a client, until
/// somebody has the lock again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Window {
    pub fault: u32,
    /// The kind of fault, as scenario files name it.
    pub word: String,
    /// The name of what the fault actually hit in this run, such as a process or a machine.
    pub target: String,
    pub from_us: u64,
    /// When the fault ended. Equal to `from_us` for an instantaneous fault.
    pub until_us: u64,
}

impl Window {
    /// The number of processes or machines that the fault hit.
    pub fn target_count(&self) -> usize {
        self.target.split(", ").count()
    }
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

//! The members of a cluster, and the steps by which an operator changes it.

use fencepost_model::Plan;
use serde::{Deserialize, Serialize};

/// More than the servers of any cluster.
const PLACES: u64 = 64;

/// The Raft id of a server that the operation with this number has set up; 0 for the first servers. Later ids are
/// larger, so messages for an earlier server at the same address can be told apart.
pub(super) const fn id_of(place: usize, operation: u64) -> u64 {
    operation * PLACES + place as u64 + 1
}

/// The index among the plan's servers of the machine that has this Raft id.
pub(super) const fn place_of(id: u64) -> usize {
    ((id - 1) % PLACES) as usize
}

/// A request of the operator that goes through the log. The operator repeats it until it is applied, and only then
/// makes the next. So members change one at a time (Ongaro's dissertation, section 4.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum OperatorStep {
    Add { id: u64 },
    Remove { place: usize },
    DeleteLocks,
}

/// The part of the replicated state that operators change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Membership {
    pub voters: Vec<u64>,
    /// The number of the operator's steps that were applied.
    pub steps_done: usize,
}

impl Membership {
    /// The first server founds the cluster if the plan would leave nobody to do it.
    pub fn at_first(plan: &Plan, servers: usize) -> Membership {
        let founders = (0..servers).filter(|place| !plan.is_spare(*place));
        let mut voters = Vec::from_iter(founders.map(|place| id_of(place, 0)));
        voters.extend(voters.is_empty().then_some(id_of(0, 0)));
        Membership { voters, steps_done: 0 }
    }

    /// An address has at most one member, and the last member stays.
    pub fn apply(&mut self, step: OperatorStep) {
        match step {
            OperatorStep::Add { id } if self.voters.iter().all(|it| place_of(*it) != place_of(id)) => {
                self.voters.push(id)
            }
            OperatorStep::Remove { place } if self.voters.len() > 1 => {
                self.voters.retain(|it| place_of(*it) != place)
            }
            _ => {}
        }
        self.steps_done += 1;
    }
}

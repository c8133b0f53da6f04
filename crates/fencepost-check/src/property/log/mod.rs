//! Properties that a replicated log must keep in every run, judged from the log events of its
//! members.
//!
//! | name | violated when | module |
//! |---|---|---|
//! | `election-safety` | two members lead in one term, or a vote is cast, counted or forgotten so that they could | `election_safety` |
//! | `log-matching` | two logs have an entry with the same index and term, and differ there or before | `log_matching` |
//! | `leader-completeness` | a leader lacks an entry that was committed in an earlier term, or members store it so that one could | `leader_completeness` |
//! | `state-machine-safety` | two members apply different entries at the same index | `state_machine_safety` |
//!
//! Source: Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm" (2014),
//! figure 3. The fifth property there, that a leader never overwrites its own log, is not judged,
//! because the others cover what it protects.

mod acknowledgements;
mod election_safety;
mod leader_completeness;
mod log_matching;
mod logs;
mod state_machine_safety;
#[cfg(test)]
mod tests;
mod votes;

pub use election_safety::ElectionSafety;
pub use leader_completeness::LeaderCompleteness;
pub use log_matching::LogMatching;
pub use state_machine_safety::StateMachineSafety;

use crate::Property;

pub use fencepost_model::property_name::{
    ELECTION_SAFETY, LEADER_COMPLETENESS, LOG_MATCHING, STATE_MACHINE_SAFETY,
};

/// The names of all checked Raft properties, in the order of the Raft paper.
pub const NAMES: [&str; 4] = [ELECTION_SAFETY, LOG_MATCHING, LEADER_COMPLETENESS, STATE_MACHINE_SAFETY];

/// Creates a checker for each property.
pub fn all() -> Vec<Box<dyn Property>> {
    vec![
        Box::new(ElectionSafety::default()),
        Box::new(LogMatching::default()),
        Box::new(LeaderCompleteness::default()),
        Box::new(StateMachineSafety::default()),
    ]
}

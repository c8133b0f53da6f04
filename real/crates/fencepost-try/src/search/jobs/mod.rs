//! The part of the search that only concerns workers: where their faults strike, and which runs have to be exact.
//!
//! Each run injects one fault into the job, and then lets the other copies take over in their own time. So no rule knows
//! a framework, and no lease is guessed.

pub(super) mod spots;
mod summary;
mod topics;

pub use topics::JobRuns;

use crate::schedule::{Pace, Schedule};
use std::collections::BTreeSet;

impl JobRuns {
    /// The next runs that shorten a harmful pause, or make the leading run of a topic exact. `probed` has the pauses that
    /// were asked for before.
    pub(super) fn refinements(&self, probed: &mut BTreeSet<String>) -> Vec<Schedule> {
        let mut all = Vec::new();
        for index in self.leading().into_values().collect::<BTreeSet<_>>() {
            let mut probes = self.shorter_pauses(index);
            probes.retain(|probe| probed.insert(probe.to_string()));
            all.extend(self.runs[index].repeat().filter(|it| probes.is_empty() && !all.contains(it)));
            all.extend(probes.into_iter().map(|probe| spots::schedule(&self.job, probe, Pace::Quick)));
        }
        all
    }

    pub(super) fn is_broken_without_fault(&self) -> bool {
        self.runs[0].course.cause.is_some()
    }

    /// Whether SIGTERM has ended a copy at once, so that further deployments would be nothing but kills.
    pub(super) fn ends_at_once(&self) -> bool {
        self.runs.iter().any(|it| spots::is_like_kill(&it.run))
    }
}

//! The last round of the survey: the crowds, and the scenario's own runs.

use super::Surveyor;
use crate::tolerance::candidate::{Candidate, World};
use crate::tolerance::crowd::crowd;
use crate::tolerance::sizes::Sizes;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The number of crowds that the enumeration has. The attack draws more.
const CROWDS: u64 = 6;

impl Surveyor<'_, '_> {
    /// Runs the scenario as it is written: at the corners of its ranges, and with its own seeds.
    pub(super) fn crowds(&mut self, seeds: &BTreeSet<u64>) -> Result<(), String> {
        let is_one_size = matches!(self.sizes, Sizes::Between { least, most } if least == most);
        if !self.runner.faults.are_in_scenario || is_one_size {
            return Ok(());
        }
        let own = |seed: &u64| {
            let plan = self.runner.target.plan(*seed);
            let faults = plan.faults.clone();
            Candidate::unaimed(Arc::new(World::of_seed(plan)), faults)
        };
        let mut all = Vec::from_iter(seeds.iter().map(own));
        self.survey.crowds = (0..CROWDS).map(|number| crowd(self.runner, number, self.sizes)).collect();
        all.extend(self.survey.crowds.iter().cloned());
        self.judge(all.into_iter().map(|candidate| (candidate, None)).collect())
    }
}

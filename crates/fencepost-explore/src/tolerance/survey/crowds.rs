//! Runs with all of the scenario's clients, whose faults come at their drawn times.

use super::Surveyor;
use crate::tolerance::Sizes;
use crate::tolerance::candidate::{Candidate, World};
use crate::tolerance::faults::{resize, size_of};
use crate::tolerance::runner::Runner;
use crate::tolerance::tenures::draw_crowd;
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

/// The crowd with this number, whose faults have these sizes. For an axis, it keeps one of its faults.
pub(crate) fn crowd(runner: &Runner<'_>, number: u64, sizes: Sizes) -> Candidate {
    let (world, mut faults) = draw_crowd(runner, number);
    if let Sizes::Between { least, most } = sizes {
        for fault in &mut faults {
            let size = size_of(&fault.what).map(|size| size.clamp(least, most));
            size.into_iter().for_each(|size| resize(&mut fault.what, size));
        }
    }
    if runner.faults.axis.is_some() && !faults.is_empty() {
        faults = vec![faults.swap_remove(number as usize % faults.len())];
    }
    Candidate::unaimed(Arc::new(world), faults)
}

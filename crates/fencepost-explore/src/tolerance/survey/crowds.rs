//! Runs with all of the scenario's clients, whose faults come at their drawn times.

use super::Surveyor;
use crate::tolerance::candidate::{Candidate, World};
use crate::tolerance::tenures::draw_crowd;
use fencepost_model::property_name;
use fencepost_sweep::Harm;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// The number of runs with all of the scenario's clients. It grows with their number, because luck does.
const CROWDS: RangeInclusive<u64> = 6..=48;
/// Their number if luck decides: when they break what no aimed fault does, when an outage is the worst harm, or when a
/// replica takes over. Then the timers of all machines race each other.
const LUCKY_CROWDS: u64 = 240;

impl Surveyor<'_, '_> {
    /// Runs the scenario as it is written: at the corners of its ranges, and with its own seeds.
    pub(super) fn crowds(&mut self, seeds: &BTreeSet<u64>) -> Result<(), String> {
        let is_real = self.runner.target.variant.kind.is_real();
        let count = if is_real { 0 } else { self.runner.stage.owners().saturating_sub(1).pow(2) };
        let aimed = self.broken_properties();
        let own = |seed: &u64| {
            let plan = self.runner.target.plan(*seed);
            let faults = plan.faults.clone();
            (Candidate::unaimed(Arc::new(World::of_seed(plan)), faults), None)
        };
        self.judge(seeds.iter().map(own).collect())?;
        self.add_crowds(count.clamp(*CROWDS.start(), *CROWDS.end()))?;
        let broken = self.broken_properties();
        let is_outage_worst = broken.contains(property_name::KEEPS_SERVING)
            && broken.iter().all(|property| Harm::of_property(property) >= Harm::Progress);
        let needs_crowd = broken != aimed || is_outage_worst;
        if (needs_crowd || self.runner.has_promotion) && !is_real {
            // If no fault can be aimed, these runs are the whole search.
            let rounds = if self.runner.faults.groups.is_empty() { 3 } else { 1 };
            self.add_crowds(rounds * LUCKY_CROWDS)?;
        }
        Ok(())
    }

    /// Draws crowds until there are this many.
    fn add_crowds(&mut self, count: u64) -> Result<(), String> {
        let drawn = (self.survey.crowds.len() as u64..count).map(|number| draw_crowd(self.runner, number));
        let new = Vec::from_iter(drawn.map(|(world, faults)| Candidate::unaimed(Arc::new(world), faults)));
        self.survey.crowds.extend(new.iter().cloned());
        // Once damage is found, they are needed only at the safe size.
        if self.has_damage() { Ok(()) } else { self.judge(new.into_iter().map(|it| (it, None)).collect()) }
    }

    fn broken_properties(&self) -> BTreeSet<&'static str> {
        let outcomes = self.survey.failing.iter().filter_map(|candidate| self.runner.known(candidate));
        outcomes.flat_map(|outcome| outcome.broken.keys().copied()).collect()
    }
}

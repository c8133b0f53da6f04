//! Begins faults just after the holder's steps, where the other rounds begin them just before.
//!
//! A fault that begins while the holder is idle acts like a shorter one that begins at the holder's next step. So these
//! starts reach the effects of sizes below the fault's range.

use super::Surveyor;
use crate::tolerance::candidate::Candidate;
use crate::tolerance::ends::{JUST, exchange};
use crate::tolerance::starts::Actor;
use crate::tolerance::strike::{by_involvement, strike};
use crate::tolerance::tenure::Tenure;

impl Surveyor<'_, '_> {
    pub(super) fn early_starts(&mut self) -> Result<(), String> {
        if self.has_damage() {
            return Ok(());
        }
        let mut all = Vec::new();
        for tenure in self.tenures.chosen.iter().map(|index| &self.tenures.all[*index]) {
            for group in 0..self.runner.faults.groups.len() {
                all.extend(self.after_each_step(tenure, group).into_iter().map(|it| (it, None)));
            }
        }
        let all = self.affordable(all);
        self.judge(all)
    }

    /// The shortest fault of a group, at the beginning of each idle period. Empty if its range leaves out no short sizes.
    fn after_each_step(&self, tenure: &Tenure, group: usize) -> Vec<Candidate> {
        let (faults, plan) = (&self.runner.faults, &tenure.world.plan);
        let (near, _) = by_involvement(&faults.groups[group], tenure);
        let fault = near[0];
        let (least, _) = fault.range(self.sizes);
        if least <= exchange(plan).0 {
            return Vec::new();
        }
        let steps = tenure.starts.iter().filter(|start| start.step.actor == Actor::Holder);
        let mut all = Vec::new();
        for (previous, next) in steps.clone().zip(steps.skip(1)) {
            let idle = next.at.since(previous.at + JUST);
            if idle > exchange(plan) && next.suits(&fault.largest.what, plan, faults.axis) {
                let largest = strike(self.runner, tenure, (group, fault), next, self.sizes);
                let shortest = self.runner.resized(&largest, fault.largest.what.kind(), least);
                all.extend(shortest.shifted(-(idle.0 as i64)));
            }
        }
        all
    }
}

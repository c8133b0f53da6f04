//! Begins faults while the holder is idle, where the other rounds begin them just before its steps.
//!
//! A fault that begins while the holder is idle acts like a shorter one that begins at the holder's next step. So these
//! starts reach the effects of sizes below the fault's range.

use super::Surveyor;
use crate::tolerance::candidate::Candidate;
use crate::tolerance::ends::{Class, JUST, exchange};
use crate::tolerance::faults::{duration, is_crash};
use crate::tolerance::runner::Purpose;
use crate::tolerance::starts::Actor;
use crate::tolerance::strike::{by_involvement, strike};
use crate::tolerance::tenure::Tenure;
use fencepost_model::Span;

/// The shortest fault of a group, at a step before which the holder was idle.
struct AfterIdle {
    shortest: Candidate,
    idle: Span,
}

impl Surveyor<'_, '_> {
    pub(super) fn early_starts(&mut self) -> Result<(), String> {
        if self.has_damage() {
            return Ok(());
        }
        let mut steps = Vec::new();
        for tenure in self.tenures.chosen.iter().map(|index| &self.tenures.all[*index]) {
            for group in 0..self.runner.faults.groups.len() {
                steps.extend(self.after_each_idle_period(tenure, group));
            }
        }
        let steps = self.affordable(steps);
        let earliest = steps.iter().filter_map(|it| it.shortest.shifted(-(it.idle.0 as i64)));
        self.judge(earliest.map(|candidate| (candidate, None)).collect())?;
        for step in &steps {
            if self.has_damage() || self.runner.is_sampled {
                break;
            }
            self.end_below_range(step)?;
        }
        Ok(())
    }

    /// Empty if the range of the group leaves out no short sizes.
    fn after_each_idle_period(&self, tenure: &Tenure, group: usize) -> Vec<AfterIdle> {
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
                all.push(AfterIdle { shortest, idle });
            }
        }
        all
    }

    /// Moves the fault into the idle period, so that it ends at each moment that matters to a shorter one.
    fn end_below_range(&mut self, AfterIdle { shortest, idle }: &AfterIdle) -> Result<(), String> {
        let fault = shortest.faults.last().expect("the search has placed a fault");
        let lasts = duration(&fault.what);
        // A fault that is no longer than the messages of one call has no shorter ones that matter.
        let is_brief = lasts <= exchange(&self.runner.stage.written);
        // Servers are never idle. A crash that begins sooner has an earlier failover, so it is not like a shorter one.
        if is_brief || is_crash(fault.what.kind()) {
            return Ok(());
        }
        self.runner.run(std::slice::from_ref(shortest), Purpose::Watch)?;
        let course = self.runner.known(shortest).and_then(|outcome| outcome.courses.last()?.as_ref());
        let Some(course) = course else { return Ok(()) };
        let ends = course.ends(fault, &shortest.world.plan, (lasts.saturating_sub(*idle).0, lasts.0));
        let scope = Class::of(("below the range", &shortest.aim, self.effects_of(shortest)));
        let mut moved = Vec::new();
        for (end, size) in ends {
            if self.ends.insert((scope, end)) {
                moved.extend(shortest.shifted(-((lasts.0 - size) as i64)));
            }
        }
        self.judge(moved.into_iter().map(|candidate| (candidate, None)).collect())
    }
}

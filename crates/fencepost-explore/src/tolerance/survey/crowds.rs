//! Runs with all of the scenario's clients, whose faults come at their drawn times.

use super::{SERIES, Surveyor};
use crate::tolerance::Sizes;
use crate::tolerance::candidate::{BATCH, Candidate, World};
use crate::tolerance::faults::{is_crash, resize, size_of};
use crate::tolerance::tenures::{crowded_tenures, draw_crowd};
use fencepost_model::{PlannedFault, Span, Target, property_name};
use fencepost_sweep::Harm;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// The number of runs with all of the scenario's clients. It grows with their number, because luck does.
const CROWDS: RangeInclusive<u64> = 6..=48;
/// Their number if luck decides: when they break what no aimed fault does, or when a replica takes over. Then the timers
/// of all machines race each other.
const LUCKY_CROWDS: u64 = 240;
/// The most steps of the simulator that those may take.
const LUCKY_STEPS: u64 = 6_000_000;
/// The steps for further crowds after a near miss, for each pair of rivals.
const STEPS_PER_PAIR: u64 = 150_000;
/// A near miss gets at least the steps of three clients.
const FEW_PAIRS: u64 = 4;
/// The steps for each pair if no run has even come near to harm.
const QUIET_STEPS_PER_PAIR: u64 = 20_000;
const MOST_CROWDS: u64 = 1_200;

impl Surveyor<'_, '_> {
    /// Runs the scenario as it is written: at the corners of its ranges, and with its own seeds.
    pub(super) fn crowds(&mut self, seeds: &BTreeSet<u64>) -> Result<(), String> {
        let is_one_size = matches!(self.sizes, Sizes::Between { least, most } if least == most);
        if !self.runner.faults.are_in_scenario || is_one_size {
            return Ok(());
        }
        let is_real = self.runner.target.variant.kind.is_real();
        let pairs = if is_real { 0 } else { self.runner.stage.owners().saturating_sub(1).pow(2) };
        let first_step = self.runner.steps;
        let aimed = self.broken_properties();
        let own = |seed: &u64| {
            let plan = self.runner.target.plan(*seed);
            let faults = plan.faults.clone();
            (Candidate::unaimed(Arc::new(World::of_seed(plan)), faults), None)
        };
        self.judge(seeds.iter().map(own).collect())?;
        self.add_crowds(pairs.clamp(*CROWDS.start(), *CROWDS.end()))?;
        let broken = self.broken_properties();
        let is_harmless = broken.iter().all(|property| Harm::of_property(property) >= Harm::Progress);
        if is_real {
            return Ok(());
        }
        if broken != aimed || self.runner.has_promotion {
            // If no fault can be aimed, these runs are the whole search.
            let rounds = if self.runner.faults.groups.is_empty() { 3 } else { 1 };
            self.add_crowds_within(rounds * LUCKY_CROWDS, LUCKY_STEPS)?;
        } else if is_harmless && self.has_near_miss() {
            if self.runner.has_lost_lock {
                self.aim_in_crowds()?;
            }
            self.add_crowds_within(MOST_CROWDS, STEPS_PER_PAIR * pairs.max(FEW_PAIRS))?;
        } else if is_harmless {
            let used = self.runner.steps - first_step;
            self.add_crowds_within(MOST_CROWDS, (QUIET_STEPS_PER_PAIR * pairs).saturating_sub(used))?;
        }
        Ok(())
    }

    /// Whether there was an outage, or a living client has lost its lock or its session.
    fn has_near_miss(&self) -> bool {
        let mut overruns = self.survey.overrunning.iter().filter_map(|it| self.runner.known(it));
        self.broken_properties().contains(property_name::KEEPS_SERVING)
            || overruns.any(|outcome| outcome.belief_overrun > Span::ZERO)
            || self.runner.has_lost_lock && !self.strikes_holder_dead()
    }

    /// Begins each fault at each step of a holder that has all of the scenario's clients as rivals.
    fn aim_in_crowds(&mut self) -> Result<(), String> {
        for tenure in crowded_tenures(self.runner)? {
            let groups = 0..self.runner.faults.groups.len();
            let struck = groups.flat_map(|group| self.at_every_start(&tenure, group)).flatten();
            self.judge(struck.map(|candidate| (candidate, None)).collect())?;
        }
        Ok(())
    }

    /// Whether all faults kill holders, whose sessions then have to end.
    fn strikes_holder_dead(&self) -> bool {
        let kills_holder = |fault: &PlannedFault| {
            is_crash(fault.what.kind()) && fault.what.target() == Some(&Target::Holder)
        };
        self.survey.crowds.iter().flat_map(|crowd| &crowd.faults).all(kills_holder)
    }

    /// Draws crowds until there are this many, or until they have taken so many steps of the simulator.
    fn add_crowds_within(&mut self, count: u64, steps: u64) -> Result<(), String> {
        let last_step = self.runner.steps + steps;
        while self.runner.steps < last_step && (self.survey.crowds.len() as u64) < count {
            self.add_crowds(count.min((self.survey.crowds.len() + BATCH) as u64))?;
        }
        Ok(())
    }

    /// Draws crowds until there are this many.
    fn add_crowds(&mut self, count: u64) -> Result<(), String> {
        let new = Vec::from_iter((self.survey.crowds.len() as u64..count).map(|number| self.drawn(number)));
        self.survey.crowds.extend(new.iter().cloned());
        // Once damage is found, they are needed only at the safe size.
        if self.has_damage() { Ok(()) } else { self.judge(new.into_iter().map(|it| (it, None)).collect()) }
    }

    /// A crowd with faults whose sizes are those of this survey. For an axis, it keeps one of its faults.
    fn drawn(&mut self, number: u64) -> Candidate {
        let (world, mut faults) = draw_crowd(self.runner, number);
        if let Sizes::Between { least, most } = self.sizes {
            for fault in &mut faults {
                let size = size_of(&fault.what).map(|size| size.clamp(least, most));
                size.into_iter().for_each(|size| resize(&mut fault.what, size));
            }
        }
        let crowd = Candidate::unaimed(Arc::new(world), faults);
        if self.runner.faults.axis.is_none() || crowd.faults.is_empty() {
            return crowd;
        }
        let with_only = |fault: &PlannedFault| crowd.with_faults(vec![fault.clone()]);
        self.survey.crowds_with_other_faults.extend(crowd.faults.iter().take(SERIES).map(with_only));
        with_only(&crowd.faults[number as usize % crowd.faults.len()])
    }
}

//! Draws the plans of an attack. Whatever the search is to find has to be within reach of these variations.

use super::dice::Dice;
use crate::tolerance::candidate::{Aim, Candidate};
use crate::tolerance::crowd::crowd;
use crate::tolerance::faults::{MOST_FAULTS, duration, origin, resize, size_of};
use crate::tolerance::layout::Layout;
use crate::tolerance::runner::Runner;
use crate::tolerance::sizes::Sizes;
use crate::tolerance::stage::Speed;
use crate::tolerance::starts::Start;
use crate::tolerance::strike::{at_same_step, strike};
use crate::tolerance::tenures::{Tenures, further_tenure};
use fencepost_model::{Distribution, Instant, Placement, Plan, PlannedFault, Span};
use std::iter::repeat_n;

/// The number of further tenures of each recipe. Recording one costs a run, so draws share them.
const TENURES: u64 = 96;
/// A long attack has more: one for so many draws.
const DRAWS_PER_TENURE: u64 = 3;
/// Fresh crowds and fresh latencies have seeds in this range, beyond those of the enumeration.
const SEEDS: (u64, u64) = (500_000, 900_000);

/// One value of a plan that is drawn again.
#[derive(Clone, Copy)]
enum Variation {
    /// The time at which a fault begins.
    Start,
    /// The step of its recorded run at which a fault begins.
    Step,
    /// The size of a fault.
    Size,
    /// The machines that a fault hits.
    Target,
    MoreFaults,
    FewerFaults,
    Work,
    /// The time at which the last client first asks.
    Arrival,
    /// The speed of the whole network, or of each kind of link.
    Speed,
    /// The latency of each message, and the phase of each timer.
    Luck,
    /// The whole recorded run. The fault strikes at the same step of another one.
    Tenure,
}

/// Each variation, and how often it is chosen.
const WEIGHTS: [(Variation, usize); 11] = [
    (Variation::Start, 4),
    (Variation::Step, 3),
    (Variation::Size, 2),
    (Variation::Target, 1),
    (Variation::MoreFaults, 1),
    (Variation::FewerFaults, 1),
    (Variation::Work, 1),
    (Variation::Arrival, 1),
    (Variation::Speed, 1),
    (Variation::Luck, 2),
    (Variation::Tenure, 10),
];
/// A variation is followed by a further one in one of so many cases.
const FURTHER: u64 = 4;

pub(super) struct Drawer<'r, 'a> {
    pub runner: &'r mut Runner<'a>,
    pub tenures: &'r Tenures,
    pub sizes: Sizes,
    pub dice: &'r mut Dice,
    /// The number of plans that the attack has drawn before.
    pub draws: u64,
}

impl Drawer<'_, '_> {
    /// A variation of the lead, or a fresh plan if there is none. `None` if the scenario has no such plan.
    pub fn draw(&mut self, lead: Option<&Candidate>) -> Result<Option<Candidate>, String> {
        match lead {
            Some(lead) => self.varied(lead).map(Some),
            None => self.fresh(),
        }
    }

    /// A plan that owes nothing to earlier runs. A crowd takes much longer than a duel, and no fault is aimed in it.
    fn fresh(&mut self) -> Result<Option<Candidate>, String> {
        let number = self.tenure_number();
        let Drawer { runner, tenures, sizes, dice, .. } = self;
        if runner.faults.are_in_scenario && (runner.faults.groups.is_empty() || dice.one_in(4)) {
            return Ok(Some(crowd(runner, dice.between(SEEDS.0, SEEDS.1), *sizes)));
        }
        let Some(recipe) = dice.pick(tenures.all.iter().filter_map(|it| it.world.recipe)) else {
            return Ok(None);
        };
        let Some(tenure) = further_tenure(runner, recipe, number)? else { return Ok(None) };
        let Some((group, faults)) = dice.pick(runner.faults.groups.iter().enumerate()) else {
            return Ok(Some(Candidate::unaimed(tenure.world.clone(), tenure.fixed_faults(*sizes))));
        };
        let fault = dice.pick(faults).expect("no group is empty");
        let (what, plan) = (&fault.largest.what, &tenure.world.plan);
        let start = dice.pick(tenure.starts.iter().filter(|it| it.suits(what, plan, runner.faults.axis)));
        Ok(start.map(|start| strike(runner, &tenure, (group, fault), start, *sizes)))
    }

    fn tenure_number(&mut self) -> u64 {
        self.dice.between(0, TENURES.max(self.draws / DRAWS_PER_TENURE))
    }

    /// The lead with one value drawn again, or a few.
    fn varied(&mut self, lead: &Candidate) -> Result<Candidate, String> {
        let mut candidate = lead.clone();
        loop {
            let all = WEIGHTS.into_iter().flat_map(|(variation, weight)| repeat_n(variation, weight));
            let variation = self.dice.pick(all).expect("there are variations");
            if let Some(varied) = self.apply(variation, &candidate)? {
                candidate = varied;
                if !self.dice.one_in(FURTHER) {
                    return Ok(candidate);
                }
            }
        }
    }

    /// `None` if the candidate lacks the value, or the scenario fixes it. Any candidate can have other luck.
    fn apply(&mut self, variation: Variation, lead: &Candidate) -> Result<Option<Candidate>, String> {
        Ok(match variation {
            Variation::Start => self.other_start(lead),
            Variation::Step => self.other_step(lead),
            Variation::Size => self.other_size(lead),
            Variation::Target => self.other_target(lead),
            Variation::MoreFaults => self.more_faults(lead),
            Variation::FewerFaults => self.fewer_faults(lead),
            Variation::Work => self.other_work(lead),
            Variation::Arrival => self.other_arrival(lead),
            Variation::Speed => self.other_speed(lead),
            Variation::Luck => Some(self.other_luck(lead)),
            Variation::Tenure => self.other_tenure(lead)?,
        })
    }

    /// The index of a fault that can move, with its start.
    fn movable(&mut self, lead: &Candidate) -> Option<(usize, Span)> {
        let starts =
            (0..lead.faults.len()).map(|index| Some((index, lead.start_of(index, &self.runner.faults)?)));
        self.dice.pick(starts.flatten())
    }

    /// A time before or after this one, by anything from one message to a whole tenure with its lease.
    fn near(&mut self, time: Span, plan: &Plan) -> Span {
        let reach = self.runner.target.lease() + plan.workload.hold.max();
        let distance = Span(self.dice.any_scale(plan.network.longest_latency().0, reach.0));
        if distance < time && self.dice.one_in(2) { time.saturating_sub(distance) } else { time + distance }
    }

    /// A time near the beginning or the end of one of the lead's faults.
    fn near_a_fault(&mut self, lead: &Candidate) -> Option<Span> {
        let (index, start) = self.movable(lead)?;
        let time = if self.dice.one_in(3) { start } else { start + duration(&lead.faults[index].what) };
        Some(if self.dice.one_in(3) { time } else { self.near(time, &lead.world.plan) })
    }

    fn other_start(&mut self, lead: &Candidate) -> Option<Candidate> {
        let (index, start) = self.movable(lead)?;
        let lasts = duration(&lead.faults[index].what);
        let time = match self.dice.one_in(2) && lasts > Span::ZERO {
            true => Span(self.dice.between(start.saturating_sub(lasts).0, (start + lasts).0)),
            false => self.near(start, &lead.world.plan),
        };
        Some(lead.starting(index, time))
    }

    fn other_step(&mut self, lead: &Candidate) -> Option<Candidate> {
        let (aim, last) = lead.aim.as_ref().zip(lead.faults.last())?;
        let tenure = self.tenures.of(self.runner, lead)?;
        let suits = |start: &&Start| start.suits(&last.what, &tenure.world.plan, self.runner.faults.axis);
        let start = self.dice.pick(tenure.starts.iter().filter(suits))?;
        let (index, step) = (lead.faults.len() - 1, start.step.clone());
        lead.start_of(index, &self.runner.faults)?;
        Some(Candidate {
            aim: Some(Aim { step, ..*aim }),
            ..lead.starting(index, start.at.since(Instant::START))
        })
    }

    fn other_size(&mut self, lead: &Candidate) -> Option<Candidate> {
        let index = self.dice.pick(0..lead.faults.len())?;
        let fault = &lead.faults[index];
        let (least, most) =
            self.runner.faults.range_of(fault, self.sizes).filter(|(least, most)| least < most)?;
        let old = size_of(&fault.what)?;
        let step = self.dice.any_scale(most / 256, most - least);
        let size = match self.dice.between(1, 4) {
            1 => least + step,
            2 => most - step,
            3 => old.saturating_sub(step),
            _ => old + step,
        };
        let size = size.clamp(least.max(1), most);
        let mut varied = lead.clone();
        match self.runner.faults.axis {
            Some(_) => varied = self.runner.resized(lead, fault.what.kind(), size),
            None => resize(&mut varied.faults[index].what, size),
        }
        Some(if self.dice.one_in(2) { varied.ending_like(lead, &self.runner.faults) } else { varied })
    }

    /// One of the movable faults, with its largest size and any of its targets. `None` if the plan lacks that target.
    fn any_fault(&mut self, plan: &Plan, is_wanted: impl Fn(&PlannedFault) -> bool) -> Option<PlannedFault> {
        let all = self.runner.faults.groups.iter().flatten();
        let ranged = self.dice.pick(all.filter(|it| is_wanted(&it.largest)))?;
        let mut fault = ranged.against(&self.dice.pick(&plan.clients)?.name, plan);
        let owners = plan.clients.iter().flat_map(|client| &client.owners);
        let names = Vec::from_iter(plan.machines.iter().map(|machine| &machine.name).chain(owners));
        let has_targets = fault.names_mut().into_iter().all(|name| names.contains(&&*name));
        (has_targets && fault.what.target().is_some()).then_some(fault)
    }

    fn other_target(&mut self, lead: &Candidate) -> Option<Candidate> {
        let (index, start) = self.movable(lead)?;
        let old = &lead.faults[index];
        let is_alike = |it: &PlannedFault| origin(it) == origin(old) && it.what.kind() == old.what.kind();
        let mut what = self.any_fault(&lead.world.plan, is_alike)?.what;
        size_of(&old.what).into_iter().for_each(|size| resize(&mut what, size));
        let mut varied = lead.starting(index, start);
        varied.faults[index].what = what;
        Some(varied).filter(|it| it.faults[index].what != old.what)
    }

    fn more_faults(&mut self, lead: &Candidate) -> Option<Candidate> {
        let start = self.near_a_fault(lead).filter(|_| lead.faults.len() < MOST_FAULTS)?;
        let mut fault = self.any_fault(&lead.world.plan, |_| true)?;
        fault.place = Placement::At(start);
        let alike = lead.faults.iter().filter(|it| origin(it) == origin(&fault));
        let size = self.dice.pick(alike).and_then(|it| size_of(&it.what));
        size.into_iter().for_each(|size| resize(&mut fault.what, size));
        let is_allowed = self.runner.faults.allows(&fault, &lead.faults, self.runner.target.lease());
        is_allowed.then(|| lead.with_another(fault))
    }

    fn fewer_faults(&mut self, lead: &Candidate) -> Option<Candidate> {
        let (index, _) = self.movable(lead)?;
        (lead.faults.len() > 1 && self.runner.faults.axis.is_none()).then(|| lead.without(index))
    }

    fn other_work(&mut self, lead: &Candidate) -> Option<Candidate> {
        let written = self.runner.stage.written.workload.hold.clone();
        let (least, most) = Some((written.min(), written.max())).filter(|(least, most)| least < most)?;
        let hold = match self.dice.between(1, 4) {
            1 => written,
            2 => Distribution::constant(Span(self.dice.between(least.0, most.0))),
            _ => {
                let plan = &lead.world.plan;
                Distribution::constant(self.near(plan.workload.hold.max(), plan).clamp(least, most))
            }
        };
        Some(lead.in_world(lead.world.changed(|plan| plan.workload.hold = hold)))
    }

    fn other_arrival(&mut self, lead: &Candidate) -> Option<Candidate> {
        let plan = &lead.world.plan;
        let can_be_late = plan.clients.len() > 1 && !plan.workload.is_scheduled();
        let arrival = self.near_a_fault(lead).filter(|_| can_be_late)?;
        Some(lead.in_world(lead.world.with_arrival(arrival)))
    }

    fn other_speed(&mut self, lead: &Candidate) -> Option<Candidate> {
        let by_link = Speed::ByLink(Layout::of_bits(self.dice.between(0, u32::MAX.into())));
        let speed = self.dice.pick([Speed::Fastest, Speed::Slowest, Speed::Uneven, Speed::Drawn, by_link])?;
        let stage = &self.runner.stage;
        Some(lead.in_world(lead.world.changed(|plan| {
            plan.network = stage.written.network.clone();
            plan.disk = stage.written.disk.clone();
            stage.set_speed(plan, speed);
        })))
    }

    fn other_luck(&mut self, lead: &Candidate) -> Candidate {
        let seed = self.runner.seed(self.dice.between(SEEDS.0, SEEDS.1));
        let drawn = self.runner.drawn.plan(&self.runner.target.variant.name, seed);
        lead.in_world(lead.world.changed(|plan| {
            let is_kept = |name: &str| plan.machines.iter().any(|it| it.name == name);
            plan.machines = drawn.machines.into_iter().filter(|it| is_kept(&it.name)).collect();
            plan.key = drawn.key;
            plan.case = drawn.case;
        }))
    }

    fn other_tenure(&mut self, lead: &Candidate) -> Result<Option<Candidate>, String> {
        let Some(recipe) = lead.world.recipe else { return Ok(None) };
        let placed = lead.faults.iter().filter(|it| self.runner.faults.can_move(origin(it)));
        if placed.count() > 1 {
            return Ok(None);
        }
        let number = self.tenure_number();
        let Some(tenure) = further_tenure(self.runner, recipe, number)? else { return Ok(None) };
        let size = lead.faults.last().and_then(|fault| self.runner.size(lead, fault.what.kind()));
        let sizes = size.map_or(self.sizes, Sizes::exactly);
        Ok(at_same_step(self.runner, &tenure, lead, number as usize, sizes))
    }
}

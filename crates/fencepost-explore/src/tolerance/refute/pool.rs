//! The runs from which an attack starts: those that did the harm beyond the claim, and near misses within it.

use super::dice::Dice;
use crate::tolerance::candidate::{Aim, Candidate};
use crate::tolerance::claim::Claim;
use crate::tolerance::ends::{Class, exchange};
use crate::tolerance::faults::duration;
use crate::tolerance::runner::{Outcome, Runner};
use fencepost_model::property_name::{COMPLETE, EXCLUSIVE_BELIEF, KEEPS_SERVING, NO_LOST_UPDATE};
use fencepost_model::{Gate, Span, UseCase};
use fencepost_sweep::Harm;
use fencepost_sweep::store::is_safety;
use std::cmp::Reverse;

/// The worst thing that has happened in a run that the claim covers. It decides how long the attack goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Danger {
    Quiet,
    /// A leader changed, a renewal was in trouble, or a milder harm was done.
    Disturbed,
    /// A holder outlasted its lock, or a wait left too little of a lease for its job. Only the order of events has
    /// prevented the harm.
    Near,
    /// A single event decides whether a holder keeps its lock, and no run shows how nearly that has gone wrong.
    Cliff,
}

impl Danger {
    fn of_enumeration(runner: &Runner<'_>, claim: &Claim<'_>) -> Danger {
        // In a failover, the timers of all servers race each other. If no fault can be aimed, only drawn runs vary that.
        if runner.has_failover && runner.faults.groups.is_empty() {
            return Danger::Near;
        }
        // No run shows how near it came to an outage.
        let is_about_outage = claim.margin.is_some() && (claim.harm)(KEEPS_SERVING);
        if is_about_outage { Danger::Disturbed } else { Danger::Quiet }
    }
}

/// Orders runs by how near they came to the harm.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Nearness {
    is_near: bool,
    has_two_holders: bool,
    /// The time in which a rival could have done the harm, beyond what its own messages take.
    room: Span,
    overrun: Span,
    belief_overrun: Span,
    /// The time without a renewal that the length of a fault does not explain.
    unrenewed: Span,
    is_disturbed: bool,
    outage: Span,
}

/// One candidate for each way in which runs have gone, the most promising first.
struct Leads<Rank>(Vec<Lead<Rank>>);

struct Lead<Rank> {
    rank: Rank,
    way: (Class, Option<Aim>),
    candidate: Candidate,
}

pub(super) struct Pool {
    /// The failing runs, ranked by their distance from the claim: first in faults, then in size.
    failed: Leads<(usize, u64)>,
    misses: Leads<Reverse<Nearness>>,
    pub danger: Danger,
    /// Whether a stale write could get past the gate, if there is one.
    pub is_data_at_risk: bool,
    /// The longest delay of a grant after which a job still ends before its deadline. `None` unless a holder that stops
    /// there can leave its job half done.
    slack: Option<Span>,
}

impl Pool {
    /// Collects the leads among all runs so far.
    pub fn of(runner: &Runner<'_>, claim: &Claim<'_>) -> Pool {
        let variant = &runner.target.variant;
        let is_open = variant.gate == Gate::None || variant.provider.is_some() || variant.is_planted();
        let has_bad_tokens =
            runner.findings.breaks.iter().any(|it| Harm::of_property(it.property) == Harm::Fencing);
        let mut pool = Pool {
            failed: Leads(Vec::new()),
            misses: Leads(Vec::new()),
            danger: Danger::of_enumeration(runner, claim),
            is_data_at_risk: runner.has_data
                && (is_open || has_bad_tokens)
                && !variant.gate.checks_versions(),
            slack: slack(runner).filter(|_| (claim.harm)(COMPLETE)),
        };
        let (of_scenario, of_search): (Vec<_>, Vec<_>) = runner.tried.iter().partition(|it| it.world.is_seed);
        of_search.into_iter().for_each(|candidate| pool.add(runner, claim, candidate));
        // The scenario's own runs depend on the name of its file, so they are the last resort.
        if pool.failed.0.is_empty() {
            let fails = |it: &&Candidate| runner.known(it).is_some_and(|outcome| outcome.does(claim.harm));
            of_scenario.into_iter().filter(fails).for_each(|candidate| pool.add(runner, claim, candidate));
        }
        pool
    }

    pub fn add(&mut self, runner: &Runner<'_>, claim: &Claim<'_>, candidate: &Candidate) {
        let Some(outcome) = runner.known(candidate) else { return };
        if outcome.does(claim.harm) {
            let distance = claim.margin.map(|margin| {
                let size = runner.size(candidate, margin.kind).unwrap_or(0);
                (runner.count(candidate, margin.kind), margin.safe.map_or(0, |safe| safe.edge.abs_diff(size)))
            });
            let size = claim.margin.and_then(|margin| runner.size(candidate, margin.kind));
            let overrun = self.nearness(claim, candidate, outcome).belief_overrun;
            // A lock that is lost during the fault follows its size, however long the work goes on afterwards.
            let is_lost_later = outcome.lost_after_faults.0 > claim.noticeable();
            if is_lost_later && size.is_some_and(|size| claim.is_cliff(size, overrun)) {
                // Damage needs two holders first, so their margin gets the runs.
                let is_first_harm = (claim.harm)(EXCLUSIVE_BELIEF);
                self.danger = self.danger.max(if is_first_harm { Danger::Cliff } else { Danger::Near });
            }
            self.failed.add(distance.unwrap_or_default(), outcome, candidate);
        } else if claim.covers(runner, candidate) {
            let nearness = self.nearness(claim, candidate, outcome);
            self.danger = self.danger.max(nearness.danger());
            self.misses.add(Reverse(nearness), outcome, candidate);
        }
    }

    /// `None` if nothing has run yet.
    pub fn lead(&self, dice: &mut Dice) -> Option<&Candidate> {
        let (failed, miss) = (self.failed.pick(dice), self.misses.pick(dice));
        if dice.one_in(2) { failed.or(miss) } else { miss.or(failed) }
    }

    fn nearness(&self, claim: &Claim<'_>, candidate: &Candidate, outcome: &Outcome) -> Nearness {
        let longest_fault = candidate.faults.iter().map(|fault| duration(&fault.what)).max();
        let unrenewed = outcome.unrenewed.saturating_sub(longest_fault.unwrap_or_default());
        let seeks_damage = (claim.harm)(NO_LOST_UPDATE) && self.is_data_at_risk;
        let needs_stale_holder = seeks_damage || (claim.harm)(EXCLUSIVE_BELIEF);
        let belief_overrun = if needs_stale_holder { outcome.belief_overrun } else { Span::ZERO };
        let overrun = if seeks_damage { outcome.write_overrun } else { belief_overrun };
        let can_stop_half_way =
            outcome.is_lock_at_stake && self.slack.is_some_and(|slack| outcome.longest_outage > slack);
        Nearness {
            is_near: overrun.max(belief_overrun).0 > claim.noticeable() || can_stop_half_way,
            has_two_holders: seeks_damage && outcome.broken.contains_key(EXCLUSIVE_BELIEF),
            room: overrun.saturating_sub(exchange(&candidate.world.plan)),
            overrun,
            belief_overrun,
            unrenewed: if needs_stale_holder { unrenewed } else { Span::ZERO },
            is_disturbed: outcome.is_lock_at_stake || outcome.broken.keys().any(|it| !is_safety(it)),
            outage: outcome.longest_outage,
        }
    }
}

fn slack(runner: &Runner<'_>) -> Option<Span> {
    let workload = &runner.stage.written.workload;
    let has_steps = workload.use_case().is_some_and(UseCase::is_transfer);
    let can_stop = has_steps && workload.obeys_deadline && !runner.has_renewals();
    can_stop.then(|| runner.target.lease().saturating_sub(workload.hold.max()))
}

impl Nearness {
    fn danger(self) -> Danger {
        match self {
            Nearness { is_near: true, .. } => Danger::Near,
            Nearness { is_disturbed: true, .. } => Danger::Disturbed,
            _ => Danger::Quiet,
        }
    }
}

impl<Rank: Ord + Copy> Leads<Rank> {
    /// A candidate replaces an earlier one that went the same way, unless that has a better rank.
    fn add(&mut self, rank: Rank, outcome: &Outcome, candidate: &Candidate) {
        let way = (outcome.behaviour, candidate.aim.clone());
        match self.0.iter().position(|lead| lead.way == way) {
            Some(index) if self.0[index].rank < rank => return,
            Some(index) => drop(self.0.remove(index)),
            None => {}
        }
        let index = self.0.partition_point(|lead| lead.rank < rank);
        self.0.insert(index, Lead { rank, way, candidate: candidate.clone() });
    }

    /// The first few leads are taken as often as all the others.
    fn pick(&self, dice: &mut Dice) -> Option<&Candidate> {
        let last = self.0.len().checked_sub(1)?;
        Some(&self.0[dice.any_scale(2, last as u64) as usize].candidate)
    }
}

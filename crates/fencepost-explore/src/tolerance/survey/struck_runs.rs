//! Chooses the runs in which the least of the lease was left, and treats them as recorded runs.

use super::Surveyor;
use crate::tolerance::candidate::Candidate;
use crate::tolerance::ends::{Class, exchange};
use crate::tolerance::faults::origin;
use crate::tolerance::prompt_expiry::MovedTenure;
use crate::tolerance::starts::{Actor, Phase};
use crate::tolerance::strike::at_same_step;
use crate::tolerance::struck_run::StruckRun;
use crate::tolerance::tenure::Tenure;
use fencepost_model::{FaultKind, Span};
use fencepost_sweep::is_two_holders;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// The number of recorded runs in which a setback is recorded again.
const WORLDS: usize = 3;

/// A way in which a holder's lease gets old. Leads with the same setback stand for each other.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Setback {
    /// The group of the fault; `None` if the network or a fixed fault has done it.
    group: Option<usize>,
    holds_up_grant: bool,
    /// Whether the holder has outlasted its lock, so that it needs no further fault.
    is_enough: bool,
}

struct Lead<'t> {
    candidate: Candidate,
    /// The tenure that it strikes.
    calm: &'t Tenure,
    oldest_lease: Span,
}

impl<'r> Surveyor<'r, '_> {
    pub(super) fn struck_runs(&mut self) -> Result<(), String> {
        for (setback, leads) in self.setbacks() {
            let leads = worst_of(leads);
            for Lead { candidate, calm, .. } in &leads {
                if setback.is_enough {
                    self.judge(self.with_other_rivals(candidate))?;
                }
                self.record_again(calm, candidate, setback)?;
            }
            let worst = &leads[0].candidate;
            if self.runner.has_renewals()
                && !setback.holds_up_grant
                && self.can_add_fault(worst, setback)
                && let Some(moved) = MovedTenure::with_prompt_expiry(self.runner, worst, self.sizes)?
            {
                self.record_again(&moved.calm, &moved.candidate, setback)?;
            }
        }
        Ok(())
    }

    /// Runs the lead with its work aimed and, unless it does harm alone, with each further fault.
    fn record_again(&mut self, calm: &Tenure, lead: &Candidate, setback: Setback) -> Result<(), String> {
        if self.runner.is_over() {
            return Ok(());
        }
        let Some(struck) = StruckRun::record(self.runner, calm, lead)? else { return Ok(()) };
        let mut all = vec![struck.candidate.clone()];
        if !setback.is_enough {
            all.extend(self.with_further_fault(&struck));
        }
        self.watch_and_end(all)
    }

    /// Whether a second fault can follow the one that the search has placed.
    fn can_add_fault(&self, lead: &Candidate, setback: Setback) -> bool {
        setback.group.is_some() && !setback.is_enough && !self.unused_groups(lead).is_empty()
    }

    /// Begins the faults that come before a measured one at each step of the work. Other scenarios try them everywhere.
    pub(super) fn first_of_pairs(&mut self, measured: FaultKind) -> Result<(), String> {
        let mut tenures = Vec::from_iter(self.tenures.chosen.iter().map(|index| &self.tenures.all[*index]));
        if tenures.iter().any(|it| it.world.latecomer.is_some()) {
            tenures.retain(|it| it.world.latecomer.is_some());
        }
        let groups = self.runner.faults.groups.iter().enumerate();
        let first = groups.filter(|(_, group)| group[0].largest.what.kind() != measured);
        let is_in_work = |it: &Candidate| {
            it.aim
                .as_ref()
                .is_some_and(|aim| (aim.step.actor, aim.step.phase) == (Actor::Holder, Phase::Holding))
        };
        let mut all = Vec::new();
        for (group, _) in first {
            for tenure in &tenures {
                let [near, _] = self.at_every_start(tenure, group);
                all.extend(near.into_iter().filter(is_in_work).map(|candidate| (candidate, None)));
            }
        }
        self.survey.placements += all.len();
        self.judge(all)
    }

    /// The runs so far with at most one placed fault, as far as recording them again can show anything new.
    fn setbacks(&self) -> BTreeMap<Setback, Vec<Lead<'r>>> {
        let mut all: BTreeMap<Setback, Vec<Lead<'r>>> = BTreeMap::new();
        if self.runner.is_sampled {
            return all;
        }
        for (setback, lead) in self.tried.iter().filter_map(|(candidate, _)| self.as_lead(candidate)) {
            all.entry(setback).or_default().push(lead);
        }
        all
    }

    fn as_lead(&self, candidate: &Candidate) -> Option<(Setback, Lead<'r>)> {
        let calm = self.tenures.recorded(candidate).filter(|it| it.has_all_starts() && !it.shape.is_later)?;
        let outcome =
            self.runner.known(candidate).filter(|_| candidate.faults.len() <= calm.fixed.len() + 1)?;
        let phase = candidate.aim.as_ref().map(|aim| aim.step.phase);
        let setback = Setback {
            group: candidate.aim.as_ref().map(|aim| aim.group),
            holds_up_grant: phase == Some(Phase::Acquiring),
            is_enough: outcome.belief_overrun > Span::ZERO,
        };

        let unstruck = Candidate::unaimed(calm.world.clone(), calm.fixed_faults(self.sizes));
        let is_set_back = match phase {
            None => outcome.is_lock_at_stake,
            Some(_) => {
                outcome.oldest_lease > self.runner.known(&unstruck)?.oldest_lease + exchange(&calm.world.plan)
            }
        };
        let can_lose_renewals = self.runner.has_renewals();
        let can_add_fault = self.can_add_fault(candidate, setback);
        let is_wanted = is_set_back && (can_lose_renewals || can_add_fault)
            || can_add_fault && phase == Some(Phase::Holding);
        let lead = Lead { candidate: candidate.clone(), calm, oldest_lease: outcome.oldest_lease };
        is_wanted.then_some((setback, lead))
    }

    /// The groups of the faults that can be added to a candidate. `several_faults` repeats those that it has.
    fn unused_groups(&self, candidate: &Candidate) -> Vec<usize> {
        let faults = &self.runner.faults;
        let is_unused = |group: &usize| {
            let own = origin(&faults.groups[*group][0].largest);
            match faults.axis {
                Some(_) => candidate.aim.is_none(),
                None => candidate.faults.iter().all(|fault| origin(fault) != own),
            }
        };
        (0..faults.groups.len()).filter(is_unused).collect()
    }

    /// The lead's fault in each recorded tenure, unless it has given two holders. Its holder has outlasted the lock, so
    /// only the luck of the rival's polls may have prevented that.
    fn with_other_rivals(&self, lead: &Candidate) -> Vec<(Candidate, Option<Class>)> {
        let has_escaped = lead.aim.is_some() && !self.runner.has_done(lead, &is_two_holders);
        let Some(kind) = lead.faults.last().filter(|_| has_escaped).map(|fault| fault.what.kind()) else {
            return Vec::new();
        };
        let in_tenure = |(nth, tenure)| {
            let largest = at_same_step(self.runner, tenure, lead, nth, self.sizes)?;
            Some((self.runner.resized(&largest, kind, self.runner.size(lead, kind)?), None))
        };
        self.tenures.all.iter().enumerate().filter_map(in_tenure).collect()
    }

    /// The struck run with each other fault, at each step of its holder.
    fn with_further_fault(&self, StruckRun { candidate, tenure, .. }: &StruckRun) -> Vec<Candidate> {
        let is_at_holder =
            |it: &Candidate| it.aim.as_ref().is_some_and(|aim| aim.step.actor == Actor::Holder);
        let beside_first = |further: Candidate| {
            let placed = &further.faults[tenure.fixed.len()..];
            further.with_faults([&candidate.faults[..], placed].concat())
        };
        let mut all = Vec::new();
        for group in self.unused_groups(candidate) {
            let [near, _] = self.at_every_start(tenure, group);
            all.extend(near.into_iter().filter(is_at_holder).map(beside_first));
        }
        all
    }
}

/// The leads with the oldest lease, each from another recorded run. Of equal ones, the holder with the fewest votes comes
/// first, and then the one whose rival is aimed.
fn worst_of(mut leads: Vec<Lead<'_>>) -> Vec<Lead<'_>> {
    leads.sort_by_key(|it| {
        (Reverse(it.oldest_lease), it.calm.voters.len(), it.calm.world.latecomer.is_none())
    });
    let mut worlds = BTreeSet::new();
    leads.retain(|lead| worlds.insert(lead.candidate.key().world));
    leads.truncate(WORLDS);
    leads
}

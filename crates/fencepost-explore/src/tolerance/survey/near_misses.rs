//! Follows the candidates that came near to a harm without doing it.

use super::{LEADS, Surveyor, by_involvement, in_all_tenures, strike};
use crate::tolerance::candidate::{Candidate, Outcome, Purpose};
use crate::tolerance::luck::{self, Luck};
use fencepost_model::{Gate, Span, property_name};
use fencepost_sweep::Harm;
use std::collections::BTreeSet;

/// The steps of the simulator for repeating the near misses of a harm that has not been done.
const LUCK_STEPS: u64 = 2_000_000;

impl Surveyor<'_, '_> {
    /// Repeats the candidates that came nearest to damage in all tenures, because they may lack only luck.
    pub(super) fn near_misses(&mut self) -> Result<(), String> {
        for (lead, class) in self.leads(|it| it.aim.is_some()) {
            if self.has_damage() {
                break;
            }
            let repeated = in_all_tenures(self.runner, self.tenures, &lead, self.sizes);
            let kind = lead.faults.last().expect("a lead has a fault").what.kind();
            let size = self.runner.size(&lead, kind).unwrap_or(0);
            let same = repeated.iter().map(|it| (self.runner.resized(it, kind, size), class)).collect();
            let same = self.affordable(same);
            self.judge(same)?;
            if !self.has_damage() && self.runner.known(&lead).is_some_and(|it| self.is_unguarded(it)) {
                self.watch_and_end(repeated, true)?;
            }
        }
        Ok(())
    }

    /// Moves each fault that outlasts a lease to the holder's last renewals, so that it is not told before it writes.
    pub(super) fn before_last_write(&mut self) -> Result<(), String> {
        if self.has_damage() || !self.is_data_at_risk() {
            return Ok(());
        }
        let loses_lock =
            |it: &Candidate| self.runner.known(it).is_some_and(|it| it.belief_overrun > Span::ZERO);
        let (mut seen, mut groups, mut moved) = (BTreeSet::new(), BTreeSet::new(), Vec::new());
        for (lead, class) in self.survey.watched.iter().filter(|(it, _)| loses_lock(it)) {
            let (Some(tenure), Some(began), Some(aim)) = (self.tenure_of(lead), lead.began, &lead.aim) else {
                continue;
            };
            if seen.insert((lead.key().0, aim.group, aim.step.phase)) {
                let shifts = tenure.last_timers.iter().map(|timer| timer.at.0 as i64 - began.0 as i64);
                moved.extend(shifts.filter_map(|by| Some((lead.shifted(by)?, *class))));
            }
            if groups.insert(aim.group) {
                moved.extend(self.at_timers_of_short_work(aim.group).into_iter().map(|it| (it, *class)));
            }
        }
        moved = self.affordable(moved);
        self.judge(moved.clone())?;
        let writes_late =
            |it: &Candidate| self.runner.known(it).is_some_and(|it| it.write_overrun > Span::ZERO);
        let nearest = Vec::from_iter(moved.into_iter().map(|(it, _)| it).filter(writes_late).take(LEADS));
        if self.has_damage() { Ok(()) } else { self.watch_and_end(nearest, true) }
    }

    /// A fault of this group at each of the last timers of the tenures whose work ends just before a further one.
    fn at_timers_of_short_work(&self, group: usize) -> Vec<Candidate> {
        let tenures = self.tenures.chosen.iter().map(|index| &self.tenures.all[*index]);
        let mut all = Vec::new();
        for tenure in tenures.filter(|tenure| !tenure.has_all_starts()) {
            let (near, _) = by_involvement(&self.runner.faults.groups[group], tenure);
            let struck = |timer| strike(self.runner, tenure, (group, near[0]), timer, self.sizes);
            all.extend(tenure.last_timers.iter().map(struck));
        }
        all
    }

    /// Repeats the candidates whose holders outlasted their locks in further tenures, until a rival gets in.
    pub(super) fn overruns(&mut self) -> Result<(), String> {
        for harm in [Harm::Exclusion, Harm::Data] {
            let is_wanted = |property: &str| Harm::of_property(property) == harm;
            let is_at_risk = harm == Harm::Exclusion || self.is_data_at_risk();
            let tried = self.survey.overrunning.iter().filter(|_| is_at_risk);
            let leads = luck::near_misses(self.runner, tried, &is_wanted, Span::ZERO);
            let mut luck = Luck::new(self.runner, LUCK_STEPS);
            while !self.broken_properties().into_iter().any(is_wanted)
                && let Some(round) = luck.next_round(self.runner, &leads)?
            {
                self.runner.run(&round, Purpose::Judge)?;
                let fails = |it: &Candidate| self.runner.known(it).is_some_and(|it| !it.broken.is_empty());
                self.survey.failing.extend(round.into_iter().filter(fails));
            }
        }
        Ok(())
    }

    /// Whether a stale write could get past the gate, if there is one.
    fn is_data_at_risk(&self) -> bool {
        let has_bad_tokens = self.broken_properties().contains(property_name::FENCING);
        self.is_open() || has_bad_tokens && !self.runner.target.variant.gate.checks_versions()
    }

    /// Whether no gate can be trusted to refuse a stale write.
    fn is_open(&self) -> bool {
        let variant = &self.runner.target.variant;
        let is_open = variant.gate == Gate::None || variant.provider.is_some() || variant.is_planted();
        is_open && !variant.gate.checks_versions()
    }

    pub(super) fn broken_properties(&self) -> BTreeSet<&'static str> {
        let outcomes = self.survey.failing.iter().filter_map(|candidate| self.runner.known(candidate));
        outcomes.flat_map(|outcome| outcome.broken.keys().copied()).collect()
    }

    /// Whether nothing but the order of events has kept the data safe in this run.
    fn is_unguarded(&self, outcome: &Outcome) -> bool {
        let variant = &self.runner.target.variant;
        let risk = if self.is_open() { Harm::Exclusion } else { Harm::Fencing };
        outcome.worst().is_some_and(|worst| worst <= risk) && !variant.gate.checks_versions()
    }
}

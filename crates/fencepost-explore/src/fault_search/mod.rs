//! The search that answers "can this fault break the lock, and from which size?" for the grid, `margin` and `advise`.
//!
//! It strikes each moment of a tenure while a rival waits, at the corners of the scenario's ranges. Then it varies the
//! attempts that broke something. All its times come from the lock and the work, and its random values depend on
//! nothing else. It vouches for a result only if the events of a run show that a rival was still there.

mod aim;
mod attempt;
mod dice;
mod every_step;
mod faults;
mod halving;
mod moments;
mod plans;
mod rounds;
mod stage;
mod trial;

pub use every_step::{PlaceSample, first_holder, thin_out};
pub(crate) use faults::sizes_in;
pub use halving::{Edge, amount, between};
pub(crate) use plans::{DRAWN_AS, SEEDS};
pub(crate) use stage::remove_clients;
pub use trial::{Broken, FailingRun, broken_in};

use crate::axis::Axis;
use crate::search::{SearchFindings, SearchTarget};
use attempt::{Attempt, Sizes};
use fencepost_model::property_name::NO_LOST_UPDATE;
use fencepost_model::{Gate, Span, Verdict};
use fencepost_sweep::{Harm, StopFlag, each_in_parallel};
use plans::Plans;
use rounds::{Goal, Round};
use std::collections::{BTreeMap, BTreeSet};
use trial::Trial;

/// The number of plans that run side by side. It does not depend on the threads, so that the counts do not.
const BATCH: usize = 16;

/// Says whether a violation of this property is looked for.
pub type Wanted<'a> = &'a (dyn Fn(&str) -> bool + Sync);

/// An attempt that broke something.
#[derive(Clone)]
pub struct Hit {
    attempt: Attempt,
    pub broken: Broken,
}

/// The search of one lock. Every method that runs plans fails if fencepost itself panics.
pub struct FaultSearch<'a> {
    plans: Plans<'a>,
    /// `None` to run the plans one by one on this thread.
    threads: Option<usize>,
    stop: &'a StopFlag,
    /// The results of each attempt so far, each with its sizes and its steps.
    results: BTreeMap<Attempt, Vec<(Sizes, u64, Broken)>>,
    /// The attempt that failed last. It is tried first, because it usually fails again.
    lead: Option<Attempt>,
    /// The properties that some run could not judge, each with the size.
    unjudged: BTreeSet<(Option<u64>, &'static str)>,
    /// The faults of the file after which a rival was still there. The empty name stands for any run with a rival.
    contested: BTreeSet<String>,
    /// The attempts that went differently than a run without faults would. Without any, further ones are not worth their time.
    disturbed: BTreeSet<Attempt>,
    /// The longest outage that was near a violation, with its attempt.
    longest_outage: Option<(Span, Attempt)>,
    pub(crate) findings: SearchFindings,
}

impl<'a> FaultSearch<'a> {
    /// Searches with the faults of the target's scenario.
    pub(crate) fn of_scenario(target: &SearchTarget<'a>, stop: &'a StopFlag) -> Self {
        FaultSearch::new(Plans::of_scenario(target), None, stop)
    }

    /// Searches with single faults of an axis. If the axis is a setting, `against` is the fault.
    pub(crate) fn along(
        target: &SearchTarget<'a>,
        (axis, against): (Axis, Option<(Axis, u64)>),
        threads: usize,
        stop: &'a StopFlag,
    ) -> Self {
        FaultSearch::new(Plans::along(target, axis, against), Some(target.threads(threads)), stop)
    }

    /// Searches with single faults of an axis, in a scenario that is already one holder and a waiting rival at their worst.
    pub fn in_duel(
        target: &SearchTarget<'a>,
        axis: Axis,
        sample: PlaceSample,
        threads: usize,
        stop: &'a StopFlag,
    ) -> Self {
        FaultSearch::new(Plans::in_duel(target, axis, sample), Some(target.threads(threads)), stop)
    }

    fn new(plans: Plans<'a>, threads: Option<usize>, stop: &'a StopFlag) -> Self {
        let (results, unjudged, contested, findings) = Default::default();
        FaultSearch {
            plans,
            threads,
            stop,
            results,
            lead: None,
            unjudged,
            contested,
            disturbed: BTreeSet::new(),
            longest_outage: None,
            findings,
        }
    }

    pub fn runs(&self) -> u64 {
        self.findings.runs
    }

    /// The largest number of steps of a run at which the fault of an axis was placed, at any size so far.
    pub fn placements(&self) -> usize {
        self.plans.placements
    }

    /// Whether steps were skipped because the runs are long.
    pub fn is_partial(&self) -> bool {
        self.plans.is_partial
    }

    /// Whether the lock has anything that the fault of the axis could hit at this size.
    pub fn can_strike(&mut self, size: u64) -> Result<bool, String> {
        self.plans.prepare(Sizes::exactly(size), &mut self.findings)?;
        Ok(self.placements() > 0)
    }

    /// The first attempt that breaks a wanted property at this size.
    pub fn at(&mut self, size: u64, wanted: Wanted<'_>) -> Result<Option<Hit>, String> {
        self.first_hit(Sizes::exactly(size), None, wanted)
    }

    /// Makes every attempt at this size, and returns those that break anything.
    pub fn all_at(&mut self, size: u64) -> Result<Vec<Hit>, String> {
        self.at(size, &|_| false)?;
        Ok(self.hits(Sizes::exactly(size)))
    }

    /// Makes every attempt with the sizes of the scenario, and returns those that break anything, the worst first.
    pub(crate) fn as_written(&mut self) -> Result<Vec<Hit>, String> {
        self.first_hit(Sizes::Written, None, &|_| false)?;
        if let Some((_, lead)) = self.longest_outage.clone().filter(|_| self.findings.breaks.is_empty()) {
            self.play(&self.plans.around(&[&lead], Goal::LongerOutage), Sizes::Written, None, &|_| true)?;
        }
        if self.findings.breaks.is_empty() {
            let round = self.plans.around(&Vec::from_iter(&self.disturbed), Goal::AnyFailure).shortened();
            self.play(&round, Sizes::Written, None, &|_| true)?;
        }
        let hits = self.hits(Sizes::Written);
        // The more properties an attempt breaks, the nearer it is to damage, and the more often it is varied.
        let near = hits.iter().filter(|hit| self.is_near_damage(hit));
        let leads = Vec::from_iter(near.flat_map(|hit| hit.broken.keys().map(|_| &hit.attempt)));
        for goal in [Goal::Damage, Goal::DamageByUnevenWork] {
            if self.hits(Sizes::Written).iter().any(|hit| hit.broken.contains_key(NO_LOST_UPDATE)) {
                break;
            }
            let round = self.plans.around(&leads, goal);
            self.play(&round, Sizes::Written, None, &|property| property == NO_LOST_UPDATE)?;
        }
        Ok(self.hits(Sizes::Written))
    }

    /// Names seeds of the scenario that are known to break nothing, so that they need not run again.
    pub(crate) fn skip_seeds(&mut self, passed: BTreeSet<u64>) {
        self.plans.passed = passed;
    }

    /// Runs one seed of the scenario as it is.
    pub(crate) fn seed(&mut self, seed: u64) -> Result<Option<Hit>, String> {
        self.play(&Round::all(vec![Attempt::Seed(seed)]), Sizes::Written, None, &|_| true)
    }

    /// Whether only luck has kept the data safe in this run: nothing checks the writes of its two holders.
    fn is_near_damage(&self, hit: &Hit) -> bool {
        let variant = &self.plans.target.variant;
        let is_open = variant.gate == Gate::None || variant.provider.is_some() || variant.is_planted();
        hit.worst() <= Some(if is_open { Harm::Exclusion } else { Harm::Fencing })
    }

    /// The reason why finding nothing at this size, or at those of the scenario, does not clear the wanted properties.
    pub(crate) fn doubt(&self, size: Option<u64>, wanted: Wanted<'_>) -> Option<String> {
        if self.stop.is_raised() {
            return Some("the search was stopped".to_owned());
        }
        if let Some((_, property)) =
            self.unjudged.iter().find(|(at, property)| *at == size && wanted(property))
        {
            return Some(format!("the search could not judge `{property}`"));
        }
        if !self.contested.contains("") {
            return Some("the search never had a holder and a rival that waited for it".to_owned());
        }
        let (_, kind) = self.plans.written_faults().find(|(name, _)| !self.contested.contains(*name))?;
        Some(format!("in the search, the fault `{kind}` never struck while a rival waited"))
    }

    fn hits(&self, sizes: Sizes) -> Vec<Hit> {
        let hit = |attempt: &Attempt| {
            let (_, _, broken) = self.result(attempt, sizes).filter(|(.., broken)| !broken.is_empty())?;
            Some(Hit { attempt: attempt.clone(), broken: broken.clone() })
        };
        let mut hits: Vec<Hit> = self.results.keys().filter_map(hit).collect();
        hits.sort_by_key(Hit::worst);
        hits
    }

    fn result(&self, attempt: &Attempt, sizes: Sizes) -> Option<&(Sizes, u64, Broken)> {
        self.results.get(attempt)?.iter().find(|(known, ..)| *known == sizes)
    }

    /// A result that makes an attempt needless: its own, or one in which it held the same faults or slightly harsher ones.
    fn known(
        &self,
        attempt: &Attempt,
        sizes: Sizes,
        breaks: Option<u64>,
        wanted: Wanted<'_>,
    ) -> Option<&(Sizes, u64, Broken)> {
        let covers = |(known, _, broken): &&(Sizes, u64, Broken)| {
            matches!(attempt, Attempt::Aimed(_))
                && !broken.keys().any(|property| wanted(property))
                && !self.unjudged.iter().any(|(at, _)| *at == known.harshest())
                && (breaks.is_some_and(|breaks| known.is_just_beyond(sizes, breaks))
                    || self.plans.is_same_at(attempt, *known, sizes))
        };
        self.result(attempt, sizes).or_else(|| self.results.get(attempt)?.iter().find(covers))
    }

    /// `breaks` is the size next to these at which the lead fails, if an edge is being confirmed.
    fn first_hit(
        &mut self,
        sizes: Sizes,
        breaks: Option<u64>,
        wanted: Wanted<'_>,
    ) -> Result<Option<Hit>, String> {
        self.plans.prepare(sizes, &mut self.findings)?;
        let hits = self.hits(Sizes::Written);
        let failed = Vec::from_iter(hits.iter().map(|hit| &hit.attempt));
        for round in self.plans.rounds(sizes, self.lead.as_ref(), &failed, breaks) {
            let is_settled = sizes == Sizes::Written
                && self.findings.breaks.iter().any(|it| it.property == NO_LOST_UPDATE);
            let round = if self.disturbed.is_empty() || is_settled { round.shortened() } else { round };
            if let Some(hit) = self.play(&round, sizes, breaks, wanted)? {
                return Ok(Some(hit));
            }
        }
        Ok(None)
    }

    /// Makes the attempts of a round, up to the first that breaks a wanted property.
    fn play(
        &mut self,
        round: &Round,
        sizes: Sizes,
        breaks: Option<u64>,
        wanted: Wanted<'_>,
    ) -> Result<Option<Hit>, String> {
        self.plans.prepare(sizes, &mut self.findings)?;
        let (mut made, mut steps) = (0, 0);
        for batch in round.attempts.chunks(self.threads.map_or(1, |_| BATCH.min(round.least.max(1)))) {
            if self.stop.is_raised() || self.findings.has_fatal_run() || round.is_over(made, steps) {
                break;
            }
            let known = Vec::from_iter(batch.iter().map(|it| self.known(it, sizes, breaks, wanted).cloned()));
            let new = batch.iter().zip(&known).filter(|(_, known)| known.is_none());
            self.run(&Vec::from_iter(new.map(|(attempt, _)| attempt)), sizes)?;
            for (attempt, known) in batch.iter().zip(known) {
                let Some((_, took, broken)) = known.or_else(|| self.result(attempt, sizes).cloned()) else {
                    continue;
                };
                if broken.keys().any(|property| wanted(property)) {
                    self.lead = Some(attempt.clone());
                    return Ok(Some(Hit { attempt: attempt.clone(), broken }));
                }
                (made, steps) = (made + 1, steps + took);
            }
        }
        Ok(None)
    }

    fn run(&mut self, attempts: &[&Attempt], sizes: Sizes) -> Result<(), String> {
        let run = |attempt: &&Attempt| self.plans.run(attempt, sizes);
        let trials: Vec<Result<Trial, String>> =
            match self.threads.filter(|threads| attempts.len().min(*threads) > 1) {
                Some(threads) => each_in_parallel(attempts, threads.min(attempts.len()), run),
                None => attempts.iter().map(run).collect(),
            };
        for (attempt, trial) in attempts.iter().zip(trials).take_while(|_| !self.stop.is_raised()) {
            let (mut broken, mut steps) = (Broken::new(), 0);
            for (plan, result) in trial? {
                let unclear =
                    result.judgement.properties.iter().filter(|it| matches!(it.verdict, Verdict::Unclear(_)));
                self.unjudged.extend(unclear.map(|it| (sizes.harshest(), it.property)));
                self.contested.extend(self.plans.contested(&plan, &result));
                for (property, run) in broken_in(&self.plans.target, &plan, &result) {
                    broken.entry(property).or_insert(run);
                }
                steps += result.steps;
                if !broken.is_empty() || trial::is_disturbed(&result) {
                    self.disturbed.insert((*attempt).clone());
                }
                let outage = result.judgement.longest_outage;
                if trial::may_last_longer(&self.plans.target, &result) {
                    self.longest_outage = self.longest_outage.take().max(Some((outage, (*attempt).clone())));
                }
                // The scenario's own runs are not the search's, and are left out if their results are known.
                if !matches!(attempt, Attempt::Seed(_)) {
                    self.findings.count(&plan, Ok(result), &self.plans.target);
                }
            }
            self.results.entry((*attempt).clone()).or_default().push((sizes, steps, broken));
        }
        Ok(())
    }
}

impl Hit {
    fn worst(&self) -> Option<Harm> {
        self.broken.keys().map(|property| Harm::of_property(property)).min()
    }
}

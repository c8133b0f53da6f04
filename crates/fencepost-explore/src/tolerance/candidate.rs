//! A run with faults that the search tries, and the runner that remembers the result of each.

use super::Wanted;
use super::ends::{Course, digest};
use super::faults::{Faults, origin, resize, size_of};
use super::latecomer::Latecomer;
use super::stage::{Cast, Stage};
use super::starts::Step;
use super::trial::{self, Broken, Trial, broken_in};
use crate::axis::{Axis, lost_in_a_row};
use crate::search::{SearchFindings, SearchTarget};
use fencepost_model::{
    EndOfRun, EventKind, FaultKind, Instant, Plan, PlannedFault, Span, StoreEvent, Verdict,
};
use fencepost_scenario::ClaimLimits;
use fencepost_sim::{FaultOutcome, OUTLINE_LIMIT, RunResult};
use fencepost_sweep::{Harm, StopFlag, each_in_parallel};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The number of plans whose results are in memory at once. It does not depend on the threads, so that the counts do not.
pub(super) const BATCH: usize = 8;

/// Everything about a run but its faults.
pub(super) struct World {
    pub plan: Plan,
    cast: Cast,
    latecomer: Option<Latecomer>,
    id: u64,
    /// Whether it is one of the scenario's own runs.
    pub is_seed: bool,
}

#[derive(Clone)]
pub(super) struct Candidate {
    pub world: Arc<World>,
    pub faults: Vec<PlannedFault>,
    /// The origin of its last fault; `None` if the search has not placed that.
    pub aim: Option<Aim>,
    /// The time at which that fault begins.
    pub began: Option<Instant>,
}

/// Says which fault begins at which step, so that the same can be done in another tenure.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Aim {
    pub group: usize,
    pub step: Step,
}

pub(super) struct Outcome {
    pub broken: Broken,
    /// Whether a lease ran out, a leader changed, or a call failed.
    pub is_disturbed: bool,
    pub longest_outage: Span,
    /// For each fault, what followed it. Empty unless the run was watched.
    pub courses: Vec<Option<Course>>,
}

/// The reason for running a candidate.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// To see what it breaks, and which events follow its faults.
    Watch,
    Judge,
    /// Its sizes may lie outside those that were asked for, so what it breaks is no finding.
    Narrow,
}

impl World {
    /// One of the scenario's own runs, unchanged.
    pub fn of_seed(mut plan: Plan) -> World {
        plan.faults.clear();
        World {
            id: digest(("seed", plan.case.seed)),
            plan,
            cast: Cast::AsWritten,
            latecomer: None,
            is_seed: true,
        }
    }

    pub fn with_latecomer(&self, latecomer: Latecomer) -> World {
        World {
            plan: self.plan.clone(),
            latecomer: Some(latecomer),
            id: digest((self.id, latecomer)),
            ..*self
        }
    }
}

impl Candidate {
    /// A run whose faults the search has not placed.
    pub fn unaimed(world: Arc<World>, faults: Vec<PlannedFault>) -> Candidate {
        Candidate { world, faults, aim: None, began: None }
    }

    pub fn key(&self) -> (u64, u64) {
        (self.world.id, digest(&self.faults))
    }

    pub fn with_faults(&self, faults: Vec<PlannedFault>) -> Candidate {
        Candidate { world: self.world.clone(), faults, aim: self.aim.clone(), began: self.began }
    }
}

impl Outcome {
    pub fn worst(&self) -> Option<Harm> {
        self.broken.keys().map(|property| Harm::of_property(property)).min()
    }

    pub fn does(&self, harm: Wanted<'_>) -> bool {
        self.broken.keys().any(|property| harm(property))
    }
}

pub(super) struct Runner<'a> {
    pub target: SearchTarget<'a>,
    pub stage: Stage,
    pub faults: Faults,
    within: Option<ClaimLimits>,
    threads: usize,
    stop: &'a StopFlag,
    outcomes: BTreeMap<(u64, u64), Outcome>,
    pub findings: SearchFindings,
    pub runs: u64,
    /// The properties that some run could not judge.
    unjudged: BTreeSet<&'static str>,
    /// The faults of the file after which a rival was still there. The empty name stands for any run with a rival.
    contested: BTreeSet<String>,
    is_out_of_budget: bool,
    pub has_unrepeatable_run: bool,
    /// Whether another server has taken over in any run.
    pub has_failover: bool,
    /// Whether that was a replica, which may lack data, in any watched run.
    pub has_promotion: bool,
}

impl<'a> Runner<'a> {
    pub fn new(target: &SearchTarget<'a>, faults: Faults, threads: usize, stop: &'a StopFlag) -> Runner<'a> {
        let stage = Stage::of(target);
        let is_within = target.scenario.within_claims && !faults.written.is_empty();
        Runner {
            within: is_within.then(|| ClaimLimits::of(&target.variant, &stage.written.workload)),
            target: target.copy(),
            stage,
            faults,
            threads,
            stop,
            outcomes: BTreeMap::new(),
            findings: SearchFindings::default(),
            runs: 0,
            unjudged: BTreeSet::new(),
            contested: BTreeSet::new(),
            is_out_of_budget: false,
            has_unrepeatable_run: false,
            has_failover: false,
            has_promotion: false,
        }
    }

    /// Whether further runs are pointless, because the search was stopped or the lock ends the process.
    pub fn is_over(&self) -> bool {
        self.stop.is_raised() || self.findings.has_fatal_run()
    }

    pub fn world(&self, mut plan: Plan, cast: Cast) -> World {
        plan.faults.clear();
        // With the search's random values, a file with one seed would look like an old regression.
        plan.format = self.stage.written.format;
        plan.workload.skips_idle = !self.target.variant.kind.is_real();
        World {
            id: digest((plan.case.seed, &plan.workload, &plan.network)),
            plan,
            cast,
            latecomer: None,
            is_seed: false,
        }
    }

    /// Whether a size of this kind is about this fault. The size of an axis is about all its faults.
    pub fn varies(&self, fault: &PlannedFault, kind: FaultKind) -> bool {
        self.faults.axis.is_some() || fault.what.kind() == kind
    }

    /// The number of a candidate's faults of this kind. Those of an axis count as one.
    pub fn count(&self, candidate: &Candidate, kind: FaultKind) -> usize {
        let count = candidate.faults.iter().filter(|fault| self.varies(fault, kind)).count();
        if self.faults.axis.is_some() { count.min(1) } else { count }
    }

    /// The size of a candidate's largest fault of this kind. That of lost messages is their number.
    pub fn size(&self, candidate: &Candidate, kind: FaultKind) -> Option<u64> {
        if self.faults.axis == Some(Axis::LossCount) {
            return Some(candidate.faults.len() as u64);
        }
        candidate.faults.iter().filter(|it| self.varies(it, kind)).filter_map(|it| size_of(&it.what)).max()
    }

    /// The candidate with this size for all its faults of one kind.
    pub fn resized(&self, candidate: &Candidate, kind: FaultKind, size: u64) -> Candidate {
        if let (Some(Axis::LossCount), Some(first)) = (self.faults.axis, candidate.faults.first()) {
            return candidate.with_faults(lost_in_a_row(first, size));
        }
        let mut faults = candidate.faults.clone();
        faults.iter_mut().filter(|it| self.varies(it, kind)).for_each(|it| resize(&mut it.what, size));
        candidate.with_faults(faults)
    }

    fn plan(&self, Candidate { world, faults, began, .. }: &Candidate) -> Plan {
        let mut plan = Plan { faults: faults.clone(), ..world.plan.clone() };
        if let Some(latecomer) = world.latecomer {
            plan.workload.last_arrives = Some(latecomer.arrival(&plan, *began));
        }
        self.stage.set_length(&mut plan, world.cast);
        self.within.iter().for_each(|limits| limits.apply_to(&mut plan));
        plan
    }

    /// Runs a candidate, and returns the run with its outline.
    pub fn record(&mut self, candidate: &Candidate) -> Result<RunResult, String> {
        let trial = self.trial(candidate, Purpose::Watch)?;
        let run = trial[0].1.clone();
        let outcome = self.note(candidate, trial, Purpose::Watch);
        self.outcomes.insert(candidate.key(), outcome);
        Ok(run)
    }

    fn trial(&self, candidate: &Candidate, purpose: Purpose) -> Result<Trial, String> {
        let Runner { target, stage, faults, .. } = self;
        let (plan, is_watched) = (self.plan(candidate), purpose == Purpose::Watch);
        match candidate.world.cast {
            Cast::Duel { .. } => trial::duel(target, stage, plan, is_watched, |name| faults.can_move(name)),
            Cast::Crowd { .. } | Cast::AsWritten => trial::whole(target, stage, plan, is_watched),
        }
    }

    /// `None` if the candidate has not run.
    pub fn known(&self, candidate: &Candidate) -> Option<&Outcome> {
        self.outcomes.get(&candidate.key())
    }

    /// Whether the candidate does this harm. Runs it if that is not known.
    pub fn does(&mut self, candidate: &Candidate, harm: Wanted<'_>) -> Result<bool, String> {
        self.run(std::slice::from_ref(candidate), Purpose::Narrow)?;
        Ok(self.known(candidate).is_some_and(|outcome| outcome.does(harm)))
    }

    /// Runs those of the candidates whose outcome is not known.
    pub fn run(&mut self, candidates: &[Candidate], purpose: Purpose) -> Result<(), String> {
        let is_known = |it: &Candidate| {
            self.known(it)
                .is_some_and(|known| purpose != Purpose::Watch || known.courses.len() == it.faults.len())
        };
        let mut seen = BTreeSet::new();
        let new = Vec::from_iter(candidates.iter().filter(|it| !is_known(it) && seen.insert(it.key())));
        for batch in new.chunks(BATCH) {
            if self.is_over() {
                break;
            }
            let run = |candidate: &&Candidate| self.trial(candidate, purpose);
            let trials: Vec<Result<Trial, String>> = match self.threads.min(batch.len()) {
                ..=1 => batch.iter().map(run).collect(),
                threads => each_in_parallel(batch, threads, run),
            };
            for (candidate, trial) in batch.iter().zip(trials).take_while(|_| !self.stop.is_raised()) {
                let outcome = self.note(candidate, trial?, purpose);
                self.outcomes.insert(candidate.key(), outcome);
            }
        }
        Ok(())
    }

    fn note(&mut self, candidate: &Candidate, trial: Trial, purpose: Purpose) -> Outcome {
        let mut outcome = Outcome {
            broken: Broken::new(),
            is_disturbed: false,
            longest_outage: Span::ZERO,
            courses: Vec::new(),
        };
        if let Some((plan, run)) = trial.first().filter(|_| purpose == Purpose::Watch) {
            let course = |fault: &PlannedFault| {
                let index = plan.faults.iter().position(|it| it.name == fault.name)?;
                let FaultOutcome::Fired { at, .. } = run.fault_outcomes.get(index)? else { return None };
                Some(Course::of(plan, run, *at))
            };
            outcome.courses = candidate.faults.iter().map(course).collect();
        }
        for (plan, run) in trial {
            for (property, failing) in broken_in(&self.target, &plan, &run) {
                outcome.broken.entry(property).or_insert(failing);
            }
            outcome.is_disturbed |= trial::is_disturbed(&run);
            outcome.longest_outage = outcome.longest_outage.max(run.judgement.longest_outage);
            // The scenario's own runs are not the search's, and are left out if their results are known.
            if candidate.world.is_seed {
                continue;
            }
            self.runs += 1;
            self.has_failover |= run.judgement.seen.iter().any(|event| event == "failover");
            self.has_promotion |=
                run.history.iter().any(|it| matches!(it.kind, EventKind::Store(StoreEvent::Promoted { .. })));
            let unclear =
                run.judgement.properties.iter().filter(|it| matches!(it.verdict, Verdict::Unclear(_)));
            self.unjudged.extend(unclear.map(|report| report.property));
            self.is_out_of_budget |= run.end == EndOfRun::OutOfBudget || is_outline_full(&run);
            if purpose != Purpose::Narrow {
                self.note_rivals(&plan, &run);
                self.findings.count(&plan, Ok(run), &self.target);
            }
        }
        outcome
    }

    fn note_rivals(&mut self, plan: &Plan, run: &RunResult) {
        let fired =
            plan.faults.iter().zip(&run.fault_outcomes).filter_map(|(fault, outcome)| match outcome {
                FaultOutcome::Fired { at, .. } => Some((origin(fault), *at)),
                _ => None,
            });
        for (name, at) in fired.chain([("", Instant::START)]) {
            if !self.contested.contains(name)
                && trial::has_rival(plan, run, &self.stage, at, self.faults.can_move(name))
            {
                self.contested.insert(name.to_owned());
            }
        }
    }

    /// The reason why finding nothing does not clear the wanted properties; `None` if it does.
    pub fn doubt(&self, harm: Wanted<'_>) -> Option<String> {
        if self.stop.is_raised() {
            return Some("the search was stopped".to_owned());
        }
        if self.is_out_of_budget {
            return Some("a run of the search was too long for its budget of steps".to_owned());
        }
        if self.has_unrepeatable_run {
            return Some("a failing run of the search did not fail again".to_owned());
        }
        if let Some(property) = self.unjudged.iter().find(|property| harm(property)) {
            return Some(format!("the search could not judge `{property}`"));
        }
        if !self.contested.contains("") {
            return Some("the search never had a holder and a rival that waited for it".to_owned());
        }
        let (_, fault) = self.faults.written.iter().find(|(name, _)| !self.contested.contains(*name))?;
        Some(format!("in the search, the fault `{}` never struck while a rival waited", fault.kind.word()))
    }
}

fn is_outline_full(run: &RunResult) -> bool {
    run.places.len().max(run.history.len()) >= OUTLINE_LIMIT
}

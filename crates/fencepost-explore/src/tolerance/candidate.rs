//! A run with faults that the search tries, and the runner that remembers the result of each.

use super::Wanted;
use super::ends::{Course, digest};
use super::faults::{Faults, origin, resize, size_of};
use super::latecomer::Latecomer;
use super::stage::{Cast, Stage};
use super::starts::Step;
use super::tenures::{Recipe, Tenure};
use super::trial::{self, Broken, Rig, Trial, broken_in};
use super::twin::{Key, TwinRuns};
use crate::axis::{Axis, lost_in_a_row};
use crate::search::{SearchFindings, SearchTarget};
use fencepost_check::measure::Overrun;
use fencepost_model::{
    EndOfRun, FaultKind, Instant, Placement, Plan, PlannedFault, Span, Verdict, property_name,
};
use fencepost_scenario::ClaimLimits;
use fencepost_sim::{FaultOutcome, Outline, RunBuffers, RunResult};
use fencepost_sweep::{Harm, StopFlag, each_in_parallel};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

/// The number of plans whose results are in memory at once. It does not depend on the threads, so that the counts do not.
pub(super) const BATCH: usize = 8;

/// Everything about a run but its faults.
pub(super) struct World {
    pub plan: Plan,
    pub cast: Cast,
    pub latecomer: Option<Latecomer>,
    /// The recipe from which it was drawn; `None` for a crowd.
    pub recipe: Option<Recipe>,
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
    /// The longest time by which a holder's belief outlasted its lock.
    pub belief_overrun: Span,
    /// The same for an accepted write.
    pub write_overrun: Span,
    /// The time at which the lock of the first such holder ended.
    pub lock_ended: Option<Instant>,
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
            recipe: None,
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

    /// The candidate with its last fault so many nanoseconds later. `None` if that fault has no time to move.
    pub fn shifted(&self, by: i64) -> Option<Candidate> {
        let mut faults = self.faults.clone();
        let place = &mut faults.last_mut()?.place;
        let time = match place {
            Placement::At(time) => *time,
            Placement::AtPoint(_) => self.began?.since(Instant::START),
            _ => return None,
        };
        let time = Span(time.0.checked_add_signed(by)?);
        *place = Placement::At(time);
        let began = self.began.and(Some(Instant::START + time));
        Some(Candidate { began, ..self.with_faults(faults) })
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

    /// The time in which a rival could have done this harm, if it had been quick enough.
    pub fn overrun(&self, harm: Wanted<'_>) -> Span {
        let all = [
            (property_name::EXCLUSIVE_BELIEF, self.belief_overrun),
            (property_name::EXCLUSIVE_EFFECT, self.write_overrun),
            (property_name::NO_LOST_UPDATE, self.write_overrun),
        ];
        all.into_iter().filter(|(property, _)| harm(property)).map(|(_, it)| it).max().unwrap_or_default()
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
    /// The candidates that broke anything while some harm was narrowed. They count for the other harms too.
    pub failed_in_narrowing: Vec<Candidate>,
    /// The longest outage with the sizes that were asked for, and its run.
    pub longest_outage: Option<(Span, Arc<Plan>)>,
    pub runs: u64,
    pub steps: u64,
    buffers: RunBuffers,
    /// `None` unless a plain twin of this lock is searched next.
    pub for_twin: Option<TwinRuns>,
    pub from_twin: TwinRuns,
    /// The tenures that were recorded for near misses, by their recipes and numbers.
    pub further_tenures: BTreeMap<(Recipe, u64), Rc<Tenure>>,
    /// The properties that some run could not judge.
    unjudged: BTreeSet<&'static str>,
    /// The faults of the file after which a rival was still there. The empty name stands for any run with a rival.
    contested: BTreeSet<String>,
    is_out_of_budget: bool,
    /// Whether an outage is the harm in question.
    pub seeks_outage: bool,
    pub serves_several_harms: bool,
    pub has_unrepeatable_run: bool,
    /// Whether another server has taken over in any run.
    pub has_failover: bool,
    /// Whether that was a replica, which may lack data, in any watched run.
    pub has_promotion: bool,
    /// Whether a holder was told in any run that it had lost the lock, or a session ended in any watched run.
    pub has_lost_lock: bool,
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
            failed_in_narrowing: Vec::new(),
            longest_outage: None,
            runs: 0,
            steps: 0,
            buffers: RunBuffers::default(),
            for_twin: None,
            from_twin: TwinRuns::default(),
            further_tenures: BTreeMap::new(),
            unjudged: BTreeSet::new(),
            contested: BTreeSet::new(),
            is_out_of_budget: false,
            seeks_outage: false,
            serves_several_harms: true,
            has_unrepeatable_run: false,
            has_failover: false,
            has_promotion: false,
            has_lost_lock: false,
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
            id: digest((plan.key, plan.case.seed, &plan.workload, &plan.network)),
            plan,
            cast,
            latecomer: None,
            recipe: None,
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

    /// Runs a candidate, and returns the run with its outline.
    pub fn record(&mut self, candidate: &Candidate) -> Result<RunResult, String> {
        let (target, stage, faults, within) = (&self.target, &self.stage, &self.faults, self.within.as_ref());
        let mut rig = Rig {
            target,
            stage,
            faults,
            within,
            seeks_outage: self.seeks_outage,
            buffers: &mut self.buffers,
        };
        let key = Key { candidate: candidate.key(), is_watched: true, seeks_outage: self.seeks_outage };
        let runs = match self.from_twin.take_recording(key, candidate) {
            Some(shared) => shared,
            None => rig.runs(candidate, Some(Outline::Steps))?,
        };
        self.for_twin.iter_mut().for_each(|twin| twin.keep_recording(key, candidate, &runs));
        let run = runs[0].1.clone();
        let trial = Trial::of(candidate, runs, true);
        let outcome = self.note(candidate, trial, Purpose::Watch);
        self.outcomes.insert(candidate.key(), outcome);
        Ok(run)
    }

    fn trials(&mut self, batch: &[&Candidate], purpose: Purpose) -> Vec<Result<Trial, String>> {
        let (target, stage, faults, within) = (&self.target, &self.stage, &self.faults, self.within.as_ref());
        let is_watched = purpose == Purpose::Watch;
        let outline = is_watched.then_some(Outline::Requests);
        let seeks_outage = self.seeks_outage;
        let trial = |candidate: &Candidate, buffers: &mut RunBuffers| {
            let runs =
                Rig { target, stage, faults, within, seeks_outage, buffers }.runs(candidate, outline)?;
            Ok(Trial::of(candidate, runs, is_watched))
        };
        if self.threads.min(batch.len()) > 1 {
            return each_in_parallel(batch, self.threads, |it| trial(it, &mut RunBuffers::default()));
        }
        let shared_or_new = |candidate: &&Candidate| {
            let key = Key { candidate: candidate.key(), is_watched, seeks_outage };
            if let Some(shared) = self.from_twin.take(key, candidate) {
                return Ok(shared);
            }
            let new = trial(candidate, &mut self.buffers)?;
            self.for_twin.iter_mut().for_each(|runs| runs.keep(key, candidate, &new));
            Ok(new)
        };
        batch.iter().map(shared_or_new).collect()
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
            let trials = self.trials(batch, purpose);
            for (candidate, trial) in batch.iter().zip(trials).take_while(|_| !self.stop.is_raised()) {
                let outcome = self.note(candidate, trial?, purpose);
                if purpose == Purpose::Narrow && !outcome.broken.is_empty() {
                    self.failed_in_narrowing.push((*candidate).clone());
                }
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
            belief_overrun: Span::ZERO,
            write_overrun: Span::ZERO,
            lock_ended: None,
            courses: trial.courses,
        };
        self.has_promotion |= trial.has_promotion;
        self.has_lost_lock |= trial.has_ended_session;
        self.is_out_of_budget |= trial.is_outline_full;
        for (plan, run) in trial.runs {
            for (property, failing) in broken_in(&self.target, &plan, &run) {
                outcome.broken.entry(property).or_insert(failing);
            }
            outcome.is_disturbed |= trial::is_disturbed(&run);
            outcome.longest_outage = outcome.longest_outage.max(run.judgement.longest_outage);
            let overruns = run.measures.as_ref().map(|it| it.overruns).unwrap_or_default();
            let length = |overrun: Option<Overrun>| overrun.map_or(Span::ZERO, |it| it.length);
            outcome.belief_overrun = outcome.belief_overrun.max(length(overruns.belief));
            outcome.lock_ended =
                outcome.lock_ended.or(overruns.belief.map(|it| Instant(it.at.0 - it.length.0)));
            outcome.write_overrun = outcome.write_overrun.max(length(overruns.write));
            // The scenario's own runs are not the search's, and are left out if their results are known.
            if candidate.world.is_seed {
                continue;
            }
            self.runs += 1;
            self.steps += run.steps;
            self.has_failover |= run.judgement.seen.iter().any(|event| event == "failover");
            self.has_lost_lock |= run.judgement.seen.iter().any(|event| event == "loss-notice");
            let unclear =
                run.judgement.properties.iter().filter(|it| matches!(it.verdict, Verdict::Unclear(_)));
            self.unjudged.extend(unclear.map(|report| report.property));
            self.is_out_of_budget |= run.end == EndOfRun::OutOfBudget;
            if purpose != Purpose::Narrow {
                self.note_rivals(&plan, &run);
                self.note_outage(&plan, &run);
                self.findings.count(&plan, Ok(run), &self.target);
            }
        }
        outcome
    }

    /// A run without any grant does not count. On the slowest network, a lock with short time-outs may not work at all.
    fn note_outage(&mut self, plan: &Arc<Plan>, run: &RunResult) {
        let outage = run.judgement.longest_outage;
        let has_grant = run.measures.as_ref().is_some_and(|it| !it.grants.is_empty());
        if has_grant && self.longest_outage.as_ref().is_none_or(|(known, _)| *known < outage) {
            self.longest_outage = Some((outage, plan.clone()));
        }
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

//! Runs the plan of one candidate, and reads off its events whether it reached what matters.

use super::candidate::Candidate;
use super::ends::Course;
use super::faults::{Faults, duration, origin};
use super::recipe::{Recipe, Rivals};
use super::stage::{Cast, Stage, space_out};
use crate::search::{FailingRun, SearchRun, SearchTarget};
use fencepost_model::{EndOfRun, FaultImpact, Instant, Plan, PlannedFault, Span, Violation, property_name};
use fencepost_scenario::ClaimLimits;
use fencepost_sim::{FaultOutcome, OUTLINE_LIMIT, Outline, RunBuffers, RunResult};
use fencepost_sweep::Harm;
use fencepost_sweep::store::is_safety;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The properties that broke at one value, each with the first run that broke it.
pub type Broken = BTreeMap<&'static str, FailingRun>;

/// The properties that the lock offers and this run violates.
pub fn broken_in(target: &SearchTarget<'_>, plan: &Arc<Plan>, run: &RunResult) -> Broken {
    let violated = run.judgement.properties.iter().filter_map(|report| {
        let violation = report.verdict.violations().first()?.clone();
        Some((report.property, FailingRun { plan: plan.clone(), violation, roster: run.roster.clone() }))
    });
    violated.filter(|(property, _)| target.variant.offers(property)).collect()
}

/// Each run has only the verdicts that count.
pub(super) type Runs = Vec<(Arc<Plan>, RunResult)>;

/// The runs of one candidate, without their outlines, which take much memory.
#[derive(Clone)]
pub(super) struct Trial {
    pub runs: Runs,
    /// For each fault, what followed it. Empty unless the candidate was watched.
    pub courses: Vec<Option<Course>>,
    pub is_outline_full: bool,
}

impl Trial {
    pub fn of(candidate: &Candidate, mut runs: Runs, is_watched: bool) -> Trial {
        let (plan, run) = &mut runs[0];
        let course = |fault: &PlannedFault| {
            let index = plan.faults.iter().position(|it| it.name == fault.name)?;
            let FaultOutcome::Fired { at, .. } = run.fault_outcomes.get(index)? else { return None };
            Some(Course::of(plan, run, *at))
        };
        let courses = candidate.faults.iter().filter(|_| is_watched).map(course).collect();
        let is_outline_full = is_outline_full(candidate, run);
        run.history = Vec::new();
        run.places = Vec::new();
        Trial { runs, courses, is_outline_full }
    }

    /// A trial without courses, and its first run with the outline.
    pub fn with_recording(candidate: &Candidate, mut runs: Runs) -> (Trial, RunResult) {
        let (_, run) = &mut runs[0];
        let is_outline_full = is_outline_full(candidate, run);
        let history = std::mem::take(&mut run.history);
        let places = std::mem::take(&mut run.places);
        let recording = RunResult { history, places, ..run.clone() };
        (Trial { runs, courses: Vec::new(), is_outline_full }, recording)
    }
}

fn is_outline_full(candidate: &Candidate, run: &RunResult) -> bool {
    // The search needs only the first few tenures of a crowd.
    let is_crowd = matches!(candidate.world.recipe, Some(Recipe { rivals: Rivals::Crowd, .. }));
    run.places.len().max(run.history.len()) >= OUTLINE_LIMIT && !is_crowd
}

/// Everything that one thread needs to run candidates.
pub(super) struct Rig<'r, 'a> {
    pub target: &'r SearchTarget<'a>,
    pub stage: &'r Stage,
    pub faults: &'r Faults,
    pub within: Option<&'r ClaimLimits>,
    /// Whether the harm in question is an outage, for which a rival that has left always has to come back.
    pub seeks_outage: bool,
    pub buffers: &'r mut RunBuffers,
}

impl Rig<'_, '_> {
    /// Runs a candidate. If the holder outlasts its lock unharmed, the latecomer comes again, just in time for that.
    pub fn runs(&mut self, candidate: &Candidate, outline: Option<Outline>) -> Result<Runs, String> {
        let Candidate { world, faults, began, .. } = candidate;
        let mut plan = Plan { faults: faults.clone(), ..world.plan.clone() };
        if world.is_seed {
            return self.whole(plan, outline);
        }
        let Some(latecomer) = world.latecomer else { return self.cast(plan, world.cast, outline) };
        plan.workload.last_arrives = Some(latecomer.arrival(&plan, *began));
        let mut runs = self.cast(plan.clone(), world.cast, outline)?;
        let overruns = runs[0].1.measures.as_ref().map(|it| it.overruns).unwrap_or_default();
        for (harm, arrival) in latecomer.arrivals_for(overruns, &plan, *began) {
            let is_done = runs.iter().any(|(_, run)| does(run, harm));
            if !is_done && plan.workload.last_arrives.replace(arrival) != Some(arrival) {
                runs.extend(self.cast(plan.clone(), world.cast, None)?);
            }
        }
        Ok(runs)
    }

    /// Whether a fault began during a first work that the search has made longer than the scenario allows.
    fn strikes_the_queue(&self, plan: &Plan, run: &RunResult) -> bool {
        let written = self.stage.written.workload.first_work_ends;
        let Some(end) = plan.workload.first_work_ends.filter(|end| Some(*end) != written) else {
            return false;
        };
        let has_written = Instant::START + end + plan.network.longest_latency().saturating_mul(2);
        run.fault_outcomes.iter().any(|it| matches!(it, FaultOutcome::Fired { at, .. } if *at <= has_written))
    }

    fn cast(&mut self, mut plan: Plan, cast: Cast, outline: Option<Outline>) -> Result<Runs, String> {
        self.stage.set_length(&mut plan, cast);
        space_out(&mut plan);
        self.within.iter().for_each(|limits| limits.apply_to(&mut plan));
        match cast {
            Cast::Duel { .. } => self.duel(plan, outline),
            Cast::Crowd { .. } | Cast::AsWritten => self.whole(plan, outline),
        }
    }

    /// The search has made the run as long as it is, so the lock is not to blame if the budget runs out.
    fn run_once(&mut self, plan: &Arc<Plan>, how: SearchRun) -> Result<RunResult, String> {
        let mut run = self.target.for_search(self.buffers, plan, how)?;
        if run.end == EndOfRun::OutOfBudget {
            run.judgement.properties.retain(|report| report.property != property_name::WELL_BEHAVED);
        }
        if self.strikes_the_queue(plan, &run) {
            run.judgement.properties.clear();
        }
        Ok(run)
    }

    /// Runs a plan to its end.
    fn whole(&mut self, plan: Plan, outline: Option<Outline>) -> Result<Runs, String> {
        let (mut plan, how) = (Arc::new(plan), SearchRun { early_tail: false, outline });
        let mut run = self.run_once(&plan, how)?;
        // The end of a run restarts every server. A crash that it cuts short would be harsher than its size.
        let back = faults_end(&plan, &run, |impact| impact == FaultImpact::Crash);
        if back > plan.length && violations(&run).next().is_some() {
            Arc::make_mut(&mut plan).length = back.min(plan.length + self.stage.horizon);
            run = self.run_once(&plan, how)?;
        }
        if self.stage.is_at_tail(&plan) {
            run.judgement.properties.retain(|report| is_safety(report.property));
        }
        Ok(vec![(plan, run)])
    }

    /// Runs a duel only until its clients have finished, which saves the time in which idle servers talk to each other.
    ///
    /// It is run again with the scenario's clients if a needed rival has left, or if a fault that cannot move did not strike.
    fn duel(&mut self, plan: Plan, outline: Option<Outline>) -> Result<Runs, String> {
        let mut plan = Arc::new(plan);
        let mut run = self.judged_as_duel(&plan, SearchRun { early_tail: true, outline })?;
        if violations(&run).any(Violation::ends_the_run) {
            return Ok(vec![(plan, run)]);
        }
        let tail_began = Span::from_micros(run.measures.as_ref().map_or(0, |it| it.until_us));
        let is_missed = |(fault, outcome): (_, &FaultOutcome)| {
            *outcome == FaultOutcome::NotFired && !self.faults.can_move(origin(fault))
        };
        // A rival can damage nothing unless some holder has outlasted its lock.
        let has_overrun = run.measures.as_ref().is_some_and(|it| it.overruns != Default::default());
        let lacks_rival = rival_left(&run) && (has_overrun || outline.is_some() || self.seeks_outage);
        let is_short = lacks_rival || plan.faults.iter().zip(&run.fault_outcomes).any(is_missed);
        let again = (is_short && tail_began < plan.length).then(|| self.stage.as_written(&plan));
        if let Some(last) = violations(&run).map(|violation| violation.at.since(Instant::START)).max() {
            let over = faults_end(&plan, &run, |_| true).max(tail_began);
            Arc::make_mut(&mut plan).length = plan.length.min(Span::from_millis(over.as_millis() + 1));
            // A replay has no early end, so it is the same only up to there.
            if last >= tail_began {
                run = self.judged_as_duel(&plan, SearchRun { early_tail: false, outline })?;
            }
        }
        let again = again.map(|plan| self.whole(plan, None)).transpose()?;
        Ok([(plan, run)].into_iter().chain(again.into_iter().flatten()).collect())
    }

    fn judged_as_duel(&mut self, plan: &Arc<Plan>, how: SearchRun) -> Result<RunResult, String> {
        // The scenario's shorter patience may be what ends a deadlock.
        let can_deadlock = plan.workload.takes > 1 || plan.workload.use_case().is_some();
        let judges_waits = !can_deadlock && !self.stage.is_at_tail(plan);
        let mut run = self.run_once(plan, how)?;
        run.judgement
            .properties
            .retain(|it| is_safety(it.property) || judges_waits && it.verdict.is_violated());
        Ok(run)
    }
}

fn does(run: &RunResult, harm: Harm) -> bool {
    let mut broken = run.judgement.properties.iter().filter(|report| report.verdict.is_violated());
    broken.any(|report| Harm::of_property(report.property) == harm)
}

/// Whether a rival was there after this instant: it got the lock, or it went on asking until a silent holder would have
/// lost it. With `needs_holder`, somebody has to have got the lock before.
pub(super) fn has_rival(
    plan: &Plan,
    run: &RunResult,
    stage: &Stage,
    at: Instant,
    needs_holder: bool,
) -> bool {
    let Some(measures) = &run.measures else { return false };
    let at = at.since(Instant::START);
    let before = measures.grants.iter().rfind(|grant| Span::from_micros(grant.at_us) <= at);
    let Some(holder) = before.or(measures.grants.first().filter(|_| !needs_holder)) else { return false };
    let took_over =
        measures.grants.iter().any(|grant| grant.at_us >= holder.at_us && grant.owner != holder.owner);
    let waits =
        |turns: u32| !rival_left(run) && measures.grants.len() < turns as usize * measures.owners as usize;
    let takeover = if plan.workload.per_owner.is_some() { stage.takeover } else { stage.busy_takeover };
    let stayed = measures.owners > 1
        && plan.workload.per_owner.is_none_or(waits)
        && Span::from_micros(measures.until_us) >= at + takeover;
    // A scheduled job is done twice by a client that comes after the holder has left.
    let needs_no_waiting = took_over && plan.workload.is_scheduled();
    needs_no_waiting || (took_over || stayed) && Sight::Contention.is_in(run)
}

fencepost_model::named! {
    /// The events by which the search tells how a run went.
    #[derive(Clone, Copy, PartialEq, Eq)]
    pub enum Sight {
        /// an owner asked for a lock that another one had
        Contention = "contention",
        /// the lock went from one owner to another
        HandOver = "hand-over",
        /// a tenure was prolonged
        Extension = "extension",
        /// an owner was told that it had lost the lock
        LossNotice = "loss-notice",
        /// the gate refused a write
        WriteRefused = "write-refused",
        /// another server took over
        Failover = "failover",
    }
}

impl Sight {
    pub(super) fn is_in(self, run: &RunResult) -> bool {
        run.judgement.seen.iter().any(|event| event == self.word())
    }
}

/// Whether a lease ran out, a leader changed, or a call failed.
pub(super) fn is_disturbed(run: &RunResult) -> bool {
    let is_usual = |event: &str| {
        matches!(Sight::of(event), Some(Sight::Contention | Sight::HandOver | Sight::Extension))
            || event.starts_with("fired:")
    };
    !run.judgement.seen.iter().all(|event| is_usual(event))
}

/// Whether a leader changed or a holder lost its lock, or a call failed in a run with renewals.
pub(super) fn is_lock_at_stake(run: &RunResult) -> bool {
    Sight::Failover.is_in(run)
        || Sight::LossNotice.is_in(run)
        || Sight::Extension.is_in(run) && is_disturbed(run)
}

fn rival_left(run: &RunResult) -> bool {
    run.measures.as_ref().is_some_and(|it| it.refused + it.gave_up + it.unknown > 0)
}

/// The time at which the last of the faults with such an impact is due to end.
fn faults_end(plan: &Plan, run: &RunResult, counts: fn(FaultImpact) -> bool) -> Span {
    let ends = plan.faults.iter().zip(&run.fault_outcomes).filter_map(|(fault, outcome)| match outcome {
        FaultOutcome::Fired { at, .. } if counts(fault.what.facts().impact) => {
            Some(at.since(Instant::START) + duration(&fault.what))
        }
        _ => None,
    });
    ends.max().unwrap_or_default()
}

pub(super) fn violations(run: &RunResult) -> impl Iterator<Item = &Violation> {
    run.judgement.properties.iter().flat_map(|report| report.verdict.violations())
}

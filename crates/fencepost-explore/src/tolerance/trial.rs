//! Runs the plan of one candidate, and reads off its events whether it reached what matters.

use super::faults::{duration, origin};
use super::stage::Stage;
use crate::search::{FailingRun, SearchRun, SearchTarget};
use fencepost_model::{EndOfRun, FaultImpact, Instant, Plan, Span, Violation, property_name};
use fencepost_sim::{FaultOutcome, RunResult};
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

/// The runs of one candidate. Each has only the verdicts that count.
pub(super) type Trial = Vec<(Arc<Plan>, RunResult)>;

/// The search has made the run as long as it is, so the lock is not to blame if the budget runs out.
fn run_once(target: &SearchTarget<'_>, plan: &Arc<Plan>, how: SearchRun) -> Result<RunResult, String> {
    let mut run = target.for_search(plan, how)?;
    if run.end == EndOfRun::OutOfBudget {
        run.judgement.properties.retain(|report| report.property != property_name::WELL_BEHAVED);
    }
    Ok(run)
}

/// Runs a plan to its end.
pub(super) fn whole(
    target: &SearchTarget<'_>,
    stage: &Stage,
    plan: Plan,
    is_outlined: bool,
) -> Result<Trial, String> {
    let (mut plan, how) = (Arc::new(plan), SearchRun { early_tail: false, is_outlined });
    let mut run = run_once(target, &plan, how)?;
    // The end of a run restarts every server. A crash that it cuts short would be harsher than its size.
    let back = faults_end(&plan, &run, |impact| impact == FaultImpact::Crash);
    if back > plan.length && violations(&run).next().is_some() {
        Arc::make_mut(&mut plan).length = back.min(plan.length + stage.horizon);
        run = run_once(target, &plan, how)?;
    }
    if stage.is_at_tail(&plan) {
        run.judgement.properties.retain(|report| is_safety(report.property));
    }
    Ok(vec![(plan, run)])
}

/// Runs a duel only until its clients have finished, which saves the time in which idle servers talk to each other.
///
/// It is run again with the scenario's clients if a rival has left, or if a fault that `can_move` rejects did not strike.
pub(super) fn duel(
    target: &SearchTarget<'_>,
    stage: &Stage,
    plan: Plan,
    is_outlined: bool,
    can_move: impl Fn(&str) -> bool,
) -> Result<Trial, String> {
    // The scenario's shorter patience may be what ends a deadlock.
    let can_deadlock = plan.workload.takes > 1 || plan.workload.use_case().is_some();
    let judges_waits = !can_deadlock && !stage.is_at_tail(&plan);
    let judged = |plan: &Arc<Plan>, early_tail| -> Result<RunResult, String> {
        let mut run = run_once(target, plan, SearchRun { early_tail, is_outlined })?;
        run.judgement
            .properties
            .retain(|it| is_safety(it.property) || judges_waits && it.verdict.is_violated());
        Ok(run)
    };
    let mut plan = Arc::new(plan);
    let mut run = judged(&plan, true)?;
    if violations(&run).any(Violation::ends_the_run) {
        return Ok(vec![(plan, run)]);
    }
    let tail_began = Span::from_micros(run.measures.as_ref().map_or(0, |it| it.until_us));
    let is_missed =
        |(fault, outcome): (_, &FaultOutcome)| *outcome == FaultOutcome::NotFired && !can_move(origin(fault));
    let is_short = rival_left(&run) || plan.faults.iter().zip(&run.fault_outcomes).any(is_missed);
    let again = (is_short && tail_began < plan.length).then(|| stage.as_written(&plan));
    if let Some(last) = violations(&run).map(|violation| violation.at.since(Instant::START)).max() {
        let over = faults_end(&plan, &run, |_| true).max(tail_began);
        Arc::make_mut(&mut plan).length = plan.length.min(Span::from_millis(over.as_millis() + 1));
        // A replay has no early end, so it is the same only up to there.
        if last >= tail_began {
            run = judged(&plan, false)?;
        }
    }
    let again = again.map(|plan| whole(target, stage, plan, false)).transpose()?;
    Ok([(plan, run)].into_iter().chain(again.into_iter().flatten()).collect())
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
    (took_over || stayed) && run.judgement.seen.iter().any(|event| event == "contention")
}

/// Whether a lease ran out, a leader changed, or a call failed.
pub(super) fn is_disturbed(run: &RunResult) -> bool {
    let is_usual = |event: &str| {
        ["contention", "hand-over", "extension"].contains(&event) || event.starts_with("fired:")
    };
    !run.judgement.seen.iter().all(|event| is_usual(event))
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

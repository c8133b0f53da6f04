//! Names the cause of a worker's damage, and says whether it lies in the queue's contract or in the job.

use super::events::mark;
use super::job::Job;
use super::judge::{Damage, Verdict};
use super::trial::{WorkerFault, WorkerRun};
use crate::record::Happening;
use fencepost_model::Span;
use fencepost_report::program::causes::Cause;
use fencepost_wire::shape;

/// A takeover within this time has waited for no lease.
const AT_ONCE: Span = Span::from_secs(5);

/// The cause of a run's damage; `None` if it has none.
pub fn of(job: &Job, run: &WorkerRun, verdict: &Verdict) -> Option<Cause> {
    let events = &run.record.events;
    let is_at_once = verdict.takeover.is_some_and(|it| events[it].at.since(run.struck_at()) < AT_ONCE);
    let ended =
        events.iter().position(|it| it.what == Happening::Answered && Some(it.attempt) == run.victim());
    let works_on = |takeover: usize| {
        let mut later = events[takeover..ended.unwrap_or(events.len()).max(takeover)].iter();
        later.any(|event| Some(event.attempt) == run.victim() && job.is_effect(event))
    };
    let damage = verdict.damage.as_ref()?;
    let first_step = job.first_step();
    let begins_anew = events[..damage.index().unwrap_or(0)].iter().any(|event| {
        Some(event.attempt) == run.victim()
            && Some(event.at) >= run.resumed
            && mark(event) == first_step.and_then(mark)
    });
    let is_missing = match damage {
        Damage::CheckFailed(_) => run.fault.is_some() && verdict.rerun.is_none(),
        damage => damage.index().is_none(),
    };
    let was_removed = verdict
        .removed_lock
        .as_ref()
        .is_some_and(|(index, _)| Some(*index) < verdict.takeover.or(damage.index()));
    Some(match (damage, run.fault()) {
        _ if is_missing && verdict.stuck_lock.is_some() => Cause::StuckLock,
        (Damage::NoLeader, _) => Cause::NoLeader,
        _ if is_missing && verdict.rerun.is_some() => Cause::HalfDone,
        _ if is_missing => Cause::JobLost,
        (Damage::ClientFailed(_), _) => Cause::JobAborted,
        _ if was_removed => Cause::ForeignRelease,
        (Damage::TwoLeaders(_), _) => Cause::TwoLeaders,
        (_, None) => Cause::NoLock,
        (_, Some(WorkerFault::Pause(_))) if job.is_periodic() && first_step.is_some() && begins_anew => {
            Cause::LateCopy
        }
        (_, Some(WorkerFault::Pause(_))) if !is_at_once || verdict.has_claim => Cause::LeaseRanOut,
        (_, Some(WorkerFault::Pause(_))) if job.is_periodic() => Cause::LateCopy,
        (_, Some(WorkerFault::Pause(_))) => Cause::NoLock,
        (_, Some(WorkerFault::Cut)) => Cause::NotIdempotent,
        (_, Some(WorkerFault::Delay)) => Cause::LeaseRanOut,
        _ if verdict.takeover.is_some_and(works_on) => Cause::RenewalStopped,
        _ => Cause::NotIdempotent,
    })
}

/// The name for `--accept`: the cause, and the lock or the fault.
pub fn finding_name(cause: Cause, run: &WorkerRun, verdict: &Verdict) -> String {
    let lock = match cause {
        Cause::ForeignRelease => verdict.removed_lock.as_ref(),
        Cause::StuckLock => verdict.stuck_lock.as_ref(),
        _ => None,
    };
    format!("{}:{}", cause.word(), lock.map_or_else(|| after(run), |(_, key)| shape(key)))
}

/// The part of a finding's name that says which fault it needs.
pub fn after(run: &WorkerRun) -> String {
    run.fault().map_or("no-fault".to_owned(), |fault| format!("after-{}", fault.name()))
}

//! Names the cause of a worker's damage, and says whether it lies in the queue's contract or in the job.

use super::events::mark;
use super::job::Job;
use super::judge::{Damage, Verdict};
use super::trial::{WorkerFault, WorkerRun};
use crate::record::Happening;
use fencepost_model::Span;
use fencepost_wire::shape;

/// A takeover within this time has waited for no lease.
const AT_ONCE: Span = Span::from_secs(5);

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
pub enum WorkerCause {
    NoLock,
    LateCopy,
    LeaseRanOut,
    RenewalStopped,
    ForeignRelease,
    NotIdempotent,
    TwoLeaders,
    JobAborted,
    JobLost,
    HalfDone,
    StuckLock,
    NoLeader,
}

impl WorkerCause {
    /// The cause of a run's damage; `None` if it has none.
    pub fn of(job: &Job, run: &WorkerRun, verdict: &Verdict) -> Option<WorkerCause> {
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
            _ if is_missing && verdict.stuck_lock.is_some() => WorkerCause::StuckLock,
            (Damage::NoLeader, _) => WorkerCause::NoLeader,
            _ if is_missing && verdict.rerun.is_some() => WorkerCause::HalfDone,
            _ if is_missing => WorkerCause::JobLost,
            (Damage::ClientFailed(_), _) => WorkerCause::JobAborted,
            _ if was_removed => WorkerCause::ForeignRelease,
            (Damage::TwoLeaders(_), _) => WorkerCause::TwoLeaders,
            (_, None) => WorkerCause::NoLock,
            (_, Some(WorkerFault::Pause(_))) if job.is_periodic() && first_step.is_some() && begins_anew => {
                WorkerCause::LateCopy
            }
            (_, Some(WorkerFault::Pause(_))) if !is_at_once || verdict.has_claim => WorkerCause::LeaseRanOut,
            (_, Some(WorkerFault::Pause(_))) if job.is_periodic() => WorkerCause::LateCopy,
            (_, Some(WorkerFault::Pause(_))) => WorkerCause::NoLock,
            (_, Some(WorkerFault::Delay)) => WorkerCause::LeaseRanOut,
            _ if verdict.takeover.is_some_and(works_on) => WorkerCause::RenewalStopped,
            _ => WorkerCause::NotIdempotent,
        })
    }

    /// The name for `--accept`: the cause, and the lock or the fault.
    pub fn finding_name(self, run: &WorkerRun, verdict: &Verdict) -> String {
        let lock = match self {
            WorkerCause::ForeignRelease => verdict.removed_lock.as_ref(),
            WorkerCause::StuckLock => verdict.stuck_lock.as_ref(),
            _ => None,
        };
        format!("{}:{}", self.texts()[0], lock.map_or_else(|| after(run), |(_, key)| shape(key)))
    }

    /// The name, the explanation and the cure.
    pub const fn texts(self) -> [&'static str; 3] {
        const IDEMPOTENT: &str = "Make the job idempotent: send an idempotency key with each call, and write with a \
            unique key or a condition. If the queue is in your database, mark the job as done in the transaction that \
            does its work.";
        match self {
            WorkerCause::NoLock => [
                "no-lock",
                "Nothing keeps two copies from taking the same work.",
                "Claim the work in one atomic step, such as SET … NX, LMOVE or SELECT … FOR UPDATE SKIP LOCKED.",
            ],
            WorkerCause::LateCopy => [
                "late-copy",
                "The lock is given back as soon as the tick is done, so a late copy takes it and fires again.",
                "Put the tick's time into the lock's name and let it expire, or hold the lock for most of the period.",
            ],
            WorkerCause::LeaseRanOut => [
                "lease-ran-out",
                "The others cannot tell a slow copy from a dead one, so they take over. At least once is the usual \
                 contract, and no defect. The bug is that the job does not survive a second run.",
                IDEMPOTENT,
            ],
            WorkerCause::NotIdempotent => [
                "not-idempotent",
                "A job that was not acknowledged runs again. At least once is the queue's contract, and no defect. \
                 The bug is that the job does not survive a second run.",
                IDEMPOTENT,
            ],
            WorkerCause::RenewalStopped => [
                "renewal-stopped",
                "A copy that shuts down finishes its job, but no longer renews its claim. So another copy takes \
                 the job although nobody is paused.",
                "Go on renewing until the job is finished. If a library does the renewing, this is its defect.",
            ],
            WorkerCause::ForeignRelease => [
                "foreign-release",
                "A copy removes a lock that another one holds, and then two copies hold it.",
                "Release a lock only if it still has the holder's own token. If a library does that, this is its defect.",
            ],
            WorkerCause::TwoLeaders => [
                "two-leaders",
                "The old leader never notices that another copy has taken over.",
                "Renew only if the lock still has the leader's own token, and step down if it has not.",
            ],
            WorkerCause::JobAborted => [
                "job-aborted",
                "The job is done, and its client is told otherwise. Either the queue gives up a copy that is only slow, or \
                 the job ends while the client reads its status in several steps.",
                "Do not take this failure as proof that nothing happened: look at the data, or retry with the same key.",
            ],
            WorkerCause::JobLost => [
                "job-lost",
                "At this place the job has been taken, and nothing brings it back. The queue delivers at \
                 most once here, and no code in the job can change that.",
                "Let the queue acknowledge only after the work and take jobs in one atomic step, or record the job \
                 yourself and add it again. Then make it idempotent.",
            ],
            WorkerCause::HalfDone => [
                "half-done",
                "The queue ran the job again, as its contract says. But the job had marked its work as done too \
                 early, and skipped the rest.",
                "Mark the work as done after it, or in the same transaction, and send an idempotency key with each call.",
            ],
            WorkerCause::StuckLock => [
                "stuck-lock",
                "A copy renews the lock of one that has ended. So the lock never expires, and nobody does its work.",
                "Renew a lock only if it still has the holder's own token. If a library does that, this is its defect.",
            ],
            WorkerCause::NoLeader => [
                "no-leader",
                "No copy takes over, and none goes on firing.",
                "Give the leader's lock an expiry, and let the other copies keep trying to take it.",
            ],
        }
    }
}

/// The part of a finding's name that says which fault it needs.
pub fn after(run: &WorkerRun) -> String {
    run.fault().map_or("no-fault".to_owned(), |fault| format!("after-{}", fault.name()))
}

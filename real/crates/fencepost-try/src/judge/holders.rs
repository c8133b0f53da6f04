//! Judges a lock by the number of its holders, whatever they do with it.

use super::verdict::Verdict;
use crate::fault::InjectedFault;
use crate::history::baseline::Baseline;
use crate::history::locks::{LockChange, LockEvent, SECTION};
use crate::history::{History, sections, stores};
use crate::record::Happening;
use fencepost_findings::facts::{Doubt, Symptom};
use fencepost_model::Span;

pub(super) fn judge(run: &History<'_>, baseline: &Baseline<'_>, verdict: &mut Verdict) {
    let (has_exits, permits) =
        (baseline.usual.iter().any(|it| sections::has_exit(it.events)), baseline.roles.permits);
    let crowds: Vec<_> = sections::crowds(run.events).filter(|_| has_exits).collect();
    // Any lease lets a second holder in after a fault, so a mutex is then judged by the work. A semaphore has no other purpose.
    let counted = crowds.iter().map(|(index, inside)| {
        inside.iter().filter(|it| permits.is_some() || !may_have_lost(run, **it, *index, baseline)).count()
    });
    let holders = counted.max().filter(|most| *most > permits.unwrap_or(1));
    verdict.add(holders.map(|holders| Symptom::Crowded { holders, permits }));
    let has_overlap =
        crowds.iter().any(|(_, inside)| inside.len() > 1) || run.locks.iter().any(|it| is_overlap(run, it));
    if has_overlap && permits.is_none() && holders.is_none() && has_unseen_work(baseline) {
        verdict.doubts.push(Doubt::UnseenWork);
    }
    let is_known = verdict.symptoms.iter().any(|it| matches!(it, Symptom::Stuck(_)));
    verdict.add((!is_known && is_shut_out(run, baseline)).then(|| Symptom::Stuck(Some(SECTION.to_owned()))));
}

/// Whether a fault or a long hold before this event may have cost the attempt its lock.
fn may_have_lost(run: &History<'_>, attempt: usize, index: usize, baseline: &Baseline<'_>) -> bool {
    let is_long = |length: Span| length.0 > baseline.longest_lease().unwrap_or(baseline.roles.lease).0 / 2;
    run.events[..index].iter().any(|event| match event.what {
        Happening::Fault(fault) => {
            event.attempt == attempt || fault.affects_server() || matches!(fault, InjectedFault::SetClock(_))
        }
        Happening::Held { .. } => {
            event.attempt == attempt && run.delay().is_some_and(|(_, length)| is_long(length))
        }
        _ => false,
    })
}

/// Whether an attempt gets a lock here, although its former holder goes on.
fn is_overlap(run: &History<'_>, event: &LockEvent) -> bool {
    match event.change {
        LockChange::Lost { .. } => {
            run.attempts[event.attempt].answer.as_ref().is_none_or(|(at, _)| *at > run.at(event.index))
        }
        change => change == LockChange::Overwrote,
    }
}

/// Whether the work under the lock leaves nothing to compare, or goes to a server whose data cannot be read.
fn has_unseen_work(baseline: &Baseline<'_>) -> bool {
    let is_unseen = |run: &History<'_>| {
        run.all_steps()
            .any(|(index, step)| stores::is_message(step) && sections::is_inside(run.events, index))
    };
    baseline.usual.iter().all(|run| run.effects.is_empty()) || baseline.usual.iter().any(is_unseen)
}

/// Whether a copy that comes back after a failure, once every lease has ended, still does not get in.
fn is_shut_out(run: &History<'_>, baseline: &Baseline<'_>) -> bool {
    let always_enter = baseline
        .usual
        .iter()
        .all(|run| (0..run.attempts.len()).all(|it| sections::entry(run.events, it).is_some()));
    let has_failure = run.strike().is_some_and(|it| it.fault.length().is_none() && it.at.is_some());
    always_enter
        && has_failure
        && super::progress::has_come_back(run)
        && sections::entry(run.events, run.attempts.len() - 1).is_none()
}

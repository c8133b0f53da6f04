//! Explains damage by the locks that were seen.

use super::defects;
use super::effects::Effect;
use super::judge::{Symptom, aborted_transaction, has_deadlock};
use super::locks::{LockChange, LockEvent, LockKind};
use super::reference::Reference;
use super::stores;
use crate::fault::InjectedFault;
use crate::record::{RunRecord, Step};
use crate::schedule::{Schedule, Variant};
use fencepost_model::Span;
use fencepost_wire::{Fact, Failure, StatementKind, shape};
use std::collections::BTreeSet;

/// The reason for damage. Each has its own cure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Deserialize)]
pub enum Cause {
    NoLock,
    WrongKey,
    ReadBeforeLock,
    ReleaseBeforeCommit,
    LockNotAtomic,
    ResultIgnored,
    ForeignRelease,
    /// The lock was granted to a copy while another held it.
    TwoHolders,
    /// A renewal took a lock that had been lost, and reported success.
    SilentReacquire,
    RenewalStopped,
    /// The work outlasts the lease without any delay.
    LeaseTooShort,
    RenewalDropsLock,
    Deadlock,
    /// The database refused one copy, as it should, and that copy did not expect it.
    UnhandledConflict,
    LeaseRanOut,
    /// A fault of the server or the connection took the lock away.
    LockLost,
    NotIdempotent,
    StuckLock,
    /// The damage needs no overlap.
    NoOverlap,
    /// Both copies took the same lock, and it did not keep them apart.
    NotCovered,
    /// A copy waits for ever for a lock that has been released.
    LostWakeup,
}

/// The cause of damage, with the step that shows it best.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    pub cause: Cause,
    /// The index of the event in the record; `None` if no single step is to blame.
    pub index: Option<usize>,
    /// The time from the start of a delay to the end of the lease, or of another copy's patience; `None` if
    /// neither is known to have ended.
    pub margin: Option<Span>,
}

impl Cause {
    /// The name in reports and in the list of accepted findings.
    pub const fn name(self) -> &'static str {
        match self {
            Cause::NoLock => "no-lock",
            Cause::WrongKey => "wrong-key",
            Cause::ReadBeforeLock => "read-before-lock",
            Cause::ReleaseBeforeCommit => "release-before-commit",
            Cause::LockNotAtomic => "lock-not-atomic",
            Cause::ResultIgnored => "result-ignored",
            Cause::ForeignRelease => "foreign-release",
            Cause::TwoHolders => "two-holders",
            Cause::SilentReacquire => "silent-reacquire",
            Cause::RenewalStopped => "renewal-stopped",
            Cause::LeaseTooShort => "lease-too-short",
            Cause::RenewalDropsLock => "renewal-drops-lock",
            Cause::Deadlock => "deadlock",
            Cause::UnhandledConflict => "unhandled-conflict",
            Cause::LeaseRanOut => "lease-ran-out",
            Cause::LockLost => "lock-lost",
            Cause::NotIdempotent => "not-idempotent",
            Cause::StuckLock => "stuck-lock",
            Cause::NoOverlap => "no-overlap",
            Cause::NotCovered => "not-covered",
            Cause::LostWakeup => "lost-wakeup",
        }
    }

    pub(super) const fn at(self, index: Option<usize>) -> Explanation {
        Explanation { cause: self, index, margin: None }
    }
}

/// Finds the cause of a symptom of a run.
pub fn explain(run: &RunRecord, symptom: &Symptom, reference: &Reference) -> Explanation {
    let step_where =
        |is_wanted: &dyn Fn(&Step) -> bool| run.events.iter().position(|it| it.step().is_some_and(is_wanted));
    let deadlock = step_where(&|step| has_deadlock(&step.facts));
    let mut events = guarding_locks(run, reference);
    if run.schedule.fault().is_none() {
        // If an order is enough for two copies to use one row up, its first update was never a lock.
        events.retain(|event| !reference.locks.consumed.contains(&event.lock));
    }
    let hung = run.attempts.iter().filter(|attempt| attempt.answer.is_none()).count();
    match symptom {
        Symptom::RepeatedCall(call) if !is_race(run, &call.name, reference) => {
            return Cause::NotIdempotent.at(None);
        }
        Symptom::Stuck(_) => return Cause::StuckLock.at(None),
        Symptom::DroppedLock(_) => {
            let renewal = defects::fails_by_renewal(run, &reference.locks);
            return Cause::RenewalDropsLock.at(renewal.map(|event| event.index));
        }
        Symptom::Hung(_) if hung > 1 && (hung == run.attempts.len() || run.schedule.fault().is_none()) => {
            return Cause::Deadlock.at(None);
        }
        Symptom::Hung(attempt) => {
            let release =
                defects::missed_release(&events, *attempt).filter(|_| run.schedule.fault().is_none());
            return if release.is_some() { Cause::LostWakeup } else { Cause::StuckLock }.at(release);
        }
        _ if matches!(run.schedule, Schedule::Serial(_)) => return Cause::NoOverlap.at(None),
        Symptom::Failed { .. } if deadlock.is_some() => return Cause::Deadlock.at(deadlock),
        Symptom::Failed { attempt, .. } => {
            let is_conflict = |fact: &Fact| matches!(fact, Fact::Failed { kind: Failure::Conflict, .. });
            let conflict = step_where(&|step| step.facts.iter().any(is_conflict));
            if let Some(index) = conflict.or_else(|| aborted_transaction(run, *attempt)) {
                return Cause::UnhandledConflict.at(Some(index));
            }
        }
        _ => {}
    }
    let damaged = symptom.difference().map(|it| &it.name);
    let dropped =
        (0..run.attempts.len()).filter_map(|it| defects::dropping_renewal(run, it, &reference.locks));
    if let Some(renewal) = dropped.into_iter().find(|it| late_write(run, it, damaged, reference).is_some()) {
        return Cause::RenewalDropsLock.at(Some(renewal.index));
    }
    let (broken, unlocked) =
        (broken_lock(run, &events, reference), unlocked_work(run, &events, damaged, reference));
    // A copy that works without the lock may remove it afterwards, and that is only a consequence.
    let is_first = |(write, _): &(usize, Explanation)| {
        broken.as_ref().is_none_or(|it| it.cause == Cause::ForeignRelease && it.index > Some(*write))
    };
    if let Some(explanation) = unlocked.filter(is_first).map(|(_, explanation)| explanation).or(broken) {
        return explanation;
    }
    match run.schedule.overlap().map(|overlap| (overlap.fault, &overlap.variant)) {
        Some((_, Variant::Waiter)) => return Cause::TwoHolders.at(None),
        Some((_, Variant::Third(_))) => return Cause::ForeignRelease.at(None),
        // A lock in a store cannot be seen. But the same order without the pause has done no damage.
        Some((Some(InjectedFault::Pause(_)), _)) if stores::is_used(run) => {
            return Cause::LeaseRanOut.at(None);
        }
        _ => {}
    }
    // Without a second copy at work during the first, only the failure itself can have done the damage.
    let has_failure = run.schedule.fault().is_some_and(|fault| fault.length().is_none());
    let is_overlap = (1..run.attempts.len()).flat_map(|it| run.steps(it)).map(|(index, _)| index).min()
        < reference.effects(run, 0).last().map(|effect| effect.index);
    match symptom {
        Symptom::RepeatedJob(_) if has_failure && !is_overlap => Cause::NotIdempotent.at(None),
        Symptom::CheckFailed(_) if has_failure && !is_overlap => Cause::NoOverlap.at(None),
        _ => misused_lock(run, &events, damaged, reference),
    }
}

/// The events of the locks that are meant to guard the work. A lock on a table that is only ever taken by a statement
/// that writes, such as the script of a migration, guards nothing but that statement.
fn guarding_locks(run: &RunRecord, reference: &Reference) -> Vec<LockEvent> {
    let events = reference.locks.events(run);
    let only_locks = |it: &&LockEvent| {
        it.is_grant()
            && run.events[it.index].step().is_some_and(|step| step.statement.kind != StatementKind::Write)
    };
    let guards: BTreeSet<String> = events.iter().filter(only_locks).map(|event| event.lock.clone()).collect();
    events.into_iter().filter(|event| event.kind != LockKind::Row || guards.contains(&event.lock)).collect()
}

/// Whether a call was repeated by an overlap alone: nothing has failed, and no attempt has made it a second time.
fn is_race(run: &RunRecord, call: &str, reference: &Reference) -> bool {
    let calls = |run: &RunRecord, attempt: usize| {
        reference.effects(run, attempt).iter().filter(|effect| effect.parts.contains(call)).count()
    };
    let usual = reference.usual().map(|run| calls(run, 0)).max();
    run.schedule.fault().is_none() && (0..run.attempts.len()).all(|it| Some(calls(run, it)) <= usual)
}

/// Finds a lock that a copy lost while it still had work to do.
fn broken_lock(run: &RunRecord, events: &[LockEvent], reference: &Reference) -> Option<Explanation> {
    let first = events.iter().find(|event| match event.change {
        LockChange::Lost { .. } => run.steps(event.attempt).any(|(index, _)| index > event.index),
        LockChange::Overwrote | LockChange::RemovedForeign => true,
        _ => false,
    })?;
    let expired = match first.change {
        LockChange::Lost { expired } => expired.filter(|expired| *expired <= run.events[first.index].at),
        LockChange::Overwrote => return Some(Cause::LockNotAtomic.at(Some(first.index))),
        _ => return Some(Cause::ForeignRelease.at(Some(first.index))),
    };
    let is_timed = run.schedule.fault().is_some_and(|fault| fault.is_delay());
    let margin = expired.map(|expired| run.delay().map_or(Span::ZERO, |(at, _)| expired.since(at)));
    let defect = expired.and_then(|_| defects::after_expiry(run, events, first, margin, reference));
    Some(match run.schedule.fault() {
        _ if defect.is_some() => return defect,
        _ if expired.is_some() || is_timed => Explanation { cause: Cause::LeaseRanOut, index: None, margin },
        Some(_) if defects::has_stopped_renewing(run, first, &reference.locks) => {
            Cause::RenewalStopped.at(None)
        }
        Some(_) => Cause::LockLost.at(Some(first.index)),
        None if first.kind == LockKind::Table && reference.locks.tables.contains(&first.lock) => {
            Cause::LockNotAtomic.at(Some(first.index))
        }
        None => return None,
    })
}

/// The index of the first write that matters and that an attempt makes after this event of its lock.
fn late_write(
    run: &RunRecord,
    event: &LockEvent,
    damaged: Option<&String>,
    reference: &Reference,
) -> Option<usize> {
    // A late write matters only if it is the damaged one, or if another copy decides by it.
    let mut shared = touched_by_others(run, event.attempt, |step| damaged.is_none() || is_read(step));
    shared.extend(damaged.cloned());
    // The release of a lock in a table takes effect only with its own commit.
    let is_release = |it: &Effect| {
        (event.kind, event.change) == (LockKind::Table, LockChange::Released)
            && it.parts.contains(&event.lock)
    };
    let is_late = |it: &&Effect| it.index > event.index && !is_release(it) && !it.parts.is_disjoint(&shared);
    reference.effects(run, event.attempt).iter().find(is_late).map(|effect| effect.index)
}

/// Finds an attempt that writes although it has asked for the lock in vain, with the index of that write.
fn unlocked_work(
    run: &RunRecord,
    events: &[LockEvent],
    damaged: Option<&String>,
    reference: &Reference,
) -> Option<(usize, Explanation)> {
    let own = |attempt: usize| events.iter().filter(move |event| event.attempt == attempt);
    let failed = defects::failed_acquire(run, reference);
    let refusals =
        (0..run.attempts.len()).filter_map(|it| own(it).find(|event| event.change == LockChange::Refused));
    failed.iter().chain(refusals).find_map(|refusal| {
        let write = late_write(run, refusal, damaged, reference)?;
        let mut grants = own(refusal.attempt).filter(|event| event.is_grant() && event.kind != LockKind::Row);
        // An attempt may take the lock for other pieces of its work.
        let is_unlocked = grants.next().is_none() || defects::lacks_usual_lock(run, write, reference);
        is_unlocked.then(|| (write, defects::without_grant(run, events, refusal, write, reference)))
    })
}

/// Finds the way in which the locks fail to cover the work. `damaged` names the part that is wrong, if any.
fn misused_lock(
    run: &RunRecord,
    events: &[LockEvent],
    damaged: Option<&String>,
    reference: &Reference,
) -> Explanation {
    let attempts = 0..run.attempts.len();
    let own = |attempt: usize| events.iter().filter(move |event| event.attempt == attempt);
    let is_proper = |event: &&LockEvent| event.is_grant() && event.kind != LockKind::Row;
    let names = |attempt| own(attempt).filter(is_proper).map(|event| &event.lock).collect::<BTreeSet<_>>();
    let taken: Vec<_> = attempts.clone().map(names).filter(|names| !names.is_empty()).collect();
    if taken.len() > 1 && taken[1..].iter().all(|names| names.is_disjoint(&taken[0])) {
        return Cause::WrongKey.at(events.iter().rfind(is_proper).map(|event| event.index));
    }
    for attempt in attempts.clone() {
        let release =
            own(attempt).rfind(|event| event.change == LockChange::Released && event.kind != LockKind::Row);
        let release = release.or_else(|| own(attempt).find(|event| event.change == LockChange::Released));
        if let Some(release) =
            release.filter(|release| late_write(run, release, damaged, reference).is_some())
        {
            return Cause::ReleaseBeforeCommit.at(Some(release.index));
        }
    }
    let takes_lock = |copy: usize| {
        reference
            .led_by(copy)
            .flat_map(|run| guarding_locks(run, reference))
            .any(|it| it.attempt == 0 && it.is_grant() && !reference.locks.consumed.contains(&it.lock))
    };
    for attempt in attempts.clone().filter(|attempt| takes_lock(run.attempts[*attempt].copy)) {
        if let Some(index) = stale_read(run, attempt, own(attempt).find(|event| event.is_grant()), reference)
        {
            return Cause::ReadBeforeLock.at(Some(index));
        }
    }
    if taken.len() < 2 || !attempts.clone().all(|it| takes_lock(run.attempts[it].copy)) {
        return Cause::NoLock.at(None);
    }
    let early = attempts.rev().find_map(|it| unrepeated_read(run, own(it).find(is_proper)?, reference));
    if early.is_some() { Cause::ReadBeforeLock } else { Cause::NotCovered }.at(early)
}

/// The last read before a grant that is not sent again, and whose data another attempt changes before that grant.
/// Other reads of the same table may follow under the lock.
fn unrepeated_read(run: &RunRecord, grant: &LockEvent, reference: &Reference) -> Option<usize> {
    let is_stale = |(index, step): &(usize, &Step)| {
        let others = (0..run.attempts.len()).filter(|it| *it != grant.attempt);
        let mut effects = others.flat_map(|it| reference.effects(run, it));
        let mut later = run.steps(grant.attempt).filter(|(other, _)| *other > grant.index);
        is_read(step)
            && !reference.locks.is_lock_step(step)
            && effects
                .any(|it| (*index..grant.index).contains(&it.index) && !it.parts.is_disjoint(&objects(step)))
            && !later.any(|(_, it)| it.statement.name == step.statement.name)
    };
    run.steps(grant.attempt).filter(is_stale).last().map(|(index, _)| index)
}

/// The step at which an attempt reads before it has its lock, without reading the same again afterwards.
fn stale_read(
    run: &RunRecord,
    attempt: usize,
    grant: Option<&LockEvent>,
    reference: &Reference,
) -> Option<usize> {
    let granted = grant.map_or(usize::MAX, |grant| grant.index);
    let is_row_lock = grant.is_some_and(|grant| grant.kind == LockKind::Row);
    let snapshot = run
        .steps(attempt)
        .find(|(index, step)| *index <= granted && step.facts.contains(&Fact::TookSnapshot));
    let written = touched_by_others(run, attempt, |step| !is_read(step));
    let reads = |step: &Step| {
        if is_read(step) && !reference.locks.is_lock_step(step) { objects(step) } else { BTreeSet::new() }
    };
    let again: BTreeSet<String> =
        run.steps(attempt).filter(|(index, _)| *index >= granted).flat_map(|it| reads(it.1)).collect();
    let early = || run.steps(attempt).filter(|(index, _)| *index < granted);
    let stale = early()
        .filter(|(_, step)| reads(step).iter().any(|it| written.contains(it) && !again.contains(it)))
        .last();
    // An attempt that fails before its lock has acted on what it read there, even if that was the catalog.
    let unlocked = early()
        .filter(|(_, step)| grant.is_none() && !run.attempts[attempt].is_success() && !reads(step).is_empty())
        .last();
    stale.or(snapshot.filter(|_| grant.is_some() && !is_row_lock)).or(unlocked).map(|(index, _)| index)
}

fn is_read(step: &Step) -> bool {
    step.keys.iter().all(|key| !key.is_written)
        && !step.facts.iter().any(|it| matches!(it, Fact::Wrote { .. } | Fact::Called(_)))
}

/// The tables and shapes of keys that a step names.
pub(super) fn objects(step: &Step) -> BTreeSet<String> {
    match step.keys.is_empty() {
        true => step.statement.objects.iter().cloned().collect(),
        false => step.keys.iter().map(|key| shape(&key.name)).collect(),
    }
}

/// The objects of those steps of the other attempts that `is_wanted` selects.
pub(super) fn touched_by_others(
    run: &RunRecord,
    attempt: usize,
    is_wanted: impl Fn(&Step) -> bool,
) -> BTreeSet<String> {
    let others = run.events.iter().filter(|event| event.attempt != attempt).filter_map(|event| event.step());
    others.filter(|step| is_wanted(step)).flat_map(objects).collect()
}

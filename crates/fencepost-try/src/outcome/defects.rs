//! Recognises the defects of a lock itself, which must not pass as the weakness of every lease.

use super::cause::{Cause, Explanation, objects};
use super::drive::RETRIES;
use super::locks::{self, KnownLocks, LockChange, LockEvent, LockKind};
use super::reference::Reference;
use crate::fault::InjectedFault;
use crate::record::{Answer, Happening, RunEvent, RunRecord, Step};
use crate::schedule::Variant;
use crate::words::round_lease;
use fencepost_model::{Instant, Span};
use fencepost_wire::{Fact, Failure};
use std::collections::BTreeSet;

/// The words by which the message of a failing program shows that it concerns the lock.
const LOCK_WORDS: [&str; 5] = ["lock", "lease", "mutex", "renew", "extend"];
/// The time that a holder needs after a pause to make its write.
const LAST_MESSAGES: Span = Span::from_millis(2);

/// The events of one attempt on locks in Redis.
fn on_keys(events: &[LockEvent], attempt: usize) -> impl DoubleEndedIterator<Item = &LockEvent> + Clone {
    events.iter().filter(move |event| event.attempt == attempt && event.kind == LockKind::Key)
}

/// The later steps with which an attempt tries to write the same lock on the same server.
fn later_writes<'a>(run: &'a RunRecord, event: &'a LockEvent) -> impl Iterator<Item = (usize, &'a Step)> {
    let server = run.events[event.index].step().map(|step| step.server);
    run.steps(event.attempt).filter(move |(index, step)| {
        *index > event.index
            && Some(step.server) == server
            && step.statement.kind != fencepost_wire::StatementKind::Read
            && step.keys.iter().any(|key| key.name == event.lock)
    })
}

/// Finds a renewal that removes the lock, or that leaves less than half of the remaining lease.
///
/// A command that removes the key counts as a renewal if it names a lease, or follows a failed renewal. Some releases
/// do that too, so the attempt also has to show that it wanted to keep the lock: it uses the lock again, or fails
/// because of it.
pub(super) fn dropping_renewal(run: &RunRecord, attempt: usize, locks: &KnownLocks) -> Option<LockEvent> {
    let events = locks.events(run);
    let line = run.attempts[attempt].last_line.as_deref().unwrap_or_default().to_lowercase();
    let complains = line
        .split(|c: char| !c.is_alphabetic())
        .any(|word| LOCK_WORDS.iter().any(|wanted| word.starts_with(wanted)));
    let has_failed_renewal =
        run.schedule.overlap().is_some_and(|it| matches!(it.variant, Variant::AfterLease(_)));
    let is_dropping = |event: &&LockEvent| {
        let mut earlier =
            on_keys(&events, attempt).filter(|it| it.index < event.index && it.lock == event.lock);
        let (at, step) = (run.events[event.index].at, run.events[event.index].step()?);
        let previous = earlier.next_back()?;
        let (expires, mut later) = (previous.expires()?, later_writes(run, event));
        let lease = round_lease(expires.since(run.events[previous.index].at)).as_millis();
        let names_lease = step.statement.name.contains("EXPIRE")
            || step
                .statement
                .text
                .split(' ')
                .skip(2)
                .filter_map(|word| word.parse::<f64>().ok())
                .any(|number| [number, number * 1000.0].contains(&(lease as f64)));
        let finds_it_gone = later
            .next()
            .is_some_and(|(_, step)| step.keys.iter().any(|key| key.name == event.lock && !key.is_written));
        let before = run.steps(attempt).take_while(|(index, _)| *index < event.index).last();
        let follows_error = before.filter(|_| has_failed_renewal).is_some_and(|(_, step)| {
            step.facts.iter().any(|fact| matches!(fact, Fact::Failed { kind: Failure::Injected, .. }))
        });
        let ends_it = match event.change {
            LockChange::Released => names_lease || follows_error,
            LockChange::Renewed { expires: Some(new) } => new.since(at).saturating_mul(2) < expires.since(at),
            _ => false,
        };
        Some(ends_it && (finds_it_gone || complains))
    };
    on_keys(&events, attempt).find(|event| is_dropping(event) == Some(true)).cloned()
}

/// The renewal that has dropped the lock of the first attempt; `None` if there is none, or the attempt succeeds.
pub(super) fn fails_by_renewal(run: &RunRecord, locks: &KnownLocks) -> Option<LockEvent> {
    let has_failed = run
        .attempts
        .first()?
        .answer()
        .is_some_and(|it| it.is_crash() || matches!(it, Answer::Exit(_)) && !it.is_success());
    dropping_renewal(run, 0, locks).filter(|_| has_failed)
}

/// The index of the release that has freed the lock for which an attempt still waits; `None` if the lock is taken.
pub(super) fn missed_release(events: &[LockEvent], attempt: usize) -> Option<usize> {
    let refusal = on_keys(events, attempt).next_back().filter(|it| it.change == LockChange::Refused)?;
    let last = events.iter().rfind(|event| event.lock == refusal.lock)?;
    (last.change == LockChange::Released).then_some(last.index)
}

/// Explains damage after a lease has ended, if the lock is to blame and not the delay. `lost` is the event in
/// which another attempt found the lock free.
pub(super) fn after_expiry(
    run: &RunRecord,
    events: &[LockEvent],
    lost: &LockEvent,
    margin: Option<Span>,
    reference: &Reference,
) -> Option<Explanation> {
    let variant = run.schedule.overlap().map(|overlap| &overlap.variant);
    let last_effect = reference.effects(run, lost.attempt).last().map(|effect| effect.index);
    let removal = on_keys(events, lost.attempt).find(|it| it.change == LockChange::RemovedForeign);
    if let Some(removal) = removal.filter(|_| last_effect < Some(lost.index)) {
        return Some(Explanation { margin, ..Cause::ForeignRelease.at(Some(removal.index)) });
    }
    let has_stopped = matches!(variant, Some(Variant::AfterLease(_))).then_some(Cause::RenewalStopped);
    if let Some(cause) = outlasts_lease(run, lost.attempt, reference).or(has_stopped) {
        let last = on_keys(events, lost.attempt).rfind(|it| it.index < lost.index && it.expires().is_some());
        return Some(cause.at(last.map(|event| event.index)));
    }
    // The threads of one attempt cannot be told apart, so one's grant would look like another's renewal.
    let (index, step) = later_writes(run, lost).next().filter(|_| run.attempts.len() > 1)?;
    let keeps_it = step.keys.iter().any(|key| key.name == lost.lock && key.is_written && key.after.is_some());
    let cause = if keeps_it { Cause::SilentReacquire } else { Cause::ResultIgnored };
    (last_effect > Some(index) && (keeps_it || checks_before_write(run, lost.attempt, step, reference)))
        .then(|| Explanation { margin, ..cause.at(Some(index)) })
}

/// Whether an attempt has lost its lock in a table because it sent no renewal after a failure, although it was free to.
pub(super) fn has_stopped_renewing(run: &RunRecord, lost: &LockEvent, locks: &KnownLocks) -> bool {
    let own = run.events[..lost.index].iter().filter(|event| event.attempt == lost.attempt);
    let mut rest = own.skip_while(|it| !is_failure(it));
    let Some(failure) = rest.next() else { return false };
    let goes_on = |event: &RunEvent| match &event.what {
        Happening::Step(step) => step.sent > failure.at + RETRIES && locks.renews(step, &lost.lock),
        what => matches!(what, Happening::Held { .. }),
    };
    lost.kind == LockKind::Table && locks.is_renewed(&lost.lock) && !rest.any(goes_on)
}

/// Whether the copy of this attempt, when it works alone, renews its lock with this statement just before a write.
/// Then it waits for the answer, which a renewal in the background does not.
fn checks_before_write(run: &RunRecord, attempt: usize, renewal: &Step, reference: &Reference) -> bool {
    reference.led_by(run.attempts[attempt].copy).take(1).any(|alone| {
        reference.effects(alone, 0).iter().any(|effect| {
            alone.steps(0).take_while(|(index, _)| *index < effect.index).last().is_some_and(
                |(index, step)| {
                    step.statement.name == renewal.statement.name
                        && alone.events[effect.index].at.since(alone.events[index].at) <= LAST_MESSAGES
                },
            )
        })
    })
}

/// The cause if the copy of this attempt has an effect after its lease even when it works alone.
fn outlasts_lease(run: &RunRecord, attempt: usize, reference: &Reference) -> Option<Cause> {
    let alone = reference.led_by(run.attempts[attempt].copy).next()?;
    let events = reference.locks.events(alone);
    reference.effects(alone, 0).iter().find_map(|effect| {
        let last = on_keys(&events, 0).rfind(|event| event.index < effect.index)?;
        let cause = if is_renewal(alone, last) { Cause::RenewalStopped } else { Cause::LeaseTooShort };
        (last.expires()? < alone.events[effect.index].at).then_some(cause)
    })
}

/// Whether an event extends a lease, and does not set the first one.
pub(super) fn is_renewal(run: &RunRecord, event: &LockEvent) -> bool {
    let mut before =
        run.events[event.index].step().into_iter().flat_map(|it| &it.keys).flat_map(|it| &it.before);
    matches!(event.change, LockChange::Renewed { .. })
        && (event.kind == LockKind::Table || before.any(|value| value.expires.is_some()))
}

/// Whether the effect with this index is made without a lock, although its copy holds one for it when it works alone.
pub(super) fn lacks_usual_lock(run: &RunRecord, index: usize, reference: &Reference) -> bool {
    let is_locked = |run: &RunRecord, index: usize| {
        let (events, attempt) = (reference.locks.events(run), run.events[index].attempt);
        let own =
            events.iter().filter(|it| it.attempt == attempt && it.index < index && it.kind != LockKind::Row);
        !locks::held(own).is_empty()
    };
    let attempt = run.events[index].attempt;
    let effect = reference.effects(run, attempt).into_iter().find(|effect| effect.index == index);
    let Some((effect, alone)) = effect.zip(reference.led_by(run.attempts[attempt].copy).next()) else {
        return false;
    };
    let usual = reference.effects(alone, 0).into_iter().find(|it| it.statements == effect.statements);
    !is_locked(run, index) && usual.is_some_and(|usual| is_locked(alone, usual.index))
}

/// The error or broken connection that met the first attempt as it asked for its lock, in the form of a refusal.
pub(super) fn failed_acquire(run: &RunRecord, reference: &Reference) -> Option<LockEvent> {
    let place = &run.schedule.overlap()?.place;
    let alone = reference.led_by(place.copy).next()?;
    let is_hit = |step: &Step| (&step.statement.name, step.count) == (&place.name, place.count);
    let (usual, _) = alone.steps(0).find(|(_, step)| is_hit(step))?;
    let grant = reference
        .locks
        .events(alone)
        .into_iter()
        .find(|it| it.index == usual && it.is_grant() && it.kind != LockKind::Row)?;
    let fault = run.events.iter().position(is_failure)?;
    let index = run.steps(0).find(|(_, step)| is_hit(step)).map_or(fault, |(index, _)| index.max(fault));
    Some(LockEvent { index, change: LockChange::Refused, ..grant })
}

const fn is_failure(event: &RunEvent) -> bool {
    matches!(event.what, Happening::Fault(InjectedFault::Error | InjectedFault::Cut))
}

/// Explains the work of an attempt that was not granted the lock. `refusal` is its first try, and `write` the
/// index of its late write.
pub(super) fn without_grant(
    run: &RunRecord,
    events: &[LockEvent],
    refusal: &LockEvent,
    write: usize,
    reference: &Reference,
) -> Explanation {
    let written: BTreeSet<String> = reference.effects(run, 0).into_iter().flat_map(|it| it.parts).collect();
    let mut shared = run.steps(refusal.attempt).filter(|(_, step)| !objects(step).is_disjoint(&written));
    let work = shared.find(|(index, _)| *index > refusal.index).map_or(write, |(index, _)| index.min(write));
    let is_try = |it: &&LockEvent| {
        (it.attempt, &it.lock, it.change) == (refusal.attempt, &refusal.lock, refusal.change)
    };
    let last = events.iter().filter(is_try).rfind(|it| it.index < work).unwrap_or(refusal);
    let mut keys = run.events[last.index].step().into_iter().flat_map(|step| &step.keys);
    if keys.any(|key| key.name == last.lock && key.is_written) {
        return Cause::TwoHolders.at(Some(last.index));
    }
    // In the worst case, the waiter arrives just after the grant.
    let at = |index: usize| run.events[index].at;
    let granted = events.iter().rfind(|it| it.is_grant() && it.lock == last.lock && it.index < refusal.index);
    let is_waiting = run.schedule.overlap().is_some_and(|it| it.variant == Variant::Waiting);
    let margin = run.delay().filter(|_| is_waiting).map(|(paused, _)| {
        let held = paused.since(granted.map_or(Instant::START, |it| at(it.index)));
        at(work).since(at(refusal.index)).saturating_sub(held + LAST_MESSAGES)
    });
    Explanation { margin, ..Cause::ResultIgnored.at(Some(last.index)) }
}

//! Recognises the defects of a lock itself, which must not pass as the weakness of every lease.

use super::explanation::{Explanation, blame};
use crate::fault::InjectedFault;
use crate::history::History;
use crate::history::baseline::Baseline;
use crate::history::items::named_items;
use crate::history::locks::{self, LockChange, LockEvent, LockKind};
use crate::history::roles::{Roles, blames_lock, names_lease};
use crate::record::{Answer, Happening, RunEvent, Step};
use crate::words::round_lease;
use fencepost_findings::causes::Cause;
use fencepost_model::{Instant, Span};
use fencepost_wire::{Fact, Failure, StatementKind};
use std::collections::BTreeSet;

/// The time within which a client library repeats a failed command by itself.
pub const RETRIES: Span = Span::from_millis(500);
/// The time that a holder needs after a pause to make its write.
const LAST_MESSAGES: Span = Span::from_millis(2);

/// The events of one attempt on locks in Redis.
fn on_keys<'a>(
    run: &'a History<'_>,
    attempt: usize,
) -> impl DoubleEndedIterator<Item = &'a LockEvent> + Clone {
    run.locks.iter().filter(move |event| event.attempt == attempt && event.kind == LockKind::Key)
}

/// The next step with which an attempt tries to write the same lock on the same server.
fn next_write<'a>(run: &History<'a>, event: &LockEvent) -> Option<(usize, &'a Step)> {
    run.steps(event.attempt).find(|(index, step)| {
        *index > event.index
            && step.server == event.server
            && step.statement.kind != StatementKind::Read
            && step.keys.iter().any(|key| key.name == event.lock)
    })
}

/// The step of a usual run that the failure of this run has hit, with the lock events of that step.
fn failed_step<'a>(
    run: &History<'_>,
    baseline: &'a Baseline<'_>,
) -> Option<(&'a History<'a>, Vec<&'a LockEvent>)> {
    let strike = run.error_or_cut()?;
    let (moment, statement) = strike.at?;
    let alone = baseline.led_by(run.attempts[strike.attempt].copy).next()?;
    let is_same = |step: &Step| step.statement.name == statement.name;
    let earlier =
        run.steps(strike.attempt).filter(|(index, step)| *index < strike.index && is_same(step)).count();
    let skipped = earlier.saturating_sub(usize::from(moment != crate::schedule::Moment::Before));
    let (usual, _) = alone.steps(0).filter(|(_, step)| is_same(step)).nth(skipped)?;
    Some((alone, alone.locks.iter().filter(|it| it.index == usual).collect()))
}

/// Whether the failure of a run has hit a renewal.
fn has_failed_renewal(run: &History<'_>, baseline: &Baseline<'_>) -> bool {
    failed_step(run, baseline).is_some_and(|(alone, events)| events.iter().any(|it| is_renewal(alone, it)))
}

/// Finds a renewal that removes the lock, or that leaves less than half of the remaining lease.
///
/// A command that removes the key counts as a renewal if it names a lease, or follows a failed renewal. Some releases
/// do that too, so the attempt also has to show that it wanted to keep the lock: it uses the lock again, or fails
/// because of it.
pub(super) fn dropping_renewal<'a>(
    run: &'a History<'_>,
    attempt: usize,
    baseline: Option<&Baseline<'_>>,
) -> Option<&'a LockEvent> {
    let complains = run.attempts[attempt].last_line.as_deref().is_some_and(blames_lock);
    let has_failed_renewal = baseline.is_some_and(|baseline| has_failed_renewal(run, baseline));
    let is_dropping = |event: &&LockEvent| {
        let previous = on_keys(run, attempt).rfind(|it| it.index < event.index && it.lock == event.lock)?;
        let (at, step, expires) = (run.at(event.index), run.events[event.index].step()?, previous.expires()?);
        let finds_it_gone = next_write(run, event)
            .is_some_and(|(_, step)| step.keys.iter().any(|key| key.name == event.lock && !key.is_written));
        let before = run.steps(attempt).take_while(|(index, _)| *index < event.index).last();
        let follows_error =
            before.filter(|_| has_failed_renewal).is_some_and(|(_, step)| step.has_injected_error());
        let ends_it = match event.change {
            LockChange::Released => {
                follows_error || names_lease(step, round_lease(expires.since(run.at(previous.index))))
            }
            LockChange::Renewed { expires: Some(new) } => new.since(at).saturating_mul(2) < expires.since(at),
            _ => false,
        };
        Some(ends_it && (finds_it_gone || complains))
    };
    on_keys(run, attempt).find(|event| is_dropping(event) == Some(true))
}

/// The renewal that has dropped the lock of the first attempt; `None` if there is none, or the attempt succeeds.
pub fn fails_by_renewal<'a>(run: &'a History<'_>) -> Option<&'a LockEvent> {
    let answer = run.attempts.first()?.answer();
    let has_failed =
        answer.is_some_and(|it| it.is_crash() || matches!(it, Answer::Exit(_)) && !it.is_success());
    dropping_renewal(run, 0, None).filter(|_| has_failed)
}

/// The index of the release that has freed the lock for which an attempt still waits; `None` if the lock is taken.
pub(super) fn missed_release(run: &History<'_>, attempt: usize) -> Option<usize> {
    let refusal = on_keys(run, attempt).next_back().filter(|it| it.change == LockChange::Refused)?;
    let last = run.locks.iter().rfind(|event| event.lock == refusal.lock)?;
    (last.change == LockChange::Released).then_some(last.index)
}

/// Explains damage after a lease has ended, if the lock is to blame and not the delay. `lost` is the event in
/// which another attempt found the lock free.
pub(super) fn after_expiry(
    run: &History<'_>,
    lost: &LockEvent,
    margin: Option<Span>,
    baseline: &Baseline<'_>,
) -> Option<Explanation> {
    let last_effect = run.work_of(lost.attempt).next_back().map(|effect| effect.index);
    let removal = on_keys(run, lost.attempt).find(|it| it.change == LockChange::RemovedForeign);
    if let Some(removal) = removal.filter(|_| last_effect < Some(lost.index)) {
        return Some(Explanation { margin, ..blame(Cause::ForeignRelease, Some(removal.index)) });
    }
    let has_stopped =
        (has_failed_renewal(run, baseline) && !is_renewal_held(run, lost)).then_some(Cause::RenewalStopped);
    if let Some(cause) = outlasts_lease(run, lost.attempt, baseline).or(has_stopped) {
        let last = on_keys(run, lost.attempt).rfind(|it| it.index < lost.index && it.expires().is_some());
        return Some(blame(cause, last.map(|event| event.index)));
    }
    // The threads of one attempt cannot be told apart, so one's grant would look like another's renewal.
    let (index, step) = next_write(run, lost).filter(|_| run.attempts.len() > 1)?;
    let keeps_it = step.keys.iter().any(|key| key.name == lost.lock && key.is_written && key.after.is_some());
    let cause = if keeps_it { Cause::SilentReacquire } else { Cause::ResultIgnored };
    (last_effect > Some(index) && (keeps_it || checks_before_write(run, lost.attempt, step, baseline)))
        .then(|| Explanation { margin, ..blame(cause, Some(index)) })
}

/// Whether an attempt has sent its failed renewal again, and only a hold has kept that from the server.
fn is_renewal_held(run: &History<'_>, lost: &LockEvent) -> bool {
    let own = run.events[..lost.index].iter().filter(|it| it.attempt == lost.attempt);
    let last = own.rev().find(|it| it.step().is_none()).map(|it| &it.what);
    matches!(last, Some(Happening::Held { statement, .. }) if statement.objects.contains(&lost.lock))
}

/// Whether an attempt has lost its lock in a table because it sent no renewal after a failure, although it was free to.
pub(super) fn has_stopped_renewing(run: &History<'_>, lost: &LockEvent, roles: &Roles) -> bool {
    let Some(failure) = run.error_or_cut().filter(|it| it.attempt == lost.attempt && it.index < lost.index)
    else {
        return false;
    };
    let goes_on = |event: &RunEvent| match &event.what {
        Happening::Step(step) => {
            step.sent > run.at(failure.index) + RETRIES && roles.renews(step, &lost.lock)
        }
        what => matches!(what, Happening::Held { .. }),
    };
    let mut rest = run.events[failure.index..lost.index].iter().filter(|event| event.attempt == lost.attempt);
    lost.kind == LockKind::Table && roles.is_renewed(&lost.lock) && !rest.any(goes_on)
}

/// Whether the copy of this attempt, when it works alone, renews its lock with this statement just before a write.
/// Then it waits for the answer, which a renewal in the background does not.
fn checks_before_write(run: &History<'_>, attempt: usize, renewal: &Step, baseline: &Baseline<'_>) -> bool {
    baseline.led_by(run.attempts[attempt].copy).take(1).any(|alone| {
        alone.effects_of(0).any(|effect| {
            alone.steps(0).take_while(|(index, _)| *index < effect.index).last().is_some_and(
                |(index, step)| {
                    step.statement.name == renewal.statement.name
                        && alone.at(effect.index).since(alone.at(index)) <= LAST_MESSAGES
                },
            )
        })
    })
}

/// The cause if the copy of this attempt has an effect after its lease even when it works alone.
fn outlasts_lease(run: &History<'_>, attempt: usize, baseline: &Baseline<'_>) -> Option<Cause> {
    let alone = baseline.led_by(run.attempts[attempt].copy).next()?;
    alone.work_of(0).find_map(|effect| {
        let last = on_keys(alone, 0).rfind(|event| event.index < effect.index)?;
        let cause = if is_renewal(alone, last) { Cause::RenewalStopped } else { Cause::LeaseTooShort };
        (last.expires()? < alone.at(effect.index)).then_some(cause)
    })
}

/// Whether an event extends a lease, and does not set the first one.
pub fn is_renewal(run: &History<'_>, event: &LockEvent) -> bool {
    let mut before =
        run.events[event.index].step().into_iter().flat_map(|it| &it.keys).flat_map(|it| &it.before);
    matches!(event.change, LockChange::Renewed { .. })
        && (event.kind == LockKind::Table || before.any(|value| value.expires.is_some()))
}

/// Whether the effect with this index is made without a lock, although its copy holds one for it when it works alone.
pub fn lacks_usual_lock(run: &History<'_>, index: usize, baseline: &Baseline<'_>) -> bool {
    let is_locked = |run: &History<'_>, index: usize| {
        let own = run.locks_of(run.events[index].attempt).filter(|it| it.index < index && it.is_proper());
        !locks::held(own).is_empty()
    };
    let effect = run.effects.iter().find(|effect| effect.index == index);
    let Some((effect, alone)) =
        effect.zip(baseline.led_by(run.attempts[run.events[index].attempt].copy).next())
    else {
        return false;
    };
    let usual = alone.effects_of(0).find(|it| it.statements == effect.statements);
    !is_locked(run, index) && usual.is_some_and(|usual| is_locked(alone, usual.index))
}

/// The error or broken connection that met an attempt as it asked for its lock, in the form of a refusal.
pub(super) fn failed_acquire(run: &History<'_>, baseline: &Baseline<'_>) -> Option<LockEvent> {
    let (strike, (_, events)) = (run.error_or_cut()?, failed_step(run, baseline)?);
    let grant = events.into_iter().find(|it| it.is_grant() && it.is_proper())?;
    let is_error = |fact: &Fact| matches!(fact, Fact::Failed { kind: Failure::Injected, .. });
    let index = run.find(is_error).unwrap_or(strike.index);
    Some(LockEvent { index, attempt: strike.attempt, change: LockChange::Refused, ..grant.clone() })
}

/// Explains the work of an attempt that was not granted the lock. `refusal` is its first try, and `write` the
/// index of its late write.
pub(super) fn without_grant(run: &History<'_>, refusal: &LockEvent, write: usize) -> Explanation {
    let written: BTreeSet<_> = run.effects_of(0).flat_map(|it| &it.items).cloned().collect();
    let mut shared = run.steps(refusal.attempt).filter(|(_, step)| !named_items(step).is_disjoint(&written));
    let work = shared.find(|(index, _)| *index > refusal.index).map_or(write, |(index, _)| index.min(write));
    let is_try =
        |it: &&LockEvent| (&it.lock, it.change) == (&refusal.lock, refusal.change) && it.index < work;
    let last = run.locks_of(refusal.attempt).rfind(is_try).unwrap_or(refusal);
    let mut keys = run.events[last.index].step().into_iter().flat_map(|step| &step.keys);
    if keys.any(|key| key.name == last.lock && key.is_written) {
        return blame(Cause::TwoHolders, Some(last.index));
    }
    // In the worst case, the waiter arrives just after the grant.
    let granted =
        run.locks.iter().rfind(|it| it.is_grant() && it.lock == last.lock && it.index < refusal.index);
    let pause =
        run.strike().filter(|it| matches!(it.fault, InjectedFault::Pause(_)) && it.index < refusal.index);
    let margin = pause.map(|pause| {
        let held = run.at(pause.index).since(granted.map_or(Instant::START, |it| run.at(it.index)));
        // A server may wait for the lock before it refuses.
        let asked = run.events[refusal.index].step().map_or(run.at(refusal.index), |step| step.sent);
        run.at(work).since(asked.max(run.at(pause.index))).saturating_sub(held + LAST_MESSAGES)
    });
    Explanation { margin, ..blame(Cause::ResultIgnored, Some(last.index)) }
}

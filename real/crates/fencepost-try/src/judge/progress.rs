//! Judges whether the copies get their work done, and whether the next attempt could.

use super::verdict::Verdict;
use crate::fault::InjectedFault;
use crate::history::baseline::Baseline;
use crate::history::interrupted::{Interrupted, Loss};
use crate::history::items::changed_item;
use crate::history::locks::{self, LockChange, LockEvent, LockKind};
use crate::history::{History, stores};
use crate::record::{Answer, Step};
use fencepost_findings::causes::Note;
use fencepost_findings::facts::{Role, Symptom};
use fencepost_model::Span;
use fencepost_wire::{Change, Fact, Failure};

/// A copy that was held for longer than this may have failed because of a time-out of its own.
const SHORT_HOLD: Span = Span::from_millis(250);

pub(super) fn judge(run: &History<'_>, baseline: &Baseline<'_>, verdict: &mut Verdict) {
    let stuck = locks::held(&run.locks).into_iter().find(|left| is_stuck(run, left, baseline));
    let stuck =
        stuck.map(|left| Some(left.lock.clone())).or(is_stuck_in_store(run, baseline).then_some(None));
    verdict.add(stuck.map(Symptom::Stuck).or_else(|| hang(run)));
    let without_expiry = run.changes.iter().find(|change| lacks_expiry(change, baseline));
    verdict.add(without_expiry.map(|change| Symptom::NoExpiry(change.object.clone())));
    verdict.add(Interrupted::of(run, baseline).and_then(|work| unfinished(run, &work)));
}

/// Judges the work of an interrupted request by what its client was told, at once or after it has asked again.
fn unfinished(run: &History<'_>, work: &Interrupted<'_>) -> Option<Symptom> {
    let last = run.attempts.len() - 1;
    let is_retried = has_come_back(run) && run.attempts[last].copy == run.attempts[0].copy;
    let loss = work.torn().map(Loss::Undone).or_else(|| work.loss(is_retried.then_some(last)?))?;
    Some(match loss {
        Loss::Undone(item) if item.kind.is_sent() => Symptom::Unsent(item.name.clone()),
        Loss::Undone(item) => Symptom::Undone(item.name.clone()),
        Loss::Claimed(item, ending) => Symptom::Claimed(item.name.clone(), ending),
        Loss::AtMostOnce(item) => Symptom::Noted(Note::AtMostOnce, vec![item.name.clone()]),
    })
}

/// Whether the last attempt is a copy's second one, which begins only after every lease has ended.
pub(super) fn has_come_back(run: &History<'_>) -> bool {
    matches!(run.attempts, [earlier @ .., last] if earlier.iter().any(|it| it.copy == last.copy))
}

/// Whether a lock is still taken although its holder has stopped working, and nothing will end that.
fn is_stuck(run: &History<'_>, left: &LockEvent, baseline: &Baseline<'_>) -> bool {
    let Some((answered, answer)) = &run.attempts[left.attempt].answer else { return false };
    let last = run.attempts.len() - 1;
    let refusal =
        run.locks_of(last).rfind(|it| it.lock == left.lock).filter(|it| it.change == LockChange::Refused);
    match left.kind {
        LockKind::Key if left.expires().is_none() => {
            run.changes.iter().any(|it| it.object == left.lock && !it.expires)
        }
        // A service goes on renewing a lock that it has failed to release.
        LockKind::Key => has_come_back(run) && refusal.is_some() && *answered < run.at(left.index),
        // The connection of a service outlives its request, and so does the lock.
        LockKind::Named if matches!(answer, Answer::Http { .. }) && run.fault().is_none() => {
            refusal.is_some_and(|it| run.at(it.index) > *answered)
        }
        // A table that the usual runs leave changed records progress. A retry shows whether a claim in it is stuck.
        LockKind::Table if !baseline.roles.is_only_lock(&left.lock) => false,
        LockKind::Table | LockKind::Named => {
            refusal.is_some() && (has_come_back(run) || run.attempts[last].answer.is_none())
        }
        LockKind::Row | LockKind::Lines => false,
    }
}

fn is_stuck_in_store(run: &History<'_>, baseline: &Baseline<'_>) -> bool {
    let has_failure = run.strike().is_some_and(|it| it.fault.length().is_none() && it.at.is_some());
    has_failure && has_come_back(run) && stores::is_locked_out(run, run.attempts.len() - 1, baseline)
}

/// Whether a key of the data is left without an expiry, although each usual run gives it one.
fn lacks_expiry(change: &Change, baseline: &Baseline<'_>) -> bool {
    let item = changed_item(change);
    let mut usual =
        baseline.usual.iter().flat_map(|run| run.changes).filter(|it| changed_item(it) == item).peekable();
    let is_judged = matches!(baseline.roles.of(&item).0, Role::Data | Role::Cache);
    let is_left = change.is_key && !change.expires && !change.added.is_empty();
    is_judged && is_left && usual.peek().is_some() && usual.all(|it| it.expires)
}

/// Finds an attempt that never answered. That is only a note if it has met the fault itself.
fn hang(run: &History<'_>) -> Option<Symptom> {
    let is_hit = |attempt: usize| {
        let strike = run.strike().filter(|it| it.fault.length().is_none() || it.fault.affects_server());
        strike.is_some_and(|it| {
            it.attempt == attempt || it.fault.affects_server() && it.fault != InjectedFault::Error
        })
    };
    let mut hung = (0..run.attempts.len()).filter(|attempt| run.attempts[*attempt].answer.is_none());
    let blameless = hung.clone().find(|attempt| !is_hit(*attempt));
    let blameless = blameless.map(|attempt| Symptom::Hung { attempt, copy: run.attempts[attempt].copy });
    blameless.or(hung.next().map(|_| Symptom::Noted(Note::NoAnswer, Vec::new())))
}

/// Finds an attempt that fails in a run without a fault, in a way that it never does without overlap.
pub(super) fn failure(run: &History<'_>, baseline: &Baseline<'_>) -> Option<Symptom> {
    let is_usual = |own: &str| {
        baseline
            .usual
            .iter()
            .any(|run| run.find(|it| matches!(it, Fact::Failed { code, .. } if code == own)).is_some())
    };
    let is_on_lock =
        |step: &Step| step.statement.objects.iter().any(|table| baseline.roles.is_only_lock(table));
    let is_long = run.delay().is_some_and(|(_, length)| length > SHORT_HOLD);
    run.attempts.iter().enumerate().filter(|_| run.fault().is_none()).find_map(|(index, attempt)| {
        let is_new =
            !baseline.attempts_of(attempt.copy).any(|(.., usual)| usual.ending() == attempt.ending());
        let answer = attempt.answer().filter(|it| !it.is_success() && is_new)?;
        // A table that holds data too is only a guess, and excuses nothing.
        let is_refused = run.locks_of(index).any(|it| {
            it.change == LockChange::Refused
                && (it.kind != LockKind::Table || baseline.roles.is_only_lock(&it.lock))
        });
        let mut facts =
            run.steps(index).flat_map(|(_, step)| step.facts.iter().map(move |fact| (step, fact)));
        let error = facts.find_map(|(step, fact)| match fact {
            Fact::Failed { kind, .. } if *kind != Failure::Deadlock && is_on_lock(step) => None,
            Fact::Failed { kind: Failure::Conflict, .. } if is_refused && !step.keys.is_empty() => None,
            Fact::Failed { code, message, .. } if !is_usual(code) => Some(message.clone()),
            _ => None,
        });
        let is_damage = match error {
            Some(_) => answer.is_crash() || matches!(answer, Answer::Exit(_)),
            None => answer.is_crash() && !is_refused && !(run.was_held(index) && is_long),
        };
        let reason = error.or(attempt.last_line.clone());
        is_damage.then(|| Symptom::Failed {
            attempt: index,
            copy: attempt.copy,
            ending: attempt.ending(),
            reason,
        })
    })
}

//! The sentences for symptoms, causes and cures.

use super::cause::Cause;
use super::difference;
use super::findings::OutcomeFinding;
use super::judge::Symptom;
use super::parts::{PartKind, SCHEMA};
use super::reference::Reference;
use crate::fault::InjectedFault;
use crate::record::{Answer, RunRecord};
use crate::schedule::{Moment, Schedule, Variant};
use crate::words::{copy_name, shorten, time};
use fencepost_machine::host::ProgramExit;
use fencepost_model::Span;

const DECIDE_IN_ONE_STEP: &str = "Let the database decide in one step: a unique constraint, an increment in SQL, or a condition in the write \
    whose result you check. Or read and write in one transaction, with an advisory lock or FOR UPDATE on a row \
    that exists.";

/// The end of an attempt, such as `answers 200`. With `is_past`, such as `answered 200`.
pub(crate) fn answered(answer: &Answer, is_past: bool) -> String {
    let [present, past] = match answer {
        Answer::Http { status, .. } => ["answers", "answered"].map(|verb| format!("{verb} {status}")),
        Answer::Exit(exit @ ProgramExit::Code(code)) => [format!("ends with code {code}"), exit.to_string()],
        Answer::Exit(exit @ ProgramExit::Signal(signal)) => {
            [format!("is ended by signal {signal}"), exit.to_string()]
        }
        Answer::Dropped => {
            ["closes", "closed"].map(|verb| format!("{verb} the connection without an answer"))
        }
    };
    if is_past { past } else { present }
}

/// The answers of all attempts, such as `200 and 409`.
pub(super) fn answers(run: &RunRecord) -> String {
    list(run.attempts.iter().map(|attempt| attempt.label()).collect())
}

/// Joins items as in `a, b and c`.
pub(crate) fn list(mut items: Vec<String>) -> String {
    let last = items.pop().unwrap_or_default();
    if items.is_empty() { last } else { format!("{} and {last}", items.join(", ")) }
}

/// Describes a finding in a sentence without a full stop.
pub(super) fn headline(finding: &OutcomeFinding, reference: &Reference) -> String {
    let who = |attempt: &usize| copy_name(finding.run.attempts[*attempt].copy);
    match &finding.symptom {
        Symptom::CheckFailed(line) => format!("your check failed: {line}"),
        Symptom::WrongData(difference) | Symptom::RepeatedCall(difference) => {
            let run = &finding.run;
            let writes = |attempt: &usize| {
                reference.effects(run, *attempt).iter().any(|it| it.parts.contains(&difference.name))
            };
            difference::describe(difference, (0..run.attempts.len()).filter(writes).count())
        }
        Symptom::RepeatedJob(job) => format!("`{job}` was done twice"),
        Symptom::Failed { attempt, error } => {
            let failed = &finding.run.attempts[*attempt];
            let reason =
                error.as_ref().or(failed.last_line.as_ref()).map(|it| format!(": {}", shorten(it, 120)));
            let how = failed.answer().map(|answer| answered(answer, true)).unwrap_or_default();
            format!(
                "{} {how}, which it never does without overlap{}",
                who(attempt),
                reason.unwrap_or_default()
            )
        }
        Symptom::Hung(attempt) => format!("{} never finished its work", who(attempt)),
        Symptom::Stuck(lock) => format!("nobody can get {lock} any more"),
        Symptom::DroppedLock(lock) => {
            let line = finding.run.attempts[0].last_line.as_ref().map(|it| format!(": {}", shorten(it, 120)));
            format!("{} loses {lock} by renewing it, and fails{}", who(&0), line.unwrap_or_default())
        }
        Symptom::OtherAnswers => {
            let (own, usual) = (answers(&finding.run), reference.first().map(answers).unwrap_or_default());
            match reference.usual().any(|run| answers(run) == own) {
                true => "the data are right, but the bodies of the answers are none that the copies give without overlap".to_owned(),
                false => format!("the data are right, but the answers are {own}; without overlap they are {usual}"),
            }
        }
        Symptom::MixedOrders(names) => {
            format!(
                "{} are each as some order of the copies leaves them, but no single order leaves all so",
                list(names.clone())
            )
        }
        Symptom::SideWrite(name) => format!(
            "a copy wrote to {name} in a way that it never does without overlap, so that was not judged"
        ),
        Symptom::StaleKeys(name) => {
            format!("{name} has a value that it never has without overlap, until it expires")
        }
        Symptom::DroppedWrite(name) => {
            format!("a copy reported success, although its write to {name} was left out or changed nothing")
        }
        Symptom::RemovedForeignLock(lock) => format!("a copy removed {lock} while another copy held it"),
        Symptom::RepeatedWrite => {
            "a copy lost the reply to a write and sent it again, so the write was done twice".to_owned()
        }
        Symptom::HungAfterFault => "a copy never answered after a fault".to_owned(),
    }
}

/// The bad luck that a finding needs.
pub(super) fn needs(finding: &OutcomeFinding) -> String {
    let delay = finding.run.delay().map_or(Span::ZERO, |(_, length)| length).max(Span::from_millis(1));
    let overlap = match &finding.run.schedule {
        Schedule::Serial(_) => {
            return "nothing: it happens even if the copies work one after the other".to_owned();
        }
        Schedule::Together => {
            return "no fault: it happens if the copies just start at the same time".to_owned();
        }
        Schedule::Overlap(overlap) => overlap,
    };
    let shortest = time(finding.shortest_delay.unwrap_or(delay));
    match (overlap.fault, &overlap.variant) {
        (None, _) if finding.needs_delay && finding.margin > Some(Span::ZERO) => {
            format!("a delay of {shortest}, which outlasts the lease")
        }
        (None, Variant::SecondHold(_)) => {
            "no fault, only an unlucky order in which each copy is late once".to_owned()
        }
        (None, Variant::Lockstep(_)) => "no fault, only two statements that run at the same time".to_owned(),
        (None, Variant::Again | Variant::AfterWait(_)) => {
            "no fault, only an unlucky order of three attempts".to_owned()
        }
        (None, _) => format!("no fault, only an unlucky order: a delay of {} is enough", time(delay)),
        (Some(InjectedFault::SlowWork(_)), _) => {
            format!("a pause of {shortest}, or work that takes that much longer")
        }
        (Some(_), Variant::Third(_)) => {
            format!("a pause of {shortest} before the release, and a third attempt")
        }
        (Some(_), Variant::Waiter) => "a copy that is killed while it waits for the lock".to_owned(),
        (Some(InjectedFault::Cut), Variant::AfterLease(_)) => "a broken connection at a renewal".to_owned(),
        (Some(_), Variant::AfterLease(_)) => "one renewal that fails".to_owned(),
        (Some(InjectedFault::Pause(_)), Variant::Waiting) => {
            format!("a pause of {shortest} while another copy waits")
        }
        (Some(InjectedFault::Pause(_)), _) => format!("a pause of {shortest}"),
        (Some(InjectedFault::Silence(_)), _) => {
            format!("a connection to Redis that is silent for {shortest}")
        }
        (Some(InjectedFault::Cut), _) if overlap.place.moment == Moment::After => "a lost reply".to_owned(),
        (Some(fault), _) => crate::words::fault_noun(fault, crate::store::ServerKind::Redis),
    }
}

/// The cure for a cause, in the terms of the data that were damaged.
pub(super) fn cure(cause: Cause, finding: &OutcomeFinding) -> &'static str {
    let kind = finding.symptom.difference().map(|difference| difference.found.kind);
    let is_inside = finding.run.schedule.overlap().is_some_and(|it| it.place.moment == Moment::Inside);
    let changes_schema = finding.run.changes.iter().any(|change| change.object == SCHEMA);
    match (cause, kind) {
        (Cause::LeaseRanOut | Cause::LockLost, Some(PartKind::Calls)) => why_and_cure(Cause::NotIdempotent).1,
        (Cause::LeaseRanOut | Cause::LockLost, Some(PartKind::Keys)) => {
            "Let Redis refuse the late write: with WATCH, or with a script that compares a fencing token. Or change \
             the value in one command, such as INCR. A longer or renewed lease only makes this rarer."
        }
        (Cause::StuckLock, _) if finding.run.schedule.hits_waiter() => {
            "Give each place in the queue a lease too, so that the others pass a waiter that has died."
        }
        (Cause::NoLock, _) if changes_schema => {
            "Take a lock of the database, such as `pg_advisory_lock` or `GET_LOCK`, before the program looks at the \
             schema, and hold it until the changes are committed."
        }
        (Cause::NoLock, _) if is_inside => {
            "Add a unique constraint, or take a lock first. One statement is not enough: it does not see what \
             another has written and not committed yet."
        }
        (Cause::NoLock, Some(PartKind::Keys)) => {
            "Let Redis decide in one step: a command such as INCR or `SET … NX`, a script, or a transaction with WATCH."
        }
        (Cause::NoLock, Some(PartKind::Calls)) => {
            "Claim the work before the call, with FOR UPDATE or an UPDATE whose condition only one copy meets, and \
             send an idempotency key that is the same in each attempt."
        }
        _ => why_and_cure(cause).1,
    }
}

/// The reason for the damage, and what usually prevents it.
pub(crate) const fn why_and_cure(cause: Cause) -> (&'static str, &'static str) {
    match cause {
        Cause::NoLock => ("Nothing keeps the copies apart between reading and writing.", DECIDE_IN_ONE_STEP),
        Cause::WrongKey => (
            "The copies work on the same data under different locks.",
            "Name the lock after the data that it protects, not after the request or the process.",
        ),
        Cause::ReadBeforeLock => (
            "A copy acts on what it read before it had the lock.",
            "Take the lock first, and read afterwards. With REPEATABLE READ, take it before the transaction begins.",
        ),
        Cause::ReleaseBeforeCommit => (
            "The lock ends before the write is visible to the next holder.",
            "Release the lock after the commit, or read the row FOR UPDATE in the transaction that writes it.",
        ),
        Cause::LockNotAtomic => (
            "Testing the lock and taking it are two steps, and both copies pass the test.",
            "Take the lock in one step, such as `SET key owner NX PX lease`, and check the result.",
        ),
        Cause::ResultIgnored => (
            "A copy goes on although it did not get the lock, or could not renew it.",
            "Check the result of taking or renewing the lock, and wait or stop if it failed or timed out.",
        ),
        Cause::ForeignRelease => (
            "A copy removes the lock that another copy holds, so the next attempt gets in.",
            "Release the lock only if you got it, with a script that compares the owner and deletes in one step.",
        ),
        Cause::TwoHolders => (
            "The lock lets a copy in while another holds it, and no lease has ended.",
            "Give each attempt an owner of its own, and let a waiter in only after it has checked that it is first.",
        ),
        Cause::SilentReacquire => (
            "A late renewal takes or extends a lock that its copy has lost, and tells nobody.",
            "Renew the lock only if it still has this owner, in one script, and stop the work if it has not.",
        ),
        Cause::RenewalStopped => (
            "The renewals stop while the holder is still at work, and the holder does not notice.",
            "Renew until the release, also after a renewal has failed, and stop the work once the lease has ended.",
        ),
        Cause::LeaseTooShort => (
            "The work takes longer than the lease even without a delay, and nothing renews the lease.",
            "Renew the lease during the work, or make it longer. If the library should renew it, check that it can.",
        ),
        Cause::RenewalDropsLock => (
            "The command that should extend the lease removes the lock, or shortens the lease.",
            "Correct the renewal: check its script and the unit of its lease, and keep the lock if a renewal fails.",
        ),
        Cause::Deadlock => (
            "Each copy waits for a lock that the other holds.",
            "Take locks and update rows in one fixed order, such as by id, or retry the whole transaction.",
        ),
        Cause::UnhandledConflict => (
            "The database refuses one of two transactions that overlap, and the program does not expect that.",
            "Retry the whole transaction after a serialization failure, or answer that the client should.",
        ),
        Cause::LeaseRanOut => (
            "The lease ends while its holder is still at work, and the holder does not notice.",
            "Let the store refuse the late write: a version or fencing token in its condition, or FOR UPDATE in its \
             transaction. A longer or renewed lease only makes this rarer.",
        ),
        Cause::LockLost => (
            "The fault takes the lock away, and its holder does not notice.",
            "Let the store refuse the late write: a version or fencing token in its condition, or a lock in the \
             transaction that writes.",
        ),
        Cause::NotIdempotent => (
            "The call is made, the copy fails before that is recorded, and the next attempt calls again. No lock \
             prevents that.",
            "Send an idempotency key that is the same in each attempt, such as the id of the order.",
        ),
        Cause::StuckLock => (
            "The lock is never released, and has no lease that would end.",
            "Take the lock and set its expiry in one step, such as `SET key owner NX PX lease`, and release it on \
             every path.",
        ),
        Cause::NoOverlap => (
            "The copies do not overlap, so no lock prevents this.",
            "Do all writes in one transaction, and make the work safe to repeat. If the data were wrong from the \
             start, prepare them with `--before COMMAND`.",
        ),
        Cause::NotCovered => (
            "Both copies take the same lock, but it does not cover all the work from the first read to the last write.",
            "Hold one lock from the first read until after the commit, and on every path that writes these data.",
        ),
        Cause::LostWakeup => (
            "The lock is released before the waiter listens for that, and the waiter never looks again.",
            "Listen first and try the lock afterwards, or keep the signal until it is read. Give the wait a time-out.",
        ),
    }
}

/// The remark on the step that shows the cause.
pub(super) const fn remark(cause: Cause) -> Option<&'static str> {
    Some(match cause {
        Cause::WrongKey => "another lock for the same data",
        Cause::ReadBeforeLock => "before it has the lock",
        Cause::ReleaseBeforeCommit => "before its write is committed",
        Cause::LockNotAtomic | Cause::ForeignRelease | Cause::TwoHolders => "another copy holds it",
        Cause::SilentReacquire => "another copy has had it",
        Cause::RenewalStopped | Cause::LeaseTooShort => "not renewed after this",
        Cause::RenewalDropsLock => "this should renew it",
        Cause::ResultIgnored => "and goes on",
        Cause::LockLost => "its holder does not know",
        Cause::Deadlock => "each waited for the other",
        Cause::UnhandledConflict => "not retried",
        Cause::LostWakeup => "the waiter misses this",
        _ => return None,
    })
}

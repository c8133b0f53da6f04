//! Finds out why the runs without overlap or faults are no basis for a verdict.

use super::references::References;
use crate::history::baseline::Baseline;
use crate::history::job::Job;
use crate::history::job::marks::{mark, quote};
use crate::history::locks::LockKind;
use crate::history::outcome::{Outcome, difference, differing};
use crate::history::roles::{Hints, Roles};
use crate::history::{History, sections, stores};
use crate::record::{Answer, Attempt, Happening, MAX_EVENTS, RunRecord};
use crate::testbed::Subject;
use fencepost_findings::facts::{Difference, Item, ItemKind, Role};
use fencepost_findings::obstacles::{Obstacle, Reply};
use fencepost_findings::troubles::Trouble;
use fencepost_model::{Instant, Span};
use fencepost_wire::{Fact, Verb};
use std::collections::BTreeSet;

/// The most printed lines that a hint quotes.
const MAX_QUOTED: usize = 3;

/// The reason why the outcome of a program cannot be judged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unjudgeable {
    pub obstacle: Obstacle,
    /// The first trouble of the run, which is often the cause; `None` if there was none.
    pub trouble: Option<Trouble>,
    /// Whether the program has sent a statement. If not, it is not set up for a test.
    pub has_begun: bool,
    /// Another way of testing that may still work.
    pub fallback: Option<Fallback>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fallback {
    /// One turn of each copy, for a program that takes a lock in an endless loop.
    Turns,
    /// Watching the job of a program that never ends.
    Workers,
    /// A single copy, whose threads race with each other.
    OneCopy,
}

impl From<Obstacle> for Unjudgeable {
    fn from(obstacle: Obstacle) -> Unjudgeable {
        Unjudgeable { obstacle, trouble: None, has_begun: true, fallback: None }
    }
}

fn in_run(obstacle: Obstacle, run: &RunRecord) -> Unjudgeable {
    let has_begun = run.events.iter().any(|event| event.step().is_some());
    Unjudgeable { obstacle, trouble: run.troubles.first().cloned(), has_begun, fallback: None }
}

fn reply(attempt: &Attempt) -> Reply {
    let body = match attempt.answer() {
        Some(Answer::Http { status: 400.., body }) => Some(body.to_string()),
        _ => None,
    };
    Reply { copy: attempt.copy, ending: attempt.ending(), body }
}

/// Explains a first attempt that crashes or hangs, although nobody else works.
pub(super) fn fails_alone(subject: &Subject, run: &RunRecord, limit: Span) -> Option<Unjudgeable> {
    let (attempt, is_service) = (run.attempts.first()?, subject.is_service());
    if attempt.answer().is_some_and(|it| !it.is_crash() && (it.is_success() || is_service)) {
        return None;
    }
    let errors = run.steps(0).flat_map(|(_, step)| &step.facts).filter_map(|fact| match fact {
        Fact::Failed { message, .. } => Some(message),
        _ => None,
    });
    let obstacle = Obstacle::FailsAlone {
        reply: reply(attempt),
        is_service,
        limit,
        statements: (run.events.len() > MAX_EVENTS).then_some(MAX_EVENTS),
        reason: errors.last().or(attempt.last_line.as_ref()).cloned(),
        has_bare_calls: run.facts().any(|it| matches!(it, Fact::Called(_)))
            && subject.mock.is_none()
            && subject.stubs.is_empty(),
    };
    Some(Unjudgeable {
        has_begun: run.steps(0).next().is_some(),
        fallback: (attempt.answer.is_none() && !is_service).then_some(Fallback::Workers),
        ..in_run(obstacle, run)
    })
}

/// Whether the first attempt is a test by itself: it empties Redis, and then takes one lock several times.
pub(super) fn is_whole_test(run: &RunRecord, hints: &Hints) -> bool {
    let Some((emptied, _)) = run.steps(0).find(|(_, step)| step.statement.verb == Verb::Flush) else {
        return false;
    };
    let run = History::of(run, &Roles::learn([run].into_iter(), hints));
    let grants = run.locks_of(0).filter(|it| it.kind == LockKind::Key && it.is_grant());
    let mut taken = BTreeSet::new();
    grants.clone().all(|it| it.index > emptied) && !grants.into_iter().all(|it| taken.insert(&it.lock))
}

/// Explains why these runs are no basis for a verdict.
pub(super) fn without_basis(subject: &Subject, references: &References) -> Option<Unjudgeable> {
    let (baseline, record) = (&references.baseline(), references.usual().next()?);
    let run = &baseline.usual[0];
    let is_checked = subject.setup.after.is_some() && baseline.usual.iter().any(stores::is_used);
    // A job that takes a lock can be judged by its holders, and by stale reads.
    let has_lock = !subject.is_service()
        && run.locks.iter().any(|it| matches!(it.kind, LockKind::Key | LockKind::Lines));
    if let Some(option) = unmatched_pattern(subject, baseline) {
        return Some(Unjudgeable { has_begun: false, ..Obstacle::UnmatchedPattern(option).into() });
    }
    let is_idle = baseline.usual.iter().all(|run| run.effects.is_empty());
    let obstacle = if is_idle && has_lock {
        return None;
    } else if is_idle && !is_checked {
        Obstacle::NoWork {
            reply: reply(&run.attempts[0]),
            is_service: subject.is_service(),
            uses_store: stores::is_used(run),
        }
    } else if let Some(attempt) = refused_request(subject, baseline) {
        Obstacle::AlwaysRefused(reply(attempt))
    } else {
        let difference = baseline.usual.iter().find_map(|run| unlike_its_repeats(run, baseline));
        Obstacle::Varies(
            difference.filter(|_| !has_lock || baseline.noise.unstable.is_empty())?.map(Box::new),
        )
    };
    Some(Unjudgeable {
        has_begun: run.steps(0).next().is_some() || subject.is_service(),
        ..in_run(obstacle, record)
    })
}

/// The option for the critical section that no line has matched; `None` if there is none.
fn unmatched_pattern(subject: &Subject, baseline: &Baseline<'_>) -> Option<&'static str> {
    let (lines, mut events) = (&subject.setup.lines, baseline.usual.iter().flat_map(|run| run.events));
    if lines.has_inside() && !events.any(|it| matches!(it.what, Happening::Entered { .. })) {
        return Some("--inside");
    }
    (lines.has_outside() && !baseline.usual.iter().any(|run| sections::has_exit(run.events)))
        .then_some("--outside")
}

/// A request that is refused in every order, and has no effect. Nothing would overlap with the other one.
fn refused_request<'a>(subject: &Subject, baseline: &Baseline<'a>) -> Option<&'a Attempt> {
    (0..subject.work.len()).filter(|_| subject.is_service()).find_map(|copy| {
        let own = || baseline.attempts_of(copy).map(|(.., attempt)| attempt);
        own()
            .next()
            .filter(|_| !own().any(Attempt::is_success) && baseline.paths(copy).iter().all(Vec::is_empty))
    })
}

/// Finds a difference between a run without overlap and the usual runs in its order, apart from noise and from keys with
/// an expiry. It is `Some(None)` if only the answers or the check differ.
pub(super) fn unlike_its_repeats(run: &History<'_>, baseline: &Baseline<'_>) -> Option<Option<Difference>> {
    baseline.led_by(run.attempts[0].copy).find_map(|other| {
        let [own, usual] = [run, other].map(|run| baseline.outcome(run));
        let is_lasting = |item: &Item, outcome: &Outcome| outcome.get(item).is_some_and(|part| !part.expires);
        let is_data = |item: &Item| {
            item.kind != ItemKind::Answers
                && baseline.roles.of(item).0 == Role::Data
                && (is_lasting(item, &own) || is_lasting(item, &usual))
        };
        let is_other = run.endings() != other.endings()
            || run.failed_check().is_some() != other.failed_check().is_some();
        let item = differing(&own, &usual).into_iter().find(is_data);
        let data = item.map(|item| difference(&item, &own, &usual, 1));
        (data.is_some() || is_other).then_some(data)
    })
}

/// Explains why a job cannot be judged. It is `Some(None)` if the program is no worker.
pub(super) fn without_job(subject: &Subject, job: &Job) -> Option<Option<Unjudgeable>> {
    let (record, copies) = (&job.source, 0..subject.work.len());
    let is_client = |copy: &usize| job.clients.iter().any(|client| subject.are_alike(*client, *copy));
    let is_mute = record.events.iter().all(|event| event.step().is_none());
    if copies.clone().all(|copy| is_client(&copy)) || job.is_empty() && record.watch.listens && is_mute {
        return Some(None);
    }
    let failed = record.attempts.iter().find(|it| job.clients.contains(&it.copy) && !it.is_success());
    let is_twin = |copy: &usize| (0..*copy).any(|other| subject.are_alike(other, *copy));
    let obstacle = if let Some(failed) = failed {
        Obstacle::ClientFails(reply(failed), failed.last_line.clone())
    } else if let Some(twin) = copies.filter(is_client).find(is_twin) {
        Obstacle::SecondClient(twin)
    } else if job.is_empty() {
        let obstacle = Obstacle::NoJob {
            watched: record.watch.end.since(Instant::START),
            ignored: job.ignored.iter().cloned().collect(),
            lines: likely_lines(job),
            has_before: subject.setup.before.is_some(),
            listens: record.watch.listens,
        };
        return Some(Some(Unjudgeable {
            fallback: job.works_under_a_lock.then_some(Fallback::Turns),
            ..in_run(obstacle, record)
        }));
    } else if let Some(line) = &record.failed_check {
        Obstacle::CheckFails(line.clone())
    } else {
        let names = job.noise.unstable.iter().map(|it| it.name.clone()).filter(|it| job.data.contains(it));
        Obstacle::JobVaries(Some(Vec::from_iter(names)).filter(|it| !it.is_empty())?)
    };
    Some(Some(in_run(obstacle, record)))
}

/// The last printed lines that may mean that a job is done.
fn likely_lines(job: &Job) -> Vec<String> {
    let lines = job.source.events.iter().filter(|event| matches!(event.what, Happening::Logged { .. }));
    let ((idle, own), mut shapes): ((Vec<_>, Vec<_>), _) =
        (lines.partition(|event| job.is_idle(event)), BTreeSet::new());
    // The lines of a scheduler are also those of an idle copy, and come last.
    let lines =
        if own.is_empty() { idle } else { own }.into_iter().rev().filter(|it| shapes.insert(mark(it)));
    Vec::from_iter(lines.take(MAX_QUOTED).map(quote)).into_iter().rev().collect()
}

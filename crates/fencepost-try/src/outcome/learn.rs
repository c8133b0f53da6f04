//! Runs the work without overlap, and checks that a search can build on these runs.

use super::drive::Profile;
use super::judge::Difference;
use super::locks::{KnownLocks, LockKind};
use super::parts::differing;
use super::pool::{Job, Pool};
use super::reference::{Hints, Reference};
use crate::record::{Answer, Attempt, RunRecord, Step};
use crate::schedule::{Schedule, Serial};
use crate::testbed::{MAX_EVENTS, Subject};
use crate::words::{copy_name, shorten, time};
use fencepost_model::Span;
use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

/// The time after which a busy program is taken to work in an endless loop.
const ENDLESS: Span = Span::from_secs(60);
/// A program that has sent fewer statements by then gets the whole time limit.
const FEW_EVENTS: usize = 100;

/// The reason why the outcome of a program cannot be judged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unjudgeable {
    pub message: String,
    pub help: String,
    /// Whether the program has sent a statement. If not, it is not set up for a test.
    pub has_begun: bool,
    /// Another way of testing that may still work.
    pub fallback: Option<Fallback>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fallback {
    /// The search that follows a lock in Redis.
    LockSearch,
    /// The search for programs that never end.
    Workers,
    /// A single copy, whose threads race with each other.
    OneCopy,
}

/// The reference of a program, and the way in which it has to be run.
pub(super) struct Learned {
    pub reference: Reference,
    /// Whether the services remember earlier runs, and have to be started anew for each.
    pub is_cold: bool,
}

pub(super) fn learn(
    subject: &Subject,
    hints: &Hints,
    pool: &Pool,
) -> io::Result<Result<Learned, Unjudgeable>> {
    let count = subject.work.len();
    let leaders =
        (0..count).filter(|copy| *copy < 2 || !(0..*copy).any(|other| subject.are_alike(other, *copy)));
    let orders: Vec<Serial> =
        leaders.map(|first| Serial::whole((0..count).map(|it| (first + it) % count))).collect();
    // Further testbeds would be cold when the first ones are warm.
    let workers = pool.size().min(orders.len());
    let run = |orders: Vec<Serial>, is_cold: bool, limit: Span| -> io::Result<Vec<RunRecord>> {
        let job = |serial| Job { schedule: Schedule::Serial(serial), is_cold, is_optional: false };
        let jobs = orders.into_iter().map(job).collect();
        pool.run(jobs, workers, &Arc::new(Profile::unknown(limit))).into_iter().flatten().collect()
    };
    let mut limit = subject.setup.limit.min(ENDLESS);
    let mut first = run(orders.clone(), false, limit)?;
    let is_slow =
        |run: &RunRecord| run.attempts.iter().any(|it| it.answer.is_none()) && run.events.len() < FEW_EVENTS;
    if limit < subject.setup.limit && first.iter().any(is_slow) {
        limit = subject.setup.limit;
        first = run(orders.clone(), false, limit)?;
    }
    let alone = Reference::new(hints.clone(), first.clone());
    if first.iter().any(|run| super::defects::fails_by_renewal(run, &alone.locks).is_some()) {
        return Ok(Ok(Learned { reference: alone, is_cold: false }));
    }
    // A client fails by itself if it waits for a worker.
    let obstacles = first.iter().filter_map(|run| fails_alone(subject, run, limit));
    if let Some(obstacle) = obstacles.min_by_key(|obstacle| obstacle.fallback.is_none()) {
        return Ok(Err(obstacle));
    }
    if count > 1 && !subject.is_service() && is_whole_test(&first[0], hints) {
        return Ok(Err(Unjudgeable {
            message: "each copy empties Redis before its work, so two of them destroy each other's data"
                .to_owned(),
            help: "`--copies 1` lets the threads of one copy race".to_owned(),
            has_begun: true,
            fallback: Some(Fallback::OneCopy),
        }));
    }
    // The repeats go to other testbeds, so that process ids count as noise too.
    let varied: Vec<Serial> = orders.iter().rev().map(|it| Serial { variation: 1, ..it.clone() }).collect();
    let mut learned = match subject.is_service() {
        true if subject.is_cold => Learned { reference: Reference::default(), is_cold: true },
        true => {
            let reference =
                Reference::new(hints.clone(), run([orders.clone(), varied.clone()].concat(), false, limit)?);
            let is_cold =
                !repeats(&reference) || first.iter().any(|cold| !is_like_reference(cold, &reference));
            Learned { reference, is_cold }
        }
        false => Learned {
            reference: Reference::new(hints.clone(), [first, run(varied.clone(), false, limit)?].concat()),
            is_cold: false,
        },
    };
    if learned.is_cold {
        learned.reference = Reference::new(hints.clone(), run([orders, varied].concat(), true, limit)?);
    }
    Ok(without_basis(subject, &learned.reference).map_or(Ok(learned), Err))
}

/// Explains a first attempt that crashes or hangs, although nobody else works.
fn fails_alone(subject: &Subject, run: &RunRecord, limit: Span) -> Option<Unjudgeable> {
    let attempt = run.attempts.first()?;
    let who = copy_name(attempt.copy);
    let (how, help) = match attempt.answer() {
        None if run.events.len() > MAX_EVENTS => {
            (format!("sent more than {MAX_EVENTS} statements"), "give it less to do for the test")
        }
        None if subject.is_service() => {
            (format!("did not answer within {}", time(limit)), "try the request by hand")
        }
        None => (format!("did not end within {}", time(limit)), "a longer `--limit` gives it more time"),
        Some(answer) if answer.is_crash() || !answer.is_success() && !subject.is_service() => (
            super::wording::answered(answer, true),
            "it has to work by itself first; `--before COMMAND` prepares its data",
        ),
        Some(_) => return None,
    };
    let error = run.steps(0).flat_map(|(_, step)| &step.facts).filter_map(|fact| match fact {
        fencepost_wire::Fact::Failed { message, .. } => Some(message),
        _ => None,
    });
    let reason =
        error.last().or(attempt.last_line.as_ref()).map(|line| format!(": {line}")).unwrap_or_default();
    let has_call =
        run.facts().any(|fact| matches!(fact, fencepost_wire::Fact::Called(_))) && subject.mock.is_none();
    let stub = if has_call && subject.stubs.is_empty() {
        ", and `--stub` answers its calls with more than `200 {}`, as `--store COMMAND` does for a store"
    } else {
        ""
    };
    Some(Unjudgeable {
        message: format!("{who} {how} although it ran alone and without a fault{reason}"),
        help: run.troubles.first().cloned().unwrap_or_else(|| format!("{help}{stub}")),
        has_begun: run.steps(0).next().is_some(),
        fallback: (attempt.answer.is_none() && !subject.is_service()).then_some(Fallback::Workers),
    })
}

/// Whether the first attempt is a test by itself: it empties Redis, and then takes one lock several times.
fn is_whole_test(run: &RunRecord, hints: &Hints) -> bool {
    let empties = |step: &Step| step.statement.name.to_ascii_lowercase().starts_with("flush");
    let Some((emptied, _)) = run.steps(0).find(|(_, step)| empties(step)) else { return false };
    let events = KnownLocks::learn([run].into_iter(), &hints.keys).events(run);
    let grants = events.iter().filter(|it| it.attempt == 0 && it.kind == LockKind::Key && it.is_grant());
    let mut taken = BTreeSet::new();
    grants.clone().all(|it| it.index > emptied) && !grants.into_iter().all(|it| taken.insert(&it.lock))
}

/// Explains why these runs are no basis for a verdict.
fn without_basis(subject: &Subject, reference: &Reference) -> Option<Unjudgeable> {
    let run = reference.usual().next()?;
    let has_effects =
        |run: &RunRecord| (0..run.attempts.len()).any(|it| !reference.effects(run, it).is_empty());
    let is_checked = subject.setup.after.is_some() && reference.usual().any(super::stores::is_used);
    let (message, help) = if !reference.usual().any(has_effects) && !is_checked {
        let answer = run.attempts[0].answer().map(with_reason).unwrap_or_default();
        let help = match subject.is_service() {
            _ if super::stores::is_used(run) => {
                "the data in the store cannot be compared, so check them with `--after COMMAND`"
            }
            true => "check the request, and prepare its data with `--before COMMAND`",
            false => "if it prints a line when its work is done, name that line with `--effect REGEX`",
        };
        (format!("no work was seen: w1 {answer}, and changed no table or key and called nobody"), help)
    } else if let Some(message) = refused_request(subject, reference) {
        (message, "check that request, and prepare its data with `--before COMMAND`")
    } else if !repeats(reference) {
        let parts = unstable(reference).into_iter().collect::<Vec<_>>().join(", ");
        let example = example_difference(reference).map(|it| format!(" ({it})")).unwrap_or_default();
        let what = if parts.is_empty() { "the answers or the check".to_owned() } else { parts };
        let help = "make the work the same each time, and keep its data in the servers and not in files";
        (format!("the same work without overlap gave different results, in {what}{example}"), help)
    } else {
        return None;
    };
    Some(Unjudgeable {
        message,
        help: run.troubles.first().cloned().unwrap_or_else(|| help.to_owned()),
        has_begun: run.steps(0).next().is_some() || subject.is_service(),
        fallback: (!subject.is_service()).then_some(Fallback::LockSearch),
    })
}

/// Describes a request that is refused in every order, and has no effect. Nothing would overlap with the other one.
fn refused_request(subject: &Subject, reference: &Reference) -> Option<String> {
    (0..subject.work.len()).filter(|_| subject.is_service()).find_map(|copy| {
        let own = || reference.usual().flat_map(|run| &run.attempts).filter(move |it| it.copy == copy);
        let is_refused = !own().any(Attempt::is_success) && reference.paths(copy).iter().all(Vec::is_empty);
        let answer = own().next()?.answer().filter(|_| is_refused)?;
        Some(format!("{} {} in every order, and changed nothing", copy_name(copy), with_reason(answer)))
    })
}

/// The answer in words. That of a refused request has the beginning of its body.
fn with_reason(answer: &Answer) -> String {
    let words = super::wording::answered(answer, true);
    match answer {
        Answer::Http { status: 400.., body } => format!("{words} with {}", shorten(&body.to_string(), 100)),
        _ => words,
    }
}

fn unstable(reference: &Reference) -> BTreeSet<String> {
    let parts = reference.usual().flat_map(|run| reference.parts(run));
    parts
        .filter(|(name, part)| part.kind.is_data() && reference.noise.unstable.contains(name))
        .map(|(name, _)| name)
        .collect()
}

/// Describes one way in which the data of two repeats differ; `None` if they agree.
fn example_difference(reference: &Reference) -> Option<String> {
    let name = unstable(reference).pop_first()?;
    reference.usual().find_map(|run| {
        let first = reference.led_by(run.attempts[0].copy).next()?;
        let difference = Difference::of(&name, &reference.parts(run), &reference.parts(first));
        (difference.found != difference.expected).then(|| super::difference::describe(&difference, 1))
    })
}

/// Whether the repeats of each order agree, apart from noise.
fn repeats(reference: &Reference) -> bool {
    unstable(reference).is_empty() && reference.usual().all(|run| is_like_reference(run, reference))
}

/// Whether a run without overlap gives the same answers and data as the reference does in its order.
fn is_like_reference(run: &RunRecord, reference: &Reference) -> bool {
    let summary = |run: &RunRecord| {
        (run.attempts.iter().map(Attempt::label).collect::<Vec<_>>(), run.failed_check.is_some())
    };
    reference.led_by(run.attempts[0].copy).all(|other| {
        let parts = [run, other].map(|run| reference.parts(run));
        let is_data =
            |name: &String| parts.iter().flat_map(|parts| parts.get(name)).any(|part| part.kind.is_data());
        summary(run) == summary(other) && !differing(&parts[0], &parts[1]).iter().any(is_data)
    })
}

//! Runs the work without overlap, and checks that a search can build on these runs.

use super::drive::Profile;
use super::patterns::place;
use super::pool::{Job, Pool};
use super::references::References;
use crate::fault::InjectedFault;
use crate::history::baseline::Baseline;
use crate::history::locks::LockKind;
use crate::history::outcome::{Outcome, difference, differing};
use crate::history::roles::{Hints, Roles};
use crate::history::{History, sections, stores};
use crate::judge::lock::fails_by_renewal;
use crate::record::{Answer, Attempt, Happening, MAX_EVENTS, RunRecord};
use crate::schedule::{Extent, Moment, Schedule, Serial};
use crate::testbed::Subject;
use fencepost_model::Span;
use fencepost_report::program::facts::{Item, ItemKind, Role};
use fencepost_report::program::words::{copy_name, shorten, time};
use fencepost_wire::Verb;
use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;

/// The time after which a busy program is taken to work in an endless loop.
const ENDLESS: Span = Span::from_secs(60);
/// A program that has sent fewer statements by then gets the whole time limit.
const FEW_EVENTS: usize = 100;
/// The time that a first request may take longer than later ones.
const WARM_UP: Span = Span::from_millis(64);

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
    /// One turn of each copy, for a program that takes a lock in an endless loop.
    Turns,
    /// The search for programs that never end.
    Workers,
    /// A single copy, whose threads race with each other.
    OneCopy,
}

/// The references of a program, and the way in which it has to be run.
pub(super) struct Learned {
    pub references: References,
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
    let alone = References::new(hints.clone(), first.clone());
    if alone.baseline().usual.iter().any(|run| fails_by_renewal(run).is_some()) {
        return Ok(Ok(Learned { references: alone, is_cold: false }));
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
        true if subject.is_cold => Learned { references: References::default(), is_cold: true },
        true => {
            let mut references =
                References::new(hints.clone(), run([orders.clone(), varied.clone()].concat(), false, limit)?);
            // A first request is slower, which may be all that differs.
            if remembers(&first, &references) {
                references.extend(run(
                    references.usual().filter_map(slowed).take(1).collect(),
                    false,
                    limit,
                )?);
            }
            Learned { is_cold: remembers(&first, &references), references }
        }
        false => Learned {
            references: References::new(hints.clone(), [first, run(varied.clone(), false, limit)?].concat()),
            is_cold: false,
        },
    };
    if learned.is_cold {
        learned.references = References::new(hints.clone(), run([orders, varied].concat(), true, limit)?);
    }
    Ok(without_basis(subject, &learned.references).map_or(Ok(learned), Err))
}

/// Whether the runs from a cold start, or any later ones, are unlike their repeats.
fn remembers(cold: &[RunRecord], references: &References) -> bool {
    let (baseline, cold) = (references.baseline(), cold.iter().map(|it| History::of(it, &references.roles)));
    cold.chain(baseline.usual.clone()).any(|run| unlike_its_repeats(&run, &baseline).is_some())
}

/// The order of this run, with a first statement that is late.
fn slowed(run: &RunRecord) -> Option<Serial> {
    let mut serial = Serial::whole(run.attempts.iter().map(|attempt| attempt.copy));
    let first = place(run.attempts.first()?.copy, run.steps(0).next()?.1, Moment::Before);
    serial.turns[0].extent = Extent::Fault(first, InjectedFault::SlowWork(WARM_UP));
    Some(serial)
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
            attempt.ending().words(true),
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
    let Some((emptied, _)) = run.steps(0).find(|(_, step)| step.statement.verb == Verb::Flush) else {
        return false;
    };
    let run = History::of(run, &Roles::learn([run].into_iter(), hints));
    let grants = run.locks_of(0).filter(|it| it.kind == LockKind::Key && it.is_grant());
    let mut taken = BTreeSet::new();
    grants.clone().all(|it| it.index > emptied) && !grants.into_iter().all(|it| taken.insert(&it.lock))
}

/// Explains why these runs are no basis for a verdict.
fn without_basis(subject: &Subject, references: &References) -> Option<Unjudgeable> {
    let (baseline, record) = (&references.baseline(), references.usual().next()?);
    let run = &baseline.usual[0];
    let is_checked = subject.setup.after.is_some() && baseline.usual.iter().any(stores::is_used);
    // A job that takes a lock can be judged by its holders, and by stale reads.
    let has_lock = !subject.is_service()
        && run.locks.iter().any(|it| matches!(it.kind, LockKind::Key | LockKind::Lines));
    let (message, help) = if let Some(option) = unmatched_pattern(subject, baseline) {
        let message = format!("the program printed no line that matches `{option}`");
        return Some(Unjudgeable {
            message,
            help: "correct the pattern".to_owned(),
            has_begun: false,
            fallback: None,
        });
    } else if has_lock && baseline.usual.iter().all(|run| run.effects.is_empty()) {
        return None;
    } else if baseline.usual.iter().all(|run| run.effects.is_empty()) && !is_checked {
        let help = match subject.is_service() {
            _ if stores::is_used(run) => {
                "the data in the store cannot be compared, so check them with `--after COMMAND`"
            }
            true => "check the request, and prepare its data with `--before COMMAND`",
            false => "if it prints a line when its work is done, name that line with `--effect REGEX`",
        };
        let answer = with_reason(&run.attempts[0]);
        (format!("no work was seen: w1 {answer}, and changed no table or key and called nobody"), help)
    } else if let Some(message) = refused_request(subject, baseline) {
        (message, "check that request, and prepare its data with `--before COMMAND`")
    } else {
        let what = baseline.usual.iter().find_map(|run| unlike_its_repeats(run, baseline))?;
        if has_lock && !baseline.noise.unstable.is_empty() {
            return None;
        }
        let help = "make the work the same each time, and keep its data in the servers and not in files";
        (format!("the same work without overlap gave different results, in {what}"), help)
    };
    Some(Unjudgeable {
        message,
        help: record.troubles.first().cloned().unwrap_or_else(|| help.to_owned()),
        has_begun: run.steps(0).next().is_some() || subject.is_service(),
        fallback: None,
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

/// Describes a request that is refused in every order, and has no effect. Nothing would overlap with the other one.
fn refused_request(subject: &Subject, baseline: &Baseline<'_>) -> Option<String> {
    (0..subject.work.len()).filter(|_| subject.is_service()).find_map(|copy| {
        let own = || baseline.attempts_of(copy).map(|(.., attempt)| attempt);
        let is_refused = !own().any(Attempt::is_success) && baseline.paths(copy).iter().all(Vec::is_empty);
        let attempt = own().next().filter(|_| is_refused)?;
        Some(format!("{} {} in every order, and changed nothing", copy_name(copy), with_reason(attempt)))
    })
}

/// The answer in words. That of a refused request has the beginning of its body.
fn with_reason(attempt: &Attempt) -> String {
    let words = attempt.ending().words(true);
    match attempt.answer() {
        Some(Answer::Http { status: 400.., body }) => {
            format!("{words} with {}", shorten(&body.to_string(), 100))
        }
        _ => words,
    }
}

/// Says how a run without overlap differs from the usual runs in its order, apart from noise and from keys with an
/// expiry; `None` if it does not.
fn unlike_its_repeats(run: &History<'_>, baseline: &Baseline<'_>) -> Option<String> {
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
        let data =
            item.map(|item| format!("{} ({})", item.name, difference(&item, &own, &usual, 1).sentence()));
        data.or(is_other.then(|| "the answers or the check".to_owned()))
    })
}

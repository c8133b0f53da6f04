//! Runs the work without overlap, and checks that a search can build on these runs.

use super::drive::Profile;
use super::obstacles::{
    Fallback, Unjudgeable, fails_alone, is_whole_test, unlike_its_repeats, without_basis, without_job,
};
use super::patterns::place;
use super::pool::{Pool, Task};
use super::references::References;
use super::repeats::{Deed, never_accepted, not_repeated};
use crate::fault::InjectedFault;
use crate::history::History;
use crate::history::items::SCHEMA;
use crate::history::outcome::differing;
use crate::history::roles::Hints;
use crate::judge::lock::fails_by_renewal;
use crate::judge::sorted_labels;
use crate::record::{Attempt, RunRecord};
use crate::schedule::{Cast, Extent, Moment, Pace, Schedule, Serial, Watched};
use crate::testbed::{Subject, Testbed};
use fencepost_findings::facts::{Item, ItemKind, Role};
use fencepost_findings::obstacles::Obstacle;
use fencepost_model::Span;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// The time after which a busy program is taken to work in an endless loop.
const ENDLESS: Span = Span::from_secs(60);
/// A program that has sent fewer statements by then gets the whole time limit.
const FEW_EVENTS: usize = 100;
/// The time that a first request may take longer than later ones.
const WARM_UP: Span = Span::from_millis(64);

/// The references of a program, and the way in which it has to be run.
pub(super) struct Learned {
    pub references: References,
    /// Whether the services remember earlier runs, and have to be started anew for each.
    pub is_cold: bool,
}

pub(super) fn learn(
    subject: &Subject,
    hints: &Hints,
    deeds: &[Deed],
    pool: &Pool,
) -> io::Result<Result<Learned, Unjudgeable>> {
    let count = subject.work.len();
    let leaders =
        (0..count).filter(|copy| *copy < 2 || !(0..*copy).any(|other| subject.are_alike(other, *copy)));
    let orders: Vec<Serial> =
        leaders.map(|first| Serial::whole((0..count).map(|it| (first + it) % count))).collect();
    // Further testbeds would be cold when the first ones are warm.
    let workers = pool.size().min(orders.len());
    let run_with = |orders: Vec<Serial>, is_cold: bool, profile: Profile| -> io::Result<Vec<RunRecord>> {
        let task = |serial| Task { schedule: Schedule::Serial(serial), is_cold, is_optional: false };
        let tasks = orders.into_iter().map(task).collect();
        pool.run(tasks, workers, &Arc::new(profile)).flatten().collect()
    };
    let run = |orders, is_cold, limit| run_with(orders, is_cold, Profile::unknown(limit));
    let mut limit = subject.setup.limit.min(ENDLESS);
    let mut first = run(orders.clone(), false, limit)?;
    let is_slow =
        |run: &RunRecord| run.attempts.iter().any(|it| it.answer.is_none()) && run.events.len() < FEW_EVENTS;
    if limit < subject.setup.limit && first.iter().any(is_slow) {
        limit = subject.setup.limit;
        first = run(orders.clone(), false, limit)?;
    }
    // The service may only remember that it has seen the request, or remember another state.
    if first.iter().any(|run| not_repeated(deeds, run).is_some()) {
        first = run(orders.clone(), true, limit)?;
    }
    if let Some((obstacle, run)) = first.iter().find_map(|run| not_repeated(deeds, run).zip(Some(run))) {
        return Ok(Err(Unjudgeable { trouble: run.troubles.first().cloned(), ..obstacle.into() }));
    }
    if let Some(obstacle) = never_accepted(deeds, &first) {
        return Ok(Err(obstacle.into()));
    }
    if subject.key_names.learn(&first) {
        first = run(orders.clone(), true, limit)?;
    }
    let alone = References::new(hints.clone(), first.clone());
    if alone.baseline().usual.iter().any(|run| fails_by_renewal(run).is_some()) {
        return Ok(Ok(Learned { references: alone, is_cold: false }));
    }
    // A client fails by itself if it waits for a worker.
    let is_first = |run: &&RunRecord| deeds.get(run.attempts[0].copy).is_none_or(|deed| deed.is_at_home);
    let obstacles = first.iter().filter(is_first).filter_map(|run| fails_alone(subject, run, limit));
    if let Some(obstacle) = obstacles.min_by_key(|obstacle| obstacle.fallback.is_none()) {
        return Ok(Err(obstacle));
    }
    if count > 1 && !subject.is_service() && is_whole_test(&first[0], hints) {
        return Ok(Err(Unjudgeable { fallback: Some(Fallback::OneCopy), ..Obstacle::EmptiesRedis.into() }));
    }
    if subject.is_service()
        && !subject.is_cold
        && !subject.setup.is_single_use()
        && first.iter().all(changes_schema)
    {
        first = without_set_up(subject, pool, workers, (first, limit))?;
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
    let all = [orders.clone(), varied].concat();
    if learned.is_cold {
        learned.references = References::new(hints.clone(), run(all.clone(), true, limit)?);
    }
    // The turns so far were a second apart, to see late statements. If the service notices that, as a rate limit does,
    // they have to follow each other as closely as those of the search.
    let linger = Profile::of(&learned.references.baseline(), hints.table_lease()).linger;
    if subject.is_service() && linger < Some(Testbed::LEAST_QUIET) {
        let close = |orders| run_with(orders, learned.is_cold, Profile { linger, ..Profile::unknown(limit) });
        if close(orders[..1].to_vec())?.iter().any(|run| is_other(run, &learned.references)) {
            learned.references = References::new(hints.clone(), close(all)?);
        }
    }
    Ok(without_basis(subject, &learned.references).map_or(Ok(learned), Err))
}

fn changes_schema(run: &RunRecord) -> bool {
    run.changes.iter().any(|change| change.object == SCHEMA)
}

/// Lets all further runs start with the tables that the first request creates, and returns the first runs from there. If
/// that changes the answers, or if two first requests get in each other's way, it returns `first` and changes nothing.
fn without_set_up(
    subject: &Subject,
    pool: &Pool,
    workers: usize,
    (first, limit): (Vec<RunRecord>, Span),
) -> io::Result<Vec<RunRecord>> {
    let run = |schedules: Vec<Schedule>, workers| -> io::Result<Vec<RunRecord>> {
        let tasks =
            schedules.into_iter().map(|schedule| Task { schedule, is_cold: false, is_optional: false });
        pool.run(tasks.collect(), workers, &Arc::new(Profile::unknown(limit))).flatten().collect()
    };
    let endings = |run: &RunRecord| sorted_labels(&Vec::from_iter(run.attempts.iter().map(Attempt::ending)));
    let together = endings(&run(vec![Schedule::Together], 1)?[0]);
    if first.iter().all(|run| endings(run) != together) {
        return Ok(first);
    }
    subject.keeps_set_up.store(true, Ordering::Relaxed);
    let is_like = |(run, cold): (&RunRecord, &RunRecord)| {
        endings(run) == endings(cold) && !changes_schema(run) && !run.changes.is_empty()
    };
    match run(first.iter().map(|run| run.schedule.clone()).collect(), workers) {
        Ok(warm) if warm.iter().zip(&first).all(is_like) => return Ok(warm),
        Err(error) if error.kind() == io::ErrorKind::Interrupted => return Err(error),
        _ => subject.keeps_set_up.store(false, Ordering::Relaxed),
    }
    Ok(first)
}

/// Learns the job of a program that never ends. The inner error is `None` if the program is no worker.
pub(super) fn learn_job(
    subject: &Subject,
    hints: &Hints,
    pool: &Pool,
) -> io::Result<Result<Learned, Option<Unjudgeable>>> {
    let run = |casts: &[Cast]| -> io::Result<Vec<RunRecord>> {
        let schedules =
            casts.iter().map(|&cast| Schedule::Watched(Watched { cast, trial: None, pace: Pace::Quick }));
        let tasks = schedules.map(|schedule| Task { schedule, is_cold: true, is_optional: false });
        pool.run(tasks.collect(), pool.size(), &Arc::default()).flatten().collect()
    };
    let mut surveys = run(&[Cast::Together, Cast::Alone])?;
    if subject.key_names.learn(&surveys) {
        surveys = run(&[Cast::Together, Cast::Alone])?;
    }
    let mut references = References::new(hints.clone(), surveys);
    if references
        .job
        .as_ref()
        .is_some_and(|job| !job.is_periodic() && job.data.len() + job.expiring.len() > 0)
    {
        references.extend(run(&[Cast::Later])?);
    }
    let obstacle = references.job.as_ref().and_then(|job| without_job(subject, job));
    Ok(obstacle.map_or(Ok(Learned { references, is_cold: true }), Err))
}

/// Whether the runs from a cold start, or any later ones, are unlike their repeats.
fn remembers(cold: &[RunRecord], references: &References) -> bool {
    let (baseline, cold) = (references.baseline(), cold.iter().map(|it| History::of(it, &references.roles)));
    cold.chain(baseline.usual.clone()).any(|run| unlike_its_repeats(&run, &baseline).is_some())
}

/// Whether a run without overlap has other answers or data than all references in its order, expiring keys included.
fn is_other(run: &RunRecord, references: &References) -> bool {
    let (run, baseline) = (History::of(run, &references.roles), references.baseline());
    let is_data = |item: &Item| {
        item.kind != ItemKind::Answers
            && references.roles.of(item).0 == Role::Data
            && !references.noise.unstable.contains(item)
    };
    baseline.led_by(run.attempts[0].copy).all(|usual| {
        usual.endings() != run.endings()
            || differing(&baseline.outcome(&run), &baseline.outcome(usual)).iter().any(is_data)
    })
}

/// The order of this run, with a first statement that is late.
fn slowed(run: &RunRecord) -> Option<Serial> {
    let mut serial = Serial::whole(run.attempts.iter().map(|attempt| attempt.copy));
    let first = place(run.attempts.first()?.copy, run.steps(0).next()?.1, Moment::Before);
    serial.turns[0].extent = Extent::Fault(first, InjectedFault::SlowWork(WARM_UP));
    Some(serial)
}

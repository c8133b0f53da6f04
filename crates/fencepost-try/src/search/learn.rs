//! Runs the work without overlap, and checks that a search can build on these runs.

use super::drive::Profile;
use super::obstacles::{
    Fallback, Unjudgeable, fails_alone, is_whole_test, unlike_its_repeats, without_basis, without_job,
};
use super::patterns::place;
use super::pool::{Pool, Task};
use super::references::References;
use crate::fault::InjectedFault;
use crate::history::History;
use crate::history::roles::Hints;
use crate::judge::lock::fails_by_renewal;
use crate::record::RunRecord;
use crate::schedule::{Cast, Extent, Moment, Pace, Schedule, Serial, Watched};
use crate::testbed::Subject;
use fencepost_model::Span;
use fencepost_report::program::obstacles::Obstacle;
use std::io;
use std::sync::Arc;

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
        let task = |serial| Task { schedule: Schedule::Serial(serial), is_cold, is_optional: false };
        let tasks = orders.into_iter().map(task).collect();
        pool.run(tasks, workers, &Arc::new(Profile::unknown(limit))).flatten().collect()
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
        return Ok(Err(Unjudgeable { fallback: Some(Fallback::OneCopy), ..Obstacle::EmptiesRedis.into() }));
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
    let mut references = References::new(hints.clone(), run(&[Cast::Together, Cast::Alone])?);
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

/// The order of this run, with a first statement that is late.
fn slowed(run: &RunRecord) -> Option<Serial> {
    let mut serial = Serial::whole(run.attempts.iter().map(|attempt| attempt.copy));
    let first = place(run.attempts.first()?.copy, run.steps(0).next()?.1, Moment::Before);
    serial.turns[0].extent = Extent::Fault(first, InjectedFault::SlowWork(WARM_UP));
    Some(serial)
}

//! The rules that only concern workers. Their reference is the run without faults, in which the job is done once.

use super::verdict::{Course, Verdict};
use crate::fault::InjectedFault;
use crate::history::History;
use crate::history::job::Job;
use crate::history::job::leases::Leases;
use crate::history::job::marks::{Effect, mark};
use crate::history::job::ticks::REPEATS_OF_TWO_LEADERS;
use crate::history::outcome::{difference, differing, part};
use crate::record::{Condition, Happening, RunEvent};
use fencepost_findings::causes::Cause;
use fencepost_findings::facts::{Doubt, Symptom};
use fencepost_findings::jobs::{Culprit, JobDamage, Misdeed};
use fencepost_model::{Instant, Span};
use std::collections::BTreeMap;

/// A takeover within this time has waited for no lease.
const AT_ONCE: Span = Span::from_secs(5);

/// Damage, with the index of the event that does it; `None` if the damage is that something does not happen.
type Damage = (JobDamage, Option<usize>);

pub fn judge(run: &History<'_>, job: &Job) -> Verdict {
    let effects = job.effects(run.events);
    let (mut course, mut verdict) = (follow(job, run, &effects), Verdict::default());
    let damage = if job.is_periodic() {
        wrong_ticks(job, run, &effects)
    } else {
        wrong_work(job, run, &effects, &course).or_else(|| wrong_data(job, run, &mut verdict.doubts))
    };
    if let Some((damage, index)) = damage.or_else(|| failed_client(job, run, &course)) {
        course.damage = index;
        course.cause = Some(cause(job, run, &course, Some(&damage)));
        let watched = run.watch.end.since(run.watch.free_since());
        verdict.add(Some(Symptom::Job { damage, watched, culprit: culprit(run, &course) }));
    } else if let Some(line) = run.failed_check() {
        course.cause = Some(cause(job, run, &course, None));
        verdict.add(Some(Symptom::CheckFailed(line.clone())));
    }
    Verdict { course: Some(course), ..verdict }
}

/// Finds out who has had the job, and what has become of the locks.
fn follow(job: &Job, run: &History<'_>, effects: &[Effect]) -> Course {
    let (events, watch, leases) = (run.events, run.watch, Leases::of(run.events));
    let (mut takes_over, from) =
        (job.takeover(events, watch), |start: Option<usize>| start.map_or(0..0, |it| it..events.len()));
    let takeover = from(watch.struck.map(|it| it.index)).find(|index| takes_over.is(&events[*index]));
    let mut rerun = from(takeover)
        .filter(|it| Some(events[*it].attempt) != watch.victim())
        .skip_while(|it| !job.is_taken_with(&events[*it]))
        .find(|it| job.begins_with(&events[*it]));
    if let Some(ticks) = job.ticks.first() {
        // The next tick is no second run of this one.
        let tick =
            ticks.second_tick(effects).min(ticks.second_tick(&job.usual_effects())).unwrap_or(Instant::START);
        let is_in_tick =
            |it: &Effect| it.at > watch.struck_at() && it.at < tick + Span(ticks.period.0 / 8 * 7);
        rerun.take_if(|_| !effects.iter().any(|it| Some(it.attempt) != watch.victim() && is_in_tick(it)));
    }
    Course {
        has_claim: takes_over.has_claim,
        takeover,
        rerun,
        is_still_queued: job.source.changes.iter().any(|usual| {
            let is_consumed = !usual.removed.is_empty() && usual.added.is_empty() && !usual.expires;
            is_consumed && !run.changes.iter().any(|change| change.object == usual.object)
        }),
        gap: job.ticks.first().and_then(|ticks| ticks.longest_gap(effects, watch.struck_at())),
        stuck_lock: leases.stuck().or_else(|| left_lock(job, run)),
        removed_lock: leases.removed,
        ..Course::default()
    }
}

/// Finds a key that the victim has taken without an expiry and left for ever, although a copy without a fault gives it
/// back.
fn left_lock(job: &Job, run: &History<'_>) -> Option<(usize, String)> {
    let is_given_back = |name: &String| {
        let mut keys = job.source.events.iter().filter_map(RunEvent::step).flat_map(|step| &step.keys);
        keys.any(|key| key.name == *name && key.is_written && key.after.is_none())
    };
    let is_left = |name: &String| {
        run.changes.iter().any(|it| it.object == *name && !it.expires && it.removed.is_empty())
    };
    let steps = run.steps(run.watch.victim().filter(|_| !job.is_periodic())?);
    let taken = steps.flat_map(|(index, step)| step.keys.iter().map(move |key| (index, key)));
    let taken = taken.filter(|(index, key)| {
        key.is_written && key.condition == Condition::IfMissing && job.is_idle(&run.events[*index])
    });
    taken
        .filter(|(_, key)| is_left(&key.name) && is_given_back(&key.name))
        .last()
        .map(|(index, key)| (index, key.name.clone()))
}

fn wrong_work(job: &Job, run: &History<'_>, effects: &[Effect], course: &Course) -> Option<Damage> {
    let usual = job.usual_effects();
    let (usual_counts, counts) = (count(&usual), count(effects));
    let mut seen = BTreeMap::new();
    let is_repeat = |effect: &&Effect| {
        let repeats = names(effect).filter(|name| {
            let count = seen.entry((effect.kind.clone(), name.cloned())).or_insert(0);
            *count += 1;
            *count > *usual_counts.get(&(&effect.kind, *name)).unwrap_or(&1)
        });
        repeats.count() > 0
    };
    let is_short = |kind, name| counts.get(&(kind, name)) < usual_counts.get(&(kind, name));
    // A write whose copy ends before the answer is not recorded. Then the next run of the job sends it in vain.
    let is_done = |write: &RunEvent| {
        let name = |event: &'_ RunEvent| event.step().map(|step| step.statement.name.clone());
        let count = |events: &[RunEvent]| events.iter().filter(|it| name(it) == name(write)).count();
        count(run.events) >= count(&job.source.events)
    };
    let mut missing = usual.iter().filter(|it| names(it).all(|name| is_short(&it.kind, name)));
    let missing = missing.find(|it| !job.reported_write(it.index).is_some_and(is_done));
    let lost = missing.map(|it| {
        (JobDamage::Lost { work: job.work(&job.source.events, it), is_stored: course.is_still_queued }, None)
    });
    effects.iter().find(is_repeat).map(|it| twice(job, run, it)).or(lost)
}

fn twice(job: &Job, run: &History<'_>, effect: &Effect) -> Damage {
    (JobDamage::Twice { work: job.work(run.events, effect), is_tick: job.is_periodic() }, Some(effect.index))
}

/// The names under which an effect is counted: `None` for all of its kind, and that of its job.
fn names(effect: &Effect) -> impl Iterator<Item = Option<&String>> {
    [None].into_iter().chain(effect.job.as_ref().map(Some))
}

/// The number of effects of each kind, in all and for each name of a job.
fn count(effects: &[Effect]) -> BTreeMap<(&String, Option<&String>), usize> {
    let mut counts = BTreeMap::new();
    for effect in effects {
        for name in names(effect) {
            *counts.entry((&effect.kind, name)).or_insert(0) += 1;
        }
    }
    counts
}

fn wrong_data(job: &Job, run: &History<'_>, doubts: &mut Vec<Doubt>) -> Option<Damage> {
    let runs = [&History::of(&job.source, &job.roles), run];
    let [expected, found] = runs.map(|run| job.outcome(run));
    differing(&found, &expected).iter().filter(|item| job.compares(&item.name)).find_map(|item| {
        let [usual, own] =
            runs.map(|run| Vec::from_iter(run.effects.iter().filter(|it| it.items.contains(item))));
        // The same writes by one copy can only differ because they came later, as in a column with the date.
        if own.len() == usual.len() && own.iter().all(|effect| effect.attempt == own[0].attempt) {
            return None;
        }
        if job.noise.unstable.contains(item) {
            doubts.push(Doubt::Unstable(item.name.clone()));
            return None;
        }
        if job.locks.contains(&item.name) {
            // A lock may have been released.
            let is_new = !part(&found, item).surplus(part(&expected, item)).is_empty();
            doubts.extend(is_new.then(|| Doubt::GuessedLock(item.name.clone())));
            return None;
        }
        let surplus = own.last().map(|effect| effect.index).filter(|_| own.len() >= usual.len());
        Some((
            JobDamage::Data {
                difference: difference(item, &found, &expected, 1),
                is_surplus: surplus.is_some(),
            },
            surplus,
        ))
    })
}

fn wrong_ticks(job: &Job, run: &History<'_>, effects: &[Effect]) -> Option<Damage> {
    job.ticks.iter().find_map(|ticks| {
        // Later, the leaps of a run without faults make all timers fire at once.
        let until = if run.watch.struck.is_some() { Instant::NEVER } else { ticks.until };
        let repeats = ticks.repeats(&effects[..effects.partition_point(|effect| effect.at <= until)]);
        let since = run.watch.free_since();
        match repeats.first() {
            Some(first) if run.watch.struck.is_some() && lasts(&repeats, ticks.period) => {
                Some((JobDamage::TwoLeaders(job.work(run.events, first)), Some(first.index)))
            }
            Some(first) => Some(twice(job, run, first)),
            None => (ticks.own(effects).iter().filter(|it| it.at > since).count() <= ticks.size)
                .then_some((JobDamage::NoLeader, None)),
        }
    })
}

/// Whether the repeats go on for several periods.
fn lasts(repeats: &[&Effect], period: Span) -> bool {
    repeats.chunk_by(|one, next| next.at.since(one.at).0 < period.0 / 2).count() >= REPEATS_OF_TWO_LEADERS
}

/// Finds a client that failed because of a takeover. An earlier failure is the client's own time-out.
fn failed_client(job: &Job, run: &History<'_>, course: &Course) -> Option<Damage> {
    // A sweep may have to wait for the transaction of a late statement.
    let delayed_until = run.watch.resumed.filter(|_| run.watch.is_delayed());
    let swept =
        course.takeover.or(delayed_until.map(|end| run.events.partition_point(|event| event.at < end)))?;
    run.events.iter().enumerate().skip(swept).find_map(|(index, event)| {
        let attempt = &run.attempts[event.attempt];
        (event.what == Happening::Answered && job.clients.contains(&attempt.copy) && !attempt.is_success())
            .then(|| {
                (JobDamage::ClientFailed { copy: attempt.copy, line: attempt.last_line.clone() }, Some(index))
            })
    })
}

/// The cause of a run's damage, which is `None` if only the user's check has failed.
fn cause(job: &Job, run: &History<'_>, course: &Course, damage: Option<&JobDamage>) -> Cause {
    let (events, watch) = (run.events, run.watch);
    let is_victim = |event: &RunEvent| Some(event.attempt) == watch.victim();
    let is_at_once = course.takeover.is_some_and(|it| events[it].at.since(watch.struck_at()) < AT_ONCE);
    let works_on = |takeover: usize| {
        let ended = events.iter().position(|it| it.what == Happening::Answered && is_victim(it));
        events[takeover..ended.unwrap_or(events.len()).max(takeover)]
            .iter()
            .any(|it| is_victim(it) && job.is_effect(it))
    };
    let begins_anew = job.first_step().is_some_and(|first| {
        let mut earlier = events[..course.damage.unwrap_or(0)].iter();
        earlier.any(|it| is_victim(it) && Some(it.at) >= watch.resumed && mark(it) == mark(first))
    });
    let is_missing = match damage {
        None => watch.struck.is_some() && course.rerun.is_none(),
        Some(_) => course.damage.is_none(),
    };
    let was_removed = course
        .removed_lock
        .as_ref()
        .is_some_and(|(index, _)| Some(*index) < course.takeover.or(course.damage));
    match (damage, watch.fault()) {
        _ if is_missing && course.stuck_lock.is_some() => Cause::StuckLock,
        (Some(JobDamage::NoLeader), _) => Cause::NoLeader,
        _ if is_missing && course.rerun.is_some() => Cause::HalfDone,
        _ if is_missing => Cause::JobLost,
        (Some(JobDamage::ClientFailed { .. }), _) => Cause::JobAborted,
        _ if was_removed => Cause::ForeignRelease,
        (Some(JobDamage::TwoLeaders(_)), _) => Cause::TwoLeaders,
        (_, None) => Cause::NoLock,
        (_, Some(InjectedFault::Pause(_))) if job.is_periodic() && begins_anew => Cause::LateCopy,
        (_, Some(InjectedFault::Pause(_))) if !is_at_once || course.has_claim => Cause::LeaseRanOut,
        (_, Some(InjectedFault::Pause(_))) if job.is_periodic() => Cause::LateCopy,
        (_, Some(InjectedFault::Pause(_))) => Cause::NoLock,
        (_, Some(InjectedFault::Cut)) => Cause::NotIdempotent,
        (_, Some(InjectedFault::SlowWork(_))) => Cause::LeaseRanOut,
        _ if course.takeover.is_some_and(works_on) => Cause::RenewalStopped,
        _ => Cause::NotIdempotent,
    }
}

fn culprit(run: &History<'_>, course: &Course) -> Option<Culprit> {
    let removed = course.removed_lock.as_ref().filter(|_| course.cause == Some(Cause::ForeignRelease));
    let (index, key) = course.stuck_lock.as_ref().or(removed)?;
    let attempt = run.events[*index].attempt;
    let deed = match course.stuck_lock {
        None => Misdeed::Removes,
        Some(_) if Some(attempt) == run.watch.victim() => Misdeed::Leaves,
        Some(_) => Misdeed::Renews,
    };
    Some(Culprit { copy: run.attempts[attempt].copy, key: key.clone(), deed })
}

//! Chooses the steps of a worker's run that matter: the fault and the job, without the polls around them.

use super::length::{Weight, shortened};
use crate::fault::InjectedFault;
use crate::history::job::marks::{mark, quote};
use crate::history::job::{Job, MAX_REPEATS};
use crate::judge::Course;
use crate::record::{Happening, RunRecord};
use crate::schedule::Spot;
use fencepost_findings::causes::Cause;
use fencepost_findings::facts::{Deed, Ending, Line, Remark, Result};
use fencepost_findings::jobs::Position;
use fencepost_model::{Instant, Span};
use std::collections::BTreeMap;

pub fn story(job: &Job, run: &RunRecord, course: &Course) -> Vec<Line> {
    let (RunRecord { events, attempts, watch, .. }, damage) = (run, course.damage);
    let remarks = [
        (damage, Remark::Damage),
        (course.removed_lock.as_ref().map(|it| it.0), Remark::ForeignLock),
        (
            course.stuck_lock.as_ref().map(|it| it.0).filter(|_| course.cause == Some(Cause::StuckLock)),
            Remark::OrphanedLock,
        ),
    ];
    let since = if job.is_periodic() && watch.struck.is_some() {
        job.begin().min(watch.struck_at())
    } else {
        Instant::START
    };
    let effects = job.effects(events);
    let gap = course.gap.and_then(|(gap, _)| effects.windows(2).find(|it| it[1].at.since(it[0].at) >= gap));
    let until = damage.or(gap.map(|ticks| ticks[1].index)).map_or(Instant::NEVER, |index| events[index].at);
    let until = until.max(watch.resumed.unwrap_or(Instant::START));
    let line = |at, copy, deed| (Line { at, copy: Some(copy), deed, remark: None }, Weight::Essential);
    let (mut lines, mut repeats) = (Vec::new(), BTreeMap::new());
    for (index, event) in
        events.iter().enumerate().filter(|(_, it)| (since..=until + Span::from_secs(1)).contains(&it.at))
    {
        let remark = remarks.iter().find(|it| it.0 == Some(index)).map(|it| it.1);
        let count = repeats.entry((event.attempt, mark(event))).or_insert(0);
        *count += 1;
        let is_key = remark.is_some() || [course.takeover, course.rerun].contains(&Some(index));
        let is_told = is_key || (job.has(event) || job.is_unusual(event)) && *count <= MAX_REPEATS;
        let (pause, place) = (
            watch.pause().unwrap_or_default(),
            (watch.struck.is_some_and(|it| it.index == index)).then(|| position(job, run)),
        );
        let deed = match (&event.what, place) {
            (Happening::Step(_), _) if is_told => Deed::Statement(quote(event), Result::Written),
            (Happening::Printed { .. } | Happening::Logged { .. }, _) if is_told => {
                Deed::Prints(quote(event))
            }
            (Happening::Fault(InjectedFault::SlowWork(_)), Some(place)) => Deed::Late(pause, place),
            (Happening::Fault(fault), place) => Deed::Fault(fault.with_length(pause), place),
            (Happening::Answered, _) if attempts[event.attempt].ending() != Ending::Signal(9) => {
                Deed::Ends(attempts[event.attempt].ending())
            }
            _ => continue,
        };
        let weight = if is_key || mark(event).is_none() || job.is_effect(event) {
            Weight::Essential
        } else {
            Weight::Central
        };
        lines.push((Line { at: event.at, copy: Some(attempts[event.attempt].copy), deed, remark }, weight));
    }
    let late =
        attempts.iter().filter(|it| watch.struck.is_some() && (watch.struck_at()..until).contains(&it.began));
    lines.extend(late.take(MAX_REPEATS).map(|it| line(it.began, it.copy, Deed::Starts)));
    if let Some((resumed, victim)) = watch.resumed.zip(watch.victim()) {
        let position = lines.iter().position(|it| it.0.at >= resumed).unwrap_or(lines.len());
        lines.insert(position, line(resumed, attempts[victim].copy, Deed::GoesOn));
    }
    lines.sort_by_key(|it| it.0.at);
    shortened(lines)
}

/// The point at which the fault has struck.
pub fn position(job: &Job, run: &RunRecord) -> Position {
    let before = &run.events[..run.watch.index()];
    let is_held = run.schedule.trial().is_some_and(|trial| matches!(trial.spot, Spot::Statement(_)));
    let held = before.iter().rev().find_map(|event| match &event.what {
        Happening::Held { moment, statement } if is_held => {
            Some(Position::Statement(*moment, statement.text.clone()))
        }
        _ => None,
    });
    let latest = before
        .iter()
        .rfind(|it| Some(it.attempt) == run.watch.victim() && job.has(it) && it.at >= job.begin());
    held.unwrap_or_else(|| Position::Wait(latest.map(quote)))
}

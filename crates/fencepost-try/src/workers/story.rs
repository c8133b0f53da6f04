//! Tells a worker's run as a short story: the fault and the job, without the polls around them.

use super::events::mark;
use super::job::Job;
use super::plan::MAX_REPEATS;
use super::results::Judged;
use super::wording::{long_time, position, quote, who};
use crate::fault::InjectedFault;
use crate::record::{Happening, RunEvent};
use crate::story::MAX_STEPS;
use crate::words::copy_name;
use fencepost_machine::host::ProgramExit;
use fencepost_model::{Instant, Span};
use fencepost_report::program::StoryStep;
use fencepost_report::program::words::seconds;
use std::collections::BTreeMap;

/// The most characters of a statement in a story.
const STATEMENT_CHARS: usize = 54;

struct Line {
    at: Instant,
    step: StoryStep,
    is_essential: bool,
}

pub fn story(job: &Job, judged: &Judged) -> Vec<StoryStep> {
    let (run, verdict) = (&judged.run, &judged.verdict);
    let events = &run.record.events;
    let damage = verdict.damage.as_ref().and_then(|damage| damage.index());
    let remarks = [
        (damage, "the damage"),
        (verdict.removed_lock.as_ref().map(|it| it.0), "the lock of another copy"),
        (verdict.stuck_lock.as_ref().map(|it| it.0), "the lock of a copy that has ended"),
    ];
    let since = if job.is_periodic() && run.fault.is_some() {
        job.begin().min(run.struck_at())
    } else {
        Instant::START
    };
    let effects = job.effects(events);
    let gap = verdict.gap.and_then(|(gap, _)| effects.windows(2).find(|it| it[1].at.since(it[0].at) >= gap));
    let until = damage.or(gap.map(|ticks| ticks[1].index)).map_or(Instant::NEVER, |index| events[index].at);
    let until = until.max(run.resumed.unwrap_or(Instant::START));
    let (mut lines, mut repeats) = (Vec::new(), BTreeMap::new());
    for (index, event) in events
        .iter()
        .enumerate()
        .filter(|(_, event)| (since..=until + Span::from_secs(1)).contains(&event.at))
    {
        let wrong = remarks.iter().find(|it| it.0 == Some(index)).map(|it| it.1.to_owned());
        let count = repeats.entry((event.attempt, mark(event))).or_insert(0);
        *count += 1;
        let is_key = wrong.is_some() || [verdict.takeover, verdict.rerun].contains(&Some(index));
        let is_told = is_key || (job.has(event) || job.is_unusual(event)) && *count <= MAX_REPEATS;
        let text = match &event.what {
            Happening::Step(_) if is_told => quote(event, STATEMENT_CHARS),
            Happening::Printed { .. } | Happening::Logged { .. } if is_told => {
                format!("prints: {}", quote(event, STATEMENT_CHARS))
            }
            _ => match fault_or_end(job, judged, index, event) {
                Some(text) => text,
                None => continue,
            },
        };
        let is_essential = is_key || mark(event).is_none() || job.is_effect(event);
        lines.push(line(event.at, who(run, event), text, wrong, is_essential));
    }
    let late = run
        .record
        .attempts
        .iter()
        .filter(|it| run.fault.is_some() && (run.struck_at()..until).contains(&it.began));
    let starts =
        late.take(MAX_REPEATS).map(|it| line(it.began, copy_name(it.copy), "starts".to_owned(), None, true));
    lines.extend(starts.collect::<Vec<_>>());
    if let Some((resumed, fault)) = run.resumed.zip(run.fault) {
        let position = lines.iter().position(|line| line.at >= resumed).unwrap_or(lines.len());
        lines.insert(position, line(resumed, who(run, &events[fault]), "goes on".to_owned(), None, true));
    }
    lines.sort_by_key(|line| line.at);
    shortened(lines, run.struck_at())
}

fn line(at: Instant, who: String, text: String, wrong: Option<String>, is_essential: bool) -> Line {
    Line { at, step: StoryStep { at: seconds(at), who, text, wrong }, is_essential }
}

/// The text for a fault or for the end of a copy; `None` for other events.
fn fault_or_end(job: &Job, judged: &Judged, index: usize, event: &RunEvent) -> Option<String> {
    let run = &judged.run;
    let place = if run.fault == Some(index) { format!(" {}", position(job, run, 28)) } else { String::new() };
    match &event.what {
        Happening::Fault(InjectedFault::Pause(_)) => {
            Some(format!("is paused for {}{place}", long_time(judged.pause()?)))
        }
        Happening::Fault(InjectedFault::SlowWork(_)) => {
            Some(format!("is {} late{place}", long_time(judged.pause()?)))
        }
        Happening::Fault(InjectedFault::Terminate) => Some(format!("gets SIGTERM{place}")),
        Happening::Fault(_) => Some(format!("is killed{place}")),
        Happening::Answered => {
            let answer = run.record.attempts[event.attempt].answer()?;
            (*answer != crate::record::Answer::Exit(ProgramExit::Signal(9)))
                .then(|| run.record.attempts[event.attempt].ending().words(false))
        }
        _ => None,
    }
}

/// Drops lines until the story fits: first those that are not essential, and among them the furthest from the fault.
fn shortened(mut lines: Vec<Line>, fault: Instant) -> Vec<StoryStep> {
    while lines.len() > MAX_STEPS {
        let middle = lines.partition_point(|line| line.at < fault);
        let weakness = |index: &usize| {
            (lines[*index].step.wrong.is_none(), !lines[*index].is_essential, index.abs_diff(middle))
        };
        lines.remove((0..lines.len()).max_by_key(weakness).expect("there are more than enough lines"));
    }
    lines.into_iter().map(|line| line.step).collect()
}

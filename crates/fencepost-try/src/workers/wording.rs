//! Describes the results for workers in sentences.

use super::cause::WorkerCause;
use super::events::Effect;
use super::job::Job;
use super::judge::Damage;
use super::results::Judged;
use super::trial::{Spot, WorkerFault, WorkerRun};
use crate::fault::InjectedFault;
use crate::history::outcome::LINES;
use crate::record::{Happening, RunEvent};
use crate::schedule::Moment;
use crate::words::{copy_name, shorten, time};
use fencepost_model::Span;

/// The most characters of a statement or a line in a sentence.
const QUOTE_CHARS: usize = 60;

/// Writes a time of up to days with three or four digits.
pub fn long_time(span: Span) -> String {
    let rounded = |unit: u64| (span.as_millis() + unit / 2) / unit;
    match rounded(1000) {
        _ if span < Span::from_secs(1) => time(span),
        0..100 => time(Span::from_millis(rounded(10) * 10)),
        seconds @ 100..600 => format!("{seconds} s"),
        600..10_800 => format!("{} minutes", rounded(60_000)),
        _ => format!("{} hours", rounded(3_600_000)),
    }
}

pub fn who(run: &WorkerRun, event: &RunEvent) -> String {
    copy_name(run.record.attempts[event.attempt].copy)
}

/// The text of a statement or a line. Of a line, the time and the level that a logger puts in front are left out.
pub fn quote(event: &RunEvent, longest: usize) -> String {
    match &event.what {
        Happening::Printed { line, .. } | Happening::Logged { line } => {
            shorten(line.rsplit_once("] ").filter(|it| it.1.len() > 5).map_or(line, |it| it.1), longest)
        }
        Happening::Step(step) => shorten(&step.statement.text, longest),
        _ => String::new(),
    }
}

/// Says what an effect is, as the subject and the verb of a sentence.
fn deed(job: &Job, run: &WorkerRun, effect: &Effect) -> (String, &'static str) {
    match effect.kind.as_str() {
        LINES => (format!("\"{}\"", quote(&run.record.events[effect.index], QUOTE_CHARS)), "printed"),
        kind if job.data.contains(kind) => (kind.to_owned(), "added to"),
        kind => (kind.to_owned(), "sent"),
    }
}

/// Describes the damage in a sentence without a full stop.
pub fn headline(job: &Job, judged: &Judged) -> String {
    let (run, verdict) = (&judged.run, &judged.verdict);
    let watched = long_time(run.end.since(run.resumed.unwrap_or(run.struck_at())));
    let stuck = verdict.stuck_lock.as_ref().map(|(index, key)| {
        format!(
            ", because {} keeps renewing {key} for a copy that has ended",
            who(run, &run.record.events[*index])
        )
    });
    let removed = verdict.removed_lock.as_ref().filter(|_| judged.cause == Some(WorkerCause::ForeignRelease));
    let removed = removed.map(|(index, key)| format!(", because {}", removal(run, *index, key)));
    let what = match &verdict.damage {
        Some(Damage::Twice(effect) | Damage::TwoLeaders(effect)) => {
            let (what, verb) = deed(job, run, effect);
            let summary = match verdict.damage {
                Some(Damage::TwoLeaders(_)) => "two copies go on firing",
                _ if job.is_periodic() => "a tick fires twice",
                _ => "the job runs twice",
            };
            format!("{summary}: {what} was {verb} again")
        }
        Some(Damage::Lost(effect)) => {
            let (what, verb) = deed(job, &job.source, effect);
            let stored = if verdict.is_still_queued { ", although it is still stored" } else { "" };
            format!("the job was not done within {watched}{stored}: {what} was never {verb}")
        }
        Some(Damage::NoLeader) => format!("the ticks stopped, and did not go on within {watched}"),
        Some(Damage::Data { sentence, surplus: Some(_) }) => format!("the job runs twice: {sentence}"),
        Some(Damage::Data { sentence, .. }) => format!("the job was not done within {watched}: {sentence}"),
        Some(Damage::ClientFailed(index)) => {
            let event = &run.record.events[*index];
            let line = run.record.attempts[event.attempt].last_line.as_deref();
            let line = line.map(|line| format!(": {}", shorten(line, 120))).unwrap_or_default();
            format!("the job was done, but {} was told that it failed{line}", who(run, event))
        }
        Some(Damage::CheckFailed(line)) => format!("your check failed: {line}"),
        None => "nothing went wrong in this run".to_owned(),
    };
    what + &stuck.or(removed).unwrap_or_default()
}

pub fn removal(run: &WorkerRun, index: usize, key: &str) -> String {
    format!("{} removed {key} while another copy held it", who(run, &run.record.events[index]))
}

/// Says where the fault struck, such as `before: SET paid 1`.
pub fn position(job: &Job, run: &WorkerRun, longest: usize) -> String {
    let before = &run.record.events[..run.fault.unwrap_or(0)];
    let (Some(trial), victim) = (&run.trial, run.victim()) else { return String::new() };
    let held = before.iter().rev().find_map(|event| match &event.what {
        Happening::Held { moment, statement } if matches!(trial.spot, Spot::Statement(_)) => {
            Some((moment, statement))
        }
        _ => None,
    });
    let latest = before.iter().rfind(|it| Some(it.attempt) == victim && job.has(it) && it.at >= job.begin());
    match (held, latest) {
        (Some((Moment::Before, statement)), _) => format!("before: {}", shorten(&statement.text, longest)),
        (Some((_, statement)), _) => format!("after: {}", shorten(&statement.text, longest)),
        (None, Some(latest)) => format!("in the wait after: {}", quote(latest, longest)),
        (None, None) => "while it waits".to_owned(),
    }
}

/// Says which fault a run needs, and what follows after how long.
pub fn needs(job: &Job, judged: &Judged) -> String {
    let run = &judged.run;
    let Some(trial) = &run.trial else { return "no fault".to_owned() };
    let was_killed = run.record.events.iter().any(|it| it.what == Happening::Fault(InjectedFault::Kill));
    let fault = match trial.fault {
        WorkerFault::Pause(_) => {
            let pause = long_time(judged.pause().unwrap_or(Span::ZERO));
            match judged.lease() {
                Some(lease) => format!(
                    "a pause of {} at least, when the lease ends, and of {pause} in this run,",
                    long_time(lease)
                ),
                None => format!("a pause of {pause}"),
            }
        }
        WorkerFault::Delay => {
            format!(
                "a delay ({} in this run) while the rest of the copy goes on,",
                long_time(judged.pause().unwrap_or(Span::ZERO))
            )
        }
        WorkerFault::Kill => "a kill".to_owned(),
        WorkerFault::Deployment { grace } if was_killed => {
            format!("a deployment whose grace period of {} ends too early, with SIGTERM", long_time(grace))
        }
        WorkerFault::Deployment { .. } => "a deployment, with SIGTERM".to_owned(),
    };
    let first = trial.redeployed.map(|(copy, _)| format!("a deployment of {}, and then ", copy_name(copy)));
    let again =
        judged.time_to(judged.verdict.rerun).filter(|_| judged.pause().is_none() && judged.verdict.has_claim);
    let again = again.map(|time| format!(". It runs again {} later", long_time(time)));
    format!(
        "{}{fault} {}{}",
        first.unwrap_or_default(),
        position(job, run, QUOTE_CHARS),
        again.unwrap_or_default()
    )
}

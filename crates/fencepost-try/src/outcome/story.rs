//! Tells a run as a short story: the few steps that matter, each with its time.

use super::cause::{objects, touched_by_others};
use super::findings::OutcomeFinding;
use super::judge::has_deadlock;
use super::locks::{LockChange, LockEvent, LockKind};
use super::reference::Reference;
use super::wording::{answered, remark};
use crate::fault::InjectedFault;
use crate::record::{Happening, KeyUse, RunEvent, RunRecord, Step};
use crate::schedule::Moment;
use crate::store::ServerKind;
use crate::words::{copy_name, fault_line, round_lease, shorten, time};
use fencepost_model::{Instant, Span};
use fencepost_report::program::StoryStep;
use fencepost_wire::{Fact, Failure, Statement, StatementKind};
use std::collections::BTreeSet;

/// The most steps of a story. A few of them take two lines in a terminal.
pub const MAX_STEPS: usize = 16;
/// The most characters of a statement in a story.
const STATEMENT_CHARS: usize = 58;

/// The claim of a line to a place in the story, the strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    Essential,
    /// The line concerns the damaged data or a lock.
    Central,
    /// The line concerns data that both copies use and one of them writes.
    Shared,
    Other,
}

struct Line {
    at: Instant,
    step: StoryStep,
    weight: Weight,
}

struct Teller<'a> {
    run: &'a RunRecord,
    reference: &'a Reference,
    locks: Vec<LockEvent>,
    /// The name of the damaged part; `None` if the finding names none.
    damaged: Option<&'a str>,
    /// The statement that the database refused, if the finding names no damaged part.
    failed: Option<&'a Step>,
}

/// Tells a run. `finding` decides which steps matter, and which are marked as wrong.
pub fn story(run: &RunRecord, finding: Option<&OutcomeFinding>, reference: &Reference) -> Vec<StoryStep> {
    let damaged = finding.and_then(|finding| Some(finding.symptom.difference()?.name.as_str()));
    let has_failed = |step: &&Step| step.facts.iter().any(|fact| matches!(fact, Fact::Failed { .. }));
    let failed = run.events.iter().filter_map(RunEvent::step).find(has_failed).filter(|_| damaged.is_none());
    let teller = Teller { run, reference, locks: reference.locks.events(run), damaged, failed };
    let explanation = finding.and_then(|finding| finding.explanation.as_ref());
    let blamed = explanation.and_then(|it| Some((it.index?, remark(it.cause)?)));
    let effects = (0..run.attempts.len()).flat_map(|attempt| reference.effects(run, attempt));
    let last_write =
        effects.filter(|it| damaged.is_some_and(|name| it.parts.contains(name))).map(|it| it.index).max();
    let mut lines: Vec<Line> = teller.lease_ends().collect();
    for (index, event) in run.events.iter().enumerate() {
        let Some((who, text, weight)) = teller.line(index, event) else { continue };
        let wrong = match blamed {
            Some((blamed, remark)) if blamed == index => Some(remark),
            _ => (last_write == Some(index)).then_some("the damage"),
        };
        let weight = if wrong.is_some() { Weight::Essential } else { weight };
        let step = StoryStep { at: seconds(event.at), who, text, wrong: wrong.map(str::to_owned) };
        // A copy that polls, or that takes a lock on several servers, repeats itself.
        let last_own = lines.iter().rfind(|line| line.step.who == step.who);
        if wrong.is_some() || last_own.is_none_or(|last| last.step.text != step.text) {
            lines.push(Line { at: event.at, step, weight });
        }
    }
    lines.sort_by_key(|line| line.at);
    shortened(lines, finding.is_some())
}

/// Drops the weakest lines until the story fits, those far from the essential ones first.
fn shortened(mut lines: Vec<Line>, has_finding: bool) -> Vec<StoryStep> {
    lines.retain(|line| !has_finding || line.weight != Weight::Other);
    while lines.len() > MAX_STEPS {
        let marks: Vec<usize> =
            (0..lines.len()).filter(|it| lines[*it].weight == Weight::Essential).collect();
        let distance = |index: usize| marks.iter().map(|mark| mark.abs_diff(index)).min();
        let weakest = (0..lines.len())
            .max_by_key(|it| (lines[*it].weight, lines[*it].step.wrong.is_none(), distance(*it)));
        lines.remove(weakest.expect("there are more than enough lines"));
    }
    lines.into_iter().map(|line| line.step).collect()
}

pub(crate) fn seconds(at: Instant) -> String {
    at.in_seconds().trim_end_matches('s').to_owned()
}

impl Teller<'_> {
    fn name(&self, attempt: usize) -> String {
        copy_name(self.run.attempts[attempt].copy)
    }

    fn lease_ends(&self) -> impl Iterator<Item = Line> {
        let mut told = BTreeSet::new();
        self.locks.iter().filter_map(move |event| {
            let LockChange::Lost { expired: Some(at) } = event.change else { return None };
            let text =
                format!("ends the lease of {} on {}", self.name(event.attempt), shorten(&event.lock, 30));
            let step = StoryStep { at: seconds(at), who: "redis".to_owned(), text, wrong: None };
            let is_new = at <= self.run.events[event.index].at && told.insert((event.attempt, &event.lock));
            is_new.then_some(Line { at, step, weight: Weight::Essential })
        })
    }

    /// The subject and the text for an event; `None` if it is not told.
    fn line(&self, index: usize, event: &RunEvent) -> Option<(String, String, Weight)> {
        let (who, attempt) = (self.name(event.attempt), &self.run.attempts[event.attempt]);
        let delay = self.run.delay().map_or(Span::ZERO, |(_, length)| length);
        let text = match &event.what {
            Happening::Step(step) => {
                return Some((who, self.step(index, step)?, self.weight(index, event.attempt, step)));
            }
            Happening::Printed { line, .. } => format!("prints: {}", shorten(line, STATEMENT_CHARS)),
            Happening::Held { moment, statement } => {
                let later = self.run.events[index..].iter().filter(|it| it.attempt == event.attempt);
                let next =
                    later.clone().find(|it| matches!(it.what, Happening::Resumed | Happening::Fault(_)));
                let is_first =
                    !self.run.events[..index].iter().any(|it| matches!(it.what, Happening::Held { .. }));
                if is_first && self.run.schedule.fault().is_some() && !self.run.schedule.hits_waiter() {
                    return None;
                }
                let length =
                    next.map_or(Span::ZERO, |next| next.at.since(event.at)).max(Span::from_millis(1));
                format!("is {} late {}", time(length), position(*moment, statement))
            }
            Happening::Fault(fault) => {
                let held = self.run.events[..index].iter().rev().find_map(|it| match &it.what {
                    Happening::Held { moment, statement } => Some(position(*moment, statement)),
                    _ => None,
                });
                let held = held.unwrap_or_default();
                match *fault {
                    _ if self.run.schedule.hits_waiter() => "is killed while it waits".to_owned(),
                    InjectedFault::Pause(_) => format!("is paused for {} {held}", time(delay)),
                    InjectedFault::SlowWork(_) | InjectedFault::Silence(_) => {
                        fault_line(fault.with_length(delay), ServerKind::Redis)
                    }
                    InjectedFault::Error => return None,
                    InjectedFault::SetClock(_) => {
                        return Some((
                            self.name(1.min(self.run.attempts.len() - 1)),
                            fault_line(*fault, ServerKind::Redis),
                            Weight::Essential,
                        ));
                    }
                    fault if fault.affects_server() => {
                        return Some((
                            "server".to_owned(),
                            fault_line(fault, ServerKind::Redis),
                            Weight::Essential,
                        ));
                    }
                    fault => format!("{} {held}", fault_line(fault, ServerKind::Redis)),
                }
            }
            Happening::Resumed
            | Happening::Logged { .. }
            | Happening::Entered { .. }
            | Happening::Left { .. } => return None,
            Happening::Answered
                if event.attempt == usize::from(self.run.schedule.hits_waiter())
                    && self.run.schedule.fault() == Some(InjectedFault::Kill) =>
            {
                return None;
            }
            Happening::Answered => answered(attempt.answer()?, false),
        };
        Some((who, text, Weight::Essential))
    }

    fn weight(&self, index: usize, attempt: usize, step: &Step) -> Weight {
        let used = objects(step);
        // The end of a transaction matters only if something was written or locked in it.
        let earlier =
            self.run.steps(attempt).filter(|(other, it)| *other < index && it.connection == step.connection);
        let has_written = earlier
            .last()
            .is_some_and(|(_, it)| it.statement.kind != StatementKind::Read || it.facts.len() > 1)
            || self.reference.effects(self.run, attempt).iter().any(|effect| effect.index == index);
        let is_central = |fact: &Fact| {
            matches!(fact, Fact::Called(_))
                || has_written && matches!(fact, Fact::Committed | Fact::RolledBack)
        };
        // A failure is explained by the writes to its table, and by what a copy read just before such a write.
        let is_rival = |step: &Step| {
            step.statement.kind != StatementKind::Read
                && self.failed.is_some_and(|it| !objects(it).is_disjoint(&objects(step)))
        };
        let next = self
            .run
            .steps(attempt)
            .find(|(other, it)| *other > index && it.statement.kind != StatementKind::Rollback);
        let is_deadlock = self.failed.is_some_and(|failed| has_deadlock(&failed.facts));
        let is_clue = is_rival(step) || !is_deadlock && next.is_some_and(|(_, next)| is_rival(next));
        if is_deadlock && step.statement.kind == StatementKind::Read {
            return Weight::Other;
        }
        let is_write = |step: &Step| step.statement.kind != StatementKind::Read;
        let is_lock = self.locks.iter().any(|event| event.index == index && event.kind != LockKind::Row);
        let is_end = matches!(step.statement.kind, StatementKind::Commit | StatementKind::Rollback)
            || step.server.is_none();
        if step.facts.iter().any(|fact| matches!(fact, Fact::Failed { .. })) {
            Weight::Essential
        } else if is_lock
            || is_clue
            || super::stores::is_message(step) && self.damaged.is_none()
            || self.damaged.is_some_and(|name| used.contains(name))
            || is_end && step.facts.iter().any(is_central)
        {
            Weight::Central
        } else if !used
            .is_disjoint(&touched_by_others(self.run, attempt, |other| is_write(step) || is_write(other)))
        {
            Weight::Shared
        } else {
            Weight::Other
        }
    }

    fn step(&self, index: usize, step: &Step) -> Option<String> {
        let event = &self.run.events[index];
        let own = self
            .locks
            .iter()
            .filter(|it| it.index == index && it.attempt == event.attempt && it.kind != LockKind::Row);
        let is_implied =
            step.statement.kind == StatementKind::Commit || step.statement.kind == StatementKind::Rollback;
        if let Some(grant) = own.clone().find(|it| it.is_grant() && !is_implied)
            && own.clone().any(|it| it.change == LockChange::Released && it.lock == grant.lock)
        {
            return Some(format!("takes and releases {}", shorten(&grant.lock, 36)));
        }
        if let Some(text) = own.filter(|_| !is_implied).find_map(|lock| lock_line(lock, event.at)) {
            return Some(text);
        }
        if !step.keys.is_empty() && step.facts.is_empty() {
            let data =
                step.keys.iter().filter(|key| key.is_written || !self.reference.locks.is_key(&key.name));
            let key = data
                .max_by_key(|key| key.is_written)
                .or(step.keys.first().filter(|_| step.statement.kind == StatementKind::Read));
            return key.map(key_line);
        }
        let text = shorten(&step.statement.text, STATEMENT_CHARS);
        let commits = step.facts.contains(&Fact::Committed);
        let is_locked = step.facts.iter().any(|fact| matches!(fact, Fact::Granted { is_row: true, .. }));
        let line = step.facts.iter().filter_map(|fact| match fact {
            Fact::Failed { kind: Failure::Injected, .. } => {
                Some((0, format!("gets an error for: {}", shorten(&text, 39))))
            }
            Fact::Failed { message, .. } => {
                Some((0, format!("{} fails: {}", shorten(&text, 28), shorten(message, 22))))
            }
            Fact::Committed if is_implied => Some((1, "commits".to_owned())),
            Fact::RolledBack if is_implied => Some((1, "rolls back".to_owned())),
            Fact::Called(call) if call.key.is_some() => Some((2, format!("sends {text}, with a key"))),
            Fact::Called(_) | Fact::Sent { status: None, .. } => Some((2, format!("sends {text}"))),
            Fact::Sent { status: Some(status), .. } => {
                Some((2, format!("gets {status} for {}", shorten(&text, STATEMENT_CHARS - 13))))
            }
            Fact::Wrote { .. } if commits => Some((2, text.clone())),
            Fact::Wrote { .. } => {
                Some((2, format!("{} (uncommitted)", shorten(&text, STATEMENT_CHARS - 14))))
            }
            Fact::Unmatched { .. } => {
                Some((3, format!("{} (changes nothing)", shorten(&text, STATEMENT_CHARS - 18))))
            }
            Fact::Read { object, result, .. } => {
                let verb = if is_locked { "locks and reads" } else { "reads" };
                Some((4, shorten(&format!("{verb} {object}: {result}"), STATEMENT_CHARS)))
            }
            _ => None,
        });
        Some(line.min_by_key(|(rank, _)| *rank).map_or(text.clone(), |(_, line)| line))
    }
}

fn position(moment: Moment, statement: &Statement) -> String {
    let word = match moment {
        Moment::Before => "before",
        Moment::Inside => "to commit",
        Moment::After => "after",
    };
    format!("{word}: {}", shorten(&statement.text, 28))
}

fn lock_line(event: &LockEvent, at: Instant) -> Option<String> {
    let lock = shorten(&event.lock, 36);
    let lock = if event.kind == LockKind::Table { format!("the lock in {lock}") } else { lock };
    Some(match event.change {
        LockChange::Granted { expires: Some(end) } => {
            format!("takes {lock} for {}", time(round_lease(end.since(at))))
        }
        LockChange::Granted { expires: None } => format!("takes {lock}"),
        LockChange::Renewed { .. } => format!("renews {lock}"),
        LockChange::Refused => format!("finds {lock} taken"),
        LockChange::Released => format!("gives {lock} back"),
        LockChange::Overwrote => format!("overwrites {lock}"),
        LockChange::RemovedForeign => format!("removes {lock}"),
        LockChange::Lost { .. } => return None,
    })
}

fn key_line(key: &KeyUse) -> String {
    let name = shorten(&key.name, 30);
    match (key.is_written, key.after.as_ref().map(|value| shorten(&value.text, 24))) {
        (false, Some(value)) => format!("reads {name}: {value}"),
        (false, None) => format!("reads {name}: nothing there"),
        (true, Some(value)) => format!("writes {name} = {value}"),
        (true, None) => format!("removes {name}"),
    }
}

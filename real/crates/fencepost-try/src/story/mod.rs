//! Chooses the few steps of a run that matter: the stale read, the write that overtook it, the locks and the damage.

pub mod job;
mod length;

use crate::fault::InjectedFault;
use crate::history::items::named_items;
use crate::history::locks::{LockChange, LockEvent, LockKind};
use crate::history::roles::Roles;
use crate::history::{History, stores};
use crate::judge::explanation::Explanation;
use crate::record::{Happening, RunEvent, RunRecord, Step};
use crate::schedule::Schedule;
use crate::words::round_lease;
use fencepost_findings::facts::{Deed, Item, Line, LockStep, Remark, Result, Symptom, Wrong};
use fencepost_findings::jobs::Position;
use fencepost_model::Span;
use fencepost_wire::{Fact, Failure, StatementKind, shape};
use length::{Weight, shortened};
use std::collections::BTreeSet;

/// An update that is longer than this shows only its damaged column.
const SHORT_UPDATE: usize = 44;

struct Teller<'a> {
    run: History<'a>,
    roles: &'a Roles,
    /// Whether the faults are at numbered places. They then have their planned lengths, and set the copy's own clock.
    is_numbered: bool,
    /// The damaged item, and its damaged column.
    damaged: Option<&'a Item>,
    column: Option<&'a str>,
    /// The statement that the database refused, if the finding names no damaged item.
    failed: Option<&'a Step>,
}

/// Tells a run. The finding decides which steps matter, and which are marked as wrong.
pub fn story(
    record: &RunRecord,
    finding: Option<(&Symptom, Option<&Explanation>)>,
    roles: &Roles,
) -> Vec<Line> {
    let (run, difference) = (History::of(record, roles), finding.and_then(|it| it.0.difference()));
    let (damaged, explanation) = (difference.map(|it| &it.item), finding.and_then(|it| it.1));
    let column = difference.and_then(|it| match &it.wrong {
        Wrong::Value { column, .. } | Wrong::Distance { column } | Wrong::Link { column } => {
            column.split('.').next()
        }
        _ => None,
    });
    let failed = run.find(|fact| matches!(fact, Fact::Failed { .. })).filter(|_| damaged.is_none());
    let stale = explanation.and_then(|it| it.stale.as_ref());
    let last_write = run.effects.iter().rfind(|it| damaged.is_some_and(|item| it.items.contains(item)));
    let blamed = explanation.filter(|it| it.cause.remark().is_some());
    let remarks = [
        blamed.and_then(|it| Some((it.index?, Remark::Blamed(it.cause)))),
        stale.map(|it| (it.write, Remark::Overtakes)),
        last_write.map(|effect| (effect.index, Remark::Damage)),
        stale.map(|it| (it.read, Remark::StaleRead)),
    ];
    let teller = Teller {
        is_numbered: matches!(record.schedule, Schedule::Numbered(_)),
        roles,
        damaged,
        column,
        failed: failed.and_then(|it| run.events[it].step()),
        run,
    };
    let mut lines: Vec<(Line, Weight)> = teller.lease_ends().map(|line| (line, Weight::Essential)).collect();
    for (index, event) in record.events.iter().enumerate() {
        let Some((copy, deed)) = teller.deed(index, event) else { continue };
        let remark = remarks.iter().flatten().find(|it| it.0 == index).map(|it| it.1);
        let step = event.step().filter(|_| remark.is_none());
        // A copy that polls, or that takes a lock on several servers, repeats itself.
        if remark.is_some()
            || lines.iter().rfind(|it| it.0.copy == copy).is_none_or(|last| last.0.deed != deed)
        {
            let weight = step.map_or(Weight::Essential, |step| teller.weight(index, event.attempt, step));
            lines.push((Line { at: event.at, copy, deed, remark }, weight));
        }
    }
    lines.sort_by_key(|(line, _)| line.at);
    lines.retain(|(_, weight)| finding.is_none() || *weight != Weight::Other);
    shortened(lines)
}

impl Teller<'_> {
    fn lease_ends(&self) -> impl Iterator<Item = Line> {
        let mut told = BTreeSet::new();
        self.run.locks.iter().filter_map(move |event| {
            let LockChange::Lost { expired: Some(at) } = event.change else { return None };
            let deed =
                Deed::LeaseEnds { holder: self.run.attempts[event.attempt].copy, lock: event.lock.clone() };
            let is_new = at <= self.run.at(event.index) && told.insert((event.attempt, &event.lock));
            is_new.then_some(Line { at, copy: None, deed, remark: None })
        })
    }

    /// The copy and the deed of an event; `None` if it is not told.
    fn deed(&self, index: usize, event: &RunEvent) -> Option<(Option<usize>, Deed)> {
        let (run, strike) = (&self.run, self.run.strike().filter(|it| it.attempt == event.attempt));
        let deed = match &event.what {
            Happening::Step(step) => self.step(index, step)?,
            Happening::Printed { line, .. } | Happening::Entered { line } | Happening::Left { line } => {
                Deed::Prints(line.clone())
            }
            Happening::Held { .. } if strike.is_some_and(|it| index < it.index) => return None,
            Happening::Held { moment, statement } => {
                let mut later = run.events[index..].iter().filter(|it| it.attempt == event.attempt);
                let next = later.find(|it| matches!(it.what, Happening::Resumed | Happening::Fault(_)));
                let length =
                    next.map_or(Span::ZERO, |next| next.at.since(event.at)).max(Span::from_millis(1));
                Deed::Late(length, Position::Statement(*moment, statement.text.clone()))
            }
            Happening::Fault(InjectedFault::Error) | Happening::Resumed | Happening::Logged { .. } => {
                return None;
            }
            Happening::Fault(fault @ InjectedFault::SetClock(_)) if !self.is_numbered => {
                return Some((
                    run.attempts.get(1).or(run.attempts.first()).map(|it| it.copy),
                    Deed::Fault(*fault, None),
                ));
            }
            Happening::Fault(fault) if fault.affects_server() => {
                return Some((None, Deed::Fault(*fault, None)));
            }
            Happening::Fault(fault) => {
                let is_placed = !matches!(fault, InjectedFault::SlowWork(_) | InjectedFault::Silence(_));
                let place = strike
                    .and_then(|it| it.at)
                    .map(|(moment, it)| Position::Statement(moment, it.text.clone()));
                let place = is_placed.then(|| place.unwrap_or(Position::Wait(None)));
                Deed::Fault(fault.with_length(run.delay().map_or(Span::ZERO, |(_, length)| length)), place)
            }
            Happening::Answered if strike.is_some_and(|it| it.fault == InjectedFault::Kill) => return None,
            Happening::Answered => Deed::Ends(run.attempts[event.attempt].ending()),
        };
        Some((Some(run.attempts[event.attempt].copy), deed))
    }

    fn weight(&self, index: usize, attempt: usize, step: &Step) -> Weight {
        let (run, used) = (&self.run, named_items(step));
        let is_write = |step: &Step| step.statement.kind != StatementKind::Read;
        let has = |step: &Step, is_wanted: fn(&Fact) -> bool| step.facts.iter().any(is_wanted);
        // The end of a transaction matters only if something was written or locked in it.
        let previous = run
            .steps(attempt)
            .filter(|(other, it)| *other < index && it.connection == step.connection)
            .last();
        let has_written = previous.is_some_and(|(_, it)| is_write(it) || it.facts.len() > 1)
            || run.effects.iter().any(|effect| effect.index == index);
        let is_end =
            matches!(step.statement.kind, StatementKind::Commit | StatementKind::Rollback) && has_written;
        // A failure is explained by the writes to its table, and by what a copy read just before such a write.
        let is_rival = |step: &Step| {
            is_write(step) && self.failed.is_some_and(|it| !named_items(it).is_disjoint(&named_items(step)))
        };
        let next = run
            .steps(attempt)
            .find(|(other, it)| *other > index && it.statement.kind != StatementKind::Rollback);
        let is_deadlock = self
            .failed
            .is_some_and(|it| has(it, |fact| matches!(fact, Fact::Failed { kind: Failure::Deadlock, .. })));
        let others = run
            .all_steps()
            .filter(|(other, it)| run.events[*other].attempt != attempt && (is_write(step) || is_write(it)));
        if is_deadlock && !is_write(step) {
            Weight::Other
        } else if step.has_failed() {
            Weight::Essential
        } else if run.locks.iter().any(|event| event.index == index && event.is_proper())
            || is_rival(step)
            || !is_deadlock && next.is_some_and(|(_, next)| is_rival(next))
            || stores::is_message(step) && self.damaged.is_none()
            || self.damaged.is_some_and(|item| used.contains(item))
            || is_end
            || has(step, |fact| matches!(fact, Fact::Called(_) | Fact::Published { .. }))
        {
            Weight::Central
        } else if others.into_iter().any(|(_, other)| !used.is_disjoint(&named_items(other))) {
            Weight::Shared
        } else {
            Weight::Other
        }
    }

    fn step(&self, index: usize, step: &Step) -> Option<Deed> {
        let (statement, event) = (&step.statement, &self.run.events[index]);
        let is_end = matches!(statement.kind, StatementKind::Commit | StatementKind::Rollback);
        let mut own =
            self.run.locks_of(event.attempt).filter(|it| it.index == index && it.is_proper() && !is_end);
        let lock = |it: &LockEvent, step| Deed::Lock {
            name: it.lock.clone(),
            is_table: it.kind == LockKind::Table,
            step,
        };
        let is_released = |grant: &&LockEvent| {
            own.clone().any(|it| it.change == LockChange::Released && it.lock == grant.lock)
        };
        let brief = own
            .clone()
            .filter(|it| it.is_grant())
            .find(is_released)
            .map(|it| lock(it, LockStep::TakesAndReleases));
        if let Some(deed) = brief.or_else(|| own.find_map(|it| Some(lock(it, lock_step(it.change, event)?))))
        {
            return Some(deed);
        }
        if !step.keys.is_empty() && step.facts.is_empty() {
            let data = step.keys.iter().filter(|key| key.is_written || !self.roles.is_lock_key(&key.name));
            let key = data
                .max_by_key(|key| {
                    (key.is_written, self.damaged.is_some_and(|it| it.name == shape(&key.name)))
                })
                .or(step.keys.first().filter(|_| statement.kind == StatementKind::Read))?;
            let (name, value) = (key.name.clone(), key.after.as_ref().map(|it| it.text.clone()));
            let writes_elsewhere = self.run.effects.iter().any(|it| it.statements.contains(&statement.name));
            return Some(match key.is_written {
                true => Deed::Writes { name, value, is_committed: true },
                false if writes_elsewhere => Deed::Statement(statement.text.clone(), Result::Unmatched),
                false => Deed::Reads { name, value, is_locked: false },
            });
        }
        let is_committed = step.facts.contains(&Fact::Committed);
        let is_locked = step.facts.iter().any(|fact| matches!(fact, Fact::Granted { is_row: true, .. }));
        let damaged_cell = |table: &str, cells: &[(String, String)]| {
            let own = cells.iter().filter(|_| self.damaged.is_some_and(|item| item.name == table));
            own.into_iter().find(|(name, _)| Some(name.as_str()) == self.column).cloned()
        };
        let plain = |result| Deed::Statement(statement.text.clone(), result);
        let deeds = step.facts.iter().filter_map(|fact| match fact {
            Fact::Failed { kind: Failure::Injected, .. } => Some((0, plain(Result::InjectedError))),
            Fact::Failed { message, .. } => Some((0, plain(Result::Failed(message.clone())))),
            Fact::Committed if is_end => Some((1, Deed::Commits)),
            Fact::RolledBack if is_end => Some((1, Deed::RollsBack)),
            Fact::Called(call) if call.key.is_some() => Some((2, plain(Result::SentWithKey))),
            Fact::Called(_) => Some((2, plain(Result::Sent(None)))),
            Fact::Sent { status, .. } => Some((2, plain(Result::Sent(*status)))),
            Fact::Wrote { object, .. } => Some(match damaged_cell(object, &statement.assigned) {
                Some((column, value)) if statement.text.len() > SHORT_UPDATE => {
                    (2, Deed::Writes { name: format!("{object}.{column}"), value: Some(value), is_committed })
                }
                _ => (2, plain(if is_committed { Result::Written } else { Result::Uncommitted })),
            }),
            Fact::Unmatched { .. } => Some((3, plain(Result::Unmatched))),
            Fact::Read { object, result, cells } => {
                let value = damaged_cell(object, cells)
                    .map_or(result.clone(), |(column, value)| format!("{column} = {value}"));
                Some((4, Deed::Reads { name: object.clone(), value: Some(value), is_locked }))
            }
            _ => None,
        });
        Some(deeds.min_by_key(|(rank, _)| *rank).map_or(plain(Result::Written), |(_, deed)| deed))
    }
}

fn lock_step(change: LockChange, event: &RunEvent) -> Option<LockStep> {
    Some(match change {
        LockChange::Granted { expires } => {
            LockStep::Takes(expires.map(|end| round_lease(end.since(event.at))))
        }
        LockChange::Renewed { .. } => LockStep::Renews,
        LockChange::Refused => LockStep::FindsTaken,
        LockChange::Released => LockStep::Releases,
        LockChange::Overwrote => LockStep::Overwrites,
        LockChange::RemovedForeign => LockStep::Removes,
        LockChange::Lost { .. } => return None,
    })
}

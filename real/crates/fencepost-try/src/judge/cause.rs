//! Explains damage by the stale read behind it, and by the locks of its reader and its writer.

use super::explanation::{Explanation, blame};
use super::lock;
use crate::fault::InjectedFault;
use crate::history::baseline::Baseline;
use crate::history::conflicts::{self, Conflict, is_read};
use crate::history::effects::Effect;
use crate::history::items::{SCHEMA, named_items};
use crate::history::locks::{self, LockChange, LockEvent, LockKind};
use crate::history::work::Progress;
use crate::history::{History, sections, stores};
use crate::record::Happening;
use fencepost_findings::causes::Cause;
use fencepost_findings::facts::{Item, ItemKind, Moment, Situation, Store, Symptom};
use fencepost_model::Span;
use fencepost_wire::{Fact, Failure, StatementKind};
use std::cmp::Reverse;
use std::collections::BTreeSet;

struct Case<'a> {
    run: &'a History<'a>,
    baseline: &'a Baseline<'a>,
    symptom: &'a Symptom,
    damaged: Option<&'a Item>,
    /// The events of the locks that are meant to guard the work.
    locks: Vec<&'a LockEvent>,
    /// The tables in which the copies lock different rows. These locks keep nobody out.
    apart: BTreeSet<&'a String>,
    conflicts: Vec<Conflict>,
    /// The last stale read that the damage may come from.
    stale: Option<Conflict>,
}

/// The questions that decide the cause. The first with an answer wins, and without any it is a missing lock.
const QUESTIONS: [fn(&Case<'_>) -> Option<Explanation>; 13] = [
    |case| case.told_by_symptom(),
    |case| case.within_one_copy(),
    |case| case.refused_by_server(),
    |case| case.dropped_by_renewal(),
    |case| case.never_granted_or_lost(),
    |case| case.granted_twice(),
    |case| case.unseen_lock(),
    |case| case.failed_without_overlap(),
    |case| case.different_locks(),
    |case| case.released_early(true),
    |case| case.read_early(),
    |case| case.released_early(false),
    |case| case.not_covered(),
];

/// Finds the cause of a run's damage.
pub fn explain(run: &History<'_>, symptom: &Symptom, baseline: &Baseline<'_>) -> Explanation {
    let (damaged, conflicts) = (symptom.difference().map(|it| &it.item), conflicts::of(run));
    let (mut locks, apart) = (guarding_locks(run), run.tables_locked_at_once());
    locks.retain(|it| it.kind != LockKind::Row || !apart.contains(&it.lock));
    // If an order is enough to spoil a table, or to use one of its rows up twice, then it was never a lock.
    let is_data =
        |lock: &String| baseline.roles.records.contains(lock) || damaged.is_some_and(|it| it.name == *lock);
    locks.retain(|it| run.fault().is_some() || it.kind == LockKind::Row || !is_data(&it.lock));
    let items: BTreeSet<Item> = damaged.into_iter().cloned().collect();
    let matters = |it: &&Conflict| match symptom {
        Symptom::Failed { attempt, .. } => it.reader == *attempt && is_before_failure(run, it),
        _ => {
            it.is_cycle
                && (it.refreshed == usize::MAX || it.reaches(run, &items) || damaged == Some(&it.item))
        }
    };
    let rank = |it: &&Conflict| {
        (
            it.reaches(run, &items),
            it.is_plain,
            !apart.contains(&it.item.name),
            damaged == Some(&it.item),
            it.read,
        )
    };
    let stale = conflicts
        .iter()
        .filter(matters)
        .max_by_key(rank)
        .filter(|it| it.is_plain || it.reaches(run, &items))
        .cloned();
    let case = Case { run, baseline, symptom, damaged, locks, apart, conflicts, stale };
    let found = QUESTIONS.iter().find_map(|question| question(&case)).unwrap_or(blame(Cause::NoLock, None));
    let needs_reader = !matches!(
        found.cause,
        Cause::StuckLock
            | Cause::StuckClaim
            | Cause::NoExpiry
            | Cause::HalfDone
            | Cause::ErrorIgnored
            | Cause::Deadlock
            | Cause::LostWakeup
            | Cause::EndlessWait
            | Cause::NotIdempotent
            | Cause::SharedVariable
            | Cause::JobBeforeCommit
    );
    let stale = found.stale.clone().or(case.stale.clone()).filter(|_| needs_reader);
    Explanation { situation: case.situation(&found), stale, ..found }
}

/// Whether a read and the write that overtook it came before the reader's first error, or else before its last statement.
fn is_before_failure(run: &History<'_>, conflict: &Conflict) -> bool {
    let steps = || run.steps(conflict.reader);
    let error = steps().find(|(_, step)| step.has_failed());
    error
        .or(steps().last())
        .is_some_and(|(end, _)| conflict.read <= end && run.at(conflict.write) <= run.at(end))
}

/// A lock on a table that is only ever taken by a message that writes, such as the script of a migration, guards
/// nothing but that message.
fn guarding_locks<'a>(run: &'a History<'_>) -> Vec<&'a LockEvent> {
    let only_locks = |it: &&LockEvent| {
        let rest = run.steps(it.attempt).skip_while(|(index, _)| *index < it.index);
        let mut message = rest.take_while(|(index, step)| *index == it.index || step.statement.continues);
        it.is_grant() && message.all(|(_, step)| step.statement.kind != StatementKind::Write)
    };
    let guards: BTreeSet<&String> = run.locks.iter().filter(only_locks).map(|event| &event.lock).collect();
    run.locks.iter().filter(|event| event.is_proper() || guards.contains(&event.lock)).collect()
}

impl Case<'_> {
    fn attempts(&self) -> std::ops::Range<usize> {
        0..self.run.attempts.len()
    }

    fn locks_of(&self, attempt: usize) -> impl DoubleEndedIterator<Item = &LockEvent> {
        self.locks.iter().copied().filter(move |event| event.attempt == attempt)
    }

    /// The names of the locks that an attempt has had, apart from rows.
    fn taken_by(&self, attempt: usize) -> BTreeSet<&String> {
        self.locks_of(attempt).filter(|it| it.is_grant() && it.is_proper()).map(|event| &event.lock).collect()
    }

    /// Whether the copy of this attempt takes a lock when it works first.
    fn usually_locks(&self, attempt: usize) -> bool {
        let is_data = |it: &LockEvent| {
            self.baseline.roles.records.contains(&it.lock)
                || it.kind == LockKind::Row && self.apart.contains(&it.lock)
                || it.kind == LockKind::Table && self.damaged.is_some_and(|item| item.name == it.lock)
        };
        let mut usual = self.baseline.led_by(self.run.attempts[attempt].copy).flat_map(guarding_locks);
        usual.any(|it| it.attempt == 0 && it.is_grant() && !is_data(it))
    }

    fn failure(&self, wanted: Failure) -> Option<usize> {
        self.run.find(|fact| matches!(fact, Fact::Failed { kind, .. } if *kind == wanted))
    }

    fn changes_schema(&self) -> bool {
        self.run.changes.iter().any(|change| change.object == SCHEMA)
    }

    /// Finds the causes that need no second machine.
    fn within_one_copy(&self) -> Option<Explanation> {
        if self.run.attempts.iter().any(|attempt| attempt.shares_process) {
            return Some(blame(Cause::SharedVariable, None));
        }
        let is_short = |attempt| Progress::of(self.run, attempt, self.baseline).is_short();
        let read = conflicts::early_job(self.run).filter(|_| self.attempts().any(is_short))?;
        Some(blame(Cause::JobBeforeCommit, Some(read)))
    }

    fn told_by_symptom(&self) -> Option<Explanation> {
        let (run, fault) = (self.run, self.run.fault());
        let hung = run.attempts.iter().filter(|attempt| attempt.answer.is_none()).count();
        Some(match self.symptom {
            Symptom::Doubled(it) if !self.is_race(&it.item) => blame(Cause::NotIdempotent, None),
            Symptom::Crowded { permits: Some(_), .. } if fault.is_some_and(|it| it.is_delay()) => {
                blame(Cause::LeaseRanOut, None)
            }
            Symptom::Crowded { permits: Some(_), .. } if fault.is_some() => blame(Cause::LockLost, None),
            Symptom::Crowded { .. } => {
                let fullest = sections::crowds(run.events)
                    .max_by_key(|(index, inside)| (inside.len(), Reverse(*index)));
                blame(Cause::TwoHolders, fullest.map(|(index, _)| index))
            }
            Symptom::ErrorIgnored(_) => blame(
                Cause::ErrorIgnored,
                self.failure(Failure::Injected).or(run.strike().map(|it| it.index)),
            ),
            Symptom::Stuck(_) => blame(Cause::StuckLock, None),
            Symptom::Undone(_) | Symptom::Unsent(_) => {
                let before =
                    run.effects_of(0).rfind(|it| run.strike().is_some_and(|strike| it.index < strike.index));
                let mark = run.locks_of(0).rfind(|it| it.is_grant()).map(|it| it.index);
                blame(Cause::HalfDone, before.or(run.effects_of(0).last()).map(|it| it.index).or(mark))
            }
            Symptom::Claimed(name, _) => {
                let claim = run.effects_of(0).find(|it| it.items.iter().any(|item| item.name == *name));
                blame(Cause::StuckClaim, claim.map(|it| it.index))
            }
            Symptom::NoExpiry(name) => {
                let writes = run
                    .all_steps()
                    .find(|(_, step)| step.keys.iter().any(|key| key.name == *name && key.is_written));
                blame(Cause::NoExpiry, writes.map(|(index, _)| index))
            }
            Symptom::DroppedLock { .. } => {
                blame(Cause::RenewalDropsLock, lock::fails_by_renewal(run).map(|it| it.index))
            }
            Symptom::Hung { .. } if hung > 1 && (hung == run.attempts.len() || fault.is_none()) => {
                blame(Cause::Deadlock, None)
            }
            Symptom::Hung { attempt, .. } => {
                let is_free =
                    !run.locks.is_empty() && locks::held(&run.locks).iter().all(|it| it.attempt == *attempt);
                match lock::missed_release(run, *attempt) {
                    release @ Some(_) if fault.is_none() => blame(Cause::LostWakeup, release),
                    None if is_free && fault.is_none_or(|it| it.is_delay()) => {
                        blame(Cause::EndlessWait, None)
                    }
                    _ => blame(Cause::StuckLock, None),
                }
            }
            _ if run.is_serial() => blame(Cause::NoOverlap, None),
            _ => return None,
        })
    }

    /// Whether something was repeated by an overlap alone: nothing has failed, and no attempt has done it again.
    fn is_race(&self, item: &Item) -> bool {
        let count =
            |run: &History<'_>, attempt| run.effects_of(attempt).filter(|it| it.items.contains(item)).count();
        let usual = self.baseline.usual.iter().map(|run| count(run, 0)).max();
        self.run.fault().is_none() && self.attempts().all(|it| Some(count(self.run, it)) <= usual)
    }

    fn refused_by_server(&self) -> Option<Explanation> {
        let Symptom::Failed { attempt, .. } = self.symptom else { return None };
        let duplicate = self
            .failure(Failure::Duplicate)
            .filter(|_| !self.changes_schema() && !self.usually_locks(*attempt));
        let conflict =
            self.failure(Failure::Conflict).or(duplicate).map(|it| blame(Cause::UnhandledConflict, Some(it)));
        self.failure(Failure::Deadlock).map(|it| blame(Cause::Deadlock, Some(it))).or(conflict)
    }

    fn dropped_by_renewal(&self) -> Option<Explanation> {
        let mut dropped =
            self.attempts().filter_map(|it| lock::dropping_renewal(self.run, it, Some(self.baseline)));
        dropped
            .find(|it| self.late_write(it).is_some())
            .map(|it| blame(Cause::RenewalDropsLock, Some(it.index)))
    }

    /// A copy that works without the lock may remove it afterwards, and that is only a consequence.
    fn never_granted_or_lost(&self) -> Option<Explanation> {
        let lost = self.lost();
        let is_first = |(write, _): &(usize, Explanation)| {
            lost.as_ref().is_none_or(|it| it.cause == Cause::ForeignRelease && it.index > Some(*write))
        };
        self.never_granted().filter(is_first).map(|(_, explanation)| explanation).or(lost)
    }

    /// Finds an attempt that writes although it has asked for the lock in vain, with the index of that write.
    fn never_granted(&self) -> Option<(usize, Explanation)> {
        let failed = lock::failed_acquire(self.run, self.baseline);
        let refusals = self
            .attempts()
            .filter_map(|it| self.locks_of(it).find(|event| event.change == LockChange::Refused));
        failed.iter().chain(refusals).find_map(|refusal| {
            let write = self.late_write(refusal)?;
            // An attempt may take the lock for other pieces of its work.
            let is_unlocked = self.taken_by(refusal.attempt).is_empty()
                || lock::lacks_usual_lock(self.run, write, self.baseline);
            is_unlocked.then(|| (write, lock::without_grant(self.run, refusal, write)))
        })
    }

    /// Finds a lock that a copy lost while it still had work to do, and says how.
    fn lost(&self) -> Option<Explanation> {
        let run = self.run;
        let first = self.locks.iter().find(|event| match event.change {
            LockChange::Lost { .. } => run.steps(event.attempt).any(|(index, _)| index > event.index),
            LockChange::Overwrote | LockChange::RemovedForeign => true,
            _ => false,
        })?;
        let expired = match first.change {
            LockChange::Lost { expired } => expired.filter(|expired| *expired <= run.at(first.index)),
            LockChange::Overwrote => return Some(blame(Cause::LockNotAtomic, Some(first.index))),
            _ => return Some(blame(Cause::ForeignRelease, Some(first.index))),
        };
        let margin = expired.map(|expired| run.delay().map_or(Span::ZERO, |(at, _)| expired.since(at)));
        let defect = expired.and_then(|_| lock::after_expiry(run, first, margin, self.baseline));
        Some(match run.fault() {
            _ if defect.is_some() => return defect,
            fault if expired.is_some() || fault.is_some_and(|it| it.is_delay()) => {
                Explanation { margin, ..blame(Cause::LeaseRanOut, None) }
            }
            Some(_) if lock::has_stopped_renewing(run, first, self.baseline.roles) => {
                blame(Cause::RenewalStopped, None)
            }
            Some(_) => blame(Cause::LockLost, Some(first.index)),
            None if first.kind == LockKind::Table => blame(Cause::LockNotAtomic, Some(first.index)),
            None => return None,
        })
    }

    /// Finds a key that the reader and the writer hold at the same time, on different servers. A claim that a fault has
    /// taken away after the end of its holder's work shows here too.
    fn granted_twice(&self) -> Option<Explanation> {
        let is_lost =
            |it: &&&LockEvent| it.kind == LockKind::Key && matches!(it.change, LockChange::Lost { .. });
        if let Some(lost) =
            self.locks.iter().find(is_lost).filter(|_| self.run.fault().is_some_and(|it| it.affects_server()))
        {
            return Some(blame(Cause::LockLost, Some(lost.index)));
        }
        let Conflict { reader, writer, write, .. } = *self.stale.as_ref()?;
        let holds = |attempt| {
            locks::held(self.locks_of(attempt).filter(|it| it.index < write && it.kind == LockKind::Key))
        };
        let (readers, writers) = (holds(reader), holds(writer));
        let both = readers
            .iter()
            .find_map(|own| Some(own.index.max(writers.iter().find(|it| it.lock == own.lock)?.index)));
        both.map(|index| blame(Cause::TwoHolders, Some(index)))
    }

    /// A queue of waiters and a lock in a store cannot be seen. But the same order without the fault has done no damage.
    fn unseen_lock(&self) -> Option<Explanation> {
        let strike = self.run.strike()?;
        let is_done = self.run.work_of(strike.attempt).all(|effect| effect.index < strike.index);
        let has_third = self.run.attempts[1..].iter().any(|it| it.copy == self.run.attempts[0].copy);
        let cause = match strike.fault {
            _ if self.run.has_killed_waiter() => Cause::TwoHolders,
            InjectedFault::Pause(_) if is_done && has_third => Cause::ForeignRelease,
            InjectedFault::Pause(_) if stores::is_used(self.run) => Cause::LeaseRanOut,
            _ => return None,
        };
        Some(blame(cause, None))
    }

    /// Without a second copy at work during the first, only the failure itself can have done the damage.
    fn failed_without_overlap(&self) -> Option<Explanation> {
        let run = self.run;
        let second = (1..run.attempts.len()).flat_map(|it| run.steps(it)).map(|(index, _)| index).min();
        let has_overlap = second < run.effects_of(0).next_back().map(|effect| effect.index);
        let cause = match self.symptom {
            _ if run.fault().is_none_or(|fault| fault.length().is_some()) => return None,
            Symptom::RepeatedJob(_) if !has_overlap => Cause::NotIdempotent,
            Symptom::CheckFailed(_) if !has_overlap => Cause::NoOverlap,
            _ if stores::is_used(run) && self.locks.is_empty() => Cause::LockLost,
            _ => return None,
        };
        Some(blame(cause, None))
    }

    fn different_locks(&self) -> Option<Explanation> {
        let taken: Vec<_> =
            self.attempts().map(|it| self.taken_by(it)).filter(|names| !names.is_empty()).collect();
        let last = self.locks.iter().rfind(|it| it.is_grant() && it.is_proper()).map(|event| event.index);
        (taken.len() > 1 && taken[1..].iter().all(|names| names.is_disjoint(&taken[0])))
            .then(|| blame(Cause::WrongKey, last))
    }

    /// Finds a write after the release of a lock. Unless `is_proper`, that may be a lock on a row, which says less: it
    /// ends with each commit.
    fn released_early(&self, is_proper: bool) -> Option<Explanation> {
        self.attempts().find_map(|attempt| {
            let releases = || self.locks_of(attempt).filter(|event| event.change == LockChange::Released);
            let release = releases()
                .rfind(|event| event.is_proper())
                .or_else(|| releases().next().filter(|_| !is_proper))?;
            self.late_write(release).map(|_| blame(Cause::ReleaseBeforeCommit, Some(release.index)))
        })
    }

    /// Finds a stale read from before the reader's lock. An attempt that fails before its lock has acted on what it
    /// read there, even if that was the catalogue.
    fn read_early(&self) -> Option<Explanation> {
        let (run, roles) = (self.run, self.baseline.roles);
        let grant = |attempt| self.locks_of(attempt).find(|event| event.is_grant());
        let is_data =
            |index: usize| run.events[index].step().is_some_and(|it| is_read(it) && !roles.is_lock_step(it));
        let is_early = |it: &&Conflict| {
            let is_before = grant(it.reader)
                .is_none_or(|grant| it.read < grant.index || it.snapshot <= grant.index && grant.is_proper());
            // A reader that sees the new state under the lock may break down at it.
            let has_failed = matches!(self.symptom, Symptom::Failed { attempt, .. } if *attempt == it.reader);
            is_before
                && (it.refreshed == usize::MAX || has_failed && is_before_failure(run, it))
                && is_data(it.read)
                && self.usually_locks(it.reader)
        };
        if let Some(stale) = self.conflicts.iter().rfind(is_early) {
            return Some(Explanation {
                stale: Some(stale.clone()),
                ..blame(Cause::ReadBeforeLock, Some(stale.snapshot))
            });
        }
        let mut failed = self
            .attempts()
            .filter(|it| !run.attempts[*it].is_success() && grant(*it).is_none() && self.usually_locks(*it));
        let reads = |attempt| {
            run.steps(attempt).filter(|(index, step)| is_data(*index) && !named_items(step).is_empty())
        };
        failed
            .find_map(|attempt| reads(attempt).last())
            .map(|(index, _)| blame(Cause::ReadBeforeLock, Some(index)))
    }

    fn not_covered(&self) -> Option<Explanation> {
        let holders = self.attempts().filter(|it| !self.taken_by(*it).is_empty()).count();
        (holders > 1 && self.attempts().all(|it| self.usually_locks(it)))
            .then(|| blame(Cause::NotCovered, None))
    }

    /// The index of the first write that an attempt makes after this event of its lock. It matters only if it is the
    /// damaged one, or if another copy decides by it.
    fn late_write(&self, event: &LockEvent) -> Option<usize> {
        let others =
            self.run.events.iter().filter(|it| it.attempt != event.attempt).filter_map(|it| it.step());
        let deciding = others.filter(|step| self.damaged.is_none() || is_read(step)).flat_map(named_items);
        let shared: BTreeSet<Item> = deciding.chain(self.damaged.cloned()).collect();
        // The release of a lock in a table takes effect only with its own commit.
        let is_release = |it: &Effect| {
            (event.kind, event.change) == (LockKind::Table, LockChange::Released)
                && it.items.contains(&ItemKind::Table.named(&event.lock))
        };
        let is_late =
            |it: &&Effect| it.index > event.index && !is_release(it) && !it.items.is_disjoint(&shared);
        self.run.effects_of(event.attempt).find(is_late).map(|effect| effect.index)
    }

    fn situation(&self, found: &Explanation) -> Situation {
        let run = self.run;
        let read = self.stale.as_ref().and_then(|it| run.store(it.read));
        let mut writes =
            run.effects.iter().filter(|it| self.damaged.is_none_or(|item| it.items.contains(item)));
        let written = writes.find_map(|effect| run.store(effect.index));
        let refusing =
            found.index.filter(|_| found.cause == Cause::UnhandledConflict).and_then(|it| run.store(it));
        let store =
            refusing.or(if found.cause == Cause::NoLock { read.or(written) } else { written.or(read) });
        let any_store =
            run.all_steps().find_map(|(index, _)| run.store(index)).filter(|_| !stores::is_used(run));
        let lock = self.locks.iter().find(|it| it.is_proper());
        Situation {
            store: store.or(any_store).unwrap_or_default(),
            lock: lock.and_then(|it| run.store(it.index)).or(stores::is_used(run).then_some(Store::Other)),
            damaged: self
                .damaged
                .map(|item| item.kind)
                .or(matches!(self.symptom, Symptom::Unsent(_)).then_some(ItemKind::Calls)),
            is_cache: self.symptom.difference().is_some_and(|it| it.expires)
                && read.is_some_and(|it| it != Store::Redis),
            is_quorum: lock.is_some_and(|own| {
                self.locks.iter().any(|it| it.lock == own.lock && it.server != own.server)
            }),
            has_snapshot: run.find(|fact| *fact == Fact::TookSnapshot).is_some(),
            changes_schema: self.changes_schema(),
            has_duplicate: self.failure(Failure::Duplicate).is_some()
                && self.failure(Failure::Conflict).is_none(),
            has_stale_read: self.stale.is_some(),
            is_in_statement: self.stale.is_none()
                && run
                    .events
                    .iter()
                    .any(|it| matches!(it.what, Happening::Held { moment: Moment::Inside, .. })),
            has_killed_waiter: run.has_killed_waiter(),
            has_workers: false,
        }
    }
}

//! Chooses further schedules from what a harmless run has shown.

use super::patterns::place;
use super::references::References;
use crate::fault::InjectedFault;
use crate::history::baseline::Baseline;
use crate::history::interrupted::{Interrupted, survived};
use crate::history::items::named_items;
use crate::history::locks::{self, LockChange};
use crate::history::{History, stores};
use crate::judge::lock::lacks_usual_lock;
use crate::record::{self, Happening, RunRecord, Step};
use crate::schedule::{Moment, Overlap, Place, Schedule, Variant};
use fencepost_findings::facts::Item;
use fencepost_model::Span;
use fencepost_wire::{Fact, StatementKind};
use std::collections::{BTreeMap, BTreeSet};

/// The pause during which another copy waits for a lock whose lease is not known. Most time-outs are shorter.
pub(super) const USUAL_WAITING: Span = Span::from_secs(31);
/// The longest such pause for a lock with a lease.
const LONGEST_WAITING: Span = Span::from_secs(660);

/// A harmless run in which the first attempt was stopped once.
struct Origin<'a> {
    run: &'a History<'a>,
    baseline: &'a Baseline<'a>,
    table_lease: Span,
    overlap: &'a Overlap,
    /// The indices of the events at which the first attempt stopped and went on.
    held: usize,
    resumed: usize,
}

/// The schedules that a harmless run suggests.
pub(super) fn follow_ups(record: &RunRecord, references: &References) -> Vec<Schedule> {
    let (run, baseline) = (&History::of(record, &references.roles), &references.baseline());
    let plain = record.schedule.overlap().filter(|it| it.variant == Variant::Plain);
    if let Some(overlap) = plain.filter(|it| it.fault.is_some_and(|it| it.is_failure())) {
        let retry =
            Interrupted::of(run, baseline).is_some_and(|it| it.needs_retry()).then_some(Variant::Retry);
        // The other copy may have made up for an error that was ignored. And a check matters only after its work.
        let alone = [Variant::Last, Variant::First].into_iter().filter(|_| ignores_error(run, baseline));
        let variants = retry.into_iter().chain(alone);
        return variants.map(|variant| Schedule::Overlap(Overlap { variant, ..overlap.clone() })).collect();
    }
    let position = |is_wanted: fn(&Happening) -> bool| {
        run.events.iter().position(|it| it.attempt == 0 && is_wanted(&it.what))
    };
    let held = position(|what| matches!(what, Happening::Held { .. }));
    let (Some(overlap), Some(held), Some(resumed), 2..) =
        (record.schedule.overlap(), held, position(|it| *it == Happening::Resumed), run.attempts.len())
    else {
        return Vec::new();
    };
    let origin =
        Origin { run, baseline, table_lease: references.hints.table_lease(), overlap, held, resumed };
    let removal = run.locks.iter().find(|it| it.change == LockChange::RemovedForeign).map(|it| it.index);
    match (overlap.fault, &overlap.variant) {
        (None, Variant::Plain) => {
            let again = removal.filter(|index| *index < resumed).map(|_| origin.with(None, Variant::Again));
            let mut holds = origin.second_holds();
            let late: Vec<_> = origin.late_waiters().into_iter().filter(|it| !holds.contains(it)).collect();
            holds.extend(late.into_iter().chain(origin.unlocked_waiter()));
            [again.into_iter().collect(), holds, origin.locksteps(), origin.with_waiter(), origin.in_store()]
                .concat()
        }
        (Some(pause @ InjectedFault::Pause(_)), Variant::TakenOver) if removal.is_some() => {
            origin.third_attempt(pause).into_iter().collect()
        }
        _ => Vec::new(),
    }
}

/// Whether the first of several attempts succeeds after an error, and writes before it has tried again. An error at a
/// lock needs the overlap.
fn ignores_error(run: &History<'_>, baseline: &Baseline<'_>) -> bool {
    let mut later = run.steps(0).map(|(_, step)| step).skip_while(|it| !it.has_injected_error());
    let Some(failed) = later.next().filter(|it| !baseline.roles.is_lock_step(it) && run.attempts.len() > 1)
    else {
        return false;
    };
    let mut meanwhile = later.take_while(|it| it.statement.text != failed.statement.text);
    survived(run, baseline).is_some() && meanwhile.any(|it| it.statement.kind == StatementKind::Write)
}

impl Origin<'_> {
    fn with(&self, fault: Option<InjectedFault>, variant: Variant) -> Schedule {
        Schedule::Overlap(Overlap { fault, variant, ..self.overlap.clone() })
    }

    /// Holds the second copy too, at each write whose data the first still needs. That matters only if it has
    /// used the data of the first copy's held write by then.
    fn second_holds(&self) -> Vec<Schedule> {
        let (rest, mut schedules) = (touched(self.run, 0, |index| index > self.resumed), Vec::new());
        let Some((held, (true, shared))) = rest.first() else { return schedules };
        let (counts, mut has_met) = (self.baseline.counts(), false);
        let mut meanwhile = touched(self.run, 1, |index| index < self.resumed);
        meanwhile.retain(|(step, _)| !stores::is_handshake(self.run, step) && !self.is_by_chance(step));
        // All messages to a store have the same object, so the same message stands for the same data.
        let is_same = |step: &Step| (&step.statement.name, step.count) == (&held.statement.name, held.count);
        let sends_same = stores::is_message(held) && meanwhile.iter().any(|(step, _)| is_same(step));
        for (step, (is_write, objects)) in &meanwhile {
            let is_needed = rest.iter().any(|(_, (_, later))| !later.is_disjoint(objects));
            // A slow copy starts early, and may have passed a statement before the first is held.
            if has_met
                && step.sent >= self.run.at(self.held)
                && *is_write
                && is_needed
                && step.count <= *counts.get(&step.statement.name).unwrap_or(&1)
            {
                schedules.push(self.with(None, Variant::SecondHold(self.of_next(step))));
            }
            has_met |= !objects.is_disjoint(shared) && (is_same(step) || !sends_same);
        }
        schedules
    }

    /// Whether the next copy has sent a statement after its answer that it does not always send, as a timer does.
    fn is_by_chance(&self, step: &Step) -> bool {
        let next = &self.run.attempts[1];
        let sends = |run: &History<'_>| run.steps(0).any(|(_, it)| it.statement.name == step.statement.name);
        next.answer.as_ref().is_some_and(|(at, _)| *at < step.sent)
            && !self.baseline.led_by(next.copy).all(sends)
    }

    /// Runs the held statement at the same time as one of the next copy, if each writes in several steps. They may take
    /// their locks in different orders, and no hold between two statements would show that.
    fn locksteps(&self) -> Vec<Schedule> {
        let is_compound = |step: &&Step| {
            step.count == 1 && step.origin.is_request() && (step.is_function_call() || rows_written(step) > 1)
        };
        let mut rest = self.run.steps(0).filter(|(index, _)| *index > self.resumed).map(|(_, step)| step);
        let held = rest.find(|it| place(self.overlap.place.copy, it, Moment::Before) == self.overlap.place);
        let Some(held) = held.filter(is_compound) else { return Vec::new() };
        let may_collide = |step: &&Step| {
            let is_same = step.statement.text == held.statement.text && !held.statement.text.contains('…');
            step.is_function_call()
                || held.is_function_call()
                || !is_same && !named_items(step).is_disjoint(&named_items(held))
        };
        let meanwhile = self.run.steps(1).filter(|(index, _)| *index < self.resumed).map(|(_, step)| step);
        let rivals =
            meanwhile.filter(|step| step.server == held.server).filter(is_compound).filter(may_collide);
        rivals.map(|step| self.with(None, Variant::Lockstep(self.of_next(step)))).collect()
    }

    fn of_next(&self, step: &Step) -> Place {
        place(self.run.attempts[1].copy, step, Moment::Before)
    }

    /// The index of the step at which the first attempt was held.
    fn held_step(&self) -> Option<usize> {
        self.run.steps(0).map(|(index, _)| index).find(|index| *index > self.resumed)
    }

    fn is_next_blocked(&self) -> bool {
        self.run.attempts[1].answer.as_ref().is_none_or(|(at, _)| *at > self.run.events[self.resumed].at)
    }

    /// Tests the copy that waits while the first is held before an effect. It may give up after a while, and
    /// go on without the lock. If it has joined a queue, its death may block the queue or let another copy in.
    fn with_waiter(&self) -> Vec<Schedule> {
        let Origin { run, held, resumed, .. } = *self;
        let next = self.held_step();
        let effects: Vec<_> = run.effects_of(0).collect();
        if !self.is_next_blocked() || !effects.is_empty() && effects.iter().all(|it| Some(it.index) != next) {
            return Vec::new();
        }
        let own = locks::held(run.locks_of(0).filter(|event| event.index < held));
        let left = own.into_iter().filter_map(|lock| lock.expires()).map(|it| it.since(run.events[held].at));
        let length =
            left.map(|left| Span(left.0 / 10 * 9).min(LONGEST_WAITING)).min().unwrap_or(USUAL_WAITING);
        let pause = InjectedFault::Pause(Span::from_millis(length.as_millis()));
        let mut waiting = run.steps(1).filter(|(index, _)| *index < resumed).flat_map(|(_, step)| &step.keys);
        let has_queue = waiting.any(|key| key.is_written) || run.attempts.len() > 2;
        let killed = has_queue.then(|| self.with(Some(InjectedFault::Kill), Variant::Waiter));
        [self.with(Some(pause), Variant::Waiting)].into_iter().chain(killed).collect()
    }

    /// Holds the waiter before each statement that only a waiter sends, such as the wait for a signal, until the
    /// first copy has released the lock.
    fn late_waiters(&self) -> Vec<Schedule> {
        let Origin { run, baseline, resumed, .. } = *self;
        let last_effect = run.work_of(0).next_back().map(|effect| effect.index);
        if !self.is_next_blocked() || self.held_step() != last_effect {
            return Vec::new();
        }
        let usual = baseline.counts();
        let waiting = run.steps(1).map(|(_, step)| step).filter(|step| step.sent < run.events[resumed].at);
        let own = waiting.filter(|step| {
            step.count == 1 && step.origin.is_request() && !usual.contains_key(&step.statement.name)
        });
        own.filter(|step| !stores::is_handshake(run, step))
            .map(|step| self.with(None, Variant::SecondHold(self.of_next(step))))
            .collect()
    }

    /// Holds a waiter that has seen the lock free, and works without taking it. Only a third attempt can meet it.
    fn unlocked_waiter(&self) -> Option<Schedule> {
        let Origin { run, baseline, resumed, .. } = *self;
        run.work_of(0).next_back().filter(|effect| Some(effect.index) == self.held_step())?;
        let mut effects = run.effects_of(1).map(|effect| effect.index);
        let write = effects.find(|index| *index > resumed && lacks_usual_lock(run, *index, baseline))?;
        Some(self.with(None, Variant::AfterWait(self.of_next(run.events[write].step()?))))
    }

    /// Pauses the first copy if it has kept the next from its work, because it may hold a lease in a store.
    fn in_store(&self) -> Vec<Schedule> {
        let is_kept_out = self.is_next_blocked() || stores::falls_short(self.run, 1, self.baseline);
        if !stores::is_used(self.run) || !is_kept_out {
            return Vec::new();
        }
        let pause = InjectedFault::Pause(self.table_lease);
        [self.with(Some(pause), Variant::Plain)].into_iter().chain(self.third_attempt(pause)).collect()
    }

    /// Lets a third attempt begin once the first, whose work is done, has released its lock late.
    fn third_attempt(&self, pause: InjectedFault) -> Option<Schedule> {
        let is_done = self.run.work_of(0).all(|effect| effect.index < self.held);
        let alone = self.baseline.led_by(self.run.attempts[1].copy).next().filter(|_| is_done)?;
        let step = alone.events[alone.effects_of(0).next()?.index].step()?;
        Some(self.with(Some(pause), Variant::Third(self.of_next(step))))
    }
}

/// The number of rows that a statement wrote in tables, as far as its answer shows.
fn rows_written(step: &Step) -> u64 {
    let facts = step.facts.iter().filter(|_| step.keys.is_empty());
    facts.map(|fact| if let Fact::Wrote { rows, .. } = fact { *rows } else { 0 }).sum()
}

/// A step with whether it can write, and the data that it uses. A commit uses the data of its transaction.
type Access<'a> = (&'a Step, (bool, BTreeSet<Item>));

fn touched<'a>(run: &History<'a>, attempt: usize, is_wanted: impl Fn(usize) -> bool) -> Vec<Access<'a>> {
    let (mut all, mut open) = (Vec::new(), BTreeMap::<usize, BTreeSet<Item>>::new());
    for (index, step) in
        run.steps(attempt).filter(|(_, step)| !matches!(step.origin, record::Origin::Poll(_)))
    {
        let (mut used, is_write) = (named_items(step), step.statement.kind != StatementKind::Read);
        if step.facts.iter().any(|fact| matches!(fact, Fact::Committed | Fact::RolledBack)) {
            used.extend(open.remove(&step.connection).unwrap_or_default());
        } else if is_write && step.keys.is_empty() {
            open.entry(step.connection).or_default().extend(used.clone());
        }
        all.extend(is_wanted(index).then_some((step, (is_write, used))));
    }
    all
}

//! What happened in a run: its steps, effects, locks and stale reads. A history does not know the plan of its run.

pub mod baseline;
pub mod conflicts;
pub mod effects;
pub mod expiring;
pub mod interrupted;
pub mod items;
pub mod job;
pub mod locks;
pub mod noise;
pub mod outcome;
pub mod pairs;
pub mod roles;
pub mod routine;
pub mod sections;
pub mod stores;
pub mod work;

use crate::fault::InjectedFault;
use crate::record::{Attempt, Happening, RunEvent, RunRecord, Step, Watch};
use effects::Effect;
use fencepost_findings::facts::{Ending, ItemKind, Moment, Store};
use fencepost_model::{Instant, Span};
use fencepost_wire::{Change, Fact, Statement};
use locks::{LockChange, LockEvent, LockKind};
use roles::Roles;
use std::collections::BTreeSet;

#[derive(Clone, Debug)]
pub struct History<'a> {
    run: &'a RunRecord,
    pub attempts: &'a [Attempt],
    pub events: &'a [RunEvent],
    pub changes: &'a [Change],
    pub watch: &'a Watch,
    pub locks: Vec<LockEvent>,
    /// The effects of all attempts, in their order.
    pub effects: Vec<Effect>,
}

/// The first fault of a run.
#[derive(Clone, Copy, Debug)]
pub struct Strike<'a> {
    /// The index of its event.
    pub index: usize,
    pub attempt: usize,
    pub fault: InjectedFault,
    /// The statement at which the attempt was held; `None` if it waited for a lock.
    pub at: Option<(Moment, &'a Statement)>,
}

impl<'a> History<'a> {
    pub fn of(run: &'a RunRecord, roles: &Roles) -> History<'a> {
        let (locks, effects) = (locks::events(run, roles), effects::of(run, roles));
        let RunRecord { attempts, events, changes, watch, .. } = run;
        History { run, attempts, events, changes, watch, locks, effects }
    }

    /// The steps of an attempt, each with the index of its event.
    pub fn steps(&self, attempt: usize) -> impl Iterator<Item = (usize, &'a Step)> + use<'a> {
        self.run.steps(attempt)
    }

    /// The steps of all attempts, each with the index of its event.
    pub fn all_steps(&self) -> impl DoubleEndedIterator<Item = (usize, &'a Step)> + use<'a> {
        self.events.iter().enumerate().filter_map(|(index, event)| Some((index, event.step()?)))
    }

    /// The index of the first step with such a fact.
    pub fn find(&self, is_wanted: impl Fn(&Fact) -> bool) -> Option<usize> {
        self.all_steps().find(|(_, step)| step.facts.iter().any(&is_wanted)).map(|(index, _)| index)
    }

    pub fn effects_of(&self, attempt: usize) -> impl DoubleEndedIterator<Item = &Effect> + Clone {
        self.effects.iter().filter(move |effect| effect.attempt == attempt)
    }

    /// The effects of an attempt that its lock is for: those up to its last release, apart from messages, which may
    /// only announce that release.
    pub fn work_of(&self, attempt: usize) -> impl DoubleEndedIterator<Item = &Effect> + Clone {
        let is_release = |it: &&LockEvent| {
            it.is_proper() && matches!(it.change, LockChange::Released | LockChange::RemovedForeign)
        };
        let release = self.locks_of(attempt).next_back().filter(is_release).map(|event| event.index);
        let end =
            release.filter(|end| self.effects_of(attempt).any(|it| it.index < *end)).unwrap_or(usize::MAX);
        self.effects_of(attempt)
            .filter(move |it| it.index <= end && it.items.iter().any(|it| it.kind != ItemKind::Messages))
    }

    pub fn locks_of(&self, attempt: usize) -> impl DoubleEndedIterator<Item = &LockEvent> + Clone {
        self.locks.iter().filter(move |event| event.attempt == attempt)
    }

    /// The tables in which one attempt has got a lock on a row while another still had its own.
    pub fn tables_locked_at_once(&self) -> BTreeSet<&String> {
        let grants = || self.locks.iter().filter(|it| it.kind == LockKind::Row && it.is_grant());
        // A waiter gets its answer at the same instant as the commit that lets it in, and perhaps first.
        let is_held_at = |own: &LockEvent, at: Instant| {
            let is_end = |it: &&LockEvent| {
                it.index >= own.index && it.lock == own.lock && it.change == LockChange::Released
            };
            self.locks_of(own.attempt).find(is_end).is_some_and(|end| self.at(end.index) > at)
        };
        let is_second = |it: &&LockEvent| {
            grants().any(|first| {
                first.index < it.index
                    && first.attempt != it.attempt
                    && first.lock == it.lock
                    && is_held_at(first, self.at(it.index))
            })
        };
        grants().filter(is_second).map(|it| &it.lock).collect()
    }

    pub fn at(&self, index: usize) -> Instant {
        self.events[index].at
    }

    pub fn end(&self) -> Instant {
        self.run.end()
    }

    pub fn delay(&self) -> Option<(Instant, Span)> {
        self.run.delay()
    }

    /// The longest lease of a lock in Redis; `None` if no lock has one.
    pub fn longest_lease(&self) -> Option<Span> {
        let leases = self.locks.iter().filter_map(|event| Some(event.expires()?.since(self.at(event.index))));
        leases.max().map(crate::words::round_lease)
    }

    pub fn failed_check(&self) -> Option<&'a String> {
        self.run.failed_check.as_ref()
    }

    pub fn endings(&self) -> Vec<Ending> {
        self.attempts.iter().map(Attempt::ending).collect()
    }

    pub fn strike(&self) -> Option<Strike<'a>> {
        let (index, attempt, fault) =
            self.events.iter().enumerate().find_map(|(index, it)| match it.what {
                Happening::Fault(fault) => Some((index, it.attempt, fault)),
                _ => None,
            })?;
        let at = self.events[..index].iter().rev().find_map(|event| match &event.what {
            Happening::Held { moment, statement } if event.attempt == attempt => Some((*moment, statement)),
            _ => None,
        });
        Some(Strike { index, attempt, fault, at })
    }

    /// The first fault, if it is an error or a broken connection.
    pub fn error_or_cut(&self) -> Option<Strike<'a>> {
        self.strike().filter(|it| matches!(it.fault, InjectedFault::Error | InjectedFault::Cut))
    }

    pub fn fault(&self) -> Option<InjectedFault> {
        self.strike().map(|strike| strike.fault)
    }

    pub fn has_killed_waiter(&self) -> bool {
        self.strike().is_some_and(|it| it.fault == InjectedFault::Kill && it.at.is_none())
    }

    pub fn was_held(&self, attempt: usize) -> bool {
        self.events.iter().any(|it| it.attempt == attempt && matches!(it.what, Happening::Held { .. }))
    }

    /// Whether nobody was held, and each attempt began after the one before it had answered.
    pub fn is_serial(&self) -> bool {
        let follows = |pair: &[Attempt]| pair[0].answer.as_ref().is_some_and(|(at, _)| *at <= pair[1].began);
        self.attempts.windows(2).all(follows) && self.delay().is_none()
    }

    /// The kind of server that got the step with this index.
    pub fn store(&self, index: usize) -> Option<Store> {
        let step = self.events[index].step()?;
        let known = self.run.stores.get(step.server?).map(|(store, _)| *store);
        known.or((!step.keys.is_empty()).then_some(Store::Redis))
    }

    /// Whether two runs have the same answers, and each attempt the same effects.
    pub fn does_the_same_as(&self, other: &History<'_>) -> bool {
        let path = |run: &History<'_>, attempt| {
            run.effects_of(attempt).map(|it| it.statements.clone()).collect::<Vec<_>>()
        };
        self.endings() == other.endings()
            && (0..self.attempts.len()).all(|it| path(self, it) == path(other, it))
    }
}

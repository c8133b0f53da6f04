//! Measures what a failure has left of an attempt's work.

use super::History;
use super::baseline::Baseline;
use super::effects::Effect;
use super::items::{changed_item, named_items};
use crate::record::{Answer, Attempt};
use fencepost_report::program::facts::{Item, ItemKind, Role};
use fencepost_wire::{Change, Fact};
use std::collections::BTreeMap;

/// The work of a request that a failure has struck after its first effect.
#[derive(Debug)]
pub struct Interrupted<'a> {
    run: &'a History<'a>,
    baseline: &'a Baseline<'a>,
    attempt: &'a Attempt,
    pub done: Vec<&'a Effect>,
    /// The usual work that begins most like this one.
    usual: Vec<&'a Effect>,
}

impl<'a> Interrupted<'a> {
    /// `None` for jobs too: an exit code does not say whether the work is done.
    pub fn of(run: &'a History<'a>, baseline: &'a Baseline<'a>) -> Option<Interrupted<'a>> {
        let index = run.strike().filter(|it| it.fault.is_failure())?.attempt;
        let (attempt, done) = (&run.attempts[index], Vec::from_iter(run.effects_of(index)));
        let likeness = |path: &Vec<&Effect>| {
            let alike =
                path.iter().zip(&done).take_while(|(usual, own)| own.statements.is_subset(&usual.statements));
            (alike.count(), path.len())
        };
        let usual =
            baseline.paths(attempt.copy).into_iter().max_by_key(likeness).filter(|it| likeness(it).0 > 0)?;
        let is_request = run.attempts.iter().any(|it| matches!(it.answer(), Some(Answer::Http { .. })));
        is_request.then_some(Interrupted { run, baseline, attempt, done, usual })
    }

    /// The items that the rest of the usual work changes.
    pub fn rest(&self) -> impl Iterator<Item = &'a Item> {
        self.usual.iter().skip(self.done.len()).flat_map(|it| &it.items)
    }

    /// Whether each usual run changes this item for good.
    fn lasts(&self, item: &Item) -> bool {
        let lasts = |change: &Change| changed_item(change) == *item && !change.expires;
        self.baseline.roles.of(item).0 == Role::Data
            && self.baseline.usual.iter().all(|it| it.changes.iter().any(lasts))
    }

    /// A lasting write of the rest that nobody has made since. What follows a call is left out, because no transaction
    /// could hold both.
    pub fn undone(&self) -> Option<&'a Item> {
        let is_lost =
            |item: &&Item| self.lasts(item) && self.run.effects.iter().all(|it| !it.items.contains(item));
        self.rest().take_while(|item| !item.kind.is_sent()).find(is_lost)
    }

    /// A lasting write that has failed in a transaction which the request has still committed and confirmed.
    pub fn torn(&self) -> Option<&'a Item> {
        let pairs = self
            .usual
            .iter()
            .zip(&self.done)
            .filter(|(usual, own)| own.statements.is_subset(&usual.statements));
        let mut missing = pairs.flat_map(|(usual, own)| usual.items.difference(&own.items));
        let is_missing =
            |item: &&Item| self.lasts(item) && self.done.iter().all(|it| !it.items.contains(item));
        let has_failed = |item: &&Item| {
            let mut steps = self.run.steps(self.done[0].attempt).map(|(_, step)| step);
            steps.any(|step| {
                step.facts.iter().any(|it| matches!(it, Fact::Failed { .. }))
                    && named_items(step).contains(item)
            })
        };
        missing.find(|item| is_missing(item) && has_failed(item)).filter(|_| self.attempt.is_success())
    }

    /// Whether only a retry of its client can show what becomes of the work: a write is still missing, or a call was
    /// made that nobody has repeated.
    pub fn needs_retry(&self) -> bool {
        let is_only_one =
            |call: &&Effect| self.run.effects.iter().filter(|it| it.items == call.items).count() == 1;
        let mut calls =
            self.done.iter().filter(|it| it.items.iter().any(|item| item.kind == ItemKind::Calls));
        self.undone().is_some() || !self.attempt.is_success() && calls.any(is_only_one)
    }
}

/// Whether an effect was committed while its attempt had written or locked rows in another, still open transaction
/// on the same server.
pub fn has_escaped(run: &History<'_>, effect: &Effect) -> bool {
    let mut open = BTreeMap::new();
    for (_, step) in run.steps(effect.attempt).filter(|(index, _)| *index <= effect.index) {
        for fact in &step.facts {
            match fact {
                Fact::Wrote { .. } | Fact::Granted { is_row: true, .. } => {
                    _ = open.insert(step.connection, step.server)
                }
                Fact::Committed | Fact::RolledBack => _ = open.remove(&step.connection),
                _ => {}
            }
        }
    }
    run.events[effect.index].step().is_some_and(|step| open.values().any(|server| *server == step.server))
}

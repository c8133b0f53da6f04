//! Measures what a failure has left of an attempt's work.

use super::baseline::Baseline;
use super::effects::Effect;
use super::items::{changed_item, named_items};
use super::outcome::differing;
use super::work::{Pair, paired};
use super::{History, Strike};
use crate::record::{Answer, Attempt, Step};
use fencepost_findings::facts::{Item, ItemKind, Role};
use fencepost_wire::{Change, Fact, StatementKind};
use std::collections::{BTreeMap, BTreeSet};

/// The work of a request that a failure has struck, and that has had one of its usual effects.
#[derive(Debug)]
pub struct Interrupted<'a> {
    run: &'a History<'a>,
    baseline: &'a Baseline<'a>,
    attempt: &'a Attempt,
    pub done: Vec<&'a Effect>,
    /// The usual work that is most like this one.
    usual: Vec<Pair<'a>>,
}

impl<'a> Interrupted<'a> {
    /// `None` for jobs too: an exit code does not say whether the work is done.
    pub fn of(run: &'a History<'a>, baseline: &'a Baseline<'a>) -> Option<Interrupted<'a>> {
        let index = run.strike().filter(|it| it.fault.is_failure())?.attempt;
        let (attempt, done) = (&run.attempts[index], Vec::from_iter(run.effects_of(index)));
        let likeness = |path: &Vec<Pair<'_>>| (path.iter().filter(|it| it.1.is_some()).count(), path.len());
        let paths = baseline.paths(attempt.copy).into_iter().map(|path| paired(&path, &done));
        let usual = paths.max_by_key(likeness).filter(|it| likeness(it).0 > 0)?;
        let is_request = run.attempts.iter().any(|it| matches!(it.answer(), Some(Answer::Http { .. })));
        is_request.then_some(Interrupted { run, baseline, attempt, done, usual })
    }

    /// The items that the rest of the usual work changes, each with its effect.
    pub fn rest(&self) -> impl Iterator<Item = (&'a Effect, &'a Item)> {
        let missing = self.usual.iter().filter(|(_, own)| own.is_none());
        missing.flat_map(|(usual, _)| usual.items.iter().map(|item| (*usual, item)))
    }

    /// Whether each usual run changes this item for good, and otherwise than this run.
    fn is_missed(&self, item: &Item) -> bool {
        let lasts = |change: &Change| changed_item(change) == *item && !change.expires;
        let differs =
            |usual| differing(&self.baseline.outcome(self.run), &self.baseline.outcome(usual)).contains(item);
        // A change of masked columns alone is no difference.
        let is_untouched = self.run.effects.iter().all(|it| !it.items.contains(item));
        self.baseline.roles.of(item).0 == Role::Data
            && self
                .baseline
                .complete()
                .all(|it| it.changes.iter().any(lasts) && (is_untouched || differs(it)))
    }

    /// A lasting write of the rest that neither the copy has made since, nor another in its place. What follows a call is
    /// left out, because no transaction could hold both. So is the end of a claim around a call that was made.
    pub fn undone(&self) -> Option<&'a Item> {
        let is_lost = |(write, item): &(&Effect, &Item)| {
            let is_like =
                |it: &&Effect| it.items.contains(*item) && !it.statements.is_disjoint(&write.statements);
            let made = Vec::from_iter(self.run.effects.iter().filter(is_like));
            let own = made.iter().filter(|it| self.run.attempts[it.attempt].copy == self.attempt.copy);
            own.count() < self.usual.iter().map(|it| it.0).filter(is_like).count()
                && self.baseline.complete().any(|it| made.len() < it.effects.iter().filter(is_like).count())
                && self.is_missed(item)
        };
        let has =
            |is_wanted: &dyn Fn(&Item) -> bool| self.done.iter().flat_map(|it| &it.items).any(is_wanted);
        let ends_claim = |item: &Item| has(&|it| it.kind.is_sent()) && has(&|it| it == item);
        let mut open =
            self.rest().take_while(|(_, item)| !item.kind.is_sent()).filter(|(_, item)| !ends_claim(item));
        open.find(is_lost).map(|(_, item)| item)
    }

    /// A lasting write that has failed in a transaction which the request has still committed and confirmed.
    pub fn torn(&self) -> Option<&'a Item> {
        let (counts, steps) = (self.baseline.counts(), || self.run.steps(self.done[0].attempt));
        let is_left_out = |step: &Step| {
            let made = steps().filter(|(_, it)| it.statement.name == step.statement.name && !it.has_failed());
            step.has_failed()
                && counts.get(&step.statement.name).is_some_and(|it| made.count() < *it as usize)
        };
        let pairs = self.usual.iter().filter_map(|(usual, own)| Some((*usual, (*own)?)));
        let mut lost = pairs.filter_map(|(usual, own)| {
            let commit =
                self.run.events[own.index].step().filter(|it| it.statement.kind == StatementKind::Commit)?;
            let before =
                steps().filter(|(index, it)| *index < own.index && it.connection == commit.connection);
            let failed =
                before.filter(|(_, it)| usual.statements.contains(&it.statement.name) && is_left_out(it));
            let named = BTreeSet::from_iter(failed.flat_map(|(_, step)| named_items(step)));
            usual.items.iter().find(|item| named.contains(item) && self.is_missed(item))
        });
        lost.next().filter(|_| self.attempt.is_success())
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

/// The error or broken connection after which an attempt still succeeds, with an ending that it also has without faults.
pub fn survived<'a>(run: &History<'a>, baseline: &Baseline<'_>) -> Option<Strike<'a>> {
    let strike = run.error_or_cut()?;
    let attempt = &run.attempts[strike.attempt];
    let is_usual = baseline.attempts_of(attempt.copy).any(|(.., usual)| usual.ending() == attempt.ending());
    (attempt.is_success() && is_usual).then_some(strike)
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

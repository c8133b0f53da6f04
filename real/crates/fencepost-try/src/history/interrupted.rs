//! Measures what a failure has left of an attempt's work.

use super::baseline::Baseline;
use super::effects::Effect;
use super::items::{MAIL, call_item, changed_item, named_items};
use super::locks::{self, LockChange};
use super::outcome::differing;
use super::pairs::{Pair, closest};
use super::{History, Strike};
use crate::record::{Answer, Attempt, Step};
use fencepost_findings::facts::{Ending, Item, ItemKind, Role};
use fencepost_wire::{Call, Change, Fact, StatementKind};
use std::collections::{BTreeMap, BTreeSet};

/// The work of a request that a failure has struck, and that has had one of its usual effects or has marked the work as
/// its own.
#[derive(Debug)]
pub struct Interrupted<'a> {
    run: &'a History<'a>,
    baseline: &'a Baseline<'a>,
    index: usize,
    attempt: &'a Attempt,
    pub done: Vec<&'a Effect>,
    /// The usual work that is most like this one.
    usual: Vec<Pair<'a>>,
    has_mark: bool,
}

/// The work that is still missing after the client has asked again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Loss<'a> {
    /// The client is answered as if this item had its change.
    Undone(&'a Item),
    /// The client is refused because of the change that the interrupted request has made to this item.
    Claimed(&'a Item, Ending),
    /// This item cannot be sent twice without harm, and the program gives it up instead.
    AtMostOnce(&'a Item),
}

impl<'a> Interrupted<'a> {
    /// `None` for jobs too: an exit code does not say whether the work is done.
    pub fn of(run: &'a History<'a>, baseline: &'a Baseline<'a>) -> Option<Interrupted<'a>> {
        let index = run.strike().filter(|it| it.fault.is_failure())?.attempt;
        let (attempt, done) = (&run.attempts[index], Vec::from_iter(run.effects_of(index)));
        let (usual, marks) = (closest(&baseline.paths(attempt.copy), &done), baseline.marks());
        let has_mark =
            locks::held(run.locks_of(index)).iter().any(|it| it.is_lasting_mark(&marks, run.at(it.index)));
        let is_request = run.attempts.iter().any(|it| matches!(it.answer(), Some(Answer::Http { .. })));
        let has_begun = has_mark || usual.iter().any(|it| it.1.is_some());
        (is_request && has_begun).then_some(Interrupted {
            run,
            baseline,
            index,
            attempt,
            done,
            usual,
            has_mark,
        })
    }

    /// The items that the rest of the usual work changes, each with its effect.
    pub fn rest(&self) -> impl Iterator<Item = (&'a Effect, &'a Item)> {
        let missing = self.usual.iter().filter(|(_, own)| own.is_none());
        missing.flat_map(|(usual, _)| usual.items.iter().map(|item| (*usual, item)))
    }

    /// The usual runs that the client may expect: those in which the other copies were told the same as in this run.
    fn promised(&self) -> Vec<&'a History<'a>> {
        let told = |run: &History<'_>| {
            let others = run.attempts.iter().filter(|it| it.copy != self.attempt.copy);
            BTreeSet::from_iter(others.map(|it| (it.copy, it.ending())))
        };
        let alike = Vec::from_iter(self.baseline.complete().filter(|it| told(it) == told(self.run)));
        if alike.is_empty() { self.baseline.complete().collect() } else { alike }
    }

    /// Whether each of these runs sends this item or changes it for good, and otherwise than this run.
    fn is_missed(&self, item: &Item) -> bool {
        let lasts = |change: &Change| changed_item(change) == *item && !change.expires;
        let has = |run: &History<'_>| run.effects.iter().any(|it| it.items.contains(item));
        let differs =
            |usual| differing(&self.baseline.outcome(self.run), &self.baseline.outcome(usual)).contains(item);
        // A change of masked columns alone is no difference.
        let is_missed = |usual: &'a History<'a>| {
            (usual.changes.iter().any(lasts) || item.kind.is_sent() && has(usual))
                && (!has(self.run) || differs(usual))
        };
        self.baseline.roles.of(item).0 == Role::Data && self.promised().into_iter().all(is_missed)
    }

    /// The items of the rest that neither the copy has changed since, nor another in its place.
    fn missing(&self) -> impl Iterator<Item = &'a Item> {
        let is_lost = |(write, item): &(&Effect, &Item)| {
            let is_like =
                |it: &&Effect| it.items.contains(*item) && !it.statements.is_disjoint(&write.statements);
            let made = Vec::from_iter(self.run.effects.iter().filter(is_like));
            let own = made.iter().filter(|it| self.run.attempts[it.attempt].copy == self.attempt.copy);
            own.count() < self.usual.iter().map(|it| it.0).filter(is_like).count()
                && self.promised().iter().any(|it| made.len() < it.effects.iter().filter(is_like).count())
                && self.is_missed(item)
        };
        self.rest().filter(is_lost).map(|(_, item)| item)
    }

    fn done_items(&self) -> impl DoubleEndedIterator<Item = &'a Item> {
        self.done.iter().flat_map(|it| &it.items)
    }

    /// Whether the usual work sends this call so that the outside can tell a repeat.
    fn is_repeatable(&self, item: &Item) -> bool {
        let is_safe = |call: &Call| call.key.is_some() || ["PUT", "DELETE"].contains(&call.method.as_str());
        let mut usual = self.baseline.usual.iter();
        usual.any(|run| {
            run.find(|it| matches!(it, Fact::Called(call) if call_item(call) == *item && is_safe(call)))
                .is_some()
        })
    }

    /// Compares what the client was told, up to the retry with this index, with the work that is done; `None` if nothing
    /// is missing because of the failure.
    pub fn loss(&self, retry: usize) -> Option<Loss<'a>> {
        let (missing, answer) = (Vec::from_iter(self.missing()), &self.run.attempts[retry]);
        let first = *missing.first()?;
        let is_claim = |item: &Item| !item.kind.is_sent() && self.done_items().any(|it| it == item);
        let is_notice = |item: &Item| {
            item.kind == ItemKind::Messages || item.kind == ItemKind::Calls && item.name == MAIL
        };
        let was_promised = self.run.attempts.iter().any(|it| it.copy == self.attempt.copy && it.is_success());
        // A claim around a call stays if the work ends anywhere between the two writes.
        let sent =
            self.done_items().rfind(|it| it.kind.is_sent()).or(Some(first).filter(|it| it.kind.is_sent()));
        let claim = missing.iter().copied().find(|it| sent.is_some() && is_claim(it));
        let is_given_up =
            first.kind == ItemKind::Calls && !was_promised && claim.is_none() && !self.is_repeatable(first);
        if is_notice(first) || is_given_up {
            return Some(Loss::AtMostOnce(first));
        }
        if let Some(notice) = sent.filter(|it| is_notice(it) && missing.iter().all(|it| is_claim(it))) {
            return Some(Loss::AtMostOnce(notice));
        }
        // A refusal that a finished request also leads to tells the client that nothing is left to do.
        let is_usual = self.baseline.usual.iter().any(|it| it.endings().contains(&answer.ending()));
        let lost = missing.iter().copied().find(|it| claim.is_none() || !is_claim(it) && !it.kind.is_sent());
        match (is_usual, answer.is_success(), lost) {
            (true, true, _) => Some(Loss::Undone(first)),
            (true, false, Some(lost)) => Some(Loss::Undone(lost)),
            _ => Some(Loss::Claimed(self.obstacle(retry, is_claim, &missing)?, answer.ending())),
        }
    }

    /// The item of the interrupted work that has kept a retry from its own; `None` if the retry has failed for another
    /// reason, such as a broken connection.
    fn obstacle(
        &self,
        retry: usize,
        is_claim: impl Fn(&Item) -> bool,
        missing: &[&'a Item],
    ) -> Option<&'a Item> {
        let steps = || self.run.steps(retry).map(|(_, step)| step);
        let is_refusal = |fact: &Fact| matches!(fact, Fact::Unmatched { .. } | Fact::Failed { .. });
        let was_refused = steps().any(|it| {
            it.facts.iter().any(is_refusal)
                || it.keys.iter().any(|key| key.before.is_some() && !key.is_written)
        }) || self.run.locks_of(retry).any(|it| it.change == LockChange::Refused);
        let has_decided = self.run.attempts[retry].answer().is_some_and(|it| !it.is_crash());
        let used = BTreeSet::from_iter(steps().flat_map(named_items));
        let claims = missing.iter().copied().filter(|it| is_claim(it));
        let met = claims
            .chain(self.done_items().rev())
            .find(|it| used.contains(it) || steps().any(Step::is_function_call));
        met.filter(|_| was_refused || has_decided)
    }

    /// A lasting write that has failed in a transaction which the request has still committed and confirmed.
    pub fn torn(&self) -> Option<&'a Item> {
        let (counts, steps) = (self.baseline.counts(), || self.run.steps(self.index));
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

    /// Whether only a retry of its client can show what becomes of the work: some of it is missing, or was done only
    /// after a lasting mark had expired, or a call was made that nobody has repeated.
    pub fn needs_retry(&self) -> bool {
        let is_only_one =
            |call: &&Effect| self.run.effects.iter().filter(|it| it.items == call.items).count() == 1;
        let mut calls =
            self.done.iter().filter(|it| it.items.iter().any(|item| item.kind == ItemKind::Calls));
        self.missing().next().is_some()
            || self.has_mark && self.rest().next().is_some()
            || !self.attempt.is_success() && calls.any(is_only_one)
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

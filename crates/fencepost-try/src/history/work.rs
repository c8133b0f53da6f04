//! Measures how much of its usual work each attempt has done.

use super::History;
use super::baseline::Baseline;
use super::effects::Effect;
use super::items::{changed_item, named_items};
use super::locks::LockChange;
use crate::record::{Answer, Attempt};
use fencepost_report::program::facts::{Item, ItemKind, Role};
use fencepost_wire::{Change, Fact, shape};
use std::collections::{BTreeMap, BTreeSet};

/// The work of one attempt. One that was refused or fenced off has done less than its whole work, and one that began
/// again has done more.
#[derive(Debug)]
pub struct Progress<'a> {
    /// The effects of each try. No try is empty.
    pub tries: Vec<Vec<&'a Effect>>,
    /// The effects on a path that the copy never takes without overlap, as when it logs a refusal.
    pub strays: Vec<&'a Effect>,
    /// The fewest and the most effects of the copy in a usual run.
    pub fewest: usize,
    pub most: usize,
    /// Whether the attempt says that its work is done, and no lock has sent it away.
    pub claims_its_work: bool,
    /// Whether it has also sent each write of its work. If one of them has changed nothing, that is its own affair.
    pub has_sent_all: bool,
}

impl<'a> Progress<'a> {
    pub fn of(run: &'a History<'_>, attempt: usize, baseline: &Baseline<'_>) -> Progress<'a> {
        let paths = baseline.paths(run.attempts[attempt].copy);
        let is_path = |effects: &[&Effect]| {
            let is_prefix =
                |path: &Vec<&Effect>| path.iter().zip(effects).all(|(a, b)| a.statements == b.statements);
            paths.iter().any(|path| path.len() >= effects.len() && is_prefix(path))
        };
        let (mut tries, mut strays) = (vec![Vec::new()], Vec::new());
        for effect in run.effects_of(attempt) {
            let current: &mut Vec<&Effect> = tries.last_mut().expect("there is a first try");
            let may_stray = !run.attempts[attempt].is_success()
                || paths.iter().flatten().all(|usual| usual.items.is_disjoint(&effect.items));
            match (is_path(&[current.as_slice(), &[effect]].concat()), is_path(&[effect])) {
                (false, true) => tries.push(vec![effect]),
                (false, false) if may_stray => strays.push(effect),
                _ => current.push(effect),
            }
        }
        tries.retain(|effects| !effects.is_empty());
        let lengths = || paths.iter().map(Vec::len);
        let (fewest, most) = (lengths().min().unwrap_or(0), lengths().max().unwrap_or(0));
        let claims_its_work = claims_its_work(run, attempt, baseline);
        let sent: BTreeSet<&String> = run.steps(attempt).map(|(_, step)| &step.statement.name).collect();
        let is_sent =
            |path: &Vec<&Effect>| path.iter().flat_map(|it| &it.statements).all(|name| sent.contains(name));
        let has_sent_all =
            claims_its_work && most > 0 && paths.iter().any(|path| path.len() == most && is_sent(path));
        Progress { tries, strays, fewest, most, claims_its_work, has_sent_all }
    }

    /// The number of effects in the last try.
    pub fn done(&self) -> usize {
        self.tries.last().map_or(0, Vec::len)
    }

    /// Whether the attempt has done less than its copy does in any usual run.
    pub fn is_short(&self) -> bool {
        self.done() < self.fewest
    }
}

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

/// An exit code claims nothing if another copy does the same work, because the attempt may have left it to that one.
fn claims_its_work(run: &History<'_>, index: usize, baseline: &Baseline<'_>) -> bool {
    let attempt = &run.attempts[index];
    let statements = |copy| -> BTreeSet<&String> {
        baseline.paths(copy).into_iter().flatten().flat_map(|effect| &effect.statements).collect()
    };
    let form = |attempt: &Attempt| match attempt.answer() {
        Some(Answer::Http { body, .. }) => Some(shape(&body.to_string())),
        _ => None,
    };
    let is_usual = |(usual, index, it): (&History<'_>, usize, &Attempt)| {
        (it.ending(), form(it)) == (attempt.ending(), form(attempt))
            && usual.effects_of(index).next().is_some()
    };
    let mut others = run.attempts.iter().filter(|other| other.copy != attempt.copy);
    attempt.is_success()
        && run.locks_of(index).all(|it| it.change != LockChange::Refused)
        && run
            .strike()
            .is_none_or(|it| it.attempt != index && !it.fault.affects_server() || !it.fault.is_failure())
        && baseline.attempts_of(attempt.copy).any(is_usual)
        && (form(attempt).is_some()
            || others.all(|it| !statements(attempt.copy).is_subset(&statements(it.copy))))
}

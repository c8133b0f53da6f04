//! The usual runs, in which the copies do their whole work one right after the other, and what they have taught.

use super::History;
use super::effects::Effect;
use super::locks::{self, LockChange, LockKind};
use super::noise::Noise;
use super::outcome::Outcome;
use super::roles::Roles;
use crate::record::{Attempt, Step};
use crate::words::round_lease;
use fencepost_model::Span;
use fencepost_wire::shape;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug)]
pub struct Baseline<'a> {
    pub usual: Vec<History<'a>>,
    pub roles: &'a Roles,
    pub noise: &'a Noise,
}

impl<'a> Baseline<'a> {
    pub fn outcome(&self, run: &History<'_>) -> Outcome {
        self.noise.outcome(run, self.roles)
    }

    /// The first of the usual runs in which each copy has one attempt.
    pub fn first(&self) -> Option<&History<'a>> {
        self.usual.iter().min_by_key(|run| {
            let copies: BTreeSet<usize> = run.attempts.iter().map(|attempt| attempt.copy).collect();
            let is_partial =
                copies.len() < 2 || copies.iter().enumerate().any(|(index, copy)| index != *copy);
            (is_partial, run.attempts.len())
        })
    }

    /// The usual runs with as many attempts as [`Baseline::first`].
    pub fn complete(&self) -> impl Iterator<Item = &History<'a>> {
        let attempts = self.first().map(|run| run.attempts.len());
        self.usual.iter().filter(move |run| Some(run.attempts.len()) == attempts)
    }

    /// The usual runs in which this copy works first.
    pub fn led_by(&self, copy: usize) -> impl Iterator<Item = &History<'a>> {
        self.usual.iter().filter(move |run| run.attempts.first().is_some_and(|attempt| attempt.copy == copy))
    }

    /// Each attempt of a copy in the usual runs, with its run and its index.
    pub fn attempts_of(&self, copy: usize) -> impl Iterator<Item = (&History<'a>, usize, &'a Attempt)> {
        let all = self
            .usual
            .iter()
            .flat_map(|run| run.attempts.iter().enumerate().map(move |it| (run, it.0, it.1)));
        all.filter(move |(.., attempt)| attempt.copy == copy)
    }

    /// The sequences of effects that a copy has in the usual runs.
    pub fn paths(&self, copy: usize) -> Vec<Vec<&Effect>> {
        self.attempts_of(copy).map(|(run, attempt, _)| run.effects_of(attempt).collect()).collect()
    }

    /// The most times that an attempt sends each statement, by name.
    pub fn counts(&self) -> BTreeMap<String, u32> {
        let mut counts = BTreeMap::<String, u32>::new();
        for (_, Step { statement, count, .. }) in self.usual.iter().flat_map(History::all_steps) {
            let most = counts.entry(statement.name.clone()).or_default();
            *most = (*most).max(*count);
        }
        counts
    }

    /// The times for which keys were given an expiry.
    pub fn lifetimes(&self) -> BTreeSet<Span> {
        let steps =
            self.usual.iter().flat_map(|run| run.all_steps().map(|(index, step)| (run.at(index), step)));
        let written = steps
            .flat_map(|(at, step)| step.keys.iter().filter(|key| key.is_written).map(move |key| (at, key)));
        written.filter_map(|(at, key)| Some(round_lease(key.after.as_ref()?.expires?.since(at)))).collect()
    }

    /// The shapes of the keys that look like locks, but stay after the work to mark it as done.
    pub fn marks(&self) -> BTreeSet<String> {
        let left = self.usual.iter().flat_map(|run| locks::held(run.locks_of(0)));
        left.filter(|it| it.kind == LockKind::Key).map(|it| shape(&it.lock)).collect()
    }

    /// The longest lease of a lock in Redis; `None` if no lock has one.
    pub fn longest_lease(&self) -> Option<Span> {
        self.usual.iter().filter_map(History::longest_lease).max()
    }

    /// The longest time for which a lock in Redis was held, and whether one was renewed; `None` if none was
    /// given back.
    pub fn longest_hold(&self) -> Option<(Span, bool)> {
        let holds = self.usual.iter().filter_map(|run| {
            let mut own = run.locks_of(0).filter(|event| event.kind == LockKind::Key);
            let release = own.clone().rfind(|event| event.change == LockChange::Released)?;
            let is_renewed = own.clone().any(|event| matches!(event.change, LockChange::Renewed { .. }));
            Some((run.at(release.index).since(run.at(own.next()?.index)), is_renewed))
        });
        holds.max()
    }
}

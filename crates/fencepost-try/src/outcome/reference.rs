//! The runs without overlap, and everything that is learned from them.

use super::effects::{self, Effect};
use super::locks::{KnownLocks, LockChange, LockEvent, LockKind};
use super::parts::{Noise, Parts};
use crate::record::{Happening, RunRecord, Step};
use crate::schedule::{Schedule, Serial};
use fencepost_model::Span;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The lease to assume for a lock in a table, whose end cannot be seen.
pub const UNKNOWN_LEASE: Span = Span::from_secs(3600);

/// The runs without overlap that other runs are compared with.
#[derive(Clone, Debug, Default)]
pub struct Reference {
    /// The runs by their schedule with variation 0.
    runs: BTreeMap<Serial, Vec<RunRecord>>,
    pub hints: Hints,
    pub locks: KnownLocks,
    pub noise: Noise,
}

/// The things that the user has said about the locks and the copies.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Hints {
    /// Redis keys that are locks.
    pub keys: Vec<String>,
    /// The lease of a lock that is not in Redis; `None` if it is not known.
    pub lease: Option<Span>,
    /// Whether all copies are the same job, so that it does not matter which of them takes a turn.
    #[serde(default)]
    pub are_alike: bool,
}

/// The times that a program takes without overlap. They tell a slow copy from a blocked one.
#[derive(Clone, Debug, Default)]
pub struct Pace {
    /// The time from the start of an attempt to its first statement, by copy.
    pub lead: BTreeMap<usize, Span>,
    /// The longest time between two statements.
    pub longest_gap: Span,
    /// The longest time for which a service is silent after its answer, and then sends another statement.
    pub linger: Span,
    /// The longest attempt.
    pub duration: Span,
    /// The most times that an attempt sends each statement, by name.
    pub counts: BTreeMap<String, u32>,
    /// The fewest different statements that an attempt sends.
    pub fewest_names: usize,
}

impl Reference {
    pub fn new(hints: Hints, runs: Vec<RunRecord>) -> Reference {
        let mut reference = Reference { hints, ..Reference::default() };
        reference.extend(runs);
        reference
    }

    /// Adds runs without overlap, and learns from them.
    pub fn extend(&mut self, runs: Vec<RunRecord>) {
        for run in runs {
            if let Schedule::Serial(serial) = &run.schedule {
                self.runs.entry(Serial { variation: 0, ..serial.clone() }).or_default().push(run);
            }
        }
        let mut locks = KnownLocks::learn(self.usual(), &self.hints.keys);
        let has_effects =
            |run: &RunRecord| (0..run.attempts.len()).any(|it| !effects::of(run, it, &locks).is_empty());
        locks.counts_expiring = !self.usual().any(has_effects);
        self.noise = Noise::learn(&self.runs.values().map(Vec::as_slice).collect::<Vec<_>>(), &locks);
        self.noise.stamps = super::timers::stamps(&self.runs, &self.noise, &locks);
        self.locks = locks;
    }

    /// The runs with this schedule.
    pub fn runs(&self, serial: &Serial) -> &[RunRecord] {
        self.runs.get(serial).map_or(&[], Vec::as_slice)
    }

    pub fn all(&self) -> impl Iterator<Item = &RunRecord> {
        self.runs.values().flatten()
    }

    /// The runs in which the copies do their whole work, one right after the other.
    pub fn usual(&self) -> impl Iterator<Item = &RunRecord> {
        let is_usual =
            |serial: &Serial| serial.is_whole() && serial.gap == Span::ZERO && serial.wait == Span::ZERO;
        self.runs.iter().filter(move |(serial, _)| is_usual(serial)).flat_map(|(_, runs)| runs)
    }

    /// The first of the usual runs in which each copy has one attempt.
    pub fn first(&self) -> Option<&RunRecord> {
        self.usual().min_by_key(|run| {
            let copies: BTreeSet<usize> = run.attempts.iter().map(|attempt| attempt.copy).collect();
            let is_partial =
                copies.len() < 2 || copies.iter().enumerate().any(|(index, copy)| index != *copy);
            (is_partial, run.attempts.len())
        })
    }

    /// The usual runs in which this copy works first.
    pub fn led_by(&self, copy: usize) -> impl Iterator<Item = &RunRecord> {
        self.usual().filter(move |run| run.attempts.first().is_some_and(|attempt| attempt.copy == copy))
    }

    pub fn parts(&self, run: &RunRecord) -> Parts {
        self.noise.parts(run, &self.locks)
    }

    pub fn effects(&self, run: &RunRecord, attempt: usize) -> Vec<Effect> {
        effects::of(run, attempt, &self.locks)
    }

    /// The sequences of effects that a copy has in the usual runs.
    pub fn paths(&self, copy: usize) -> Vec<Vec<Effect>> {
        let attempts =
            self.usual().flat_map(|run| (0..run.attempts.len()).map(move |attempt| (run, attempt)));
        attempts
            .filter(|(run, it)| run.attempts[*it].copy == copy)
            .map(|(run, it)| self.effects(run, it))
            .collect()
    }

    /// The answers that a copy gives in the usual runs.
    pub fn labels(&self, copy: usize) -> BTreeSet<String> {
        self.usual().flat_map(|run| &run.attempts).filter(|it| it.copy == copy).map(|it| it.label()).collect()
    }

    /// The longest lease of a lock in Redis; `None` if no lock has one.
    pub fn longest_lease(&self) -> Option<Span> {
        let leases = self.usual().flat_map(|run| {
            let events = self.locks.events(run).into_iter().filter(|event| event.kind == LockKind::Key);
            events.filter_map(|event| Some(event.expires()?.since(run.events[event.index].at)))
        });
        leases.max().map(crate::words::round_lease)
    }

    /// The longest time for which a lock in Redis was held, and whether one was renewed; `None` if none was
    /// given back.
    pub fn longest_hold(&self) -> Option<(Span, bool)> {
        let holds = self.usual().filter_map(|run| {
            let events = self.locks.events(run).into_iter();
            let own: Vec<_> =
                events.filter(|event| event.attempt == 0 && event.kind == LockKind::Key).collect();
            let at = |event: &LockEvent| run.events[event.index].at;
            let release = own.iter().rfind(|event| event.change == LockChange::Released)?;
            let is_renewed = own.iter().any(|event| matches!(event.change, LockChange::Renewed { .. }));
            Some((at(release).since(at(own.first()?)), is_renewed))
        });
        holds.max()
    }

    /// A time that is longer than the lease of any lock in a table.
    pub fn table_lease(&self) -> Span {
        self.hints.lease.map_or(UNKNOWN_LEASE, |lease| lease + Span::from_secs(1))
    }

    pub fn pace(&self) -> Pace {
        let names = |run: &RunRecord, attempt| {
            run.steps(attempt).map(|(_, step)| &step.statement.name).collect::<BTreeSet<_>>().len()
        };
        let all = self.usual().flat_map(|run| (0..run.attempts.len()).map(move |it| names(run, it)));
        let mut pace = Pace { fewest_names: all.min().unwrap_or(0), ..Pace::default() };
        for run in self.usual() {
            for (_, Step { statement, count, .. }) in (0..run.attempts.len()).flat_map(|it| run.steps(it)) {
                let most = pace.counts.entry(statement.name.clone()).or_default();
                *most = (*most).max(*count);
            }
            // Only the first attempt counts, because a later one may wait for a lease.
            let Some(first) = run.attempts.first() else { continue };
            let own: Vec<_> = run.events.iter().filter(|event| event.attempt == 0).collect();
            let lead = own
                .first()
                .map_or(Span::ZERO, |it| it.step().map_or(it.at, |step| step.sent).since(first.began));
            pace.lead.entry(first.copy).and_modify(|it| *it = lead.min(*it)).or_insert(lead);
            pace.duration =
                pace.duration.max(own.last().map_or(Span::ZERO, |last| last.at.since(first.began)));
            let mut is_answered = false;
            for pair in own.windows(2) {
                is_answered |= pair[0].what == Happening::Answered;
                pace.longest_gap = pace.longest_gap.max(pair[1].at.since(pair[0].at));
                pace.linger =
                    pace.linger.max(if is_answered { pair[1].at.since(pair[0].at) } else { Span::ZERO });
            }
        }
        pace
    }
}

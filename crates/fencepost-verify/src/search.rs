//! Hands numbered batches to threads, and merges their results in order.

use crate::batch::{Batch, STEPS_PER_BATCH};
use crate::situation::Situation;
use crate::tally::Tally;
use crate::verifier::Verifier;
use crate::world::{FIRST_ROUTINE, WORLDS_PER_BATCH};
use fencepost_model::LockKind;
use fencepost_sim::{INTERRUPTED, Interruption};
use fencepost_sweep::{Partition, threads};
use std::collections::BTreeMap;
use std::num::NonZero;
use std::str::FromStr;
use std::sync::Mutex;

/// The batches of the default effort: for a model, for code on tokio, whose steps cost more, and for a real system.
const DEFAULT_BATCHES: u64 = 400;
const DEFAULT_TOKIO_BATCHES: u64 = 60;
const DEFAULT_REAL_BATCHES: u64 = 40;
/// The same for one real server that need not survive a crash. The routines do most of the work there.
const DEFAULT_LIBRARY_BATCHES: u64 = 10;
/// A search ends early once it has taken this many times the steps of its batches. That happens if single runs are
/// very long, as with a lease of an hour.
const MAX_OVERRUN: u64 = 3;
/// The routines for each drawn world, until a library has had each once. Otherwise it is the other way round.
const RATIO: u64 = 4;

/// An amount of work, as a multiple of the default. It is the same on every machine.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Effort(f64);

impl Effort {
    pub const DEFAULT: Effort = Effort(1.0);

    pub fn times(factor: f64) -> Result<Effort, String> {
        let help = "write a number from 0.001 to 1000000, such as `10` for ten times the default";
        (0.001..=1e6).contains(&factor).then_some(Effort(factor)).ok_or_else(|| help.to_owned())
    }
}

impl std::fmt::Display for Effort {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.fmt(f)
    }
}

impl FromStr for Effort {
    type Err = String;

    fn from_str(text: &str) -> Result<Effort, String> {
        Effort::times(text.parse().unwrap_or(f64::NAN))
    }
}

#[derive(Clone, Copy, Debug)]
pub struct SearchLimits {
    /// `None` to go on until the caller stops the search.
    pub effort: Option<Effort>,
    /// `None` for all worlds.
    pub partition: Option<Partition>,
    /// `None` for one thread per processor.
    pub jobs: Option<NonZero<usize>>,
}

#[derive(Default)]
struct Queue {
    taken: u64,
    merged: u64,
    /// Results that wait for those of earlier batches.
    waiting: BTreeMap<u64, Result<Tally, String>>,
    tally: Tally,
    end: Option<Result<(), String>>,
}

impl Verifier<'_> {
    /// The number of batches within these limits; `None` if they have no end.
    pub fn batches(&self, limits: SearchLimits) -> Option<u64> {
        self.routines_and_drawn(limits).map(|[routines, drawn]| routines + drawn)
    }

    /// The number of batches with a routine, and with drawn worlds. More effort repeats the routines at a lower rate.
    fn routines_and_drawn(&self, limits: SearchLimits) -> Option<[u64; 2]> {
        let default = match self.subject.variant.kind {
            LockKind::Real if self.subject.servers.len() == 1 && self.subject.tolerates.is_none() => {
                DEFAULT_LIBRARY_BATCHES
            }
            LockKind::Real => DEFAULT_REAL_BATCHES,
            kind if kind.is_on_tokio() => DEFAULT_TOKIO_BATCHES,
            _ => DEFAULT_BATCHES,
        };
        let (effort, routines) = (limits.effort?.0, self.routines().map_or(0, <[_]>::len) as f64);
        let repeated =
            if routines > 0.0 { (effort - 1.0).max(0.0) * default as f64 / RATIO as f64 } else { 0.0 };
        let all = [routines * effort.min(1.0) + repeated, default as f64 * effort].map(|it| it.ceil() as u64);
        Some(all.map(|all| limits.partition.map_or(all, |Partition { part, of }| (all + of - part) / of)))
    }

    /// The first world of each batch.
    fn first_worlds(&self, limits: SearchLimits, routines: u64) -> impl Iterator<Item = u64> + use<> {
        let Partition { part, of } = limits.partition.unwrap_or(Partition { part: 1, of: 1 });
        let ends =
            self.routines_and_drawn(limits).unwrap_or([if routines > 0 { u64::MAX } else { 0 }, u64::MAX]);
        // Servers that elect a leader or keep their data are under test too, and only drawn worlds aim at them.
        let urgent = if self.subject.has_leader() || self.subject.tolerates.is_some() { 0 } else { routines };
        let mut taken = [0, 0];
        (1..=ends[0].saturating_add(ends[1])).map(move |turn| {
            let prefers_drawn = turn.is_multiple_of(RATIO + 1) == (taken[0] * of < urgent);
            let is_drawn = taken[0] == ends[0] || prefers_drawn && taken[1] < ends[1];
            let number = taken[usize::from(is_drawn)] * of + part - 1;
            taken[usize::from(is_drawn)] += 1;
            if is_drawn { number * WORLDS_PER_BATCH } else { FIRST_ROUTINE + number }
        })
    }

    /// Runs worlds. After each batch, `should_stop` gets the results so far and the number of batches in them.
    /// An interruption ends the search too. Fails if fencepost itself does.
    pub fn search(
        &self,
        limits: SearchLimits,
        should_stop: &(dyn Fn(&Tally, u64) -> bool + Sync),
    ) -> Result<Tally, String> {
        let routines = match self.routines() {
            Err(message) if message == INTERRUPTED => return Ok(Tally::default()),
            all => all?.len() as u64,
        };
        let worlds = Mutex::new(self.first_worlds(limits, routines));
        let (batches, required) =
            (self.batches(limits).unwrap_or(u64::MAX), Situation::required_of(self.subject));
        let most_steps = batches.max(DEFAULT_BATCHES / 10).saturating_mul(STEPS_PER_BATCH * MAX_OVERRUN);
        let shared = Mutex::new(Queue::default());
        let lock = || shared.lock().expect("no thread panics while it merges");
        let work = || {
            let mut queue = lock();
            while queue.end.is_none() && !Interruption::is_active() {
                let Some(world) = worlds.lock().expect("counting does not panic").next() else { break };
                let (index, missing) = (queue.taken, &required - &queue.tally.coverage.inside.reached);
                queue.taken += 1;
                drop(queue);
                let result = Batch { verifier: self, missing, tally: Tally::default() }.run(world);
                queue = lock();
                queue.waiting.insert(index, result);
                queue.merge(|tally, done| {
                    // After an interruption, the batches behind a long one still count.
                    !Interruption::is_active()
                        && (should_stop(tally, done) || tally.is_final || tally.steps > most_steps)
                });
            }
        };
        let wanted = threads(limits.jobs);
        let count = self.catalogue.plan_monitor().map_or(wanted, |monitor| monitor.threads(wanted));
        std::thread::scope(|scope| (0..count).for_each(|_| drop(scope.spawn(work))));
        let Queue { mut tally, end, .. } = std::mem::take(&mut *lock());
        tally.coverage.routines.planned = routines;
        end.unwrap_or(Ok(())).map(|()| tally)
    }
}

impl Queue {
    fn merge(&mut self, is_enough: impl Fn(&Tally, u64) -> bool) {
        while self.end.is_none()
            && let Some(result) = self.waiting.remove(&self.merged)
        {
            self.merged += 1;
            let merged = result.map(|batch| self.tally.merge(batch));
            self.end = (merged.is_err() || is_enough(&self.tally, self.merged)).then_some(merged);
        }
    }
}

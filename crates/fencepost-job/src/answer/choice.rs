//! Recommends a row of a job. It has to be safe in the whole table and under mixed faults.

use super::{JobAnswer, RowAnswer};
use crate::margins::safety::{Safety, breaks_a_promise, fails_by_itself};
use fencepost_explore::grid::{GridLock, GridTable, Harm};
use fencepost_model::Gate;
use fencepost_model::compat::LOCKS;
use serde::{Deserialize, Serialize};

/// The recommendation, or the reason why there is none. Numbers are indexes of rows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Choice {
    Take(usize),
    /// This row comes nearest to a recommendation, but has an objection.
    Nearest(usize),
    /// Every row has several holders even without a fault.
    NoExclusion,
}

/// A reason not to recommend a row.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Objection {
    UntestedWorkload(String),
    NotSafe,
    NotKnown,
    PlantedBug,
    FailsByItself,
    BreaksPromise,
    Contradiction,
    UncheckedWrites,
    MixedFaultsNotTried,
    /// The text is that of [`MixedFaults::objection`](crate::MixedFaults::objection).
    MixedFaults(String),
}

/// Locks that only show how something works or fails. There is no product to run.
const NOT_FOR_PRODUCTION: [&str; 5] = ["paxos", "naive-quorum", "none", "always", "never"];

pub fn is_for_production(lock: &str) -> bool {
    !NOT_FOR_PRODUCTION.contains(&LOCKS.current(lock))
}

impl JobAnswer {
    /// A lock that needs no change comes first. Then come those without a flaw, those that exist as a product, and the one
    /// that was named first.
    pub(crate) fn choose(&mut self, table: &GridTable) {
        for (row, lock) in self.rows.iter_mut().zip(&table.locks) {
            let untested = self.untested_workload.clone().map(Objection::UntestedWorkload);
            row.objection = untested.or_else(|| objection(table, lock, row));
        }
        let rows = || self.rows.iter().zip(&table.locks).enumerate();
        let best = rows().filter(|(_, (row, _))| row.objection.is_none()).min_by_key(|(_, (row, lock))| {
            (
                row.cure_of.is_some(),
                stalls_by_itself(lock) || row.has_bug(),
                !is_for_production(&lock.head.lock),
            )
        });
        let nearest = rows().min_by_key(|(_, (row, _))| match row.objection {
            Some(Objection::NotSafe) => 2,
            Some(Objection::NotKnown) => 1,
            _ => 0,
        });
        let is_hopeless = rows().all(|(_, (row, lock))| {
            row.objection == Some(Objection::NotSafe) && fails_by_itself(table, lock)
        });
        self.choice = match best {
            Some((index, _)) => Some(Choice::Take(index)),
            None if is_hopeless => Some(Choice::NoExclusion),
            None => nearest.map(|(index, _)| Choice::Nearest(index)),
        };
    }
}

impl RowAnswer {
    /// Whether the lock has broken one of its own promises under mixed faults.
    pub fn has_bug(&self) -> bool {
        self.mixed.as_ref().is_some_and(|mixed| mixed.has_bug)
    }
}

fn objection(table: &GridTable, lock: &GridLock, row: &RowAnswer) -> Option<Objection> {
    Some(match (Safety::of(table, lock), &row.mixed) {
        (Safety::NotSafe(_), _) => Objection::NotSafe,
        (Safety::NotKnown, _) => Objection::NotKnown,
        _ if !lock.head.defects.is_empty() => Objection::PlantedBug,
        _ if fails_by_itself(table, lock) => Objection::FailsByItself,
        _ if breaks_a_promise(lock) => Objection::BreaksPromise,
        _ if !row.contradictions.is_empty() => Objection::Contradiction,
        _ if lock.head.gate == Gate::None.word() => Objection::UncheckedWrites,
        (_, None) => Objection::MixedFaultsNotTried,
        (_, Some(mixed)) => Objection::MixedFaults(mixed.objection.clone()?),
    })
}

fn stalls_by_itself(lock: &GridLock) -> bool {
    let mut margins = lock.cells.iter().flatten().filter_map(|cell| cell.margin_of(Harm::Progress));
    margins.any(|(margin, _)| margin.fault.is_none())
}

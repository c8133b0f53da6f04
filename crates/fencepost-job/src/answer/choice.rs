//! Recommends a row of a job. It has to be safe in the whole table and under mixed faults.

use super::picks::{FOR_CORRECT_DATA, FOR_DOUBLE_WORK, Pick, Picks};
use super::{JobAnswer, RowAnswer};
use crate::kind::JobKind;
use crate::margins::safety::{Safety, breaks_a_promise, fails_by_itself};
use crate::margins::what_if::Tolerated;
use fencepost_explore::grid::{GridLock, GridTable};
use fencepost_model::Gate;
use fencepost_model::lock_name;
use serde::{Deserialize, Serialize};

/// The recommendation, or the reason why there is none. Numbers are indexes of rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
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
    HasBug,
    /// The search for the lock's bugs is unclear.
    NotVerified,
    FailsByItself,
    BreaksPromise,
    Contradiction,
    UncheckedWrites,
    NoFixForPool,
    MixedFaultsNotTried,
    /// The text is that of [`MixedFaults::objection`](crate::MixedFaults::objection).
    MixedFaults(String),
}

/// Locks that only show how something works or fails. There is no product to run.
const NOT_FOR_PRODUCTION: [&str; 5] = ["paxos", "naive-quorum", "none", "always", "never"];

pub fn is_for_production(lock: &str) -> bool {
    !NOT_FOR_PRODUCTION.contains(&lock_name::stored(lock))
}

impl JobAnswer {
    /// Of rows that tie, the recommendation is one that exists as a product, and then the one with the fewest servers.
    pub(crate) fn choose(&mut self, table: &GridTable) {
        let against_code = Vec::from_iter(
            self.rows.iter().zip(&table.locks).map(|(row, lock)| self.objection_to_code(table, row, lock)),
        );
        for ((row, lock), against_code) in self.rows.iter_mut().zip(&table.locks).zip(against_code) {
            let untested = self.untested_workload.clone().map(Objection::UntestedWorkload);
            row.objection = against_code.or(untested).or_else(|| match self.kind {
                JobKind::Repeatable => objection_to_lock(table, lock, row),
                JobKind::Pool => objection_to_lock(table, lock, row).or(Some(Objection::NoFixForPool)),
                _ => objection(table, lock, row),
            });
        }
        let rows = || self.rows.iter().zip(&table.locks).enumerate();
        let fit =
            Vec::from_iter(rows().filter(|(_, (row, _))| row.objection.is_none()).map(|(index, _)| index));
        let picks = if self.kind.has_data() {
            let has_margins = |row: &RowAnswer| !row.two_holders.is_empty();
            let sound = rows().filter(|(_, (row, lock))| {
                has_margins(row) && !row.is_suspect() && objection_to_lock(table, lock, row).is_none()
            });
            let sound = sound.map(|(index, _)| index).collect();
            Picks {
                double_work: Pick::among(self, table, sound, FOR_DOUBLE_WORK),
                correct_data: Pick::among(self, table, fit, FOR_CORRECT_DATA),
            }
        } else {
            Picks { double_work: Pick::among(self, table, fit, FOR_DOUBLE_WORK), ..Picks::default() }
        };
        let tied = if self.kind.has_data() { &picks.correct_data.rows } else { &picks.double_work.rows };
        let best = tied.iter().copied().min_by_key(|index| {
            let head = &table.locks[*index].head;
            (!is_for_production(&head.lock), head.job.map(|job| job.servers))
        });
        let nearest = rows().min_by_key(|(_, (row, _))| {
            let distance = match row.objection {
                _ if row.is_suspect() => 3,
                Some(Objection::NotSafe) => 2,
                Some(Objection::NotKnown) => 1,
                _ => 0,
            };
            (distance, &row.name)
        });
        let is_hopeless = rows().all(|(_, (row, lock))| {
            row.objection == Some(Objection::NotSafe) && fails_by_itself(table, lock)
        });
        self.choice = match best {
            Some(index) => Some(Choice::Take(index)),
            None if is_hopeless => Some(Choice::NoExclusion),
            None => nearest.map(|(index, _)| Choice::Nearest(index)),
        };
        self.picks = Some(picks);
    }

    /// A bug that shows in one row of a lock is a reason against all its rows.
    fn objection_to_code(&self, table: &GridTable, row: &RowAnswer, lock: &GridLock) -> Option<Objection> {
        let search = self.bug_searches.iter().find(|it| it.lock == lock.head.lock);
        let mut rows =
            self.rows.iter().zip(&table.locks).filter(|(other, _)| other.lock_name() == row.lock_name());
        // The known bug of a library is a warning, because its user cannot mend it.
        let shows_bug = rows
            .any(|(other, lock)| (other.has_bug() || breaks_a_promise(lock)) && !lock.head.expect.allows_bug);
        match search {
            _ if !lock.head.defects.is_empty() => Some(Objection::PlantedBug),
            Some(search) if search.bug.is_some() || shows_bug => Some(Objection::HasBug),
            Some(search) => search.is_unclear.then_some(Objection::NotVerified),
            None => shows_bug.then_some(Objection::BreaksPromise),
        }
    }
}

impl RowAnswer {
    /// Whether something is wrong with the lock's code, or may be. No advice names such a lock.
    pub fn is_suspect(&self) -> bool {
        use Objection::{BreaksPromise, HasBug, NotVerified, PlantedBug};
        matches!(self.objection, Some(PlantedBug | HasBug | NotVerified | BreaksPromise))
    }

    /// Whether the lock has broken one of its own promises under mixed faults.
    pub fn has_bug(&self) -> bool {
        self.mixed.as_ref().is_some_and(|mixed| mixed.has_bug)
    }
}

fn objection(table: &GridTable, lock: &GridLock, row: &RowAnswer) -> Option<Objection> {
    Some(match (Safety::of(table, lock), flaw(table, lock, row), &row.mixed) {
        (Safety::NotSafe(_), ..) => Objection::NotSafe,
        (Safety::NotKnown, ..) => Objection::NotKnown,
        (_, Some(flaw), _) => flaw,
        _ if lock.gate() == Gate::None => Objection::UncheckedWrites,
        (.., None) => Objection::MixedFaultsNotTried,
        (.., Some(mixed)) => Objection::MixedFaults(mixed.objection.clone()?),
    })
}

/// The reason against a lock for a job that can bear two holders under a fault.
fn objection_to_lock(table: &GridTable, lock: &GridLock, row: &RowAnswer) -> Option<Objection> {
    let is_unknown = row.two_holders.iter().any(|it| matches!(it.tolerated, Tolerated::Unknown(_)));
    flaw(table, lock, row).or(is_unknown.then_some(Objection::NotKnown))
}

fn flaw(table: &GridTable, lock: &GridLock, row: &RowAnswer) -> Option<Objection> {
    let flaws = [
        (fails_by_itself(table, lock), Objection::FailsByItself),
        (!row.contradictions.is_empty(), Objection::Contradiction),
    ];
    flaws.into_iter().find_map(|(has_it, flaw)| has_it.then_some(flaw))
}

//! Selects the locks whose costs are compared, and the runs to compare them on.
//!
//! The contestants are the locks of the shared table that have no bug on purpose. Runs are paired: a seed counts
//! only if every kind of fault took effect for every contestant that it applies to. Failures are not counted here,
//! but in the grid, over all runs.

use super::loaded_run::{LoadedRun, RunMeasurements};
use fencepost_explore::grid::{GridLock, GridTable};
use fencepost_job::JobScenario;
use fencepost_sweep::store::{RowHead, StoredRow};
use std::collections::{BTreeMap, BTreeSet};

/// The lock variants that a report compares, in the order of the stored results.
pub struct Contest<'a> {
    pub loaded: &'a LoadedRun,
    /// The table of the shared designs; `None` if there is none, or it has no contestant.
    pub table: Option<&'a GridTable>,
    pub contestants: Vec<Contestant<'a>>,
    /// The scenario without faults. If there are several, the one with the most runs.
    pub calm: Option<&'a str>,
    /// For each scenario, the seeds whose faults took effect for all compared locks.
    paired: BTreeMap<&'a str, BTreeSet<u64>>,
}

/// A lock variant that the report compares with others.
pub struct Contestant<'a> {
    pub name: &'a str,
    pub head: &'a RowHead,
    /// Its row in the grid.
    pub lock: &'a GridLock,
    /// The indexes of this variant's results in the stored run, one per scenario.
    pub rows: Vec<usize>,
}

impl Contestant<'_> {
    /// The id of the place on the page that has the commands for its runs.
    pub fn anchor(&self) -> String {
        format!("run-{}", self.rows[0])
    }
}

impl<'a> Contest<'a> {
    /// Selects the lock variants to compare in a stored run. There may be none.
    pub fn of(loaded: &'a LoadedRun) -> Contest<'a> {
        let contestant = |lock: &'a GridLock| {
            let rows = lock.cells.iter().flatten().map(|cell| cell.row).collect();
            lock.head.defects.is_empty().then(|| Contestant {
                name: &lock.name,
                head: &lock.head,
                lock,
                rows,
            })
        };
        let table = loaded.shared_table();
        let contestants: Vec<_> =
            table.iter().flat_map(|table| &table.locks).filter_map(contestant).collect();
        let table = table.filter(|_| !contestants.is_empty());
        let mut contest = Contest { loaded, table, contestants, calm: None, paired: BTreeMap::new() };
        let calm: Vec<&str> = contest.scenarios_where(false).collect();
        // The other calm scenario of a job has its whole work, for which each client waits.
        let rank = |id: &&str| {
            (*id == JobScenario::Cost.word(), loaded.rows_of(id).map(|row| row.runs).sum::<u64>())
        };
        contest.calm = calm.into_iter().rev().max_by_key(rank);
        contest.paired = contest.scenarios().map(|id| (id, contest.seeds_of(id))).collect();
        contest
    }

    /// Whether any run of the compared locks was stored with measurements.
    pub fn is_measured(&self) -> bool {
        self.contestants.iter().flat_map(|one| &one.rows).any(|row| !self.loaded.measured[*row].is_empty())
    }

    /// The ids of the scenarios in which the locks are compared.
    pub fn scenarios(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        self.table.into_iter().flat_map(|table| &table.columns).map(|column| column.scenario.id.as_str())
    }

    fn scenarios_where(&self, has_faults: bool) -> impl Iterator<Item = &'a str> + use<'a> {
        let columns = self.table.into_iter().flat_map(|table| &table.columns);
        columns.filter(move |it| it.faults.is_empty() != has_faults).map(|column| column.scenario.id.as_str())
    }

    pub fn row(&self, index: usize) -> &'a StoredRow {
        &self.loaded.rows[index]
    }

    /// The fault-free scenarios used to show how locks scale with the number of clients. The baseline
    /// scenario for costs is left out.
    pub fn contention_scenarios(&self) -> impl Iterator<Item = &'a str> + '_ {
        self.scenarios_where(false).filter(|id| Some(*id) != self.calm)
    }

    /// The seeds of this scenario that give a fair comparison: those in which each fault took effect for
    /// every lock that it applies to.
    fn seeds_of(&self, scenario: &str) -> BTreeSet<u64> {
        let places = self.contestants.iter().flat_map(|one| &one.rows).copied();
        let theirs = places
            .filter(|index| self.row(*index).head.scenario == scenario && self.all_faults_fired(*index));
        let fired = theirs.map(|index| self.loaded.measured[index].iter().filter(|run| run.fired));
        let seeds = fired.map(|runs| runs.map(|run| run.seed).collect::<BTreeSet<u64>>());
        seeds.reduce(|common, more| &common & &more).unwrap_or_default()
    }

    /// Whether each kind of fault fired at least once in this variant's runs. If not, the variant is ignored
    /// when choosing the seeds for comparing locks, because one stuck lock would rule out every seed.
    fn all_faults_fired(&self, index: usize) -> bool {
        self.row(index).faults.iter().all(|fault| fault.fired > 0)
    }

    /// The number of seeds of a scenario whose measurements are compared; `None` if it has no measurements.
    pub fn compared_seeds(&self, scenario: &str) -> Option<usize> {
        self.paired.get(scenario).filter(|_| self.is_measured()).map(BTreeSet::len)
    }

    pub fn runs<'s>(
        &'s self,
        contestant: &'s Contestant<'a>,
        scenario: &'s str,
    ) -> impl Iterator<Item = &'a RunMeasurements> + use<'s, 'a> {
        let index = contestant.rows.iter().find(|index| self.row(**index).head.scenario == scenario);
        let measured =
            index.filter(|index| self.all_faults_fired(**index)).map(|index| &self.loaded.measured[*index]);
        let seeds = self.paired.get(scenario);
        measured.into_iter().flatten().filter(move |run| seeds.is_some_and(|seeds| seeds.contains(&run.seed)))
    }

    /// A variant's runs in all scenarios with faults, limited to the seeds on which locks are compared.
    pub fn runs_with_faults<'s>(
        &'s self,
        contestant: &'s Contestant<'a>,
    ) -> impl Iterator<Item = &'a RunMeasurements> + use<'s, 'a> {
        self.scenarios_where(true).flat_map(move |scenario| self.runs(contestant, scenario))
    }
}

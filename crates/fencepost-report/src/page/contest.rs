//! Selects the locks to compare, and the runs to compare them on.
//!
//! A contestant is a variant that takes part in several scenarios with the same lock, settings,
//! gate and defects. Runs are paired: a seed counts only if every kind of fault took effect for
//! every contestant that it applies to.

use super::loaded_run::{LoadedRun, RunMeasurements};
use crate::formatting::distinct;
use fencepost_explore::store::{RowHead, StoredRow};
use std::collections::{BTreeMap, BTreeSet};

/// Variants in fewer scenarios than this are not compared.
const MIN_SCENARIOS: usize = 3;

/// The lock variants that a report compares, in the order of the stored results.
pub struct Contest<'a> {
    pub loaded: &'a LoadedRun,
    pub contestants: Vec<Contestant<'a>>,
    /// The scenario without faults. If there are several, the one with the most runs.
    pub calm: Option<&'a str>,
    /// For each scenario, the seeds whose faults took effect for all compared locks.
    paired: BTreeMap<&'a str, BTreeSet<u64>>,
}

/// A lock variant that the report compares with others. It was run in several scenarios.
pub struct Contestant<'a> {
    pub name: &'a str,
    pub head: &'a RowHead,
    /// The indexes of this variant's results in the stored run, one per scenario.
    pub rows: Vec<usize>,
    /// Whether no earlier variant has the same lock and settings. Variants that share both have the same
    /// costs.
    pub is_new_configuration: bool,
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
        let mut variants: Vec<Vec<usize>> = Vec::new();
        let head = |rows: &[usize]| &loaded.rows[rows[0]].head;
        for (index, row) in loaded.rows.iter().enumerate().filter(|(_, row)| !row.of.is_pattern()) {
            match variants.iter_mut().find(|rows| is_same(head(rows), &row.head)) {
                Some(rows) => rows.push(index),
                None => variants.push(vec![index]),
            }
        }
        let mut contestants: Vec<Contestant<'a>> = Vec::new();
        for rows in
            variants.into_iter().filter(|rows| rows.len() >= MIN_SCENARIOS && head(rows).defects.is_empty())
        {
            let head = head(&rows);
            let is_new_configuration = !contestants.iter().any(|known| costs_the_same(known.head, head));
            contestants.push(Contestant { name: &head.variant, head, rows, is_new_configuration });
        }
        if contestants.len() < 2 {
            contestants.clear();
        }
        let mut contest = Contest { loaded, contestants, calm: None, paired: BTreeMap::new() };
        let calm = loaded.compared().filter(|id| contest.is_calm(id));
        contest.calm = calm.rev().max_by_key(|id| loaded.rows_of(id).map(|row| row.runs).sum::<u64>());
        for scenario in &loaded.head.scenarios {
            contest.paired.insert(&scenario.id, contest.seeds_of(&scenario.id));
        }
        contest
    }

    pub fn is_empty(&self) -> bool {
        self.contestants.is_empty()
    }

    /// One variant for each distinct combination of lock and settings.
    pub fn configurations(&self) -> impl Iterator<Item = &Contestant<'a>> {
        self.contestants.iter().filter(|one| one.is_new_configuration)
    }

    pub fn by_lock(&self) -> Vec<(&'a str, Vec<&Contestant<'a>>)> {
        by_lock(self.configurations())
    }

    pub fn row(&self, index: usize) -> &'a StoredRow {
        &self.loaded.rows[index]
    }

    /// The fault-free scenarios used to show how locks scale with the number of clients. The baseline
    /// scenario for costs is left out.
    pub fn contention_scenarios(&self) -> impl Iterator<Item = &'a str> + '_ {
        self.loaded.compared().filter(|id| self.is_calm(id) && Some(*id) != self.calm)
    }

    fn is_calm(&self, scenario: &str) -> bool {
        self.loaded.rows_of(scenario).all(|row| row.faults.is_empty())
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

    /// The number of seeds of a scenario that are compared, and the number that were run.
    pub fn compared_seeds(&self, scenario: &str) -> (usize, u64) {
        let of = self.loaded.rows_of(scenario).map(|row| row.runs).max();
        (self.paired.get(scenario).map_or(0, BTreeSet::len), of.unwrap_or(0))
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
        let faulty = self.loaded.compared().filter(|id| !self.is_calm(id));
        faulty.flat_map(move |scenario| self.runs(contestant, scenario))
    }

    /// The number of a variant's runs that violated at least one of these properties.
    pub fn broken(&self, contestant: &Contestant<'_>, properties: &[&str]) -> u64 {
        let measured = contestant.rows.iter().flat_map(|index| &self.loaded.measured[*index]);
        measured.filter(|run| run.breaks(properties)).count() as u64
    }
}

/// Groups the compared variants by lock.
pub fn by_lock<'s, 'a: 's>(
    contestants: impl Iterator<Item = &'s Contestant<'a>>,
) -> Vec<(&'a str, Vec<&'s Contestant<'a>>)> {
    let all: Vec<_> = contestants.collect();
    let members = |lock| all.iter().copied().filter(|one| one.head.lock == lock).collect();
    let locks = distinct(all.iter().map(|one| one.head.lock.as_str()));
    locks.into_iter().map(|lock| (lock, members(lock))).collect()
}

fn is_same(left: &RowHead, right: &RowHead) -> bool {
    left.variant == right.variant
        && left.gate == right.gate
        && left.commit == right.commit
        && left.provider == right.provider
        && left.defects == right.defects
        && costs_the_same(left, right)
}

fn costs_the_same(left: &RowHead, right: &RowHead) -> bool {
    left.lock == right.lock && left.settings == right.settings
}

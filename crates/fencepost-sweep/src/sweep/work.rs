//! Splits the work of a sweep into chunks, which threads take in order.

use crate::{FatalRun, Partition, Seeds, SelectedScenario, Selection};
use fencepost_model::partition::{is_sample, row_digest};
use fencepost_model::{CaseId, Digest};
use fencepost_scenario::{Scenario, Variant};

/// The number of runs that a thread takes at a time. Small enough to spread a few hundred seeds over the
/// threads, and large enough that threads rarely have to merge their counts.
const RUNS_PER_CHUNK: u64 = 16;

/// One scenario and variant, with the seeds to run.
pub(crate) struct RowWork<'a> {
    pub scenario: &'a Scenario,
    pub variant: &'a Variant,
    /// The id or path by which users name the scenario.
    pub called: &'a str,
    pub asked: Seeds,
    /// The seeds to run: the requested ones, up to the first that is known to hang or crash the process.
    pub seeds: Seeds,
    /// The first run that is known to hang or to end the process.
    pub fatal_run: Option<&'a FatalRun>,
    /// The part of a split sweep to run on this machine; `None` to run everything.
    pub partition: Option<Partition>,
    /// A hash of the scenario and variant names. The hash and the seed determine whether a run is executed
    /// twice, as a spot check for determinism.
    name: Digest,
}

/// All runs of a sweep, divided into numbered chunks of consecutive seeds.
pub(crate) struct SweepWork<'a> {
    pub rows: Vec<RowWork<'a>>,
    /// For each scenario variant, the number of its first chunk of seeds. An extra last entry holds the total
    /// number of chunks.
    starts: Vec<u64>,
}

impl<'a> SweepWork<'a> {
    /// Plans the work of a selection. If `seeds` is `None`, each scenario's declared seeds are run.
    pub fn of(selection: &'a Selection, seeds: Option<Seeds>, partition: Option<Partition>) -> SweepWork<'a> {
        let (mut rows, mut starts) = (Vec::new(), vec![0]);
        for chosen @ SelectedScenario { scenario, called, .. } in &selection.scenarios {
            let asked = Seeds::of(scenario, seeds);
            for variant in chosen.variants() {
                let row = rows.len();
                let fatal_runs =
                    selection.fatal_runs.iter().filter(|run| run.row == row && asked.contains(run.seed));
                let fatal_run = fatal_runs.min_by_key(|run| run.seed);
                let seeds = Seeds { to: fatal_run.map_or(asked.to, |run| run.seed), ..asked };
                let name = row_digest(&scenario.id, &variant.name);
                rows.push(RowWork { scenario, variant, called, asked, seeds, fatal_run, partition, name });
                starts.push(starts[row] + seeds.count().div_ceil(runs_per_chunk(variant)));
            }
        }
        SweepWork { rows, starts }
    }

    /// The number of requested runs, including seeds that are skipped because an earlier seed hangs or
    /// crashes the process.
    pub fn asked(&self) -> u64 {
        self.rows.iter().map(|row| row.count(row.asked)).sum()
    }

    pub fn runs(&self) -> u64 {
        self.rows.iter().map(RowWork::runs).sum()
    }

    /// The chunk number at which the scenario variant with index `row` ends (exclusive).
    pub fn after(&self, row: usize) -> u64 {
        self.starts[row + 1]
    }

    /// The index of a chunk's scenario variant, and its seeds; `None` after the last chunk.
    pub fn chunk(&self, number: u64) -> Option<(usize, Seeds)> {
        let row = self.starts.partition_point(|start| *start <= number) - 1;
        let RowWork { seeds, variant, .. } = self.rows.get(row)?;
        let from = seeds.from + (number - self.starts[row]) * runs_per_chunk(variant);
        Some((row, Seeds { from, to: seeds.to.min(from + runs_per_chunk(variant)) }))
    }
}

/// A run of a real system takes seconds, so it is a chunk of its own.
fn runs_per_chunk(variant: &Variant) -> u64 {
    if variant.kind.is_real() { 1 } else { RUNS_PER_CHUNK }
}

impl RowWork<'_> {
    /// Whether this seed belongs to this machine's part of the sweep.
    pub fn is_in_partition(&self, seed: u64) -> bool {
        self.partition.is_none_or(|partition| partition.takes(self.name, seed))
    }

    /// The number of these seeds that belong to this machine's part of the sweep.
    pub fn count(&self, seeds: Seeds) -> u64 {
        match self.partition {
            None => seeds.count(),
            Some(_) => (seeds.from..seeds.to).filter(|seed| self.is_in_partition(*seed)).count() as u64,
        }
    }

    pub fn runs(&self) -> u64 {
        self.count(self.seeds)
    }

    pub fn case(&self, seed: u64) -> CaseId {
        CaseId { scenario: self.scenario.id.clone(), variant: self.variant.name.clone(), seed }
    }

    pub fn is_sample(&self, seed: u64) -> bool {
        is_sample(self.name, seed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing;

    #[test]
    fn chunks_cover_every_seed_of_every_row_once() {
        let selection = testing::selection();
        for seeds in
            [None, Some(Seeds { from: 5, to: 6 }), Some(Seeds { from: 7, to: 7 + 3 * RUNS_PER_CHUNK })]
        {
            let work = SweepWork::of(&selection, seeds, None);
            let mut covered: Vec<Vec<u64>> = work.rows.iter().map(|_| Vec::new()).collect();
            for (row, seeds) in (0..).map_while(|number| work.chunk(number)) {
                covered[row].extend(seeds.from..seeds.to);
            }
            for (row, covered) in work.rows.iter().zip(&covered) {
                assert_eq!(*covered, (row.seeds.from..row.seeds.to).collect::<Vec<_>>());
            }
        }
    }

    #[test]
    fn about_one_run_of_a_hundred_is_repeated() {
        let selection = testing::selection();
        let work = SweepWork::of(&selection, None, None);
        let chosen = |row: usize| (0..20_000).filter(|seed| work.rows[row].is_sample(*seed)).count();
        assert!((150..250).contains(&chosen(0)), "{}", chosen(0));
        let both =
            (0..20_000).filter(|seed| work.rows[0].is_sample(*seed) && work.rows[1].is_sample(*seed)).count();
        assert!(both < 20, "variants choose by themselves: {both} in common");
    }
}

//! Runs the grid's search for each scenario variant, and finds the shortest run for each harm.

use super::kin::{SearchedRow, groups, search_together};
use super::row_writer::{RowWriter, smallest};
use super::{Harm, Story};
use crate::search::SearchTarget;
use crate::tolerance::{OutageRun, SEEDS, Search};
use fencepost_model::partition::row_digest;
use fencepost_model::{FaultImpact, FaultKind, Plan};
use fencepost_scenario::{Scenario, Variant};
use fencepost_sim::Runtime;
use fencepost_sweep::selection::variant_index;
use fencepost_sweep::store::{Store, StoredRow, StoredRun, StoredSearch, StoredSweep};
use fencepost_sweep::{
    Catalogue, Partition, PlanMonitor, Refused, SelectedScenario, Selection, StopFlag, each_in_parallel,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

/// The way in which [`search_rows`] runs.
#[non_exhaustive]
#[derive(Clone, Copy)]
pub struct GridSearchOptions<'a> {
    pub threads: usize,
    pub runtime: Runtime,
    /// The part of a split sweep, which searches its share of the rows; `None` to search all.
    pub partition: Option<Partition>,
    /// Detects lock code that hangs; `None` if nothing does.
    pub monitor: Option<&'a PlanMonitor>,
    /// The variants that also get the margin of [`Story::TwoHolders`].
    pub with_two_holders: &'a [String],
    /// The variants whose margins get a safe size only if the answer of `compare` prints them.
    pub brief: &'a [String],
    /// Gets the number of each stored row and its search, as soon as that is final.
    pub on_row: &'a (dyn Fn(usize, &StoredSearch) + Sync),
}

impl GridSearchOptions<'_> {
    pub fn new(threads: usize, runtime: Runtime) -> Self {
        GridSearchOptions {
            threads,
            runtime,
            partition: None,
            monitor: None,
            with_two_holders: &[],
            brief: &[],
            on_row: &|_, _| {},
        }
    }
}

/// Searches every selected variant, and writes the results and their stories to `store`, if there is one.
/// `on_progress` gets the numbers of finished searches and of all. A search that `stop` interrupts is not stored.
/// Returns the worst runs of the stored rows, by their numbers.
pub fn search_rows(
    catalogue: &Catalogue,
    selection: &Selection,
    options: GridSearchOptions<'_>,
    stop: &StopFlag,
    store: Option<&Store>,
    on_progress: &(dyn Fn(u64, u64) + Sync),
) -> Result<BTreeMap<usize, WorstRuns>, Refused> {
    let mut kin = Kin::all(catalogue, selection, options.partition);
    let total = kin.iter().map(|group| group.rows.len() as u64).sum();
    let mut passed: BTreeMap<usize, BTreeSet<u64>> = BTreeMap::new();
    let mut note = |row: usize, run: &StoredRun| {
        if run.seed < SEEDS && run.broken.is_empty() && run.unclear.is_empty() {
            passed.entry(row).or_default().insert(run.seed);
        }
    };
    let swept = store.map(|store| StoredSweep::open(&store.dir)?.count_runs_with(&mut note)).transpose()?;
    let threads = options.monitor.map_or(options.threads, |monitor| monitor.threads(options.threads));
    let done = AtomicU64::new(0);
    let search_group = |group: &Kin<'_>| {
        let target = |variant: &&Variant| {
            let target = SearchTarget::new(catalogue, &group.chosen.scenario, &variant.name, options.runtime);
            target.map(|target| target.watched_by(options.monitor))
        };
        let targets: Vec<_> = group.variants.iter().map(target).collect::<Result<_, Refused>>()?;
        let skip_passed = |variant: &Variant, search: &mut Search<'_>| {
            let seeds = group.rows.get(&variant.name).and_then(|row| passed.get(row));
            seeds.into_iter().for_each(|seeds| search.skip_seeds(seeds));
        };
        let failed = |variant: &Variant, harm| {
            let row = swept.as_ref().zip(group.rows.get(&variant.name)).map(|(swept, row)| &swept.rows[*row]);
            row.and_then(|row| first_seed_with(harm, row)).map_or(0..0, |seed| seed..seed + 1)
        };
        let searched = search_together(&targets, stop, options.brief, skip_passed, failed);
        let mut results = Vec::new();
        for (target, SearchedRow { mut search, mut limits }) in targets.iter().zip(searched) {
            let Some(row) = group.rows.get(&target.variant.name) else { continue };
            let is_asked = options.with_two_holders.contains(&target.variant.name);
            let seeds = failed(&target.variant, Harm::Exclusion);
            let two_holders = is_asked.then(|| search.two_holders(seeds)).flatten();
            search.tighten(&mut limits);
            on_progress(done.fetch_add(1, Ordering::Relaxed) + 1, total);
            let Some(store) = store.filter(|_| !stop.is_raised()) else { continue };
            let writer = RowWriter { catalogue, target, called: &group.chosen.called, store };
            let stored = writer.store(&search, &limits, two_holders.as_ref())?;
            (options.on_row)(*row, &stored);
            let damage = limits.iter().find(|it| it.harm == Harm::Data).map(|it| it.found.plan.clone());
            let two_holders = two_holders.map(|it| it.found.plan);
            results.push((*row, (stored, WorstRuns { damage, two_holders, outage: search.longest_outage })));
        }
        Ok(results)
    };
    let mut messages: BTreeMap<&str, u64> = BTreeMap::new();
    for row in swept.iter().flat_map(|it| &it.rows) {
        *messages.entry(&row.head.variant).or_default() += row.messages;
    }
    kin.sort_by_cached_key(|group| group.cost(&messages));
    let results = from_both_ends(&kin, threads, search_group);
    let results: Vec<_> = results.into_iter().collect::<Result<_, Refused>>()?;
    let by_row = BTreeMap::from_iter(results.into_iter().flatten());
    let (searches, worst) = by_row.into_iter().map(|(row, (search, worst))| (search, (row, worst))).unzip();
    store.map(|store| store.store_searches(searches)).transpose()?;
    Ok(worst)
}

/// Works on items that are sorted by their cost. One thread begins with the cheapest, so that the first results come soon.
/// The others begin with the dearest, so that none of those is left for the end. The results have no fixed order.
fn from_both_ends<T: Sync, R: Send>(items: &[T], threads: usize, work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let left = Mutex::new(items.iter());
    let worker = |number: &usize| {
        let take = || {
            let mut left = left.lock().expect("taking an item does not panic");
            if *number == 0 { left.next() } else { left.next_back() }
        };
        Vec::from_iter(std::iter::from_fn(take).map(&work))
    };
    each_in_parallel(&Vec::from_iter(0..threads), threads, worker).into_iter().flatten().collect()
}

/// The runs of a search on which a changed setting is tried first.
pub struct WorstRuns {
    /// The run that damages the data just beyond the margin.
    pub damage: Option<Arc<Plan>>,
    /// The run just beyond the margin of two holders; `None` unless that margin was asked for.
    pub two_holders: Option<Arc<Plan>>,
    pub outage: Option<OutageRun>,
}

/// The variants of one scenario that are searched together.
struct Kin<'a> {
    chosen: &'a SelectedScenario,
    variants: Vec<&'a Variant>,
    /// The requested variants of the group, each with its number in the selection.
    rows: BTreeMap<String, usize>,
}

impl<'a> Kin<'a> {
    /// An estimate of the search's length, from the `messages` in all random runs of each variant. A crash or a partition
    /// has about three times as many ends to try as any other fault.
    fn cost(&self, messages: &BTreeMap<&str, u64>) -> u64 {
        let is_dear =
            |kind: &FaultKind| matches!(kind.facts().impact, FaultImpact::Crash | FaultImpact::Silence);
        let factor = if self.chosen.scenario.fault_kinds().iter().any(is_dear) { 3 } else { 1 };
        factor * self.rows.keys().filter_map(|name| messages.get(name.as_str())).sum::<u64>()
    }

    /// The groups that have a selected row, and belong to this part of the sweep.
    fn all(catalogue: &Catalogue, selection: &'a Selection, part: Option<Partition>) -> Vec<Kin<'a>> {
        let (mut all, mut numbers) = (Vec::new(), 0..);
        for chosen in &selection.scenarios {
            let mut selected = Vec::from_iter(chosen.variants().map(|it| it.name.clone()).zip(&mut numbers));
            selected.retain(|(_, row)| selection.fatal_runs.iter().all(|run| run.row != *row));
            for variants in groups(catalogue, &chosen.scenario) {
                let is_member = |(name, _): &&(String, usize)| variants.iter().any(|it| it.name == *name);
                let rows = BTreeMap::from_iter(selected.iter().filter(is_member).cloned());
                let name = row_digest(&chosen.scenario.id, &variants[0].name);
                if !rows.is_empty() && part.is_none_or(|part| part.takes(name, 0)) {
                    all.push(Kin { chosen, variants, rows });
                }
            }
        }
        all
    }
}

/// The first random run with this harm, if it lies beyond those that the search looks at by itself.
fn first_seed_with(harm: Harm, row: &StoredRow) -> Option<u64> {
    let properties = row.properties.iter().filter(|it| Harm::of_property(&it.property) == harm);
    properties.filter_map(|property| property.first).min()
}

/// The run of a variant that tells this story: one of the search, or else one of the scenario's seeds. `None` if there
/// is no such run.
pub(crate) fn story_plan(
    catalogue: &Catalogue,
    scenario: &Scenario,
    variant: &str,
    story: Story,
) -> Result<Option<Plan>, Refused> {
    let wanted = &scenario.variants[variant_index(scenario, variant)?].name;
    let group =
        groups(catalogue, scenario).into_iter().find(|group| group.iter().any(|it| it.name == *wanted));
    let group = group.expect("each variant is in a group");
    let target = |variant: &&Variant| SearchTarget::new(catalogue, scenario, &variant.name, Runtime::best());
    let targets: Vec<_> = group.iter().map(target).collect::<Result<_, Refused>>()?;
    let stop = StopFlag::new();
    let further = scenario.seeds.min(SEEDS)..scenario.seeds.max(SEEDS);
    let seeds = |variant: &Variant, harm| match variant.name == *wanted && story == Story::Harm(harm) {
        true => further.clone(),
        false => 0..0,
    };
    let mut rows = group.iter().zip(search_together(&targets, &stop, &[], |_, _| {}, seeds));
    let (_, row) = rows.find(|(variant, _)| variant.name == *wanted).expect("the variant is in its group");
    let SearchedRow { mut search, mut limits } = row;
    let found = match story {
        Story::Harm(harm) => search.story(harm, limits.iter().find(|limit| limit.harm == harm)),
        Story::TwoHolders => search.two_holders(further.clone()).map(|limit| search.illustrated(limit.found)),
        _ => {
            if limits.is_empty() {
                limits = search.limits(|_| further.clone());
            }
            smallest(&limits).map(|limit| limit.found.clone())
        }
    };
    Ok(found.map(|found| Arc::unwrap_or_clone(found.plan)))
}

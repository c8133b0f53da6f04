//! Runs the grid's search for each scenario variant, and finds the shortest run for each harm.

use super::kin::{SearchedRow, groups, search_together};
use super::search::{HarmLimit, RowSearch};
use super::{Harm, Story};
use crate::search::{FoundViolation, SearchTarget};
use crate::tolerance::{SEEDS, Search};
use fencepost_model::partition::row_digest;
use fencepost_model::{Plan, Span};
use fencepost_scenario::{Scenario, Variant};
use fencepost_sim::Runtime;
use fencepost_sweep::selection::variant_index;
use fencepost_sweep::store::{Store, StoredMargin, StoredRow, StoredRun, StoredSearch, StoredSweep};
use fencepost_sweep::{
    Catalogue, FaultRole, Partition, PlanMonitor, Refused, Replayed, SelectedScenario, Selection, StopFlag,
    each_in_parallel, record_if_short, status_of,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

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
}

impl GridSearchOptions<'_> {
    pub fn new(threads: usize, runtime: Runtime) -> Self {
        GridSearchOptions { threads, runtime, partition: None, monitor: None, with_two_holders: &[] }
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
    let kin = Kin::all(catalogue, selection, options.partition);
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
        let mut results = Vec::new();
        for (target, searched) in targets.iter().zip(search_together(&targets, stop, skip_passed, failed)) {
            let Some(row) = group.rows.get(&target.variant.name) else { continue };
            let SearchedRow { mut search, limits } = searched;
            let is_asked = options.with_two_holders.contains(&target.variant.name);
            let seeds = failed(&target.variant, Harm::Exclusion);
            let two_holders = is_asked.then(|| search.two_holders(seeds)?.margin).flatten();
            on_progress(done.fetch_add(1, Ordering::Relaxed) + 1, total);
            let Some(store) = store.filter(|_| !stop.is_raised()) else { continue };
            let mut stored = stored(catalogue, (&search, &limits), target, &group.chosen.called, store)?;
            stored.two_holders = two_holders;
            let damage = limits.iter().find(|it| it.harm == Harm::Data).map(|it| it.found.plan.clone());
            results.push((*row, (stored, WorstRuns { damage, outage: search.longest_outage })));
        }
        Ok(results)
    };
    let results = each_in_parallel(&kin, threads, search_group);
    let results: Vec<_> = results.into_iter().collect::<Result<_, Refused>>()?;
    let by_row = BTreeMap::from_iter(results.into_iter().flatten());
    let (searches, worst) = by_row.into_iter().map(|(row, (search, worst))| (search, (row, worst))).unzip();
    store.map(|store| store.store_searches(searches)).transpose()?;
    Ok(worst)
}

/// The runs of a search on which a changed setting is tried first.
pub struct WorstRuns {
    /// The run that damages the data just beyond the margin.
    pub damage: Option<Arc<Plan>>,
    /// The longest outage, and its run.
    pub outage: Option<(Span, Arc<Plan>)>,
}

/// The variants of one scenario that are searched together.
struct Kin<'a> {
    chosen: &'a SelectedScenario,
    variants: Vec<&'a Variant>,
    /// The requested variants of the group, each with its number in the selection.
    rows: BTreeMap<String, usize>,
}

impl<'a> Kin<'a> {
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

/// The limit of the harm that begins first; `None` unless all margins are known.
fn smallest(limits: &[HarmLimit]) -> Option<&HarmLimit> {
    let first = limits.iter().min_by_key(|limit| limit.margin.as_ref().map(StoredMargin::rank));
    first.filter(|limit| limit.margin.is_some())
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
    let mut rows = group.iter().zip(search_together(&targets, &stop, |_, _| {}, seeds));
    let (_, row) = rows.find(|(variant, _)| variant.name == *wanted).expect("the variant is in its group");
    let SearchedRow { mut search, mut limits } = row;
    let found = match story {
        Story::Harm(harm) => search.story(harm, limits.iter().find(|limit| limit.harm == harm)),
        Story::TwoHolders => search.two_holders(further.clone()).map(|limit| limit.found),
        _ => {
            if limits.is_empty() {
                limits = search.limits(|_| further.clone());
            }
            smallest(&limits).map(|limit| limit.found.clone())
        }
    };
    Ok(found.map(|found| Arc::unwrap_or_clone(found.plan)))
}

/// Stores the story of the worst violation, and returns the search in its stored form.
fn stored(
    catalogue: &Catalogue,
    (search, limits): (&RowSearch<'_, '_>, &[HarmLimit]),
    target: &SearchTarget<'_>,
    called: &str,
    store: &Store,
) -> Result<StoredSearch, Refused> {
    let mut found: Vec<FoundViolation> = Vec::new();
    for same in search
        .sorted()
        .chunk_by(|one, next| Harm::of_property(one.property) == Harm::of_property(next.property))
    {
        let harm = Harm::of_property(same[0].property);
        let limit = limits.iter().find(|limit| limit.harm == harm);
        let story = search.story(harm, limit).expect("the search has found this harm");
        let others =
            same.iter().filter(|it| (it.property, &it.standing) != (story.property, &story.standing));
        let others = Vec::from_iter(others.map(|it| (*it).clone()));
        found.extend([story].into_iter().chain(others));
    }
    if let Some(worst) = found.first().filter(|worst| !worst.is_fatal())
        && let Ok(result) = record_if_short(catalogue, &worst.plan, Runtime::best())
    {
        let called = format!("{called}/{}@{}", target.variant.name, Harm::of_property(worst.property).word());
        let (plan, scenario) = ((*worst.plan).clone(), target.scenario.clone());
        let (status, second) = (status_of(&plan, Some(&scenario), &result), Some(result.digest));
        // The plan has only the faults that it needs.
        let fault_roles = vec![FaultRole::Cause; plan.faults.len()];
        let replayed =
            Replayed { called, plan, scenario: Some(scenario), result, second, status, fault_roles };
        store.store_story(&replayed, &target.variant.descriptor)?;
    }
    let mut stored = StoredSearch::default();
    (stored.scenario, stored.variant) = (target.scenario.id.clone(), target.variant.name.clone());
    (stored.runs, stored.unclear) = (search.findings.runs, search.doubt.clone());
    stored.found = found.iter().map(|it| store.violation(it.property, &it.violation, &it.roster)).collect();
    stored.longest_outage = search.longest_outage.as_ref().map(|(length, _)| *length);
    stored.margins = limits.iter().filter_map(|limit| limit.margin.clone()).collect();
    stored.margin = smallest(limits).and_then(|limit| limit.margin.clone());
    Ok(stored)
}

//! Runs the grid's search for each scenario variant, and finds the shortest run for each harm.

use super::margin::cell_margin;
use super::search::{RowSearch, trimmed};
use super::{Harm, Story};
use crate::fault_search::{FaultSearch, SEEDS};
use crate::search::{FoundViolation, SearchTarget};
use fencepost_model::Plan;
use fencepost_model::partition::row_digest;
use fencepost_scenario::{Scenario, Variant};
use fencepost_sim::Runtime;
use fencepost_sweep::store::{Store, StoredRow, StoredRun, StoredSearch, StoredSweep};
use fencepost_sweep::{
    Catalogue, FaultRole, Partition, PlanMonitor, Refused, Replayed, Seeds, SelectedScenario, Selection,
    StopFlag, each_in_parallel, record_if_short, status_of,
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
}

impl GridSearchOptions<'_> {
    pub fn new(threads: usize, runtime: Runtime) -> Self {
        GridSearchOptions { threads, runtime, partition: None, monitor: None }
    }
}

/// Searches every selected variant, and writes the results and their stories to `store`, if there is one.
/// `on_progress` gets the numbers of finished searches and of all. A search that `stop` interrupts is not stored.
pub fn search_rows(
    catalogue: &Catalogue,
    selection: &Selection,
    options: GridSearchOptions<'_>,
    stop: &StopFlag,
    store: Option<&Store>,
    on_progress: &(dyn Fn(u64, u64) + Sync),
) -> Result<(), Refused> {
    let all = selection.scenarios.iter().flat_map(|chosen| chosen.variants().map(move |it| (chosen, it)));
    let is_wanted = |(row, (chosen, variant)): &(usize, (&SelectedScenario, &Variant))| {
        let name = row_digest(&chosen.scenario.id, &variant.name);
        options.partition.is_none_or(|part| part.takes(name, 0))
            && !selection.fatal_runs.iter().any(|run| run.row == *row)
    };
    let rows: Vec<_> = all.enumerate().filter(is_wanted).collect();
    let mut passed: BTreeMap<usize, BTreeSet<u64>> = BTreeMap::new();
    let mut note = |row: usize, run: &StoredRun| {
        if run.seed < SEEDS && run.broken.is_empty() && run.unclear.is_empty() {
            passed.entry(row).or_default().insert(run.seed);
        }
    };
    let swept = store.map(|store| StoredSweep::open(&store.dir)?.count_runs_with(&mut note)).transpose()?;
    let threads = options.monitor.map_or(options.threads, |monitor| monitor.threads(options.threads));
    let done = AtomicU64::new(0);
    let searches = each_in_parallel(&rows, threads, |(row, (chosen, variant))| {
        let target = SearchTarget::new(catalogue, &chosen.scenario, &variant.name, options.runtime)?;
        let target = target.watched_by(options.monitor);
        let mut engine = FaultSearch::of_scenario(&target, stop);
        engine.skip_seeds(passed.get(row).cloned().unwrap_or_default());
        let search = RowSearch::run(&mut engine);
        let is_whole = !stop.is_raised();
        let seeds =
            swept.as_ref().map_or(Seeds::first(chosen.scenario.seeds), |it| suspect_seeds(&it.rows[*row]));
        let margin = cell_margin(&target, &mut engine, &search, seeds);
        on_progress(done.fetch_add(1, Ordering::Relaxed) + 1, rows.len() as u64);
        let Some(store) = store.filter(|_| is_whole) else { return Ok(None) };
        let mut stored = stored(catalogue, &search, &target, &chosen.called, store)?;
        stored.margin = margin.map(|(margin, _)| margin);
        Ok(Some(stored))
    });
    let searches = searches.into_iter().filter_map(Result::transpose).collect::<Result<_, Refused>>()?;
    store.map_or(Ok(()), |store| store.store_searches(searches))
}

/// The seeds among which the first that breaks is found. A part of a split sweep has not run them all.
fn suspect_seeds(row: &StoredRow) -> Seeds {
    match row.properties.iter().filter_map(|property| property.first).min() {
        _ if row.partial => row.head.seeds,
        Some(seed) => Seeds::only(seed),
        None => Seeds { from: 0, to: 0 },
    }
}

/// The run of a variant that tells this story: one of the search, or else one of the scenario's seeds. `None` if there
/// is no such run.
pub(crate) fn story_plan(
    catalogue: &Catalogue,
    scenario: &Scenario,
    variant: &str,
    story: Story,
) -> Result<Option<Plan>, Refused> {
    let target = SearchTarget::new(catalogue, scenario, variant, Runtime::best())?;
    let stop = StopFlag::new();
    let mut engine = FaultSearch::of_scenario(&target, &stop);
    let mut search = RowSearch::run(&mut engine);
    let Story::Harm(harm) = story else {
        let seeds = Seeds::first(scenario.seeds.max(SEEDS));
        return Ok(
            cell_margin(&target, &mut engine, &search, seeds).map(|(_, plan)| Arc::unwrap_or_clone(plan))
        );
    };
    for seed in 0..scenario.seeds {
        if search.worst(harm).is_some() {
            break;
        }
        search.count(&target, target.plan(seed));
    }
    Ok(search.worst(harm).map(|found| Arc::unwrap_or_clone(trimmed(&target, found).plan)))
}

/// Stores the story of the worst violation, and returns the search in its stored form.
fn stored(
    catalogue: &Catalogue,
    search: &RowSearch,
    target: &SearchTarget<'_>,
    called: &str,
    store: &Store,
) -> Result<StoredSearch, Refused> {
    let mut found: Vec<FoundViolation> = Vec::new();
    for one in search.sorted() {
        let harm = Harm::of_property(one.property);
        let has_story = found.iter().any(|worse| Harm::of_property(worse.property) == harm);
        found.push(if has_story { one.clone() } else { trimmed(target, one) });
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
    Ok(stored)
}

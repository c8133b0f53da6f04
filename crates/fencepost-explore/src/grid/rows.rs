//! Runs the grid's search for each scenario variant, and finds the shortest run for each harm.

use super::search::{HarmLimit, RowSearch};
use super::{Harm, Story};
use crate::search::{FoundViolation, SearchTarget};
use crate::tolerance::{SEEDS, Search, TwinRuns, are_twins};
use fencepost_model::partition::row_digest;
use fencepost_model::{Plan, Span};
use fencepost_scenario::{Scenario, Variant};
use fencepost_sim::Runtime;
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
    let search_row = |(row, (chosen, variant)): &Row<'_>, from_twin: TwinRuns, has_twin: bool| {
        let target = SearchTarget::new(catalogue, &chosen.scenario, &variant.name, options.runtime)?;
        let target = target.watched_by(options.monitor);
        let mut engine = Search::of_scenario(&target, stop);
        engine.reuse(from_twin);
        if has_twin && catalogue.is_shipped(variant.descriptor.name) {
            engine.keep_for_twin();
        }
        passed.get(row).into_iter().for_each(|passed| engine.skip_seeds(passed));
        let mut search = RowSearch::run(&target, engine);
        let failed = |harm| swept.iter().flat_map(move |it| first_seed_with(harm, &it.rows[*row]));
        let limits = search.limits(failed);
        let is_asked = options.with_two_holders.contains(&variant.name);
        let two_holders = is_asked.then(|| search.two_holders(failed(Harm::Exclusion))?.margin).flatten();
        let is_whole = !stop.is_raised();
        on_progress(done.fetch_add(1, Ordering::Relaxed) + 1, rows.len() as u64);
        let store_in = |store| stored(catalogue, (&search, &limits), &target, &chosen.called, store);
        let mut stored = store.filter(|_| is_whole).map(store_in).transpose()?;
        if let Some(stored) = &mut stored {
            stored.two_holders = two_holders;
        }
        let worst = WorstRuns {
            damage: limits.iter().find(|it| it.harm == Harm::Data).map(|it| it.found.plan.clone()),
            outage: search.longest_outage.clone(),
        };
        Ok::<_, Refused>((stored.map(|it| (*row, (it, worst))), search.search.into_twin_runs()))
    };
    let pairs = each_in_parallel(&with_twins(&rows), threads, |(row, plain_twin)| {
        let (first, runs) = search_row(row, TwinRuns::default(), plain_twin.is_some())?;
        let second = plain_twin.map(|twin| search_row(twin, runs, false)).transpose()?;
        Ok([first, second.and_then(|(stored, _)| stored)])
    });
    let pairs: Vec<_> = pairs.into_iter().collect::<Result<_, Refused>>()?;
    let by_row = BTreeMap::from_iter(pairs.into_iter().flatten().flatten());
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

/// A scenario variant with its number in the selection.
type Row<'a> = (usize, (&'a SelectedScenario, &'a Variant));

/// Each row once. A fenced row is paired with its plain twin, which reuses its runs.
fn with_twins<'r, 'a>(rows: &'r [Row<'a>]) -> Vec<(&'r Row<'a>, Option<&'r Row<'a>>)> {
    let mut paired = BTreeSet::new();
    let mut all = Vec::new();
    for same_scenario in rows.chunk_by(|(_, (one, _)), (_, (next, _))| std::ptr::eq(*one, *next)) {
        for row @ (_, (chosen, fenced)) in same_scenario {
            let mut twins =
                same_scenario.iter().filter(|(_, (_, plain))| are_twins(&chosen.scenario, fenced, plain));
            all.push((row, twins.find(|(number, _)| paired.insert(*number))));
        }
    }
    all.retain(|((number, _), _)| !paired.contains(number));
    all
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
    let target = SearchTarget::new(catalogue, scenario, variant, Runtime::best())?;
    let stop = StopFlag::new();
    let mut search = RowSearch::run(&target, Search::of_scenario(&target, &stop));
    let further = scenario.seeds.min(SEEDS)..scenario.seeds.max(SEEDS);
    let found = match story {
        Story::Harm(harm) => {
            let limits = search.limits(|asked| if asked == harm { further.clone() } else { 0..0 });
            search.story(harm, limits.iter().find(|limit| limit.harm == harm))
        }
        Story::TwoHolders => {
            search.limits(|_| []);
            search.two_holders(further).map(|limit| limit.found)
        }
        _ => {
            let mut limits = search.limits(|_| []);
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

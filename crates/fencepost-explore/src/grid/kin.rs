//! Searches a lock together with its cured rows. A run that breaks one of them is tried on all the others.

use super::Harm;
use super::search::{HarmLimit, RowSearch};
use crate::search::SearchTarget;
use crate::tolerance::{Search, TwinRuns, are_twins};
use fencepost_model::{Gate, Plan, WorkloadPlan};
use fencepost_scenario::{Scenario, Variant};
use fencepost_sweep::{Catalogue, StopFlag};
use std::ops::Range;

/// The setting that makes a lock hand out tokens. A fenced row may need it.
const TOKENS: &str = "fencing";

pub(super) struct SearchedRow<'r, 'a> {
    pub search: RowSearch<'r, 'a>,
    pub limits: Vec<HarmLimit>,
}

/// Each variant of a scenario in one group with its kin. Rows with a gate come first, so that a plain one can reuse their runs.
///
/// The groups do not depend on which rows are asked for, and so the answers do not.
pub(super) fn groups<'s>(catalogue: &Catalogue, scenario: &'s Scenario) -> Vec<Vec<&'s Variant>> {
    let mut all: Vec<(Option<Plan>, Vec<&Variant>)> = Vec::new();
    for variant in &scenario.variants {
        let common = without_cure(catalogue, scenario, variant);
        match all.iter_mut().find(|(other, _)| common.is_some() && *other == common) {
            Some((_, group)) => group.push(variant),
            None => all.push((common, vec![variant])),
        }
    }
    let mut groups = Vec::from_iter(all.into_iter().map(|(_, group)| group));
    groups.iter_mut().for_each(|group| group.sort_by_key(|variant| variant.gate == Gate::None));
    groups
}

/// The first plan of a variant, without anything in which a cure differs. `None` if the variant is searched alone.
fn without_cure(catalogue: &Catalogue, scenario: &Scenario, variant: &Variant) -> Option<Plan> {
    // The claims of a lock depend on its fence. A user's lock may hang, so it runs only if it is asked for.
    if scenario.within_claims || variant.kind.is_real() || !catalogue.is_shipped(variant.descriptor.name) {
        return None;
    }
    let mut plan = scenario.plan(&variant.name, 0);
    plan.case.variant.clear();
    plan.variant.gate = Gate::None;
    if plan.variant.settings.get(TOKENS).is_some() {
        plan.variant.settings.set(TOKENS, false.into());
    }
    let WorkloadPlan { name, commit, provider, .. } = WorkloadPlan::default();
    plan.workload = WorkloadPlan { name, commit, provider, ..plan.workload };
    Some(plan)
}

/// Searches the rows of one group. `prepare` sees each search before it begins, and `seeds` gives the scenario's runs that
/// are tried if the search of a variant does not find a harm. The variants in `brief` get only their printed margins.
pub(super) fn search_together<'r, 'a>(
    targets: &'r [SearchTarget<'a>],
    stop: &'a StopFlag,
    brief: &[String],
    prepare: impl Fn(&Variant, &mut Search<'a>),
    seeds: impl Fn(&Variant, Harm) -> Range<u64>,
) -> Vec<SearchedRow<'r, 'a>> {
    let is_twin = |fenced: &SearchTarget<'_>, plain: &SearchTarget<'_>| {
        are_twins(fenced.scenario, &fenced.variant, &plain.variant)
    };
    let mut kept: Option<(&SearchTarget<'_>, TwinRuns)> = None;
    let mut rows = Vec::new();
    for target in targets {
        let mut engine = Search::of_scenario(target, stop);
        if let Some((_, runs)) = kept.take_if(|(fenced, _)| is_twin(fenced, target)) {
            engine.reuse(runs);
        }
        let keeps_runs = kept.is_none() && targets.iter().any(|plain| is_twin(target, plain));
        if keeps_runs {
            engine.keep_for_twin();
        }
        prepare(&target.variant, &mut engine);
        let mut search = RowSearch::run(target, engine);
        search.is_brief = brief.contains(&target.variant.name);
        let limits = search.limits(|harm| seeds(&target.variant, harm));
        if keeps_runs {
            kept = Some((target, search.search.take_twin_runs()));
        }
        rows.push(SearchedRow { search, limits });
    }
    let failing = Vec::from_iter(rows.iter().map(|row| row.search.search.failing_runs()));
    for (own, row) in rows.iter_mut().enumerate() {
        for (_, runs) in failing.iter().enumerate().filter(|(other, _)| *other != own) {
            row.search.learn_from(runs, &mut row.limits);
        }
    }
    rows
}

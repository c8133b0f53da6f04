//! The built-in scenarios, and their cases.

use fencepost::{Catalogue, ScenarioIndex};
use fencepost_catalogue::catalogue;
use fencepost_check::Rules;
use fencepost_model::Plan;
use fencepost_scenario::{Scenario, parse};
use fencepost_sim::{RunBuffers, RunOptions, RunResult, Topology, run, run_on};
use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, LazyLock};

pub static CATALOGUE: LazyLock<Catalogue> = LazyLock::new(catalogue);
pub static INDEX: LazyLock<ScenarioIndex> = LazyLock::new(|| ScenarioIndex::built_in(&CATALOGUE));

/// Reads every scenario in the checkout. Panics with the parser's message if one is invalid.
pub fn shipped_scenarios() -> Vec<Scenario> {
    let (root, vocabulary) = (Path::new(super::ROOT).join("scenarios"), CATALOGUE.vocabulary());
    let index = ScenarioIndex::open(&Catalogue::new(), &root).unwrap();
    assert!(index.sources().len() >= 9, "too few scenarios under {}", root.display());
    index.sources().iter().map(|it| it.parse(&vocabulary).unwrap_or_else(|error| panic!("{error}"))).collect()
}

/// The built-in scenario with this id.
pub fn shipped(id: &str) -> Scenario {
    CATALOGUE.scenario(&INDEX, id).unwrap_or_else(|error| panic!("{error}"))
}

/// Parses a scenario. Panics with the parser's message if it is invalid.
pub fn parse_scenario(id: &str, text: &str) -> Scenario {
    parse(id, "test.toml", text, &CATALOGUE.vocabulary()).unwrap_or_else(|error| panic!("{error}"))
}

/// The scenarios that are fast enough for tests to loop over. Includes only two from the `comparison` suite,
/// whose scenarios all use the same locks.
pub fn quick_scenarios() -> Vec<Scenario> {
    let is_representative = |scenario: &Scenario| {
        let is_comparison = scenario.path.contains("/comparison/");
        !is_comparison || ["calm", "everything-goes-wrong"].contains(&scenario.id.as_str())
    };
    let is_cheap = |scenario: &Scenario| scenario.seeds_max.is_none_or(|most| most >= 10);
    shipped_scenarios()
        .into_iter()
        .filter(|scenario| is_cheap(scenario) && is_representative(scenario))
        .collect()
}

/// The plan of a case, such as `pause-past-lease/plain@0`.
pub fn plan_of_case(name: &str) -> Plan {
    let (id, rest) = name.split_once('/').expect("a case has a slash");
    let (variant, seed) = rest.split_once('@').expect("a case has a seed");
    shipped(id).plan(variant, seed.parse().expect("a seed is a number"))
}

/// A sample of [`quick_plans`]: the first variant of each lock, and every eighth variant. `--long` gets all.
pub fn sampled_plans(seeds: u64) -> Vec<Plan> {
    let (scenarios, mut locks, mut plans) = (quick_scenarios(), BTreeSet::new(), Vec::new());
    let variants = scenarios.iter().flat_map(|it| it.variants.iter().map(move |variant| (it, variant)));
    for (index, (scenario, variant)) in variants.enumerate() {
        if locks.insert(variant.descriptor.name) || index % 8 == 0 || super::project::is_long() {
            plans.extend((0..seeds).map(|seed| scenario.plan(&variant.name, seed)));
        }
    }
    plans
}

/// The plans of the first seeds of every variant in [`quick_scenarios`].
pub fn quick_plans(seeds: u64) -> Vec<Plan> {
    let mut plans = Vec::new();
    for scenario in quick_scenarios() {
        for variant in &scenario.variants {
            plans.extend((0..seeds).map(|seed| scenario.plan(&variant.name, seed)));
        }
    }
    plans
}

/// Runs and judges a plan whose lock and workload are built in.
pub fn run_plan(plan: &Plan) -> RunResult {
    run_plan_with(plan, RunOptions::default())
}

/// Like [`run_plan`], and keeps the events of the run.
pub fn record_plan(plan: &Plan) -> RunResult {
    run_plan_with(plan, RunOptions { record: true, ..RunOptions::default() })
}

pub fn run_plan_with(plan: &Plan, options: RunOptions) -> RunResult {
    let system = CATALOGUE.system(&plan.variant.lock).expect("the lock ships");
    let workload = CATALOGUE.workload(&plan.workload.name).expect("the workload ships");
    run(plan, system, workload, options)
}

/// Runs a plan in the buffers of an earlier run.
pub fn run_plan_in(buffers: &mut RunBuffers, plan: &Plan, options: RunOptions) -> RunResult {
    let system = CATALOGUE.system(&plan.variant.lock).expect("the lock ships");
    let workload = CATALOGUE.workload(&plan.workload.name).expect("the workload ships");
    let (rules, plan) = (Rules::of_kind(system.kind(), &system.descriptor(), plan), Arc::new(plan.clone()));
    run_on(&Topology::of(Arc::new(rules), &plan), buffers, &plan, system, workload, options)
}

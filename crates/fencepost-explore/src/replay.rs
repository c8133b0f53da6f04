//! Replays one case. It is run twice, the first time with recording.

use crate::grid::{Story, story_plan};
use fencepost_model::shell::quoted;
use fencepost_model::{GENERATOR, PLAN_FORMAT, Plan, format_number};
use fencepost_scenario::{Scenario, parse};
use fencepost_sim::Runtime;
use fencepost_sweep::selection::{external_locks, read, source_of, variant_index};
use fencepost_sweep::{
    Catalogue, Refused, ReplayError, Replayed, ScenarioIndex, ScenarioSource, TextFile, run_guarded,
    status_of, store,
};
use std::path::Path;
use std::thread;

const SEED_HELP: &str = "a case ends in `@` and a number, or a word of the grid such as `data`";
/// The number of plans by which two texts of a scenario are compared.
const COMPARED_PLANS: u64 = 8;

/// Replays a case (`scenario/variant@seed`, or `@data` for the shortest run that damages data), a case folder of the store, a scenario file with one
/// variant and one seed, or a plan that was printed as JSON.
pub fn replay(
    catalogue: &Catalogue,
    index: &ScenarioIndex,
    what: &str,
    runtime: Runtime,
) -> Result<Replayed, ReplayError> {
    let (plan, scenario) = plan_of(catalogue, index, what)?;
    replay_plan(catalogue, what, plan, scenario, runtime).map_err(ReplayError::Internal)
}

/// Replays a plan. `called` is how users name it, and `scenario` is the one that it was drawn from.
///
/// Fails with the panic message if fencepost itself panics in the run.
pub fn replay_plan(
    catalogue: &Catalogue,
    called: &str,
    plan: Plan,
    scenario: Option<Scenario>,
    runtime: Runtime,
) -> Result<Replayed, String> {
    let result = run_guarded(catalogue, &plan, runtime, true)?;
    let second = thread::scope(|scope| {
        let second = scope.spawn(|| run_guarded(catalogue, &plan, runtime, false));
        second.join().ok().and_then(Result::ok).map(|result| result.digest)
    });
    let status = status_of(&plan, scenario.as_ref(), &result);
    let fault_roles = crate::causes::fault_roles(catalogue, &plan, &result, runtime);
    Ok(Replayed { called: called.to_owned(), plan, scenario, result, second, status, fault_roles })
}

/// Finds the plan of a case, and the scenario that it was drawn from.
pub fn plan_of(
    catalogue: &Catalogue,
    index: &ScenarioIndex,
    what: &str,
) -> Result<(Plan, Option<Scenario>), Refused> {
    if what.ends_with(".json") && Path::new(what).is_file() {
        return stored_plan(catalogue, what).map(|plan| (plan, None));
    }
    let folder = Path::new(what);
    if store::is_case(folder) {
        return stored_case(catalogue, folder);
    }
    let (name_part, seed) =
        what.rsplit_once('@').map_or((what, None), |(name_part, seed)| (name_part, Some(seed)));
    let no_seed = |seed| Refused::bad(format!("`{seed}` is not a seed"), SEED_HELP);
    let story = Story::of_case(what);
    let seed = seed.filter(|_| story.is_none());
    let seed = seed.map(|seed| seed.parse::<u64>().map_err(|_| no_seed(seed))).transpose()?;
    let (source, variant) = locate(index, name_part)?;
    let scenario = read(catalogue, &source, &catalogue.vocabulary())?;
    let scenario = external_locks::with_guests(catalogue, scenario, variant.as_slice());
    let variant = match (variant, scenario.own_variants()) {
        (Some(name), _) => scenario.variants[variant_index(&scenario, &name)?].name.clone(),
        (None, [only]) => only.name.clone(),
        (None, _) => return Err(ambiguous_case(&scenario, seed)),
    };
    if let Some(story) = story {
        if let Some(plan) = stored_story(catalogue, &scenario, &variant, story) {
            return Ok((plan, Some(scenario)));
        }
        let none = || {
            let message = match story {
                Story::Margin => format!("`{name_part}` has no margin"),
                harm => format!("no run of `{name_part}` breaks `{}`", harm.word()),
            };
            Refused::bad(message, format!("`fencepost run {} --grid` shows what breaks", quoted(name_part)))
        };
        let plan = story_plan(catalogue, &scenario, &variant, story)?.ok_or_else(none)?;
        return Ok((plan, Some(scenario)));
    }
    let seed = seed.or((scenario.seeds == 1).then_some(0)).ok_or_else(|| ambiguous_case(&scenario, None))?;
    Ok((scenario.plan(&variant, seed), Some(scenario)))
}

/// The plan of a story that `compare` has stored beside this scenario's folder. `None` if there is none, or if the
/// scenario was edited since. The stored text differs in its expectations, so the plans are compared.
fn stored_story(catalogue: &Catalogue, scenario: &Scenario, variant: &str, story: Story) -> Option<Plan> {
    let dir = Path::new(&scenario.path).parent()?.parent()?;
    let folder = store::story_folder(dir, &scenario.id, variant, story)?;
    let (plan, searched) = stored_case(catalogue, &folder).ok()?;
    let searched = searched?;
    let is_unchanged =
        (0..COMPARED_PLANS).all(|seed| searched.plan(variant, seed) == scenario.plan(variant, seed));
    is_unchanged.then_some(plan)
}

/// Finds the plan and the scenario of a case. Fails if `what` names a plan file, which has no scenario.
pub(crate) fn case_of(
    catalogue: &Catalogue,
    index: &ScenarioIndex,
    what: &str,
) -> Result<(Plan, Scenario), Refused> {
    let (plan, scenario) = plan_of(catalogue, index, what)?;
    let help = "name a case, such as `pause-past-lease/plain@0`";
    Ok((
        plan,
        scenario.ok_or_else(|| Refused::bad(format!("`{what}` is a plan, not a run of a scenario"), help))?,
    ))
}

/// Resolves `scenario` or `scenario/variant` to the scenario's source and the variant's name.
fn locate(index: &ScenarioIndex, name_part: &str) -> Result<(ScenarioSource, Option<String>), Refused> {
    if let Some(source) = source_of(index, name_part) {
        return Ok((source, None));
    }
    let (id, variant) = name_part.rsplit_once('/').unwrap_or((name_part, ""));
    let help = "a case is `scenario/variant@seed`; `fencepost list` shows scenarios";
    let source = source_of(index, id).ok_or_else(|| index.unknown(id, help))?;
    Ok((source, Some(variant.to_owned()).filter(|name| !name.is_empty())))
}

fn ambiguous_case(scenario: &Scenario, seed: Option<u64>) -> Refused {
    let variant = &scenario.variants[0].name;
    let example = format!("{}/{variant}@{}", scenario.id, seed.unwrap_or(0));
    let message = format!("`{}` stands for more than one run", scenario.id);
    Refused::bad(message, format!("name one of them, such as `{example}`"))
}

/// The plan of a case folder, and the stored scenario if this build can still parse it.
fn stored_case(catalogue: &Catalogue, folder: &Path) -> Result<(Plan, Option<Scenario>), Refused> {
    let head = store::case_head(folder)?;
    let plan = stored_plan(catalogue, &folder.join(store::PLAN_FILE).to_string_lossy())?;
    let text = std::fs::read_to_string(folder.join(store::SCENARIO_FILE)).unwrap_or_default();
    let vocabulary = catalogue.vocabulary();
    let scenario = parse(&head.scenario, &head.path, &text, &vocabulary).ok();
    let scenario =
        scenario.map(|scenario| external_locks::add_external_locks(catalogue, scenario, &vocabulary));
    let variant = std::slice::from_ref(&plan.case.variant);
    let scenario = scenario.map(|scenario| external_locks::with_guests(catalogue, scenario, variant));
    let scenario = scenario.filter(|scenario| scenario.variant(&plan.case.variant).is_some());
    Ok((plan, scenario))
}

/// The digest that a stored case had in its first run; `None` if `what` is not a case folder.
pub fn stored_digest(what: &str) -> Option<u64> {
    store::case_head(Path::new(what)).ok().map(|head| head.digest)
}

fn stored_plan(catalogue: &Catalogue, path: &str) -> Result<Plan, Refused> {
    let text = TextFile::PLAN.read(path);
    let text = text.map_err(|error| Refused::unreadable(path, error, "look at the file"))?;
    let format = serde_json::from_str(&text).ok().and_then(|plan: serde_json::Value| plan["format"].as_u64());
    if let Some(message) = format.and_then(|it| format_number::newer(&format!("`{path}`"), it, PLAN_FORMAT)) {
        return Err(Refused::bad(message, format_number::UPGRADE_HELP));
    }
    let mut plan: Plan = serde_json::from_str(&text).map_err(|error| {
        Refused::bad(format!("`{path}` holds no plan: {error}"), "`fencepost replay CASE --plan` prints one")
    })?;
    if plan.rules.format() == 0 || plan.generator != GENERATOR {
        let message = format!("`{path}` has format {} and generator {}", plan.rules.format(), plan.generator);
        return Err(Refused::bad(
            message,
            format!("this build reads formats 1 to {PLAN_FORMAT} and generator {GENERATOR}"),
        ));
    }
    plan.variant.lock = catalogue.lock_name(&plan.variant.lock).to_owned();
    catalogue.check_lock(&plan.variant.lock)?;
    if catalogue.workload(&plan.workload.name).is_none() {
        let (names, help) =
            (catalogue.workloads().map(|it| it.name), "`fencepost list workloads` shows them");
        return Err(Refused::no_such("workload", &plan.workload.name, names, help));
    }
    let lock = catalogue.system(&plan.variant.lock).expect("the lock was checked").descriptor();
    crate::plan_check::check(&plan, &lock).map_err(|slip| {
        Refused::bad(
            format!("`{path}` is not a valid plan: {slip}"),
            "`fencepost replay CASE --plan` prints one",
        )
    })?;
    Ok(plan)
}

#[cfg(test)]
mod tests {
    use super::*;
    use fencepost_sweep::testing::{self, Stub};

    #[test]
    fn external_locks_have_case_ids_and_keep_single_run_scenarios_unambiguous() {
        let catalogue = testing::catalogue()
            .mark_as_shipped()
            .with("mine", Stub)
            .with_scenario("one.toml", "title = 'One'\nseeds = 1\nlocks = ['stub']\n");
        let index = ScenarioIndex::built_in(&catalogue);
        let (plan, _) = plan_of(&catalogue, &index, "steady/mine@3").expect("a case");
        assert_eq!(plan.variant.lock, "mine");
        let (plan, _) = plan_of(&catalogue, &index, "one").expect("one variant and one seed");
        assert_eq!(plan.variant.lock, "stub");
    }
}

//! Replays one case. It is run twice, the first time with recording.

use crate::grid::{Story, story_plan};
use crate::guarded_run::run_guarded;
use crate::selection::{read, source_of, variant_index};
use crate::shell::quoted;
use crate::{
    Catalogue, Exit, Refused, Row, RowStatus, RunCounts, ScenarioIndex, ScenarioSource, Seeds, TextFile,
    compat, external_locks, store,
};
use fencepost_model::{GENERATOR, PLAN_FORMAT, Plan, format_number};
use fencepost_scenario::{Scenario, parse};
use fencepost_sim::{RunResult, Runtime};
use std::path::Path;
use std::thread;

const SEED_HELP: &str = "a case ends in `@` and a number, or a word of the grid such as `data`";

/// A case that was run twice: once to record its history, and once to check that it repeats.
pub struct Replayed {
    /// The name of the run as the user typed it, such as `scenario/variant@seed`.
    pub called: String,
    pub plan: Plan,
    /// The scenario that the plan was drawn from; `None` if the plan came from a file.
    pub scenario: Option<Scenario>,
    /// The result of the first run, with its history.
    pub result: RunResult,
    /// The hash of the events of the second run, which checks determinism on another thread; `None` if
    /// fencepost itself panicked in it.
    pub second: Option<u64>,
    /// How the run compares with the scenario's expectations. Without a scenario, every violation is
    /// unexpected.
    pub status: RowStatus,
}

impl Replayed {
    /// Whether the case is deterministic: both runs gave the same digest (hash of their events).
    pub fn repeated(&self) -> bool {
        self.second == Some(self.result.digest)
    }

    /// The case id, such as `scenario/variant@17`. A run of the grid's search has a word in place of the seed.
    pub fn name(&self) -> String {
        let case = &self.plan.case;
        match Story::of_case(&self.called) {
            Some(story) => format!("{}/{}@{}", case.scenario, case.variant, story.word()),
            None => case.to_string(),
        }
    }

    pub fn exit(&self) -> Exit {
        let repeated = if self.repeated() { Exit::AsExpected } else { Exit::NotRepeated };
        self.status.exit().worst(repeated)
    }
}

#[derive(Debug)]
pub enum ReplayError {
    /// An error that the user can fix.
    Refused(Refused),
    /// A panic in fencepost itself, with its message.
    Internal(String),
}

impl From<Refused> for ReplayError {
    fn from(refused: Refused) -> ReplayError {
        ReplayError::Refused(refused)
    }
}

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
    Ok(Replayed { called: called.to_owned(), plan, scenario, result, second, status })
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
    let scenario = scenario.map(|scenario| compat::excuse_newer_properties(catalogue, scenario));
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
    if plan.format == 0 || plan.generator != GENERATOR {
        let message = format!("`{path}` has format {} and generator {}", plan.format, plan.generator);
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

pub(crate) fn status_of(plan: &Plan, scenario: Option<&Scenario>, result: &RunResult) -> RowStatus {
    let Some(scenario) = scenario else {
        let broke = result.judgement.properties.iter().any(|report| report.verdict.is_violated());
        return if broke { RowStatus::Unexpected } else { RowStatus::Ok };
    };
    let variant = scenario.variant(&plan.case.variant).expect("the plan was drawn from this scenario");
    let mut tally = RunCounts::default();
    tally.add(plan, result, 0, false);
    let row = Row::judge(scenario, variant, &scenario.id, Seeds::only(plan.case.seed), tally);
    // An expected violation need not occur in this one seed, so report `Ok` rather than `Deferred`.
    if scenario.seeds > 1 && row.status == RowStatus::Deferred { RowStatus::Ok } else { row.status }
}

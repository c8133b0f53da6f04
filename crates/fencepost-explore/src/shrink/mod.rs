//! Shrinks a failing run to the smallest scenario that fails in the same way.
//!
//! Shrinking edits the scenario, not the seed. The run becomes a scenario file of its own, with
//! fixed faults, and `drawn-as` keeps its random draws. Every attempt is such a file, parsed and
//! run like any other. So the result can be read, edited, run and committed.
//!
//! A smaller scenario has to fail for the same cause: it shows the same kind of evidence, exceeds the same
//! assumptions, and its control runs (see `twin.rs`) violate nothing new.
//!
//! The order is greedy: fewest faults, clients, owners and operations first, then the
//! shortest times and the roundest numbers. This is repeated until nothing more can be removed
//! (delta debugging: Zeller and Hildebrandt, 2002). The lock's settings are under test, so they never change.

mod attempts;
mod kept;
mod numbers;
mod passes;
mod regression;
mod scenario_draft;
mod size;
mod title;
mod twin;
mod verdicts;

pub(crate) use kept::violation_to_keep;
pub use size::RunSize;

use crate::ViolationSignature;
use crate::replay::case_of;
use attempts::Attempts;
use fencepost_model::{CaseId, Plan, Roster, Violation};
use fencepost_scenario::Scenario;
use fencepost_sim::{INTERRUPTED, Interruption, RunResult, Runtime};
use fencepost_sweep::selection::origin::origin_of;
use fencepost_sweep::{
    Catalogue, Harm, Refused, ReplayError, ScenarioIndex, StopFlag, record_if_short, run_guarded,
};
use regression::SmallestRun;
pub use scenario_draft::ScenarioDraft;
use std::sync::Arc;
use twin::Twin;
use verdicts::Verdicts;

/// The smallest scenario that still shows a violation, with statistics on how it was found.
pub struct Shrunk {
    pub signature: ViolationSignature,
    pub before: RunSize,
    pub after: RunSize,
    pub attempts: u64,
    /// The number of attempts that still showed the violation.
    pub successes: u64,
    /// Whether shrinking was interrupted before it finished.
    pub stopped: bool,
    /// Whether shrinking ran until no smaller run was left to try. A real system has a limit on attempts.
    pub is_smallest: bool,
    /// Changes that prevent the violation in the smallest run, such as "without the bug".
    pub holds: Vec<String>,
    /// The smallest run.
    pub run: RunResult,
    /// The violation in the smallest run.
    pub violation: Violation,
    /// The names for the numeric ids in the violation.
    pub roster: Arc<Roster>,
    /// The other properties that were kept broken: damage to data, or else the worst one.
    pub also_broken: Vec<&'static str>,
    /// The smallest run as the text of a scenario file, without a comment at the top. It is a regression test, which
    /// fails until the cause is fixed.
    pub text: String,
    /// Like `text`, but the file expects the violations. It passes as long as they occur.
    pub text_expecting_violations: String,
    /// Like `text`, but the file follows the variant that it came from. `None` if that is in no file of the project.
    pub text_following_origin: Option<String>,
    pub case: CaseId,
    /// A name for the file, derived from the case.
    pub name: String,
}

/// Shrinks a case (`scenario/variant@seed`, or a scenario file with one run). `property` selects
/// the only violation to keep. With `None`, the one that most needs a fix is kept, and so is the worst one.
///
/// Fails if the case cannot be found or does not violate the property.
pub fn shrink(
    catalogue: &Catalogue,
    index: &ScenarioIndex,
    what: &str,
    property: Option<&str>,
    runtime: Runtime,
    stop: &StopFlag,
) -> Result<Shrunk, ReplayError> {
    let (plan, scenario) = case_of(catalogue, index, what)?;
    let result = run_guarded(catalogue, &plan, runtime, false).map_err(ReplayError::Internal)?;
    // A case such as `@fencing` names the harm that its test is about.
    let broken = kept::broken_in(&result);
    let named = broken.iter().find(|it| Some(Harm::of_property(it.property)) == Harm::of_case(what));
    let property =
        property.or(named.filter(|it| Harm::of_property(it.property) != Harm::Data).map(|it| it.property));
    let most_severe = violation_to_keep(&result, property, what)?;
    let attempts = Attempts::new(catalogue, &plan, runtime, stop);
    if property.is_some() || most_severe.violation(&result).is_some_and(Violation::ends_the_run) {
        return shrink_keeping(attempts, &scenario, &plan, |_| vec![most_severe]);
    }
    let variant = scenario.variant(&plan.case.variant).expect("the plan was drawn from this scenario");
    let draft = ScenarioDraft::of(&plan, &scenario);
    let correct =
        Twin::correct_locks(catalogue, variant).find_map(|twin| attempts.verdicts_of(&twin, &draft));
    let first = kept::violation_to_fix(&result, &scenario, variant, correct.as_ref()).unwrap_or(most_severe);
    shrink_keeping(attempts, &scenario, &plan, |result| kept::with_worst(&first, result))
}

/// Shrinks a plan that a search has derived from this scenario, and keeps the given violation and the
/// worst one.
///
/// Fails if the plan does not show the violation, or cannot be written as a scenario. The latter
/// happens if a fault is put at a message that scenario files cannot name.
pub fn shrink_found(
    catalogue: &Catalogue,
    scenario: &Scenario,
    plan: &Plan,
    signature: &ViolationSignature,
    runtime: Runtime,
    stop: &StopFlag,
) -> Result<Shrunk, ReplayError> {
    let attempts = Attempts::new(catalogue, plan, runtime, stop);
    shrink_keeping(attempts, scenario, plan, |result| kept::with_worst(signature, result))
}

/// The task of [`shrink_only`].
pub struct ShrinkGoal<'a> {
    pub kept: &'a ViolationSignature,
    /// The run that has shown the violation.
    pub run: &'a RunResult,
    /// Whether a smaller run counts. For a real system, this replaces the control runs.
    pub accepts: &'a dyn Fn(&Plan, &RunResult) -> bool,
    /// The most attempts for a real system.
    pub attempts: u64,
}

/// Like [`shrink_found`], but keeps only the given violation, and does at most some seconds of work.
pub fn shrink_only(
    catalogue: &Catalogue,
    scenario: &Scenario,
    plan: &Plan,
    goal: &ShrinkGoal<'_>,
    runtime: Runtime,
    stop: &StopFlag,
) -> Result<Shrunk, ReplayError> {
    let mut attempts = Attempts::new(catalogue, plan, runtime, stop);
    (attempts.accepts, attempts.most_real) = (goal.accepts, goal.attempts);
    attempts.recorded = catalogue.is_real(&plan.variant.lock).then_some(goal.run);
    attempts.steps_left = (!catalogue.is_real(&plan.variant.lock)).then_some(2_000_000);
    shrink_keeping(attempts, scenario, plan, |_| vec![goal.kept.clone()])
}

/// Shrinks a plan. `choose` selects the violations of its run to keep, and puts the one to fix first.
fn shrink_keeping(
    mut attempts: Attempts<'_>,
    scenario: &Scenario,
    plan: &Plan,
    choose: impl FnOnce(&RunResult) -> Vec<ViolationSignature>,
) -> Result<Shrunk, ReplayError> {
    let (what, catalogue) = (plan.case.to_string(), attempts.catalogue);
    let result = attempts
        .recorded
        .map_or_else(|| record_if_short(catalogue, plan, attempts.runtime), |it| Ok(it.clone()))
        .map_err(ReplayError::Internal)?;
    let kept = choose(&result);
    let signature = &kept[0];
    if signature.violation(&result).is_some_and(Violation::ends_the_run) {
        let help = "`fencepost replay` tells what its code does";
        return Err(
            Refused::bad(format!("`{what}` does not come back, and cannot be made smaller"), help).into()
        );
    }
    let variant = scenario.variant(&plan.case.variant).expect("the plan was drawn from this scenario");
    let draft = ScenarioDraft::of(plan, scenario);
    let twins = if attempts.recorded.is_some() {
        Vec::new()
    } else {
        Twin::all(catalogue, scenario, variant, signature)
    };
    let first = attempts.start(&kept, twins, &draft);
    // Without all its control runs, the file could require what no fix achieves.
    if Interruption::is_active() {
        return Err(ReplayError::Internal(INTERRUPTED.to_owned()));
    }
    let Some(first) = first else {
        let message = format!("`{what}` does not break {} any more as a file of its own", signature.property);
        let help = "a scenario `within = \"claims\"` keeps its faults in bounds: leave that key out";
        return Err(Refused::bad(message, help).into());
    };
    let (mut draft, last) = passes::smallest(draft, first, &mut attempts);
    (draft.title, draft.about) = (title::title(&draft.faults, signature.property), String::new());
    let (smallest_plan, smallest) = attempts.record_final_run(&draft, last).map_err(ReplayError::Internal)?;
    let Some(violation) = signature.violation(&smallest).cloned() else {
        let message = format!("`{what}` does not repeat, so it cannot be made smaller");
        return Err(Refused::bad(message, "it depends on something outside its plan").into());
    };
    let verdicts = Verdicts::of(&smallest);
    let run = SmallestRun { scenario, variant, kept: &kept, verdicts: &verdicts, twins: &attempts.twins };
    let regression = run.regression(&catalogue.properties());
    let following =
        |origin| ScenarioDraft { follows: Some(origin), ..draft.clone() }.regression_text(&regression);
    Ok(Shrunk {
        before: RunSize::of(plan, &result),
        after: RunSize::of(&smallest_plan, &smallest),
        attempts: attempts.tried,
        successes: attempts.succeeded,
        stopped: attempts.was_cut_short(),
        is_smallest: !attempts.must_stop(),
        holds: attempts.preventing_changes(),
        roster: smallest.roster.clone(),
        violation,
        also_broken: kept::properties_of(&kept[1..]),
        text: draft.regression_text(&regression),
        text_following_origin: origin_of(catalogue, scenario, &variant.name).map(following),
        text_expecting_violations: draft.text(&verdicts.broken),
        case: plan.case.clone(),
        name: format!("{}-{}-{}", plan.case.scenario, plan.case.variant, plan.case.seed),
        signature: signature.clone(),
        run: smallest,
    })
}

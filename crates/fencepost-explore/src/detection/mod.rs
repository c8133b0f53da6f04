//! Tests whether the searches find deliberately planted defects.
//!
//! For every defect of every lock, some scenario has a variant with the defect and a twin without
//! it. A strategy has *caught* the defect if the first variant breaks something inside its claims,
//! or a property that the scenario expects to break only there. Any unexpected violation in a twin
//! is a *false alarm*.

use crate::search::{
    FoundViolation, RandomStrategy, SearchOptions, SearchProgress, SearchTarget, Strategy, SystematicOptions,
    SystematicStrategy, search,
};
use fencepost_scenario::Scenario;
use fencepost_sim::{INTERRUPTED, Runtime};
use fencepost_sweep::{Catalogue, Refused, RunRequest, ScenarioIndex, Selection, StandingKind, StopFlag};
use std::num::NonZero;

/// A known defect, and the variant that has it.
#[derive(Clone)]
pub struct PlantedDefect {
    pub lock: &'static str,
    pub defect: &'static str,
    /// The scenario and the variant that have the defect; `None` if no shipped scenario has one.
    pub place: Option<(Scenario, String)>,
}

/// A way to search for defects.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DetectionMethod {
    /// Runs the seeds of the scenario as it is written, with the faults that its author chose.
    AsWritten,
    Random,
    /// Injects the kinds of faults that the scenario names at every point of a fault-free run.
    Systematic,
}

#[derive(Clone, Copy, Debug)]
pub struct AttemptLimits {
    pub runs: u64,
    /// The number of threads; `None` for one per CPU.
    pub jobs: Option<NonZero<usize>>,
}

/// The result of one search for a planted defect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DetectionResult {
    /// The property whose violation revealed the defect, and the number of that run; `None` if the defect was
    /// not found.
    pub caught: Option<(&'static str, u64)>,
    pub runs: u64,
    /// The panic message, if fencepost itself panicked.
    pub failed: Option<String>,
}

impl DetectionMethod {
    pub const ALL: [(DetectionMethod, &'static str); 3] = [
        (DetectionMethod::AsWritten, "as-written"),
        (DetectionMethod::Random, "random"),
        (DetectionMethod::Systematic, "systematic"),
    ];

    pub fn word(self) -> &'static str {
        DetectionMethod::ALL.iter().find(|(method, _)| *method == self).map_or("?", |(_, word)| word)
    }

    /// Creates the search strategy for one attempt to find a defect. Attempts with different `start` use
    /// different seeds.
    fn strategy(self, target: &SearchTarget<'_>, start: u64) -> Result<Box<dyn Strategy>, String> {
        let from = start * 1_000_000;
        Ok(match self {
            DetectionMethod::AsWritten => Box::new(RandomStrategy { from, as_written: true }),
            DetectionMethod::Random => Box::new(RandomStrategy { from, as_written: false }),
            DetectionMethod::Systematic => {
                let options = SystematicOptions { seed: from, ..SystematicOptions::default() };
                Box::new(SystematicStrategy::new(target, options)?)
            }
        })
    }
}

/// Every defect of every lock, with the first scenario that has a variant with only this defect.
pub fn planted(catalogue: &Catalogue, index: &ScenarioIndex) -> Result<Vec<PlantedDefect>, Refused> {
    let all = Selection::resolve(catalogue, index, &RunRequest::of(&index.folders()))?;
    let mut planted = Vec::new();
    for descriptor in catalogue.descriptors() {
        for defect in descriptor.defects {
            let place = all
                .variants()
                .find(|(_, it)| it.descriptor.name == descriptor.name && it.defects == [defect.name]);
            let place = place.map(|(scenario, variant)| (scenario.clone(), variant.name.clone()));
            planted.push(PlantedDefect { lock: descriptor.name, defect: defect.name, place });
        }
    }
    Ok(planted)
}

/// Whether a violation reveals the planted defect.
fn reveals_defect(target: &SearchTarget<'_>, found: &FoundViolation) -> bool {
    let (scenario, variant) = (target.scenario, &target.variant);
    let mut twins = scenario.variants.iter().filter(|twin| !twin.is_planted());
    let named = scenario.expect.may_violate(&variant.name, found.property)
        && twins.all(|twin| !scenario.expect.may_violate(&twin.name, found.property));
    found.standing == StandingKind::Inside || named
}

/// Searches for one planted defect. `on_progress` is called with the progress, and may raise `stop`.
pub fn search_for_defect(
    target: &SearchTarget<'_>,
    method: DetectionMethod,
    start: u64,
    budget: AttemptLimits,
    stop: &StopFlag,
    on_progress: &mut dyn FnMut(&SearchProgress),
) -> DetectionResult {
    let strategy = match method.strategy(target, start) {
        Ok(strategy) => strategy,
        Err(message) => {
            return DetectionResult {
                caught: None,
                runs: 0,
                failed: Some(message).filter(|it| it != INTERRUPTED),
            };
        }
    };
    let options = SearchOptions { jobs: budget.jobs, runs: Some(budget.runs), until: Some(reveals_defect) };
    let mut progress = SearchProgress::default();
    search(target, &*strategy, options, &mut progress, stop, on_progress);
    let findings = &progress.findings;
    let first =
        findings.breaks.iter().filter(|found| reveals_defect(target, found)).min_by_key(|found| found.run);
    DetectionResult {
        caught: first.map(|found| (found.property, found.run)),
        runs: findings.runs,
        failed: findings.first_crash.as_ref().map(|crash| crash.message.clone()),
    }
}

/// Searches the scenario's variants that do not have the defect. Returns the variant, property and run of
/// each false alarm.
pub fn false_alarms(
    catalogue: &Catalogue,
    planted: &PlantedDefect,
    method: DetectionMethod,
    budget: AttemptLimits,
    runtime: Runtime,
    stop: &StopFlag,
    on_progress: &mut dyn FnMut(&SearchProgress),
) -> Result<Vec<(String, &'static str, u64)>, String> {
    let Some((scenario, _)) = &planted.place else { return Ok(Vec::new()) };
    let mut alarms = Vec::new();
    for twin in scenario.variants.iter().filter(|twin| !twin.is_planted()) {
        let target = SearchTarget::new(catalogue, scenario, &twin.name, runtime)
            .map_err(|refused| refused.to_string())?;
        let strategy = match method.strategy(&target, 0) {
            Err(message) if message == INTERRUPTED => break,
            strategy => strategy?,
        };
        let options = SearchOptions { jobs: budget.jobs, runs: Some(budget.runs), until: None };
        let mut progress = SearchProgress::default();
        search(&target, &*strategy, options, &mut progress, stop, on_progress);
        // Random and systematic searches may inject faults that the lock does not claim to tolerate. For
        // these methods, only a violation inside the claims is a false alarm.
        let is_alarm = |found: &&FoundViolation| match method {
            DetectionMethod::AsWritten => found.is_unexpected(&target),
            DetectionMethod::Random | DetectionMethod::Systematic => found.standing == StandingKind::Inside,
        };
        let found = progress.findings.breaks.iter().filter(is_alarm);
        alarms.extend(found.map(|found| (twin.name.clone(), found.property, found.run)));
    }
    Ok(alarms)
}

//! Resolves the old names of scenarios, and tells old scenario files from those that ship.

use crate::{Catalogue, ScenarioSource};
use fencepost_model::compat::{MOVED_SUITES, SCENARIOS};
use fencepost_scenario::Scenario;

/// Whether `word` is an id or a `suite/id` that the scenario had before it was renamed or moved.
pub(crate) fn was_called(source: &ScenarioSource, word: &str) -> bool {
    let word = word.strip_suffix(".toml").unwrap_or(word);
    let (suite, id) = word.rsplit_once('/').unwrap_or((&source.folder, word));
    source.id == SCENARIOS.current(id)
        && (suite == source.folder || MOVED_SUITES.contains(&(suite, source.folder.as_str())))
}

/// Lets newer properties break in a user's old file. Shipped scenarios are as new as this build.
pub fn excuse_newer_properties(catalogue: &Catalogue, mut scenario: Scenario) -> Scenario {
    if !catalogue.is_shipped_scenario(&scenario) {
        scenario.excuse_newer_properties(&|lock| catalogue.is_shipped(lock));
    }
    scenario
}

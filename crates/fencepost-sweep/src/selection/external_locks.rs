//! Runs external locks (added by the user, and named in no scenario file) as variants of every scenario.

use crate::catalogue::HUNT;
use crate::selection::scenario_index::is_in_folder;
use crate::{COMPARISON, Catalogue, FOUR_LOCKS, Refused, ScenarioIndex, Selection, selection};
use fencepost_model::Gate;
use fencepost_model::property_name::WELL_BEHAVED;
use fencepost_scenario::{Adjustment, ExternalLock, FENCED, Scenario, Variant, Vocabulary};

/// Separates the name of a user's lock from that of the variant whose configuration it copies, as in
/// `mine-as-plain`.
pub const STAND_IN_SEPARATOR: &str = "-as-";

/// Adds each of the user's locks to a scenario as new variants: one under the lock's own name, and one that
/// copies the configuration of each defect-free variant. Skips invalid combinations, such as a token gate for
/// a lock without tokens.
pub fn add_external_locks(
    catalogue: &Catalogue,
    mut scenario: Scenario,
    vocabulary: &Vocabulary,
) -> Scenario {
    let is_comparison = compares_locks(&scenario.path);
    let sound = scenario.own_variants().iter().filter(|variant| !variant.is_planted());
    let others: Vec<String> = sound.map(|variant| variant.name.clone()).collect();
    for lock in catalogue.external_locks() {
        let external = ExternalLock { lock: lock.to_owned(), ..ExternalLock::default() };
        let alone = ExternalLock { name: lock.to_owned(), lenient: is_comparison, ..external.clone() };
        let like = |other: &String| ExternalLock {
            name: stand_in_name(lock, other),
            like: Some(other.clone()),
            ..external.clone()
        };
        for external in std::iter::once(alone).chain(others.iter().map(like)) {
            scenario = scenario.clone().with_external_lock(&external, vocabulary).unwrap_or(scenario);
        }
        if is_in_folder(&scenario.path, HUNT) {
            hold_to_claims(&mut scenario, lock, vocabulary);
        }
    }
    scenario
}

/// Lets an external lock violate anything outside its claims.
fn hold_to_claims(scenario: &mut Scenario, lock: &str, vocabulary: &Vocabulary) {
    let guests = &scenario.variants[scenario.own_variants().len()..];
    if let Some(guest) = guests.iter().find(|guest| guest.name == lock && !scenario.within_claims) {
        let all = vocabulary.properties.iter().copied();
        let breakable = all.filter(|property| guest.offers(property) && *property != WELL_BEHAVED).collect();
        scenario.expect.may_break.insert(lock.to_owned(), breakable);
    }
}

/// Whether a scenario belongs to a suite that compares locks, which the user's locks join by default.
pub(crate) fn compares_locks(path: &str) -> bool {
    is_in_folder(path, COMPARISON) || is_in_folder(path, FOUR_LOCKS)
}

/// Adds the variants of these names, if the scenario lacks them and they are `LOCK` or `LOCK-fenced` for a lock or a
/// preset. Such a guest has the settings on which the scenario's variants agree, and may violate what they may.
pub fn with_guests(catalogue: &Catalogue, mut scenario: Scenario, names: &[String]) -> Scenario {
    for name in names {
        let lock = name.strip_suffix(FENCED).unwrap_or(name);
        if selection::variant_index(&scenario, name).is_ok() {
            continue;
        }
        let preset =
            catalogue.is_preset(lock).then(|| preset_for(&scenario, name, &catalogue.vocabulary())).flatten();
        if preset.is_none() && catalogue.system(lock).is_none() {
            continue;
        }
        let is_fenced = lock != name;
        let guest = |settings: &[(&str, &str)]| ExternalLock {
            name: name.clone(),
            lock: catalogue.lock_name(lock).to_owned(),
            settings: settings.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect(),
            gate: is_fenced.then(|| Gate::Token.word().to_owned()),
            lenient: true,
            ..ExternalLock::default()
        };
        let add = |guest: ExternalLock| {
            scenario.clone().with_external_variant(&guest, preset.clone(), &catalogue.vocabulary())
        };
        // Some locks hand out tokens only on request.
        scenario = add(guest(&[])).or_else(|_| add(guest(&[("fencing", "true")]))).unwrap_or(scenario);
    }
    scenario
}

/// A preset with the lease of the scenario's variants, if they agree on one and its library can take that.
fn preset_for(scenario: &Scenario, name: &str, vocabulary: &Vocabulary) -> Option<Variant> {
    let preset = vocabulary.variant_named(name)?;
    let mut leases = scenario.own_variants().iter().filter_map(Variant::lease);
    let common = leases.next().filter(|first| leases.all(|lease| lease == *first));
    common.and_then(|lease| preset.adjusted(Adjustment::Lease(lease), vocabulary)).or(Some(preset))
}

/// The name of the variant in which an external lock takes the place of another variant.
pub fn stand_in_name(lock: &str, variant: &str) -> String {
    format!("{lock}{STAND_IN_SEPARATOR}{variant}")
}

impl Catalogue {
    /// Finds a scenario by its name, in the index or as a file, and parses it.
    ///
    /// Fails if there is no such scenario, or if its file has errors.
    pub fn scenario(&self, index: &ScenarioIndex, name: &str) -> Result<Scenario, Refused> {
        let source =
            selection::source_of(index, name).ok_or_else(|| index.unknown(name, selection::LIST_HELP))?;
        selection::read(self, &source, &self.vocabulary())
    }
}

impl Selection {
    /// Selects one variant of a scenario. `None` if the scenario has no variant of this name.
    pub fn of(scenario: Scenario, variant: &str) -> Option<Selection> {
        let index = scenario.variants.iter().position(|other| other.name == variant)?;
        let called = scenario.id.clone();
        let chosen = selection::SelectedScenario { scenario, variants: vec![index], called };
        Some(Selection { scenarios: vec![chosen], fatal_runs: Vec::new() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    use crate::testing::{self, Stub};

    const COMPARED: &str = "title = 'Compared'\nlocks = ['stub']\n[expect.may-break]\nstub = ['fair']\n";

    fn catalogue() -> Catalogue {
        testing::catalogue()
            .with_scenario("comparison/compared.toml", COMPARED)
            .mark_as_shipped()
            .with("mine", Stub)
    }

    fn rows(what: &str, lock: Option<&str>) -> Result<Vec<String>, Refused> {
        testing::selected(&catalogue(), &[what], lock, None)
    }

    #[test]
    fn an_external_lock_joins_the_comparison_by_default() {
        assert_eq!(rows("comparison", None).unwrap(), ["compared/stub", "compared/mine"]);
        assert_eq!(rows("comparison", Some("mine")).unwrap(), ["compared/mine"]);
    }

    #[test]
    fn other_scenarios_run_an_external_lock_only_on_request() {
        assert_eq!(rows("steady", None).unwrap(), ["steady/left", "steady/right"]);
        assert_eq!(rows("steady", Some("mine")).unwrap(), ["steady/mine"]);
        assert_eq!(rows("steady/mine", None).unwrap(), ["steady/mine"]);
        assert_eq!(rows("steady/mine-as-left", None).unwrap(), ["steady/mine-as-left"]);
        let text = rows("steady/mine-as-lefd", None).expect_err("there is no such variant").to_string();
        assert!(text.contains("did you mean `mine-as-left`?"), "{text}");
    }

    #[test]
    fn in_a_comparison_an_external_lock_may_break_what_the_others_may() {
        let catalogue = catalogue();
        let index = ScenarioIndex::built_in(&catalogue);
        let compared = catalogue.scenario(&index, "compared").expect("it is built in");
        assert!(compared.expect.may_violate("mine", "fair"));
        assert!(!compared.expect.may_violate("mine", "truthful"));
    }

    #[test]
    fn only_locks_added_after_shipping_are_external() {
        assert_eq!(testing::catalogue().external_locks().count(), 0);
        assert_eq!(testing::catalogue().mark_as_shipped().external_locks().count(), 0);
        assert_eq!(catalogue().external_locks().collect::<Vec<_>>(), ["mine"]);
    }
}

//! Twins of a failing run: the same story without the cause of the failure. If a twin fails in a
//! smaller story, that story has another cause.

use super::ScenarioDraft;
use crate::Catalogue;
use fencepost_model::{Gate, Plan};
use fencepost_scenario::Scenario;

pub(super) enum Twin {
    WithoutBugs,
    /// The lock that ships, in the place of a user's own.
    Shipped(&'static str),
    /// Another variant of the scenario, which is expected to keep the property.
    Cure(Box<ScenarioDraft>),
    WithoutFaults,
}

impl Twin {
    /// All twins of a plan that violates `property`.
    pub fn all(catalogue: &Catalogue, scenario: &Scenario, plan: &Plan, property: &str) -> Vec<Twin> {
        let lock = &plan.variant.lock;
        let mut twins = vec![Twin::WithoutFaults];
        if scenario.variant(&plan.case.variant).is_some_and(|variant| variant.is_planted()) {
            twins.push(Twin::WithoutBugs);
        }
        let made_from = catalogue.system(lock).map(|system| system.descriptor().name);
        twins.extend(made_from.filter(|name| name != lock).map(Twin::Shipped));
        for other in scenario.own_variants() {
            let is_cure = !other.is_planted() && !scenario.expect.may_violate(&other.name, property);
            if is_cure && other.descriptor.name == lock && other.name != plan.case.variant {
                twins.push(Twin::Cure(Box::new(ScenarioDraft::of(&scenario.plan(&other.name, 0), scenario))));
            }
        }
        twins
    }

    /// The story as this twin runs it.
    pub fn of(&self, story: &ScenarioDraft) -> ScenarioDraft {
        let mut twin = story.clone();
        match self {
            Twin::WithoutBugs => {
                let mended = |gate: Gate| if gate.is_flawed() { Gate::Token } else { gate };
                twin.defects.clear();
                (twin.gate, twin.provider) = (mended(story.gate), story.provider.map(mended));
            }
            Twin::Shipped(lock) => (twin.lock, twin.defects) = ((*lock).to_owned(), Vec::new()),
            Twin::Cure(cure) => {
                (twin.settings, twin.defects) = (cure.settings.clone(), Vec::new());
                (twin.gate, twin.commit, twin.provider) = (cure.gate, cure.commit, cure.provider);
            }
            Twin::WithoutFaults => twin.faults.clear(),
        }
        twin
    }

    /// Completes the sentence "The property holds …".
    pub fn words(&self) -> String {
        match self {
            Twin::WithoutBugs => "without the bug".to_owned(),
            Twin::Shipped(lock) => format!("with the lock `{lock}`"),
            Twin::Cure(cure) => format!("with the variant `{}`", cure.variant),
            Twin::WithoutFaults => "without faults".to_owned(),
        }
    }
}

//! Control runs (twins) for shrinking: the failing scenario with one suspected cause removed. If a twin
//! starts to fail as the scenario shrinks, the smaller scenario fails for a different reason.

use super::ScenarioDraft;
use crate::Catalogue;
use fencepost_model::{Gate, Plan};
use fencepost_scenario::Scenario;

pub(super) enum Twin {
    WithoutBugs,
    /// Replaces the user's lock with the built-in lock that it derives from.
    Shipped(&'static str),
    /// Uses the settings of another variant of the scenario, which is expected not to show the violation.
    Cure(Box<ScenarioDraft>),
    WithoutFaults,
}

impl Twin {
    /// Lists the control runs for a plan that violates `property`. Each removes one suspected cause.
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

    /// Returns a copy of the draft scenario with this control run's change applied, such as removing all
    /// faults.
    pub fn of(&self, draft: &ScenarioDraft) -> ScenarioDraft {
        let mut twin = draft.clone();
        match self {
            Twin::WithoutBugs => {
                let repaired = |gate: Gate| if gate.is_flawed() { Gate::Token } else { gate };
                twin.defects.clear();
                (twin.gate, twin.provider) = (repaired(draft.gate), draft.provider.map(repaired));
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

    /// Describes the change, such as "without faults", to complete the sentence "The property holds …".
    pub fn description(&self) -> String {
        match self {
            Twin::WithoutBugs => "without the bug".to_owned(),
            Twin::Shipped(lock) => format!("with the lock `{lock}`"),
            Twin::Cure(cure) => format!("with the variant `{}`", cure.variant),
            Twin::WithoutFaults => "without faults".to_owned(),
        }
    }
}

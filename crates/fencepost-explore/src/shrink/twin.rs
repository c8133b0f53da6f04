//! Control runs (twins) for shrinking: the failing scenario with one suspected cause removed. If a twin
//! starts to fail as the scenario shrinks, the smaller scenario fails for a different reason.

use super::{ScenarioDraft, ViolationSignature};
use fencepost_model::property_name::is_operation_property;
use fencepost_model::{Gate, SettingValue};
use fencepost_scenario::{Scenario, Variant};
use fencepost_sweep::{Catalogue, StandingKind};
use toml::Value;

/// The setting that makes a lock hand out fencing tokens, if it does not always do so.
const FENCING: &str = "fencing";

pub(super) enum Twin {
    WithoutBugs,
    /// Replaces the user's lock with the built-in lock that it derives from.
    Shipped(&'static str),
    /// Uses the settings of another variant of the scenario, which is expected not to show the violation.
    Cure {
        cure: Box<ScenarioDraft>,
        /// The keys of `[workload]` in which that variant differs; `None` for a key that it lacks.
        workload: Vec<(String, Option<Value>)>,
    },
    /// Lets the resource check fencing tokens. If the lock hands out none, it also switches them on.
    Fenced {
        has_tokens: bool,
    },
    WithoutFaults,
}

impl Twin {
    /// Lists the control runs for a variant that shows this violation. Each removes one suspected cause.
    pub fn all(
        catalogue: &Catalogue,
        scenario: &Scenario,
        variant: &Variant,
        violation: &ViolationSignature,
    ) -> Vec<Twin> {
        let mut twins = vec![Twin::WithoutFaults];
        twins.extend(Twin::correct_locks(catalogue, variant));
        let draft_of = |variant: &Variant| ScenarioDraft::of(&scenario.plan(&variant.name, 0), scenario);
        let is_cure = |other: &&Variant| {
            !other.is_planted()
                && !scenario.expect.may_violate(&other.name, violation.property)
                && other.descriptor.name == variant.descriptor.name
                && other.name != variant.name
        };
        let cures: Vec<ScenarioDraft> =
            scenario.own_variants().iter().filter(is_cure).map(draft_of).collect();
        let lacks_gate = variant.gate == Gate::None
            && is_operation_property(violation.property)
            && violation.standing != StandingKind::Inside;
        if cures.is_empty() && lacks_gate && !variant.is_planted() {
            twins.push(Twin::Fenced { has_tokens: variant.features().tokens });
        }
        let own = draft_of(variant);
        for cure in cures {
            twins.push(Twin::Cure { workload: own.changes_to(&cure, "workload"), cure: Box::new(cure) });
        }
        twins
    }

    /// The control runs that replace the variant's lock with one that is known to be correct.
    pub fn correct_locks(catalogue: &Catalogue, variant: &Variant) -> impl Iterator<Item = Twin> {
        let lock = variant.descriptor.name;
        let made_from = catalogue.system(lock).map(|system| system.descriptor().name);
        let shipped = made_from.filter(|name| *name != lock).map(Twin::Shipped);
        variant.is_planted().then_some(Twin::WithoutBugs).into_iter().chain(shipped)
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
            Twin::Cure { cure, workload } => {
                (twin.settings, twin.defects) = (cure.settings.clone(), Vec::new());
                (twin.gate, twin.commit, twin.provider) = (cure.gate, cure.commit, cure.provider);
                for (key, value) in workload {
                    twin = twin.with("workload", key, value.clone());
                }
            }
            Twin::Fenced { has_tokens } => {
                twin.gate = Gate::Token;
                twin.settings.extend((!has_tokens).then(|| (FENCING.to_owned(), SettingValue::Flag(true))));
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
            Twin::Cure { cure, .. } => format!("with the variant `{}`", cure.variant),
            Twin::Fenced { has_tokens: true } => "with the gate `token`".to_owned(),
            Twin::Fenced { has_tokens: false } => {
                format!("with the setting `{FENCING}` and the gate `token`")
            }
            Twin::WithoutFaults => "without faults".to_owned(),
        }
    }
}

//! Facts from the data sheets of locks, which pages show next to the measurements.

use crate::detection::DetectionResults;
use fencepost_model::{Claim, ClaimContext, Descriptor};
use fencepost_scenario::Scenario;
use fencepost_sweep::store::{Head, RowHead};
use fencepost_sweep::{Catalogue, ScenarioIndex};
use std::collections::BTreeMap;

/// The data sheets of all locks, and the claims of each scenario variant in a stored run.
#[derive(Clone, Default)]
pub struct DataSheets {
    /// The data sheets, keyed by lock name.
    locks: BTreeMap<&'static str, Descriptor>,
    /// The claims, keyed by scenario and variant. Scenarios edited since the run are left out.
    claims: BTreeMap<(String, String), Vec<Claim>>,
    /// The results of `fencepost detection`, which tests whether planted bugs are found; `None` if there are
    /// none.
    pub detection: Option<DetectionResults>,
}

impl DataSheets {
    /// Collects the data sheets for a stored run. Skips locks and scenarios that are no longer known.
    pub fn of(catalogue: &Catalogue, index: &ScenarioIndex, head: &Head) -> DataSheets {
        let locks = catalogue.descriptors().map(|descriptor| (descriptor.name, descriptor)).collect();
        let mut sheets = DataSheets { locks, ..DataSheets::default() };
        let vocabulary = catalogue.vocabulary();
        for wanted in &head.scenarios {
            let source = index.sources().iter().find(|source| source.id == wanted.id);
            let scenario = source.and_then(|source| source.parse(&vocabulary).ok());
            if let Some(scenario) = scenario.filter(|scenario| scenario.digest == wanted.digest) {
                sheets.take_claims(&scenario);
            }
        }
        sheets
    }

    fn take_claims(&mut self, scenario: &Scenario) {
        for variant in &scenario.variants {
            let plan = scenario.plan(&variant.name, 0);
            let context =
                ClaimContext { settings: &variant.settings, gate: variant.gate, workload: &plan.workload };
            let claims = variant.descriptor.claims_for(&context);
            self.claims.insert((scenario.id.clone(), variant.name.clone()), claims);
        }
    }

    pub fn lock(&self, name: &str) -> Option<&Descriptor> {
        self.locks.get(name)
    }

    /// A scenario variant's claim about a property; `None` if it claims nothing or its claims are unknown.
    pub fn claim(&self, row: &RowHead, property: &str) -> Option<&Claim> {
        let claims = self.claims.get(&(row.scenario.clone(), row.variant.clone()))?;
        claims.iter().find(|claim| claim.property == property)
    }
}

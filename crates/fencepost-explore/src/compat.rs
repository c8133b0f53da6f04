//! The names that methods and variants had in release db900f8. `fencepost::compat` has the old names of types and functions.

use crate::margin::Axis;
use crate::search::{FoundViolation, NamedPlaces, SearchFindings, SearchTarget};
use fencepost_model::Plan;
use fencepost_sim::Topology;
use std::sync::Arc;

impl Axis {
    #[deprecated = "use `format_value`"]
    pub fn told(self, value: u64) -> String {
        self.format_value(value)
    }
}

impl<'a> SearchTarget<'a> {
    #[deprecated = "use `fault_free_plan`"]
    pub fn calm(&self, seed: u64) -> Plan {
        self.fault_free_plan(seed)
    }

    #[deprecated = "use `topology`"]
    pub fn stage(&self, plan: &Arc<Plan>) -> Topology {
        self.topology(plan)
    }
}

impl FoundViolation {
    #[deprecated = "use `is_fatal`"]
    pub fn is_lost(&self) -> bool {
        self.is_fatal()
    }
}

impl SearchFindings {
    #[deprecated = "use `has_fatal_run`"]
    pub fn has_lost(&self) -> bool {
        self.has_fatal_run()
    }

    #[deprecated = "use `most_severe`"]
    pub fn gravest<'a>(&'a self, target: &SearchTarget<'_>) -> Option<&'a FoundViolation> {
        self.most_severe(target)
    }
}

impl<'a> NamedPlaces<'a> {
    #[deprecated = "use `involving`"]
    pub fn around(self, client: &str) -> NamedPlaces<'a> {
        self.involving(client)
    }
}

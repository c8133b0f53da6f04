//! The names that methods and variants had in release db900f8. `fencepost::compat` has the old names of types and functions.

#![allow(non_snake_case, reason = "they stand in for renamed enum variants")]

use crate::Seeds;
use crate::advise::{ToleranceCell, amount};
use crate::margin::Axis;
use crate::search::{FoundViolation, NamedPlaces, SearchFindings, SearchTarget};
use crate::store::StoredRow;
use crate::store::{CountedSweep, StoredRun, StoredSweep};
use crate::{Catalogue, PlanMonitor, Refused, RunRequest, ScenarioIndex, Selection};
use fencepost_model::Plan;
use fencepost_model::ToleratedAmount;
use fencepost_scenario::Diagnostics;
use fencepost_sim::Topology;
use std::sync::Arc;

impl StoredSweep {
    #[deprecated = "use `count_runs`"]
    pub fn whole(&self) -> Result<CountedSweep, Refused> {
        self.count_runs()
    }

    #[deprecated = "use `count_runs_with`"]
    pub fn whole_with(&self, on_run: &mut dyn FnMut(usize, &StoredRun)) -> Result<CountedSweep, Refused> {
        self.count_runs_with(on_run)
    }
}

impl Catalogue {
    #[deprecated = "use `mark_as_shipped`"]
    pub fn ships(self) -> Catalogue {
        self.mark_as_shipped()
    }

    #[deprecated = "use `external_locks`"]
    pub fn guests(&self) -> impl Iterator<Item = &'static str> + '_ {
        self.external_locks()
    }

    #[deprecated = "use `with_plan_monitor`"]
    pub fn watched_by(self, monitor: Arc<PlanMonitor>) -> Catalogue {
        self.with_plan_monitor(monitor)
    }
}

impl Refused {
    #[deprecated = "use `Diagnostics`"]
    pub fn Mistakes(value: Vec<Diagnostics>) -> Self {
        Self::Diagnostics(value)
    }
}

impl Selection {
    #[deprecated = "count `variants`"]
    pub fn rows(&self) -> usize {
        self.variants().count()
    }

    #[deprecated = "use `resolve`"]
    pub fn make(
        catalogue: &Catalogue,
        index: &ScenarioIndex,
        request: &RunRequest,
    ) -> Result<Selection, Refused> {
        Self::resolve(catalogue, index, request)
    }
}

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

impl StoredRow {
    #[deprecated = "use `head.defects`"]
    pub fn is_planted(&self) -> bool {
        !self.head.defects.is_empty()
    }

    #[deprecated = "use `head.seeds`"]
    pub fn seeds(&self) -> Seeds {
        self.head.seeds
    }
}

impl ToleranceCell {
    #[deprecated = "match on `ToleranceCell::Tolerated`"]
    pub fn amount(self) -> Option<u64> {
        match self {
            ToleranceCell::Tolerated { limit: Some(ToleratedAmount::UpTo(limit)), .. } => Some(amount(limit)),
            _ => None,
        }
    }
}

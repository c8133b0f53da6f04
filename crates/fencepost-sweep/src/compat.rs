//! The names that methods and variants had in release db900f8. `fencepost::compat` has the old names of types and functions.

#![allow(non_snake_case, reason = "they stand in for renamed enum variants")]

use crate::Seeds;
use crate::store::StoredRow;
use crate::store::{CountedSweep, StoredRun, StoredSweep};
use crate::{Catalogue, PlanMonitor, Refused, RunRequest, ScenarioIndex, Selection};
use fencepost_scenario::Diagnostics;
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

//! Lists the kinds of faults in a scenario, and keeps edited plans inside the claims.

use crate::limits::Limits;
use crate::world::DrawnAs;
use crate::{Scenario, Variant, reduce};
use fencepost_model::{Descriptor, FaultKind, Plan, WorkloadPlan};

/// The limits that the claims of one variant set for faults.
pub struct ClaimLimits {
    limits: Limits,
    descriptor: Descriptor,
}

impl ClaimLimits {
    pub fn of(variant: &Variant, workload: &WorkloadPlan) -> ClaimLimits {
        ClaimLimits {
            limits: Limits::of(variant, &variant.settings, workload),
            descriptor: variant.descriptor,
        }
    }

    /// Reduces or removes faults until the plan is inside every claim of the variant. A file with
    /// `within = "claims"` has the same done to its drawn plans.
    pub fn apply_to(&self, plan: &mut Plan) {
        reduce::keep_within_claims(plan, &self.limits, &self.descriptor);
    }
}

impl Scenario {
    /// The same scenario with the random values of one that has this name.
    #[doc(hidden)]
    pub fn drawn_as(&self, name: &str) -> Scenario {
        let mut scenario = self.clone();
        scenario.draft.drawn_as = Some(DrawnAs { scenario: name.to_owned(), seed: 0 });
        scenario
    }

    /// The kind of each fault in the file.
    pub fn fault_kinds(&self) -> Vec<FaultKind> {
        self.draft.faults.iter().map(|fault| fault.what.kind()).collect()
    }
}

//! Lists the kinds of faults in a scenario, and keeps edited plans inside the claims.

use crate::keys::fault_kinds;
use crate::limits::Limits;
use crate::{Scenario, Variant, reduce};
use fencepost_model::{Descriptor, Plan, WorkloadPlan};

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
        reduce::keep(plan, &self.limits, &self.descriptor);
    }
}

impl Scenario {
    /// The kinds of faults that the file contains, each once, in the order of [`fault_kinds`].
    pub fn fault_kinds(&self) -> Vec<&'static str> {
        let named = |kind: &str| self.draft.faults.iter().any(|fault| fault.what.word() == kind);
        fault_kinds().into_iter().filter(|kind| named(kind)).collect()
    }
}

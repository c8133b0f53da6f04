//! Lists the kinds of faults in a scenario, and keeps edited plans inside the claims.

use crate::limits::Limits;
use crate::world::DrawnAs;
use crate::{Scenario, Variant, reduce};
use fencepost_model::{Alternative, Assumption, Descriptor, FaultKind, Plan, WorkloadPlan};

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

    /// The limits of one set of assumptions.
    #[doc(hidden)]
    pub fn of_alternative(variant: &Variant, alternative: &Alternative) -> ClaimLimits {
        let mut limits = Limits::default();
        limits.add(alternative);
        ClaimLimits { limits, descriptor: variant.descriptor }
    }

    /// Whether the plan is within these limits as it is.
    #[doc(hidden)]
    pub fn contain(&self, plan: &Plan) -> bool {
        let (mut spread, work) = (plan.clone(), &plan.workload);
        reduce::spread_groups(&mut spread);
        let mut reduced = spread.clone();
        self.apply_to(&mut reduced);
        let allows = |assumption, time| self.limits.span(assumption).is_none_or(|limit| time <= limit);
        reduced.faults == spread.faults
            && (work.obeys_deadline || !self.limits.has(Assumption::OwnerObeysDeadline))
            && allows(Assumption::WorkWithinLease, work.hold.max())
            && allows(Assumption::TimelyAnswers, plan.network.latency.max().saturating_mul(2))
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

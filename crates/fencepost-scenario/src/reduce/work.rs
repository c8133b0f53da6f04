//! Limits the time that holders work, for claims that depend on it.

use super::reserve::SharedBudget;
use super::{delays, stops_client};
use crate::limits::Limits;
use fencepost_model::{Assumption, Plan, PlannedFault, Span, WorkloadPlan};

/// Shortens the holders' work and the faults that interrupt it, so that the plan keeps the assumptions "work
/// within the lease" and "renewals get through".
pub(super) fn clip(plan: &mut Plan, limits: &Limits) {
    if let Some(limit) = limits.span(Assumption::WorkWithinLease) {
        let left = limit.saturating_sub(work_overhead(&plan.workload));
        let stops = plan.faults.iter().any(|fault| stops_client(plan, fault));
        let most = if stops { Span(left.0 / 2) } else { left };
        let most = most.max(plan.workload.hold.min());
        plan.workload.hold = plan.workload.hold.capped_at(most);
        let budget = left.saturating_sub(plan.workload.hold.max());
        SharedBudget { budget, reach: Some(limit), of: &stops_client }.share(plan);
    }
    if let Some(limit) = limits.span(Assumption::RenewalsGetThrough) {
        // The limit is on the time without an answer from the service. Give faults only a quarter of it,
        // because it must also cover the normal interval between renewals.
        let interrupts = |plan: &Plan, fault: &PlannedFault| stops_client(plan, fault) || delays(plan, fault);
        SharedBudget { budget: Span(limit.0 / 4), reach: Some(limit), of: &interrupts }.share(plan);
    }
}

/// The maximum time that a holder spends on top of its work: on operations at the resource and the provider,
/// on a status request, and on waiting for its other locks.
pub(crate) fn work_overhead(workload: &WorkloadPlan) -> Span {
    let calls = 2 + u64::from(workload.ask_status > 0) + u64::from(workload.provider.is_some());
    let others = workload.takes.saturating_sub(1) as u64;
    workload.resource_timeout.saturating_mul(calls) + workload.patience.saturating_mul(others)
}

//! Tests that idempotency keys protect an external provider, such as a payment service, where locks and
//! fencing tokens do not.

use crate::support::{quick_plans, run_plan, shipped};
use fencepost_model::{Gate, MachinePlan, Plan, Site, Violation, property_name};
use fencepost_sim::RESOURCE;
use std::collections::BTreeSet;

fn violations(plan: &Plan, property: &str) -> Vec<Violation> {
    run_plan(plan).judgement.of(property).map(|verdict| verdict.violations().to_vec()).unwrap_or_default()
}

#[test]
fn fencing_does_not_reach_the_provider() {
    let outside = shipped("outside-provider");
    for property in [property_name::EXCLUSIVE_EFFECT, property_name::NO_LOST_UPDATE] {
        let mut sites = Vec::new();
        for seed in 0..20 {
            let seen = violations(&outside.plan("fenced", seed), property);
            sites.extend(seen.iter().map(|violation| violation.evidence.site()));
            assert_eq!(violations(&outside.plan("keyed", seed), property), [], "{property} @{seed}");
        }
        assert!(sites.len() >= 10, "{property}: only {} in 20 runs", sites.len());
        assert!(sites.iter().all(|site| *site == Site::Provider), "the resource refuses stale writes");
    }
}

/// Adds a provider to a plan, and sets the check that both the resource and the provider make.
fn with_provider(mut plan: Plan, gate: Gate) -> Plan {
    (plan.variant.gate, plan.workload.provider) = (gate, Some(gate));
    if plan.machines.iter().all(|machine| machine.name != Site::Provider.name()) {
        let name = Site::Provider.name().to_owned();
        plan.machines.push(MachinePlan { name, role: RESOURCE.to_owned(), wall_offset: 0, ppm: 0 });
    }
    plan
}

/// With an idempotency key for each job, no update is lost and no job runs twice, whatever the lock and
/// faults. Without keys, both happen. A paused holder may still do its job late.
#[test]
#[ignore = "needs --long"]
fn long_sweep_a_unique_key_stops_double_effects_under_every_plan() {
    let (plans, mut sites) = (quick_plans(2), BTreeSet::new());
    assert!(plans.len() > 300, "only {} plans", plans.len());
    for plan in plans {
        let keyed = with_provider(plan.clone(), Gate::OncePerKey);
        assert_eq!(violations(&keyed, property_name::NO_LOST_UPDATE), [], "{}", plan.case);
        let unchecked = violations(&with_provider(plan, Gate::None), property_name::NO_LOST_UPDATE);
        sites.extend(unchecked.iter().map(|violation| violation.evidence.site()));
    }
    assert_eq!(sites.into_iter().collect::<Vec<_>>(), [Site::Resource, Site::Provider]);
}

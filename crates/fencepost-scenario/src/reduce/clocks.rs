//! Limits clock rates and wall clocks to what the claims allow.

use super::is_server;
use super::occurrences::{hits_server, keep_first, retain};
use crate::limits::Limits;
use fencepost_model::FaultImpact::{ClockOffset, ClockRate, ClockStep};
use fencepost_model::{Assumption, Descriptor, FaultParameter, Plan, Span, Target};
use std::collections::BTreeMap;

pub(super) fn clip(plan: &mut Plan, limits: &Limits, descriptor: &Descriptor) {
    if let Some(limit) = limits.ppm(Assumption::BoundedDrift) {
        clip_rates(plan, limit / 2, |_| true);
    }
    if let Some(limit) = limits.times(Assumption::NoWallStep) {
        keep_first(plan, limit, |plan, fault| fault.facts().impact == ClockStep && hits_server(plan, fault));
    }
    if let Some(limit) = limits.span(Assumption::BoundedSkew) {
        // A jump cannot be capped if it is not known in advance whose clock it sets.
        retain(plan, |_, fault| {
            fault.what.facts().impact != ClockStep
                || !fault.what.target().is_some_and(Target::is_chosen_in_run)
        });
        limit_skew(plan, limit, descriptor, is_server);
    }
    if let Some(limit) = limits.span(Assumption::ClientClocksAgree) {
        // Remove clock jumps aimed at the lock holder: they cannot be capped, because the holder is not known
        // in advance.
        retain(plan, |_, fault| {
            fault.what.facts().impact != ClockStep || fault.what.target() != Some(&Target::Holder)
        });
        limit_skew(plan, limit, descriptor, |role| role == "client");
    }
}

/// Limits clock rates to `most` ppm from true, so that any two differ by at most twice that.
fn clip_rates(plan: &mut Plan, most: u64, of: fn(&str) -> bool) {
    let most = i32::try_from(most).unwrap_or(i32::MAX);
    plan.machines
        .iter_mut()
        .filter(|machine| of(&machine.role))
        .for_each(|machine| machine.ppm = machine.ppm.clamp(-most, most));
    plan.faults.retain_mut(|fault| {
        if fault.what.facts().impact != ClockRate {
            return true;
        }
        let Some(FaultParameter::Ppm(ppm)) = fault.what.size_mut() else { return false };
        *ppm = (*ppm).clamp(-most, most);
        most > 0
    });
}

/// Keeps the wall clocks of all machines whose role satisfies `of` within `limit / 2` of true time for the
/// whole run. Half of that allowance is for drift, the rest for offsets and jumps.
fn limit_skew(plan: &mut Plan, limit: Span, descriptor: &Descriptor, of: fn(&str) -> bool) {
    let duration = longest_run(plan, descriptor);
    let most_ppm = u128::from(limit.0 / 4) * 1_000_000 / u128::from(duration.0.max(1));
    clip_rates(plan, u64::try_from(most_ppm).unwrap_or(u64::MAX), of);
    let most = i64::try_from(limit.0 / 4).unwrap_or(i64::MAX);
    // Track each clock's lowest and highest possible offset, over any subset of its jumps.
    let mut reaches: BTreeMap<String, (i64, i64)> = BTreeMap::new();
    for machine in plan.machines.iter_mut().filter(|machine| of(&machine.role)) {
        machine.wall_offset = machine.wall_offset.clamp(-most, most);
        reaches.insert(machine.name.clone(), (machine.wall_offset, machine.wall_offset));
    }
    plan.faults.retain_mut(|fault| {
        if !matches!(fault.what.facts().impact, ClockOffset | ClockStep) {
            return true;
        }
        let reach = fault.what.target().and_then(|who| reaches.get_mut(who.word()));
        let Some(FaultParameter::Offset(by)) = fault.what.size_mut() else { return false };
        if let Some((behind, ahead)) = reach {
            *by = (*by).clamp(-most - *behind, most - *ahead);
            *behind += (*by).min(0);
            *ahead += (*by).max(0);
        }
        *by != 0
    });
}

/// An upper bound for the duration of a run, including the final fault-free period.
fn longest_run(plan: &Plan, descriptor: &Descriptor) -> Span {
    let bounds = (descriptor.bounds)(&plan.variant.settings);
    let bound = bounds
        .map_or(plan.progress_bound, |bounds| bounds.hand_over.max(bounds.dead_holder).max(bounds.orphan));
    plan.length + bound.saturating_mul(2) + plan.workload.patience + Span::from_secs(60)
}

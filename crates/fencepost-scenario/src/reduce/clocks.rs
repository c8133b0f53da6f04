//! Limits clock rates and wall clocks to what the claims allow.

use super::occurrences::retain;
use super::{is_server, server};
use crate::limits::Limits;
use fencepost_model::{Assumption, Descriptor, Fault, Plan, Span, Target};
use std::collections::BTreeMap;

pub(super) fn clip(plan: &mut Plan, limits: &Limits, descriptor: &Descriptor) {
    if let Some(limit) = limits.ppm(Assumption::BoundedDrift) {
        clip_rates(plan, limit / 2, |_| true);
    }
    if let Some(limit) = limits.times(Assumption::NoWallStep) {
        let mut seen = 0;
        retain(plan, |plan, fault| {
            let steps = matches!(&fault.what, Fault::Jump { who, .. } if server(plan, who).is_some());
            seen += u64::from(steps);
            !steps || seen <= limit
        });
    }
    if let Some(limit) = limits.span(Assumption::BoundedSkew) {
        keep_together(plan, limit, descriptor, is_server);
    }
    if let Some(limit) = limits.span(Assumption::ClientClocksAgree) {
        // Remove clock jumps aimed at the lock holder: they cannot be capped, because the holder is not known
        // in advance.
        retain(plan, |_, fault| !matches!(fault.what, Fault::Jump { who: Target::Holder, .. }));
        keep_together(plan, limit, descriptor, |role| role == "client");
    }
}

/// Limits clock rates to `most` ppm from true, so that any two differ by at most twice that.
fn clip_rates(plan: &mut Plan, most: u64, of: fn(&str) -> bool) {
    let most = i32::try_from(most).unwrap_or(i32::MAX);
    plan.machines
        .iter_mut()
        .filter(|machine| of(&machine.role))
        .for_each(|machine| machine.ppm = machine.ppm.clamp(-most, most));
    plan.faults.iter_mut().for_each(|fault| {
        if let Fault::Drift { ppm, .. } = &mut fault.what {
            *ppm = (*ppm).clamp(-most, most);
        }
    });
    if most == 0 {
        retain(plan, |_, fault| !matches!(fault.what, Fault::Drift { .. }));
    }
}

/// Keeps the wall clocks of the roles selected by `of` within `limit / 2` of true time for the whole run.
/// Half of that allowance is for drift, the rest for offsets and jumps.
fn keep_together(plan: &mut Plan, limit: Span, descriptor: &Descriptor, of: fn(&str) -> bool) {
    let lasts = longest_run(plan, descriptor);
    let most_ppm = u128::from(limit.0 / 4) * 1_000_000 / u128::from(lasts.0.max(1));
    clip_rates(plan, u64::try_from(most_ppm).unwrap_or(u64::MAX), of);
    let most = i64::try_from(limit.0 / 4).unwrap_or(i64::MAX);
    // Track how far each clock can be behind and ahead, whichever of its jumps have happened.
    let mut reaches: BTreeMap<String, (i64, i64)> = BTreeMap::new();
    for machine in plan.machines.iter_mut().filter(|machine| of(&machine.role)) {
        machine.wall_offset = machine.wall_offset.clamp(-most, most);
        reaches.insert(machine.name.clone(), (machine.wall_offset, machine.wall_offset));
    }
    for fault in &mut plan.faults {
        let (Fault::Skew { who, by } | Fault::Jump { who, by }) = &mut fault.what else { continue };
        let Target::Named(name) = who else { continue };
        let Some((behind, ahead)) = reaches.get_mut(name) else { continue };
        *by = (*by).clamp(-most - *behind, most - *ahead);
        *behind += (*by).min(0);
        *ahead += (*by).max(0);
    }
    retain(plan, |_, fault| !matches!(fault.what, Fault::Skew { by: 0, .. } | Fault::Jump { by: 0, .. }));
}

/// An upper bound for the duration of a run, including the final fault-free period.
fn longest_run(plan: &Plan, descriptor: &Descriptor) -> Span {
    let bounds = (descriptor.bounds)(&plan.variant.settings);
    let bound = bounds
        .map_or(plan.progress_bound, |bounds| bounds.hand_over.max(bounds.dead_holder).max(bounds.orphan));
    plan.length + bound.saturating_mul(2) + plan.workload.patience + Span::from_secs(60)
}

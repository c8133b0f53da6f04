//! Removes faults that would happen more often than the claims allow.

use super::{is_server, role, servers_hit};
use crate::limits::Limits;
use fencepost_model::FaultImpact::{
    Crash, Eviction, RandomLoss, Silence, SingleLoss, Sleep, Stop, Unclaimed,
};
use fencepost_model::{Assumption, Fault, Plan, PlannedFault, Target};
use std::collections::BTreeSet;

pub(super) fn leave_out(plan: &mut Plan, limits: &Limits) {
    let mut keep_first = |assumption, what: fn(&Plan, &Fault) -> bool| {
        if let Some(limit) = limits.times(assumption) {
            keep_first(plan, limit, what);
        }
    };
    keep_first(Assumption::DurableNodes, |plan, fault| restarts(fault) && hits_server(plan, fault));
    keep_first(Assumption::SynchronousReplication, silences_primary);
    keep_first(Assumption::SessionSurvives, |_, fault| restarts(fault) || loses_or_duplicates(fault));
    keep_first(Assumption::NoEviction, |_, fault| fault.facts().impact == Eviction);
    keep_first(Assumption::NoLossOrDuplicate, |_, fault| loses_or_duplicates(fault));
    retain(plan, |_, fault| fault.what.facts().impact != Unclaimed);
    if limits.has(Assumption::NoLossOrDuplicate) {
        // Remove random loss and duplication, because the number of affected datagrams cannot be bounded.
        retain(plan, |_, fault| fault.what.facts().impact != RandomLoss);
    }
    if limits.has(Assumption::RenewalsGetThrough) {
        // Remove server restarts and lost or duplicated messages. They can force a client to reconnect, which
        // delays its renewals by an unknown time.
        retain(plan, |plan, fault| {
            let restarts_server = restarts(&fault.what) && hits_server(plan, &fault.what);
            !restarts_server && !loses_or_duplicates(&fault.what)
        });
    }
    if limits.has(Assumption::MajorityAlive) {
        keep_majority_alive(plan);
    }
}

pub(super) fn retain(plan: &mut Plan, mut keep: impl FnMut(&Plan, &PlannedFault) -> bool) {
    // Filter in place to avoid an allocation: the search for failing plans calls this for every plan, and
    // nearly always keeps every fault.
    let mut faults = std::mem::take(&mut plan.faults);
    faults.retain(|fault| keep(plan, fault));
    plan.faults = faults;
}

pub(super) fn keep_first(plan: &mut Plan, limit: u64, what: fn(&Plan, &Fault) -> bool) {
    let mut seen = 0;
    retain(plan, |plan, fault| {
        let counts = what(plan, &fault.what);
        seen += u64::from(counts);
        !counts || seen <= limit
    });
}

/// Whether the fault makes a process or machine start again without its memory.
fn restarts(fault: &Fault) -> bool {
    fault.facts().impact == Crash
}

pub(super) fn hits_server(plan: &Plan, fault: &Fault) -> bool {
    servers_hit(plan, fault).next().is_some()
}

/// Whether a primary may look dead to the others, so that a replica is promoted in its place. A
/// silent replica is not replaced.
fn silences_primary(plan: &Plan, fault: &Fault) -> bool {
    let is_replica = |target: &Target| role(plan, target.word()) == Some("replica");
    silences_server(plan, fault) && !servers_hit(plan, fault).all(is_replica)
}

/// Whether a server may look dead to the others.
fn silences_server(plan: &Plan, fault: &Fault) -> bool {
    matches!(fault.facts().impact, Crash | Stop | Sleep | Silence) && hits_server(plan, fault)
}

/// Whether the fault loses or duplicates one message. If it was part of a stream, the connection
/// breaks, and the client may repeat an operation that was already applied.
fn loses_or_duplicates(fault: &Fault) -> bool {
    fault.facts().impact == SingleLoss
}

/// Removes faults so that only a minority of the servers can become unreachable. Faults earlier in the plan
/// are kept first.
fn keep_majority_alive(plan: &mut Plan) {
    let servers = plan.machines.iter().filter(|machine| is_server(&machine.role)).count();
    let minority = servers.saturating_sub(1) / 2;
    let mut hit: BTreeSet<String> = BTreeSet::new();
    retain(plan, |plan, fault| {
        let silenced = servers_hit(plan, &fault.what).filter(|_| silences_server(plan, &fault.what));
        let new: Vec<String> = silenced.map(Target::to_string).filter(|name| !hit.contains(name)).collect();
        let fits = hit.len() + new.len() <= minority;
        hit.extend(new.into_iter().filter(|_| fits));
        fits
    });
}

//! Brings a drawn plan inside every claim of its variant, for `within = "claims"`. Faults are
//! reduced, or removed if the claims allow none of them.
//!
//! The result is safe but not exact: no run of the plan can exceed a limit, whatever happens in it.
//! The actual values of a run are measured while it is judged.
//!
//! | assumption | change to the plan |
//! |---|---|
//! | bounded pause | pauses and suspensions of clients share the limit, half each if both occur (`reserve`) |
//! | bounded delay | faults that delay messages share the part of the limit that latency leaves (`reserve`) |
//! | monotonic clock counts suspended time | all suspensions of clients share the limit (`reserve`) |
//! | work within the lease | the work is shortened, and pauses share the rest of the limit (`work`) |
//! | renewals get through | faults that stop clients or delay messages share a quarter of the limit (`work`) |
//! | bounded drift | every clock rate stays within half of the limit (`clocks`) |
//! | bounded skew | wall clocks of servers stay within half of the limit of true time (`clocks`) |
//! | clocks of clients agree | the same for clients (`clocks`) |
//! | session survives | faults that break connections are removed; the scenario has to stay below the server's time-outs (`occurrences`) |
//! | no wall step | jumps of servers beyond the limit are removed (`clocks`) |
//! | durable nodes, no eviction, no loss or duplicate | faults that cause it are removed beyond the limit (`occurrences`) |
//! | synchronous replication | faults that silence a server are removed beyond the limit, except for a `replica`, which nothing replaces (`occurrences`) |
//! | majority alive | only a minority of the servers is silenced (`occurrences`) |
//! | owner obeys its deadline, owner commits before it releases | none: the file decides this, and `fixed_values` checks it |
//! | no forced release, resource checks tokens | none: no fault affects this |

mod clocks;
mod occurrences;
mod reserve;
pub(crate) mod work;

use crate::limits::Limits;
use fencepost_model::FaultImpact::{Lateness, Silence, Sleep, Stop};
use fencepost_model::{Assumption, Descriptor, Fault, FaultParameter, Plan, PlannedFault, Span, Target};
use reserve::SharedBudget;

pub(crate) fn keep_within_claims(plan: &mut Plan, limits: &Limits, descriptor: &Descriptor) {
    spread_groups(plan);
    occurrences::leave_out(plan, limits);
    clocks::clip(plan, limits, descriptor);
    work::clip(plan, limits);
    share_safety_margin(plan, limits);
    if let Some(limit) = limits.span(Assumption::MonotonicCountsSuspension) {
        // Suspensions add up however far apart they are, because an owner may hold the lock across all of
        // them.
        let suspends_client = |plan: &Plan, fault: &PlannedFault| {
            fault.what.facts().impact == Sleep && stops_client(plan, fault)
        };
        let budget = Span(limit.0 / count_stop_kinds(plan));
        SharedBudget { budget, reach: None, of: &suspends_client }.share(plan);
    }
}

/// Replaces a fault on several machines by one for each, because limits apply to each. A partition stays whole.
pub(crate) fn spread_groups(plan: &mut Plan) {
    let is_spread = |fault: &PlannedFault| {
        matches!(fault.what.target(), Some(Target::Group(_) | Target::Clients))
            && !matches!(fault.what, Fault::Partition { .. } | Fault::Flap { .. })
    };
    while let Some(index) = plan.faults.iter().position(is_spread) {
        let fault = plan.faults[index].clone();
        let members = match fault.what.target() {
            Some(Target::Group(members)) => members.clone(),
            _ => plan.clients.iter().map(|client| Target::Named(client.name.clone())).collect(),
        };
        let single = |(number, member): (u32, Target)| {
            let mut single = PlannedFault { name: format!("{}.{number}", fault.name), ..fault.clone() };
            if let Some(FaultParameter::Who(who)) = single.what.parameter_mut("who") {
                *who = member;
            }
            single
        };
        plan.faults.splice(index..=index, (1..).zip(members).map(single));
    }
}

/// Returns 2 if the plan both pauses and suspends clients, and 1 otherwise. The lock's safety margin is
/// divided by this number, because a pause and a suspension add up even if they are far apart in time.
fn count_stop_kinds(plan: &Plan) -> u64 {
    let occurs = |suspension: bool| {
        let of_kind = |fault: &&PlannedFault| (fault.what.facts().impact == Sleep) == suspension;
        plan.faults.iter().filter(of_kind).any(|fault| stops_client(plan, fault))
    };
    (u64::from(occurs(true)) + u64::from(occurs(false))).max(1)
}

/// Shortens pauses and message delays to fit the lock's claims. If one safety margin covers both, network
/// latency is subtracted from it, and the rest is split equally among the kinds of fault in the plan.
fn share_safety_margin(plan: &mut Plan, limits: &Limits) {
    let latency = plan.network.latency.max();
    let occurs = |of: fn(&Plan, &PlannedFault) -> bool| plan.faults.iter().any(|fault| of(plan, fault));
    let stops = count_stop_kinds(plan);
    let kinds = match (occurs(stops_client), occurs(delays)) {
        (true, true) => stops + 1,
        _ => stops,
    };
    let shared = limits.shared().map(|reserve| Span(reserve.saturating_sub(latency).0 / kinds));
    let max_delay = limits.span(Assumption::BoundedDelay).map(|limit| limit.saturating_sub(latency));
    let pause = limits.span(Assumption::BoundedPause).map(|limit| Span(limit.0 / stops));
    if let Some(budget) = shared.into_iter().chain(pause).min() {
        SharedBudget { budget, reach: Some(budget), of: &stops_client }.share(plan);
    }
    if let Some(budget) = shared.into_iter().chain(max_delay).min() {
        SharedBudget { budget, reach: limits.max_delay(), of: &delays }.share(plan);
    }
}

fn stops_client(plan: &Plan, fault: &PlannedFault) -> bool {
    matches!(fault.what.facts().impact, Stop | Sleep)
        && fault.what.target().is_some_and(|who| is_client(plan, who))
}

/// Whether a fault delays the delivery or processing of messages.
fn delays(plan: &Plan, fault: &PlannedFault) -> bool {
    matches!(fault.what.facts().impact, Stop | Sleep | Lateness | Silence) && !stops_client(plan, fault)
}

/// Whether the target is a client, or will be one when the fault fires.
fn is_client(plan: &Plan, target: &Target) -> bool {
    match target {
        Target::Holder | Target::Clients => true,
        Target::Group(members) => members.iter().all(|member| is_client(plan, member)),
        Target::ThatServer | Target::Leader | Target::Follower(_) | Target::Lacking(_) => false,
        Target::Named(name) => role(plan, name) == Some("client"),
    }
}

/// The servers among the targets of a fault.
fn servers_hit<'a>(plan: &'a Plan, fault: &'a Fault) -> impl Iterator<Item = &'a Target> {
    fault.target().into_iter().flat_map(Target::members).filter(|target| match target {
        Target::Named(name) => role(plan, name).is_some_and(is_server),
        other => other.is_chosen_in_run(),
    })
}

fn is_server(role: &str) -> bool {
    !matches!(role, "client" | "resource")
}

fn role<'p>(plan: &'p Plan, name: &str) -> Option<&'p str> {
    let machine = plan.machines.iter().find(|machine| machine.name == name);
    machine.map(|machine| machine.role.as_str())
}

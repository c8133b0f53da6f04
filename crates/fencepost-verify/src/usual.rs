//! The usual promises of a lease lock, to which a lock is held if its data sheet does not promise exclusion.
//!
//! The checkers cannot measure assumptions in real servers. So these promises count only in worlds whose faults
//! cannot exceed the usual assumptions.

use fencepost_model::Assumption::{
    BoundedDrift, BoundedPause, ClientClocksAgree, DurableNodes, MonotonicCountsSuspension, NoEviction,
    NoWallStep, SynchronousReplication,
};
use fencepost_model::property_name::{
    CAPACITY, EXCLUSIVE_BELIEF, EXCLUSIVE_GRANT, FENCING, OWNERSHIP, PROGRESS,
};
use fencepost_model::{Assumption, Bound, Claim, ClaimContext, Descriptor, Quantity, Span};
use fencepost_scenario::Variant;

pub(crate) const PROMISES: [&str; 6] =
    [EXCLUSIVE_GRANT, EXCLUSIVE_BELIEF, CAPACITY, FENCING, OWNERSHIP, PROGRESS];

/// The assumptions of the usual promises, in words.
pub const USUAL_ASSUMPTIONS: &str = "clocks are right, clients are not paused and obey their deadlines, and no server loses data in a restart, an eviction or a failover to a replica";

/// The same for a user's own servers. Their disks are simulated, so they have to survive crashes and power cuts.
pub const SERVICE_ASSUMPTIONS: &str =
    "clocks are right, clients are not paused and obey their deadlines, and disks keep what was synced";

/// The same for a real system whose file lists the faults that it tolerates.
pub const CLIENT_ASSUMPTIONS: &str = "clients are not paused and obey their deadlines";

/// Whether the claims say nothing about exclusion, although the lock is meant to exclude.
pub(crate) fn applies(variant: &Variant, claims: &[Claim]) -> bool {
    let is_exclusion =
        |claim: &Claim| [EXCLUSIVE_GRANT, EXCLUSIVE_BELIEF, CAPACITY].contains(&claim.property);
    !variant.features().optimistic && !claims.iter().any(is_exclusion)
}

/// The lock with the usual claims in place of its own.
pub(crate) fn assumed_of(variant: &Variant, lists_its_faults: bool) -> Variant {
    let has_replicas = variant.descriptor.roles.iter().any(|(role, _)| *role == "replica");
    let claims: fn(&ClaimContext<'_>) -> _ = match (variant.kind.is_service(), has_replicas) {
        _ if lists_its_faults => |_| claims_within(Vec::new()),
        (true, _) => |_| claims(&[]),
        (false, false) => |_| claims(&[DurableNodes]),
        (false, true) => |_| claims(&[DurableNodes, SynchronousReplication]),
    };
    Variant { descriptor: Descriptor { claims, ..variant.descriptor }, ..variant.clone() }
}

/// The usual claims, which assume right clocks, and this about the servers.
fn claims(of_servers: &[Assumption]) -> Vec<Claim> {
    let never = [NoWallStep, NoEviction].into_iter().chain(of_servers.iter().copied());
    let clocks = [(ClientClocksAgree, Quantity::Span(Span::ZERO)), (BoundedDrift, Quantity::Ppm(0))];
    claims_within(never.map(|it| (it, Quantity::Times(0))).chain(clocks).collect())
}

/// The claims for clients that are never stopped, within these further limits.
fn claims_within(limits: Vec<(Assumption, Quantity)>) -> Vec<Claim> {
    let running = [BoundedPause, MonotonicCountsSuspension].map(|it| (it, Quantity::Span(Span::ZERO)));
    let all = limits.into_iter().chain(running);
    let bounds: Vec<Bound> = all.map(|(assumption, limit)| Bound { assumption, limit }).collect();
    PROMISES.map(|property| Claim { property, alternatives: vec![bounds.clone()] }).into()
}

//! The properties that the lock claims, and under which assumptions.

use super::EtcdSettings;
use crate::shared::owner_claims::{StopsInTime, always, not_claimed, owner_claims, service_claims};
use fencepost_model::property_name::*;
use fencepost_model::{Claim, ClaimContext};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = EtcdSettings::of(context.settings);
    let mut claims = service_claims();
    // Waiting uses up a lease without keep-alives, and can cost a client its place in the queue.
    claims.push(if settings.keeps_alive() { always(FAIR) } else { not_claimed(USABLE_LEASE) });
    claims.extend(owner_claims(&ways_to_stop_in_time(&settings), context));
    if settings.campaign && !settings.deadline {
        // Drop the claims that etcd's `Election.Campaign` breaks. It reports success, with a stale token,
        // even if the session expired while it waited for the lock.
        let broken = [TRUTHFUL, FENCING, EXCLUSIVE_EFFECT];
        claims.retain(|claim| !broken.contains(&claim.property));
    }
    claims
}

/// The assumptions under which an owner stops before its lease ends. This needs a deadline: the Go client
/// reports a lost session too late, because it times the lease from the reply and checks only once a second.
fn ways_to_stop_in_time(settings: &EtcdSettings) -> Vec<StopsInTime> {
    let way = || StopsInTime::by_deadline(settings.reserve, settings.drift_allowance);
    settings.deadline.then(way).into_iter().collect()
}

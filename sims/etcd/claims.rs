//! The properties that the lock claims, and under which assumptions.

use super::EtcdSettings;
use crate::owner_claims::{StopsInTime, always, of_owners, of_service};
use fencepost_model::property_name::*;
use fencepost_model::{Claim, ClaimContext};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = EtcdSettings::of(context.settings);
    let mut claims = of_service();
    claims.push(always(FAIR));
    claims.extend(of_owners(&ways_to_stop_in_time(&settings), context));
    if settings.campaign && !settings.deadline {
        // Drop the claims that `Campaign` breaks: it reports success, with a stale token, even if the session
        // expired during the wait.
        let spoilt = [TRUTHFUL, FENCING, EXCLUSIVE_EFFECT];
        claims.retain(|claim| !spoilt.contains(&claim.property));
    }
    claims
}

/// The assumptions under which an owner stops before its lease ends. This needs a deadline: the Go client
/// reports a lost session too late, because it times the lease from the reply and checks only once a second.
fn ways_to_stop_in_time(settings: &EtcdSettings) -> Vec<StopsInTime> {
    let way = || StopsInTime::by_deadline(settings.reserve, settings.drift_allowance);
    settings.deadline.then(way).into_iter().collect()
}

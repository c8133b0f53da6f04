//! The properties that the lock claims, and under which assumptions.

use super::EtcdSettings;
use crate::late_writes::cap_write_delay;
use crate::owner_claims::{StopsInTime, always, of_owners, of_service};
use fencepost_model::{Claim, ClaimContext, property_name};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = EtcdSettings::of(context.settings);
    let mut claims = of_service();
    claims.push(always(property_name::FAIR));
    claims.extend(of_owners(&ways_to_stop_in_time(&settings), context.gate));
    if settings.campaign && !settings.deadline {
        // A candidate whose session ended while it waited is told that it leads, with its old token.
        let spoilt = [property_name::TRUTHFUL, property_name::FENCING, property_name::EXCLUSIVE_EFFECT];
        claims.retain(|claim| !spoilt.contains(&claim.property));
    }
    cap_write_delay(claims, context.workload)
}

/// How an owner can stop before its lease ends: only by a deadline. The Go client reports a lost session too
/// late, because it times the lease from the reply and checks only once a second.
fn ways_to_stop_in_time(settings: &EtcdSettings) -> Vec<StopsInTime> {
    let way = || StopsInTime::by_deadline(settings.reserve, settings.drift_allowance);
    settings.deadline.then(way).into_iter().collect()
}

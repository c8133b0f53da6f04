//! The properties that the lock claims, and under which assumptions.

use super::ZooKeeperSettings;
use super::settings::StopAt;
use crate::late_writes::cap_write_delay;
use crate::owner_claims::{StopsInTime, always, of_owners, of_service};
use fencepost_model::{Claim, ClaimContext, property_name};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = ZooKeeperSettings::of(context.settings);
    let mut claims = of_service();
    claims.push(always(property_name::FAIR));
    if settings.reentrant {
        // A re-entry asks no server, so it succeeds even if the lock is lost.
        claims.retain(|claim| claim.property != property_name::TRUTHFUL);
        claims.push(always(property_name::REENTRANT));
    }
    claims.extend(of_owners(&ways_to_stop_in_time(&settings), context.gate));
    cap_write_delay(claims, context.workload)
}

/// How an owner can stop before its session expires: only by stopping at Curator's `SUSPENDED`. `LOST` comes
/// too late, after another session time-out or a server's report of the expiry.
fn ways_to_stop_in_time(settings: &ZooKeeperSettings) -> Vec<StopsInTime> {
    let way = StopsInTime::by_silence(settings.ttl, settings.longest_silence(), settings.drift_allowance);
    way.filter(|_| settings.stop_at == StopAt::Suspended).into_iter().collect()
}

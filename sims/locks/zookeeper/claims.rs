//! The properties that the lock claims, and under which assumptions.

use super::ZooKeeperSettings;
use super::settings::StopAt;
use crate::shared::owner_claims::{StopsInTime, always, owner_claims, service_claims};
use fencepost_model::property_name::*;
use fencepost_model::{Claim, ClaimContext};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = ZooKeeperSettings::of(context.settings);
    let mut claims = service_claims();
    claims.push(always(FAIR));
    if settings.reentrant {
        // Do not claim truthful replies: re-entry contacts no server, so it succeeds even if the lock is
        // lost.
        claims.retain(|claim| claim.property != TRUTHFUL);
        claims.push(always(REENTRANT));
    }
    claims.extend(owner_claims(&ways_to_stop_in_time(&settings), context));
    claims
}

/// The assumptions under which an owner stops before its session expires. It must stop at Curator's
/// `SUSPENDED` state, because `LOST` comes too late.
fn ways_to_stop_in_time(settings: &ZooKeeperSettings) -> Vec<StopsInTime> {
    let way = StopsInTime::by_silence(settings.ttl, settings.longest_silence(), settings.drift_allowance);
    way.filter(|_| settings.stop_at == StopAt::Suspended).into_iter().collect()
}

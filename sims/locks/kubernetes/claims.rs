//! The properties that the lock claims, and under which assumptions.

use super::settings::{ELECTION_TIMEOUT, KubernetesSettings};
use crate::shared::owner_claims::{StopsInTime, always, at_most, claim, drift_within, owner_claims};
use crate::stores::log::properties;
use fencepost_model::property_name::*;
use fencepost_model::{Assumption, Claim, ClaimContext};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = KubernetesSettings::of(context.settings);
    let rates = drift_within(settings.drift_allowance);
    let certain = [OWNERSHIP, WELL_BEHAVED].into_iter().chain(properties::NAMES);
    let mut claims: Vec<Claim> = certain.map(always).collect();
    claims.push(claim(PROGRESS, vec![at_most(Assumption::TimelyAnswers, ELECTION_TIMEOUT)]));
    // Grants are exclusive only if the holder's renew deadline, plus clock drift, fits within the lease.
    if settings.renew_deadline + settings.ttl.millionths(settings.drift_allowance) <= settings.ttl {
        claims.push(claim(EXCLUSIVE_GRANT, vec![rates]));
    }
    let ways = ways_to_stop_in_time(&settings);
    // Replies are truthful only if the holder stops in time. Otherwise a renewal may silently re-acquire a
    // lost lease, and the release then ends a tenure that the owner does not know about.
    claims.extend(ways.iter().map(|way| claim(TRUTHFUL, way.assumptions.clone())));
    claims.extend(owner_claims(&ways, context));
    claims
}

/// The assumptions under which the leader stops working before another candidate can take over. Empty if the
/// settings do not ensure this.
fn ways_to_stop_in_time(settings: &KubernetesSettings) -> Vec<StopsInTime> {
    let silence = settings.longest_without_update();
    let way = StopsInTime::by_silence(settings.ttl, silence, settings.drift_allowance);
    way.filter(|_| settings.stops_at_once()).into_iter().collect()
}

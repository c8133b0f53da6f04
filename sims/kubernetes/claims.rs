//! The properties that the lock claims, and under which assumptions.

use super::KubernetesSettings;
use crate::late_writes::cap_write_delay;
use crate::owner_claims::{StopsInTime, of_owners};
use crate::stores::log::properties;
use fencepost_model::{Assumption, Bound, Claim, ClaimContext, Quantity, property_name};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = KubernetesSettings::of(context.settings);
    let claim = |property, bounds| Claim { property, alternatives: vec![bounds] };
    let rates =
        Bound { assumption: Assumption::BoundedDrift, limit: Quantity::Ppm(settings.drift_allowance) };
    let always = [property_name::OWNERSHIP, property_name::PROGRESS, property_name::WELL_BEHAVED];
    let always = always.into_iter().chain(properties::NAMES);
    let mut claims: Vec<Claim> = always.map(|property| claim(property, vec![])).collect();
    // Grants are exclusive only if the holder's renew deadline, plus clock drift, fits within the lease.
    if settings.renew_deadline + settings.ttl.millionths(settings.drift_allowance) <= settings.ttl {
        claims.push(claim(property_name::EXCLUSIVE_GRANT, vec![rates]));
    }
    let ways = ways_to_stop_in_time(&settings);
    // Replies are truthful only if the holder stops in time. Otherwise a renewal may silently re-acquire a
    // lost lease, and the release then ends a tenure that the owner does not know about.
    claims.extend(ways.iter().map(|way| claim(property_name::TRUTHFUL, way.assumptions.clone())));
    claims.extend(of_owners(&ways, context.gate));
    cap_write_delay(claims, context.workload)
}

/// The assumptions under which the leader stops working before another candidate can take over. Empty if the
/// settings do not ensure this.
fn ways_to_stop_in_time(settings: &KubernetesSettings) -> Vec<StopsInTime> {
    let silence = settings.longest_without_update();
    StopsInTime::by_silence(settings.ttl, silence, settings.drift_allowance)
        .into_iter()
        .filter(|_| settings.stops_at_once())
        .collect()
}

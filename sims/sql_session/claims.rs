//! The properties that the locks claim, and under which assumptions.

use super::settings::Setup;
use crate::late_writes::cap_write_delay;
use crate::owner_claims::{StopsInTime, always, of_owners};
use crate::redis::claims::never;
use fencepost_model::{Assumption, Claim, ClaimContext, property_name};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let setup = Setup::of(context.settings);
    let mut claims = vec![always(property_name::WELL_BEHAVED)];
    if setup.shares_sessions() {
        claims.extend(of_owners(&[], context.gate));
        return claims;
    }
    // With a standby, assume that no failover loses a lock. Session locks live in memory, so even a
    // synchronous standby lacks them.
    let one_primary =
        Vec::from_iter(setup.server.has_standby().then_some(never(Assumption::SynchronousReplication)));
    let mut way = setup.stops_in_time().unwrap_or_else(|| StopsInTime {
        assumptions: vec![never(Assumption::SessionSurvives)],
        delay: context.workload.resource_timeout,
    });
    way.assumptions.extend(&one_primary);
    claims.push(Claim { property: property_name::EXCLUSIVE_GRANT, alternatives: vec![one_primary] });
    claims.extend([property_name::OWNERSHIP, property_name::TRUTHFUL, property_name::PROGRESS].map(always));
    claims.extend(setup.client.uses_one_connection().then(|| always(property_name::REENTRANT)));
    claims.extend(of_owners(&[way], context.gate));
    cap_write_delay(claims, context.workload)
}

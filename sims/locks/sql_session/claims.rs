//! The properties that the locks claim, and under which assumptions.

use super::settings::Setup;
use crate::shared::owner_claims::{StopsInTime, always, claim, never, owner_claims};
use fencepost_model::property_name::*;
use fencepost_model::{Assumption, Claim, ClaimContext, Gate};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let setup = Setup::of(context.settings);
    let mut claims = vec![always(WELL_BEHAVED)];
    if setup.shares_sessions() {
        claims.extend(owner_claims(&[], context));
        setup.server.limit_claims(&mut claims);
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
    claims.push(claim(EXCLUSIVE_GRANT, one_primary));
    claims.extend([OWNERSHIP, TRUTHFUL, PROGRESS].map(always));
    claims.extend(setup.client.uses_one_connection().then(|| always(REENTRANT)));
    claims.extend(owner_claims(&[way], context));
    if context.gate == Gate::SameTransaction && !setup.server.has_standby() {
        // A statement fails once its session has ended, and the lock lasts as long as the session.
        claims.retain(|claim| !is_operation_property(claim.property));
        claims.extend([EXCLUSIVE_EFFECT, NO_LOST_UPDATE].map(always));
    }
    setup.server.limit_claims(&mut claims);
    claims
}

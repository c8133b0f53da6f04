//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::settings::FailoverSettings;
use crate::redis::tolerance::lease;
use crate::shared::lease::LeaseTiming;
use fencepost_model::{Hazard, Tolerance, ToleranceContext, ToleratedAmount};

/// Returns the same tolerances as for a single Redis, except that any failover can break the lock.
pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = FailoverSettings::of(inputs.context.settings);
    // With `WAIT`, an answer comes only after a replica has the key, which takes another round trip. If the
    // replica is just connecting, that takes a third.
    let trips = if settings.replicas.required_copies().is_some() { 3 } else { 1 };
    let lease = lease(&settings.redis, inputs);
    let renewal_round_trips = lease.renewal_round_trips + trips - 1;
    let lease = LeaseTiming { acquire_round_trips: trips, renewal_round_trips, ..lease };
    let mut tolerances = lease.tolerances();
    // A replica without the key may be promoted. `WAIT` counts copies, and does not choose who is promoted.
    tolerances.push(Tolerance::exact(Hazard::Failover, ToleratedAmount::Nothing));
    tolerances
}

//! The properties that the lock claims, and under which assumptions.

use super::FileSettings;
use super::settings::FileMethod;
use crate::late_writes::cap_write_delay;
use crate::owner_claims::{StopsInTime, always, of_owners};
use crate::redis::claims::at_most;
use fencepost_model::property_name::{EXCLUSIVE_GRANT, OWNERSHIP, PROGRESS, TRUTHFUL, WELL_BEHAVED};
use fencepost_model::{Assumption, Bound, Claim, ClaimContext, Quantity, Span};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = FileSettings::of(context.settings);
    let mut claims = vec![always(WELL_BEHAVED)];
    claims.extend((settings.method != FileMethod::Exclusive).then(|| always(PROGRESS)));
    // Two processes may both find a file stale, and the slower one then deletes the file of the faster one.
    let excludes = settings.method != FileMethod::Pid && !settings.ignores_other_machines();
    if excludes {
        claims.extend([EXCLUSIVE_GRANT, OWNERSHIP, TRUTHFUL].map(always));
    }
    claims.extend(of_owners(excludes.then(|| keeps_lock(&settings)).as_slice(), context.gate));
    cap_write_delay(claims, context.workload)
}

/// Nobody is ever told of a loss, so the holder must not lose the lock while it lives. The last writes of a
/// dead holder have to arrive before its lock ends.
fn keeps_lock(settings: &FileSettings) -> StopsInTime {
    if settings.has_lease() {
        let tenth = Span(settings.ttl.0 / 10);
        let renewed = at_most(Assumption::RenewalsGetThrough, tenth.saturating_mul(7));
        let rates = Bound { assumption: Assumption::BoundedDrift, limit: Quantity::Ppm(10_000) };
        return StopsInTime { assumptions: vec![renewed, rates], delay: settings.close_after.min(tenth) };
    }
    let delay = if settings.method == FileMethod::Flock { settings.close_after } else { Span::LONGEST };
    StopsInTime { assumptions: Vec::new(), delay }
}

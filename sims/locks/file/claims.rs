//! The properties that the lock claims, and under which assumptions.

use super::FileSettings;
use super::settings::FileMethod;
use crate::shared::owner_claims::{StopsInTime, always, at_most, claim, drift_within, owner_claims};
use crate::stores::files::RESEND_AFTER;
use fencepost_model::property_name::AVAILABLE;
use fencepost_model::property_name::*;
use fencepost_model::{Assumption, Claim, ClaimContext, Span};

pub(super) fn claims(context: &ClaimContext<'_>) -> Vec<Claim> {
    let settings = FileSettings::of(context.settings);
    // The time limits allow `RESEND_AFTER` for the two calls of an acquire.
    let in_time =
        |property| claim(property, vec![at_most(Assumption::TimelyAnswers, Span(RESEND_AFTER.0 / 2))]);
    let mut claims = vec![in_time(WELL_BEHAVED)];
    if settings.method != FileMethod::Exclusive {
        claims.extend([PROGRESS, AVAILABLE].map(in_time));
    }
    // PID files are not exclusive: two processes may both find one stale, and the slower then deletes the
    // faster one's new file.
    let excludes = settings.method != FileMethod::Pid && !settings.ignores_other_machines();
    if excludes {
        claims.extend([EXCLUSIVE_GRANT, OWNERSHIP, TRUTHFUL].map(always));
    }
    claims.extend(owner_claims(excludes.then(|| lock_file_assumptions(&settings)).as_slice(), context));
    claims
}

/// The assumptions under which a lock file is safe. A live holder must never lose the lock, because it would
/// not be told. A dead holder's last writes must arrive before its lock is freed.
fn lock_file_assumptions(settings: &FileSettings) -> StopsInTime {
    if settings.has_lease() {
        let tenth = Span(settings.ttl.0 / 10);
        let renewed = at_most(Assumption::RenewalsGetThrough, tenth.saturating_mul(7));
        let rates = drift_within(10_000);
        return StopsInTime { assumptions: vec![renewed, rates], delay: settings.close_after.min(tenth) };
    }
    let delay = if settings.method == FileMethod::Flock { settings.close_after } else { Span::LONGEST };
    StopsInTime { assumptions: Vec::new(), delay }
}

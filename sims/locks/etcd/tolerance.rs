//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::EtcdSettings;
use super::settings::SessionTiming;
use crate::shared::lease::{LeaseTiming, Renewals};
use crate::shared::session::session_tolerances;
use fencepost_model::{Tolerance, ToleranceContext};

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = EtcdSettings::of(inputs.context.settings);
    let early = settings.longest_renewal().saturating_sub(settings.renewal());
    session_tolerances(&timing(&settings, inputs), settings.ttl, early, settings.heartbeat)
}

/// Describes the session's lease and renewals for the tolerance formulas.
fn timing(settings: &EtcdSettings, inputs: &ToleranceContext<'_>) -> LeaseTiming {
    let (interval, timeout) = (settings.longest_renewal(), settings.command_timeout);
    LeaseTiming {
        ttl: Some(settings.ttl),
        validity: LeaseTiming::validity(inputs, settings.deadline.then(|| settings.validity())),
        has_expiry_timer: settings.loss_notice && settings.timing == SessionTiming::Exact,
        renewals: Some(Renewals::repeated(interval, timeout, settings.retry, inputs.retransmit)),
        acquire_round_trips: 2,
        ..LeaseTiming::plain(inputs, timeout, settings.retry)
    }
}

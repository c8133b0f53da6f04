//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::CoordinatorSettings;
use crate::shared::lease::{LeaseTiming, Renewals};
use fencepost_model::{Tolerance, ToleranceContext};

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = CoordinatorSettings::of(inputs.context.settings);
    let lease = LeaseTiming {
        ttl: Some(settings.ttl),
        validity: LeaseTiming::validity(inputs, Some(settings.validity())),
        renewals: settings
            .renew
            .map(|every| Renewals::plain(every, settings.command_timeout, inputs.retransmit)),
        has_expiry_timer: settings.renew.is_some() && settings.loss_notice,
        acquire_timeout: settings.command_timeout.min(settings.validity()),
        ..LeaseTiming::plain(inputs, settings.command_timeout, settings.poll().1)
    };
    lease.tolerances_without_wall_clocks()
}

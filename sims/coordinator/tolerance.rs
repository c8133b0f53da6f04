//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::CoordinatorSettings;
use crate::lease::{LeaseTiming, Renewals};
use fencepost_model::{Tolerance, ToleranceContext};

pub(super) fn tolerances(around: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = CoordinatorSettings::of(around.context.settings);
    let lease = LeaseTiming {
        ttl: Some(settings.ttl),
        validity: LeaseTiming::validity(around, Some(settings.validity())),
        renewals: settings
            .renew
            .map(|every| Renewals::plain(every, settings.command_timeout, around.retransmit)),
        has_expiry_timer: settings.renew.is_some() && settings.loss_notice,
        is_told_late: false,
        acquire_timeout: settings.command_timeout.min(settings.validity()),
        copy_timeout: settings.command_timeout,
        copy_pauses: Vec::new(),
        cleans_up: true,
        hold: around.context.workload.hold.max(),
        round_trip: around.round_trip,
        retransmit: around.retransmit,
        has_single_clock: true,
        acquire_round_trips: 1,
        renewal_round_trips: 1,
        retry: settings.poll().1,
    };
    lease.tolerances_without_wall_clocks()
}

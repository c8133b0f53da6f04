//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::{FailedRenewal, RedisSettings};
use crate::shared::lease::{LeaseTiming, Renewals};
use crate::stores::kv::Persistence;
use fencepost_model::{Hazard, Tolerance, ToleranceContext, ToleratedAmount};

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = RedisSettings::of(inputs.context.settings);
    let lease = lease(&settings, inputs);
    let mut tolerances = lease.tolerances();
    tolerances.push(restart(settings.persistence, &lease));
    tolerances
}

/// The timing of the lease on one server, or on the current primary.
pub(crate) fn lease(settings: &RedisSettings, inputs: &ToleranceContext<'_>) -> LeaseTiming {
    // Ignore renewals if the work may outlast `max-hold`, after which they stop.
    let lasts = settings.max_hold.is_none_or(|limit| inputs.context.workload.hold.max() < limit);
    let renewals = settings.renew.filter(|_| lasts).map(|every| Renewals {
        interval: every,
        failed: settings.failed_renewal,
        request_timeout: settings.command_timeout,
        pauses: (1..=settings.command_retries).map(|retry| settings.pause_before(retry)).collect(),
        retries_refused: settings.refused_again,
        retransmit: inputs.retransmit,
        spare_connections: settings.spare_connections,
        script_requests: settings.script_requests(),
    });
    LeaseTiming {
        ttl: settings.key_ttl(),
        validity: LeaseTiming::validity(inputs, settings.deadline.then(|| settings.validity())),
        has_expiry_timer: settings.loss_notice
            && renewals.is_some()
            && settings.failed_renewal == FailedRenewal::Next,
        is_told_late: settings.loss_notice
            && renewals.is_some()
            && settings.failed_renewal == FailedRenewal::Repeat
            && settings.command_timeout < settings.ttl,
        renewals,
        acquire_timeout: match settings.late_grant {
            true => settings.longest_acquire(),
            false => settings.longest_acquire().min(settings.validity()),
        },
        unchecked_releases: (!settings.checks_owner()).then_some(1 + settings.command_retries),
        retry_pauses: (1..=settings.acquire_retries()).map(|retry| settings.pause_before(retry)).collect(),
        cleans_up: settings.clean_up,
        renewal_round_trips: 1 + settings.script_requests(),
        ..LeaseTiming::plain(inputs, settings.command_timeout, settings.retry_max)
    }
}

/// Whether the lock survives a restart of its only server.
fn restart(persistence: Persistence, lease: &LeaseTiming) -> Tolerance {
    match persistence {
        // The server forgets the key, or in a power cut what was set within the last second.
        Persistence::None | Persistence::AofEverySecond => {
            Tolerance::exact(Hazard::Failover, ToleratedAmount::Nothing)
        }
        Persistence::AofAlways => lease.downtime(),
    }
}

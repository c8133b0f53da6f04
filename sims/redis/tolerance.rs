//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::{FailedRenewal, RedisSettings};
use crate::lease::{LeaseTiming, Renewals};
use crate::stores::kv::Persistence;
use fencepost_model::{Hazard, Tolerance, ToleranceContext, ToleratedAmount};

pub(super) fn tolerances(around: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = RedisSettings::of(around.context.settings);
    let lease = lease(&settings, around);
    let mut tolerances = lease.tolerances();
    tolerances.push(restart(settings.persistence, &lease));
    tolerances
}

/// The timing of the lease on one server, or on the current primary.
pub(crate) fn lease(settings: &RedisSettings, around: &ToleranceContext<'_>) -> LeaseTiming {
    // Ignore renewals if the work may outlast `max-hold`, after which they stop.
    let lasts = settings.max_hold.is_none_or(|limit| around.context.workload.hold.max() < limit);
    let renewals = settings.renew.filter(|_| lasts).map(|every| Renewals {
        interval: every,
        failed: settings.failed_renewal,
        copy_timeout: settings.command_timeout,
        pauses: (1..=settings.command_retries).map(|copy| settings.pause_before(copy)).collect(),
        retries_refused: settings.refused_again,
        retransmit: around.retransmit,
    });
    LeaseTiming {
        ttl: settings.key_ttl(),
        validity: LeaseTiming::validity(around, settings.deadline.then(|| settings.validity())),
        has_expiry_timer: settings.loss_notice
            && renewals.is_some()
            && settings.failed_renewal == FailedRenewal::Next,
        is_told_late: settings.loss_notice
            && renewals.is_some()
            && settings.failed_renewal == FailedRenewal::Repeat
            && settings.command_timeout < settings.ttl,
        renewals,
        acquire_timeout: settings.longest_acquire().min(settings.validity()),
        copy_pauses: (1..=settings.acquire_retries()).map(|copy| settings.pause_before(copy)).collect(),
        cleans_up: settings.clean_up,
        ..LeaseTiming::plain(around, settings.command_timeout, settings.retry_max)
    }
}

/// Whether the lock survives a restart of its only server.
fn restart(persistence: Persistence, lease: &LeaseTiming) -> Tolerance {
    let why = match persistence {
        Persistence::None => "persistence none: a server that starts again has lost the key",
        Persistence::AofEverySecond => {
            "persistence aof-everysec: a power cut loses what was set within the last second"
        }
        Persistence::AofAlways => return lease.downtime(),
    };
    let (hazard, limit) = (Hazard::Failover, ToleratedAmount::Nothing);
    Tolerance::exact(hazard, limit, why)
}

//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::{NodePersistence, RedlockSettings};
use crate::background_renewal::RenewalRetries;
use crate::lease::{LeaseTiming, Renewals};
use crate::redis::FailedRenewal;
use fencepost_model::ToleratedAmount::{Everything, Nothing};
use fencepost_model::{Hazard, Span, Tolerance, ToleranceContext};

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = RedlockSettings::of(inputs.context.settings);
    let renewals = settings.renew.map(|every| {
        let plain = Renewals::plain(every, settings.node_timeout, inputs.retransmit);
        match settings.retries() {
            Some(RenewalRetries { pauses, .. }) => {
                Renewals { failed: FailedRenewal::Repeat, pauses, retries_refused: true, ..plain }
            }
            None => plain,
        }
    });
    let is_told = renewals.is_some() && settings.loss_notice;
    let lease = LeaseTiming {
        ttl: Some(settings.ttl),
        validity: LeaseTiming::validity(inputs, settings.has_deadline().then(|| settings.validity())),
        renewals,
        has_expiry_timer: is_told && settings.timer,
        is_told_late: is_told && !settings.timer && settings.node_timeout < settings.ttl,
        // An owner without a deadline schedules its first renewal from when it sent the acquire, so a late
        // answer to the acquire does no harm.
        acquire_timeout: match settings.has_deadline() {
            true => settings.longest_acquire().min(settings.validity()),
            false => Span::ZERO,
        },
        // Asking the nodes one after the other takes as long as retrying without a pause, so reuse the
        // formula for retries.
        retry_pauses: (1..settings.sequential_requests()).map(|_| Span::ZERO).collect(),
        has_single_clock: settings.nodes < 3,
        acquire_round_trips: settings.sequential_requests(),
        renewal_round_trips: settings.sequential_requests(),
        ..LeaseTiming::plain(inputs, settings.node_timeout, settings.retry_max)
    };
    let mut tolerances = lease.tolerances();
    // A holder may have only a bare majority of the nodes. Then its renewals fail while any one of them is
    // down.
    let downtime = Tolerance { uncounted: Span::LONGEST, ..lease.downtime() };
    let needs_nodes = !settings.has_deadline() && downtime.limit != Everything;
    let restart = |limit, why| Tolerance::exact(Hazard::Failover, limit, why);
    tolerances.push(match settings.persistence {
        NodePersistence::Always if needs_nodes => downtime,
        NodePersistence::Silent if needs_nodes => Tolerance {
            limit: Nothing,
            arithmetic: "a node that starts again has lost the key, and cannot renew it".to_owned(),
            ..downtime
        },
        NodePersistence::None => {
            restart(Nothing, "persistence none: a node that starts again votes a second time")
        }
        NodePersistence::EverySecond => {
            restart(Nothing, "persistence aof-everysec: after a power cut a node may vote a second time")
        }
        NodePersistence::Always => {
            restart(Everything, "persistence aof-always: a node that starts again knows its vote")
        }
        NodePersistence::Silent => {
            restart(Everything, "a node that starts again is silent until its votes are over")
        }
    });
    tolerances
}

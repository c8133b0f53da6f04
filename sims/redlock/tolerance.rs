//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::{NodePersistence, RedlockSettings};
use crate::lease::{LeaseTiming, Renewals};
use fencepost_model::{Hazard, Span, Tolerance, ToleranceContext, ToleratedAmount};

pub(super) fn tolerances(around: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = RedlockSettings::of(around.context.settings);
    let lease = LeaseTiming {
        ttl: Some(settings.ttl),
        validity: LeaseTiming::validity(around, Some(settings.validity())),
        renewals: settings
            .renew
            .map(|every| Renewals::plain(every, settings.node_timeout, around.retransmit)),
        has_expiry_timer: settings.renew.is_some() && settings.loss_notice,
        is_told_late: false,
        acquire_timeout: settings.longest_acquire().min(settings.validity()),
        copy_timeout: settings.node_timeout,
        // Model sequential requests to the nodes as retries without pauses.
        copy_pauses: (1..settings.sequential_requests()).map(|_| Span::ZERO).collect(),
        cleans_up: true,
        hold: around.context.workload.hold.max(),
        round_trip: around.round_trip,
        retransmit: around.retransmit,
        has_single_clock: settings.nodes < 3,
        acquire_round_trips: settings.sequential_requests(),
        renewal_round_trips: settings.sequential_requests(),
        retry: settings.retry_max,
    };
    let mut stands = lease.tolerances();
    stands.push(restart(settings.persistence));
    stands
}

/// Whether a node still knows its vote after a restart.
fn restart(durability: NodePersistence) -> Tolerance {
    let (limit, why) = match durability {
        NodePersistence::None => {
            (ToleratedAmount::Nothing, "persistence none: a node that starts again votes a second time")
        }
        NodePersistence::EverySecond => (
            ToleratedAmount::Nothing,
            "persistence aof-everysec: after a power cut a node may vote a second time",
        ),
        NodePersistence::Always => {
            (ToleratedAmount::Everything, "persistence aof-always: a node that starts again knows its vote")
        }
        NodePersistence::Silent => {
            (ToleratedAmount::Everything, "a node that starts again is silent until its votes are over")
        }
    };
    Tolerance { hazard: Hazard::Failover, limit, arithmetic: why.to_owned(), uncounted: Span::ZERO }
}

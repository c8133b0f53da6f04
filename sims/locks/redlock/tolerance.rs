//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::{NodePersistence, RedlockSettings};
use crate::redis::FailedRenewal;
use crate::shared::background_renewal::RenewalRetries;
use crate::shared::lease::{LeaseTiming, Renewals};
use fencepost_model::ToleratedAmount::{Everything, Nothing, UpTo};
use fencepost_model::{Hazard, Quantity, Span, Tolerance, ToleranceContext};

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = RedlockSettings::of(inputs.context.settings);
    // Work of unknown length is taken to fit into the allowed extensions.
    let hold = Some(inputs.context.workload.hold.max()).filter(|hold| *hold < Span::LONGEST);
    let renewals = settings.renew.filter(|_| settings.renews_for(hold.unwrap_or_default())).map(|every| {
        let timeout = settings.extend_timeout.unwrap_or(settings.node_timeout);
        let plain = Renewals::plain(every, timeout, inputs.retransmit);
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
        waits_for_silent_server: settings.nodes >= 3 && !settings.ends_with_majority(),
        has_single_clock: settings.nodes < 3,
        acquire_round_trips: settings.sequential_requests(),
        renewal_round_trips: settings.sequential_requests(),
        unchecked_releases: (!settings.owner_check).then_some(1),
        ..LeaseTiming::plain(inputs, settings.node_timeout, settings.retry_max)
    };
    let mut tolerances = match settings.late_grant {
        // A grant is late only if its majority is, so a silent node does no more harm than without this setting.
        true => LeaseTiming {
            acquire_timeout: settings.longest_acquire(),
            waits_for_silent_server: lease.succeeds_at_timeout(),
            ..lease.clone()
        }
        .tolerances(),
        false => lease.tolerances(),
    };
    // A holder may have only a bare majority of the nodes. Then its renewals fail while any one of them is
    // down.
    let downtime = Tolerance { uncounted: Span::LONGEST, ..lease.downtime() };
    let needs_nodes = !settings.has_deadline() && downtime.limit != Everything;
    let restart = |limit| Tolerance::exact(Hazard::Failover, limit);
    // While a node is down, an acquire may wait for it so long that too little of the lease is left for the work.
    let late_grant = lease.answer_delay_tolerance(settings.ttl).filter(|_| lease.waits_for_silent_server);
    let unless_late = match late_grant {
        Some(_) if lease.succeeds_too_late() => restart(UpTo(Quantity::Span(Span::ZERO))),
        Some(limit) => Tolerance { uncounted: Span::LONGEST, ..restart(UpTo(Quantity::Span(limit))) },
        None => restart(Everything),
    };
    tolerances.push(match settings.persistence {
        // A promoted replica without the key votes a second time.
        _ if settings.replicas > 0 => restart(Nothing),
        // So does a node that has forgotten its vote.
        NodePersistence::None | NodePersistence::EverySecond => restart(Nothing),
        NodePersistence::Always if needs_nodes => downtime,
        NodePersistence::Always => unless_late,
        // A node that starts again has lost the key, and cannot renew it.
        NodePersistence::Silent if needs_nodes => Tolerance { limit: Nothing, ..downtime },
        // It is silent until its votes are over, and an acquire may wait too long for it.
        NodePersistence::Silent if late_grant.is_some() => restart(Nothing),
        NodePersistence::Silent => restart(Everything),
    });
    tolerances
}

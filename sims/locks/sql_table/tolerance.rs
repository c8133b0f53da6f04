//! Formulas for how much of each hazard the locks tolerate when nothing else goes wrong.

use super::settings::{ExpiryClock, Setup};
use crate::shared::lease::LeaseTiming;
use crate::stores::sql::{LONGEST_COMMIT, StandbyMode};
use fencepost_model::{Hazard, Quantity, Span, Tolerance, ToleranceContext, ToleratedAmount};

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let Setup { client, server, lease } = Setup::of(inputs.context.settings);
    let commits = if server.replication == StandbyMode::Sync { 2 } else { 1 };
    let timing = LeaseTiming {
        ttl: lease.expiry.then_some(client.ttl),
        // Only a client that tracks a deadline rejects a grant that arrives after its lease has ended.
        acquire_timeout: if lease.deadline {
            lease.validity().min(client.command_timeout)
        } else {
            client.command_timeout
        },
        // Add one round trip for opening the connection.
        acquire_round_trips: commits + 1,
        renewal_round_trips: commits + 1,
        ..crate::redis::tolerance::lease(&lease, inputs)
    };
    let mut tolerances = timing.tolerances();
    // Allow for the disk syncs of two commits: one starts the lease, and one renews or releases it.
    let syncs = LONGEST_COMMIT.saturating_mul(2 * commits);
    for tolerance in &mut tolerances {
        allow_for_commits(tolerance, syncs, client.ttl);
        if tolerance.hazard == Hazard::ClockStep
            && client.clock == ExpiryClock::Client
            && timing.hold < Span(client.ttl.0 / 50)
        {
            // Clock steps beyond the calculated tolerance may be harmless too: short work can finish before
            // the client with the wrong clock retries.
            tolerance.uncounted = Span::LONGEST;
        }
    }
    let pause = tolerances.iter().find(|tolerance| tolerance.hazard == Hazard::Pause).cloned();
    tolerances.extend(pause.map(|pause| failover(server.replication, timing.downtime(), &pause)));
    tolerances
}

fn allow_for_commits(tolerance: &mut Tolerance, syncs: Span, ttl: Span) {
    let ToleratedAmount::UpTo(limit) = &mut tolerance.limit else { return };
    match limit {
        Quantity::Span(Span::ZERO) | Quantity::Times(_) => return,
        Quantity::Span(span) if tolerance.hazard == Hazard::Death => *span += syncs,
        Quantity::Span(span) => *span = span.saturating_sub(syncs),
        Quantity::Ppm(ppm) => *ppm = ppm.saturating_sub(syncs.0 * 1_000_000 / ttl.0),
    }
    tolerance.uncounted += syncs.saturating_mul(2);
}

/// The lock's tolerance when the database server fails. With a standby, the result is a replication lag;
/// without one, it is a downtime.
fn failover(mode: StandbyMode, downtime: Tolerance, pause: &Tolerance) -> Tolerance {
    let needs_renewals = downtime.limit != ToleratedAmount::Everything;
    let limit = match mode {
        StandbyMode::None if needs_renewals => return downtime,
        // A committed row survives a restart.
        StandbyMode::None => downtime.limit,
        // The standby may take over before it has the row.
        StandbyMode::Async => ToleratedAmount::Nothing,
        // The standby has the row, but renewals fail until it takes over, and the owner works on.
        StandbyMode::Sync if needs_renewals => ToleratedAmount::UpTo(Quantity::Span(Span::ZERO)),
        // The standby has the row, but its lag delays the grant.
        StandbyMode::Sync => pause.limit,
    };
    // More replication lag than the formula allows may be harmless, depending on how soon the standby takes
    // over.
    let uncounted = if mode == StandbyMode::None { Span::ZERO } else { Span::LONGEST };
    Tolerance { hazard: Hazard::Failover, limit, uncounted }
}

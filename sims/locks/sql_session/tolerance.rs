//! Formulas for how much of each hazard the locks tolerate when nothing else goes wrong.

use super::settings::Setup;
use crate::stores::sql::Dialect;
use fencepost_model::ToleratedAmount::{Everything, Nothing, UpTo};
use fencepost_model::{Hazard, Quantity, Span, Tolerance, ToleranceContext, ToleratedAmount};

const NO_TIME: ToleratedAmount = UpTo(Quantity::Span(Span::ZERO));

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let setup = Setup::of(inputs.context.settings);
    let hazards = Hazard::ALL.iter().map(|(hazard, ..)| *hazard);
    let stated = hazards.filter(|hazard| *hazard != Hazard::Death || !setup.shares_sessions());
    let tolerance = |hazard| {
        let limit = limit(&setup, inputs, hazard);
        // A fault beyond the calculated limit may still be harmless, because short work can finish before the
        // next client reconnects and takes the lock. `uncounted` is that extra margin.
        let uncounted = if hazard == Hazard::Pause { setup.client.lock_delay } else { Span::LONGEST };
        Tolerance { hazard, limit, uncounted }
    };
    stated.map(tolerance).collect()
}

fn limit(setup: &Setup, inputs: &ToleranceContext<'_>, hazard: Hazard) -> ToleratedAmount {
    let Setup { client, server } = setup;
    let notices_in_time =
        setup.longest_unnoticed().is_some_and(|time| time + inputs.round_trip < client.lock_delay);
    match hazard {
        // The pooler lends the session that holds the lock to other clients, which then get the lock, too.
        _ if setup.shares_sessions() => Nothing,
        Hazard::Death => UpTo(Quantity::Span(client.lock_delay + inputs.round_trip.saturating_mul(6))),
        // No wall clock ends a session of MySQL.
        Hazard::ClockStep if server.dialect == Dialect::Mysql => Everything,
        Hazard::Pause | Hazard::Drift | Hazard::ClockStep => match server.idle_timeout {
            Some(timeout) => idle_tolerance(setup, inputs, timeout, hazard),
            None => Everything,
        },
        // A standby does not have the locks of the primary.
        Hazard::Failover if server.has_standby() => NO_TIME,
        _ if notices_in_time => Everything,
        // The connection is not used during the work.
        Hazard::LostReply if client.renew.is_none() => Everything,
        // The lock ends with its connection, and the next holder begins before the owner knows.
        Hazard::LostReply => UpTo(Quantity::Times(0)),
        _ => NO_TIME,
    }
}

/// The tolerated pause or clock step: the server's idle time-out minus the session's normal idle time. Clock
/// steps matter because PostgreSQL's time-outs use the wall clock.
fn idle_tolerance(
    setup: &Setup,
    inputs: &ToleranceContext<'_>,
    timeout: Span,
    hazard: Hazard,
) -> ToleratedAmount {
    let (hold, round_trip) = (inputs.context.workload.hold.max(), inputs.round_trip);
    let idle = setup.client.renew.map_or(hold, |every| every.min(hold));
    let slack = timeout.saturating_sub(idle + round_trip.saturating_mul(4));
    if hazard == Hazard::Drift {
        let ppm = u128::from(slack.0) * 1_000_000 / u128::from(timeout.0);
        return UpTo(Quantity::Ppm(ppm as u64));
    }
    UpTo(Quantity::Span(slack))
}

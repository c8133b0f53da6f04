//! Formulas for how much of each hazard the locks tolerate when nothing else goes wrong.

use super::settings::Setup;
use crate::stores::sql::Dialect;
use fencepost_model::ToleratedAmount::{Everything, Nothing, UpTo};
use fencepost_model::{Hazard, Quantity, Span, Tolerance, ToleranceContext, ToleratedAmount};

const SHARED: &str =
    "the pooler lends the session that holds the lock to other clients, which then get the lock, too";
const UNNOTICED: &str =
    "the lock ends with its connection, and the next holder begins before the owner knows";
const NO_TIME: ToleratedAmount = UpTo(Quantity::Span(Span::ZERO));

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let setup = Setup::of(inputs.context.settings);
    let hazards = Hazard::ALL.iter().map(|(hazard, ..)| *hazard);
    let stated = hazards.filter(|hazard| *hazard != Hazard::Death || !setup.shares_sessions());
    let tolerance = |hazard| {
        let (limit, arithmetic) = limit(&setup, inputs, hazard);
        // A fault beyond the calculated limit may still be harmless, because short work can finish before the
        // next client reconnects and takes the lock. `uncounted` is that extra margin.
        let uncounted = if hazard == Hazard::Pause { setup.client.lock_delay } else { Span::LONGEST };
        Tolerance { hazard, limit, arithmetic, uncounted }
    };
    stated.map(tolerance).collect()
}

fn limit(setup: &Setup, inputs: &ToleranceContext<'_>, hazard: Hazard) -> (ToleratedAmount, String) {
    let Setup { client, server } = setup;
    let notices_in_time =
        setup.longest_unnoticed().is_some_and(|time| time + inputs.round_trip < client.lock_delay);
    let (limit, why) = match hazard {
        _ if setup.shares_sessions() => (Nothing, SHARED),
        Hazard::Death => return death(setup, inputs.round_trip),
        Hazard::ClockStep if server.dialect == Dialect::Mysql => (Everything, "no wall clock ends a session"),
        Hazard::Pause | Hazard::Drift | Hazard::ClockStep => match server.idle_timeout {
            Some(timeout) => return idle_tolerance(setup, inputs, timeout, hazard),
            None => (Everything, "the lock has no expiry, and the server ends no idle session"),
        },
        Hazard::Failover if server.has_standby() => {
            (NO_TIME, "a standby does not have the locks of the primary")
        }
        _ if notices_in_time => (Everything, "the owner notices a broken connection within the lock-delay"),
        Hazard::LostReply if client.renew.is_none() => {
            (Everything, "the connection is not used during the work")
        }
        Hazard::LostReply => (UpTo(Quantity::Times(0)), UNNOTICED),
        _ => (NO_TIME, UNNOTICED),
    };
    (limit, why.to_owned())
}

/// The tolerated pause or clock step: the server's idle time-out minus the session's normal idle time. Clock
/// steps matter because PostgreSQL's time-outs use the wall clock.
fn idle_tolerance(
    setup: &Setup,
    inputs: &ToleranceContext<'_>,
    timeout: Span,
    hazard: Hazard,
) -> (ToleratedAmount, String) {
    let (hold, round_trip) = (inputs.context.workload.hold.max(), inputs.round_trip);
    let (idle, what) = match setup.client.renew.filter(|every| *every < hold) {
        Some(every) => (every, "a statement every"),
        None => (hold, "longest hold"),
    };
    let slack = timeout.saturating_sub(idle + round_trip.saturating_mul(4));
    let terms = format!("idle time-out {timeout} − {what} {idle} − 4 round trips of {round_trip}");
    if hazard == Hazard::Drift {
        let ppm = u128::from(slack.0) * 1_000_000 / u128::from(timeout.0);
        return (UpTo(Quantity::Ppm(ppm as u64)), format!("({terms}) / idle time-out"));
    }
    (UpTo(Quantity::Span(slack)), terms)
}

fn death(setup: &Setup, round_trip: Span) -> (ToleratedAmount, String) {
    let (delay, silence) = (setup.client.lock_delay, setup.server.longest_silence());
    let arithmetic = format!(
        "lock-delay {delay} + 6 round trips of {round_trip}; if the holder's whole machine vanishes, {silence} more"
    );
    (UpTo(Quantity::Span(delay + round_trip.saturating_mul(6))), arithmetic)
}

//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::ConsulSettings;
use crate::shared::lease::{LeaseTiming, Renewals};
use crate::shared::session::{delay_takeover, session_tolerances};
use fencepost_model::{Hazard, Quantity, Span, Tolerance, ToleranceContext, ToleratedAmount};

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = ConsulSettings::of(inputs.context.settings);
    let mut tolerances = of_sessions(&settings, inputs);
    // The agent answers the node's health check while the program is paused.
    let unchecked = ConsulSettings { node_check: Span::LONGEST, ..settings };
    for (tolerance, other) in tolerances.iter_mut().zip(of_sessions(&unchecked, inputs)) {
        if other.hazard == Hazard::Pause {
            *tolerance = other;
        }
    }
    tolerances
}

/// The tolerances if each hazard stops both the renewals and the node's heartbeats.
fn of_sessions(settings: &ConsulSettings, inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    // Add the lock-delay to the session's lifetime, because nobody else can get the lock during it.
    let lifetime = settings.session_lifetime() + settings.lock_delay;
    let with_ttl = |ttl, timing: LeaseTiming| {
        let timing = LeaseTiming { ttl: Some(ttl), ..timing };
        session_tolerances(&timing, lifetime, settings.critical_interval(), settings.heartbeat)
    };
    let renewed = || timing(settings, inputs);
    // A session that has ended cannot be renewed. So the lock-delay helps only an owner that is told of the
    // loss, or whose work is done before the delay is over.
    let mut tolerances =
        with_ttl(if settings.loss_notice { lifetime } else { settings.session_lifetime() }, renewed());
    for pause in tolerances.iter_mut().filter(|tolerance| tolerance.hazard == Hazard::Pause) {
        // Subtract one heartbeat interval from the longest pause that the owner survives. A heartbeat that
        // times out during the pause is not retried until the next one is due, which needs a new connection.
        if let ToleratedAmount::UpTo(Quantity::Span(limit)) = &mut pause.limit {
            let skipped = settings.critical_interval() + inputs.round_trip.saturating_mul(2);
            *limit = limit.saturating_sub(skipped);
            pause.uncounted += skipped;
        }
    }
    // Consul's client gives a session up after one TTL without an answer, although the servers keep it for
    // two. That may lower the tolerance of outages.
    if settings.ttl < settings.session_lifetime() {
        for (tolerance, other) in tolerances.iter_mut().zip(with_ttl(settings.ttl, renewed())) {
            if matches!(other.hazard, Hazard::Unreachable | Hazard::LostReply)
                && other.limit < tolerance.limit
            {
                *tolerance = Tolerance { uncounted: other.uncounted + lifetime, ..other };
            }
        }
    }
    if renewed().longest_work() <= lifetime {
        let unrenewed = with_ttl(lifetime, LeaseTiming { renewals: None, ..renewed() });
        for (tolerance, other) in tolerances.iter_mut().zip(unrenewed) {
            if other.limit > tolerance.limit {
                *tolerance = other;
            }
        }
    }
    // A contender that was refused during the lock-delay waits `delayed-retry` before it tries again.
    let retry = settings.delayed_retry;
    for tolerance in tolerances.iter_mut().filter(|tolerance| tolerance.hazard != Hazard::Death) {
        tolerance.uncounted += retry;
    }
    delay_takeover(&mut tolerances, retry);
    tolerances
}

fn timing(settings: &ConsulSettings, inputs: &ToleranceContext<'_>) -> LeaseTiming {
    let (interval, timeout) = (settings.critical_interval(), settings.command_timeout);
    LeaseTiming {
        has_expiry_timer: settings.loss_notice && settings.longest_silence() < settings.lock_delay,
        renewals: Some(Renewals::repeated(interval, timeout, settings.retry, inputs.retransmit)),
        acquire_round_trips: 3,
        ..LeaseTiming::plain(inputs, settings.latest_grant(), settings.retry)
    }
}

//! How much of each hazard a session-based lock tolerates.

use crate::shared::lease::LeaseTiming;
use fencepost_model::{Hazard, Quantity, Span, Tolerance, ToleratedAmount};

/// Time until the end of a session is in the log of a majority, once the leader has noticed it.
const COMMIT: Span = Span::from_millis(150);

/// The maximum number of round trips for a takeover: the servers commit the session's end, and the next
/// client is notified, reads the queue and asks for the lock.
const ROUND_TRIPS_TO_NEXT: u64 = 8;

/// The tolerances of a session-based lock with this timing. Renewals may be sent up to `early` ahead of
/// schedule.
pub(crate) fn session_tolerances(
    timing: &LeaseTiming,
    ttl: Span,
    early: Span,
    heartbeat: Span,
) -> Vec<Tolerance> {
    // The leader looks for expired sessions twice in each heartbeat.
    let ending = Span(heartbeat.0 / 2) + COMMIT;
    let mut tolerances = timing.tolerances();
    for tolerance in &mut tolerances {
        match tolerance.hazard {
            // Members count leases by their monotonic clocks.
            Hazard::ClockStep => tolerance.limit = ToleratedAmount::Everything,
            Hazard::Death => {
                let next = timing.round_trip.saturating_mul(ROUND_TRIPS_TO_NEXT);
                tolerance.limit = ToleratedAmount::UpTo(Quantity::Span(ttl + ending + next));
                tolerance.uncounted = ending;
            }
            _ => tolerance.uncounted += ending + early,
        }
    }
    // A majority has every key, and a new leader counts every lease anew.
    tolerances.push(Tolerance::exact(Hazard::Failover, ToleratedAmount::Everything));
    tolerances
}

/// Adds `delay` to the time until a dead holder's lock is taken over.
pub(crate) fn delay_takeover(tolerances: &mut [Tolerance], delay: Span) {
    for death in tolerances.iter_mut().filter(|tolerance| tolerance.hazard == Hazard::Death) {
        if let ToleratedAmount::UpTo(Quantity::Span(limit)) = &mut death.limit {
            *limit += delay;
            death.uncounted += delay;
        }
    }
}

//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::KubernetesSettings;
use crate::shared::lease::{LeaseTiming, Renewals};
use fencepost_model::{Hazard, Quantity, Span, Tolerance, ToleranceContext, ToleratedAmount};

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = KubernetesSettings::of(inputs.context.settings);
    let (_, poll) = settings.poll();
    let mut tolerances = timing(&settings, inputs).tolerances();
    for tolerance in &mut tolerances {
        tolerance.uncounted += poll;
        match tolerance.hazard {
            // Candidates count from when they saw a change, by their monotonic clocks.
            Hazard::ClockStep => tolerance.limit = ToleratedAmount::Everything,
            Hazard::Unreachable | Hazard::LostReply
                if !settings.stops_at_once() && tolerance.limit != ToleratedAmount::Everything =>
            {
                let limit = limit_within_renew_deadline(&settings, tolerance.hazard);
                tolerance.limit = tolerance.limit.min(limit);
            }
            Hazard::Drift => {
                // A candidate with a fast clock must not take over before the holder's renew deadline.
                let (ttl, deadline) = (settings.ttl, settings.renew_deadline);
                let ppm = u128::from(ttl.saturating_sub(deadline).0) * 1_000_000 / u128::from(ttl.0.max(1));
                let limit = ToleratedAmount::UpTo(Quantity::Ppm(ppm as u64));
                tolerance.limit = tolerance.limit.min(limit);
            }
            Hazard::Death => {
                // Allow two poll intervals: one to see the last update, and one to notice the expiry.
                let late =
                    poll.saturating_mul(2) + inputs.round_trip.saturating_mul(8) + Span::from_millis(200);
                tolerance.limit = ToleratedAmount::UpTo(Quantity::Span(settings.ttl + late));
                tolerance.uncounted = late;
            }
            _ => {}
        }
    }
    // A majority has every lease.
    tolerances.push(Tolerance::exact(Hazard::Failover, ToleratedAmount::Everything));
    tolerances
}

/// The longest outage, or the most lost replies, that still leaves time for one more renewal before the renew
/// deadline.
fn limit_within_renew_deadline(settings: &KubernetesSettings, hazard: Hazard) -> ToleratedAmount {
    let left = settings.renew_deadline.saturating_sub(settings.renew);
    ToleratedAmount::UpTo(match hazard {
        Hazard::LostReply => Quantity::Times(left.0 / settings.renew.0),
        _ => Quantity::Span(left.saturating_sub(Span(settings.command_timeout.0 / 2))),
    })
}

fn timing(settings: &KubernetesSettings, inputs: &ToleranceContext<'_>) -> LeaseTiming {
    let (interval, timeout) = (settings.renew, settings.command_timeout);
    LeaseTiming {
        ttl: Some(settings.ttl),
        // The renew deadline acts as an expiry timer if it stops the holder before its lease ends.
        has_expiry_timer: settings.stops_at_once()
            && settings.renew + settings.renew_deadline + inputs.round_trip < settings.ttl,
        renewals: Some(Renewals::repeated(interval, timeout, settings.renew, inputs.retransmit)),
        is_told_late: true,
        acquire_round_trips: 2,
        ..LeaseTiming::plain(inputs, settings.acquire_timeout.unwrap_or(timeout), settings.poll().1)
    }
}

//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::DynamoDbSettings;
use crate::shared::lease::{LeaseTiming, Renewals, transmissions};
use fencepost_model::{Hazard, Quantity, Span, Tolerance, ToleranceContext, ToleratedAmount};

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = DynamoDbSettings::of(inputs.context.settings);
    let (poll, timeout) = (settings.poll().1, settings.command_timeout);
    let up_to = |span| ToleratedAmount::UpTo(Quantity::Span(span));
    let answered = transmissions(inputs.retransmit).take_while(|after| *after < timeout).last();
    let answered = up_to(answered.unwrap_or_default().saturating_sub(inputs.round_trip));
    let mut tolerances = timing(&settings, inputs).tolerances_without_wall_clocks();
    for tolerance in tolerances.iter_mut().filter(|it| it.limit != ToleratedAmount::Everything) {
        tolerance.uncounted += poll + settings.takeover_wait().saturating_sub(settings.validity());
        tolerance.limit = match tolerance.hazard {
            // The holder misses the new version of its item, so all later heartbeats fail.
            Hazard::LostReply => ToleratedAmount::UpTo(Quantity::Times(0)),
            // The same may happen if a heartbeat is not answered in time.
            Hazard::Unreachable if answered < tolerance.limit => answered,
            Hazard::Death => {
                let late =
                    (poll + inputs.round_trip.saturating_mul(3)).saturating_mul(2) + Span::from_millis(50);
                tolerance.uncounted = late;
                up_to(settings.takeover_wait() + late)
            }
            _ => continue,
        };
    }
    tolerances
}

fn timing(settings: &DynamoDbSettings, inputs: &ToleranceContext<'_>) -> LeaseTiming {
    let stops = settings.checks_expiry(inputs.context.workload);
    LeaseTiming {
        ttl: Some(settings.ttl),
        validity: stops.then(|| settings.validity()),
        renewals: settings
            .renew
            .map(|every| Renewals::plain(every, settings.command_timeout, inputs.retransmit)),
        has_expiry_timer: settings.loss_notice,
        cleans_up: false,
        acquire_round_trips: 2,
        ..LeaseTiming::plain(inputs, settings.command_timeout, settings.poll().1)
    }
}

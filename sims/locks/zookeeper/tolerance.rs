//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::ZooKeeperSettings;
use super::settings::{StopAt, ping_interval};
use crate::shared::lease::{LeaseTiming, Renewals};
use crate::shared::session::{delay_takeover, session_tolerances};
use fencepost_model::{Span, Tolerance, ToleranceContext};

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = ZooKeeperSettings::of(inputs.context.settings);
    let mut tolerances =
        session_tolerances(&timing(&settings, inputs), settings.ttl, Span::ZERO, settings.heartbeat);
    // Taking over from a dead holder can take one `tickTime` longer, because ZooKeeper rounds a session's
    // expiry up to its next tick.
    // A session ends only at the next tick.
    delay_takeover(&mut tolerances, settings.heartbeat.saturating_mul(2));
    tolerances
}

fn timing(settings: &ZooKeeperSettings, inputs: &ToleranceContext<'_>) -> LeaseTiming {
    let (interval, timeout) = (ping_interval(settings.ttl), settings.command_timeout);
    LeaseTiming {
        ttl: Some(settings.ttl),
        has_expiry_timer: settings.stop_at == StopAt::Suspended && settings.longest_silence() < settings.ttl,
        renewals: Some(Renewals::repeated(interval, timeout, settings.retry, inputs.retransmit)),
        is_told_late: settings.stop_at == StopAt::Suspended,
        acquire_round_trips: 2,
        ..LeaseTiming::plain(inputs, timeout, settings.retry)
    }
}

//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::ZooKeeperSettings;
use super::settings::{StopAt, ping_interval};
use crate::lease::{LeaseTiming, Renewals};
use crate::redis::FailedRenewal;
use crate::session::{delay_takeover, session_tolerances};
use fencepost_model::{Span, Tolerance, ToleranceContext};

pub(super) fn tolerances(around: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = ZooKeeperSettings::of(around.context.settings);
    let mut tolerances =
        session_tolerances(&timing(&settings, around), settings.ttl, Span::ZERO, settings.heartbeat);
    // A real server rounds the end of a session up to its next tick.
    delay_takeover(&mut tolerances, settings.heartbeat.saturating_mul(2), "the next tick");
    tolerances
}

fn timing(settings: &ZooKeeperSettings, around: &ToleranceContext<'_>) -> LeaseTiming {
    LeaseTiming {
        ttl: Some(settings.ttl),
        validity: None,
        has_expiry_timer: settings.stop_at == StopAt::Suspended && settings.longest_silence() < settings.ttl,
        renewals: Some(Renewals {
            interval: ping_interval(settings.ttl),
            failed: FailedRenewal::Repeat,
            copy_timeout: settings.command_timeout,
            pauses: vec![settings.retry],
            retries_refused: true,
            retransmit: around.retransmit,
        }),
        is_told_late: settings.stop_at == StopAt::Suspended,
        acquire_timeout: settings.command_timeout,
        copy_timeout: settings.command_timeout,
        copy_pauses: Vec::new(),
        cleans_up: true,
        hold: around.context.workload.hold.max(),
        round_trip: around.round_trip,
        retransmit: around.retransmit,
        has_single_clock: true,
        acquire_round_trips: 2,
        renewal_round_trips: 1,
        retry: settings.retry,
    }
}

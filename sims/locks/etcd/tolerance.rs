//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::EtcdSettings;
use super::settings::SessionTiming;
use crate::shared::lease::{LeaseTiming, Renewals};
use crate::shared::session::session_tolerances;
use fencepost_model::{Hazard, Quantity, Span, Tolerance, ToleranceContext, ToleratedAmount};

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = EtcdSettings::of(inputs.context.settings);
    let early = settings.longest_renewal().saturating_sub(settings.renewal());
    let mut tolerances =
        session_tolerances(&timing(&settings, inputs), settings.ttl, early, settings.heartbeat);
    if !settings.deadline {
        limit_pause(&mut tolerances, &LeaseTiming { hold: Span::LONGEST, ..timing(&settings, inputs) });
    }
    let leaves_silent_server = settings.longest_renewal() + settings.command_timeout + inputs.round_trip;
    if leaves_silent_server > settings.ttl && !settings.loss_notice {
        limit_failover(&mut tolerances, settings.ttl);
    }
    tolerances
}

/// A client without a deadline uses the session of an earlier tenure without renewing it. So however short its work is, it
/// can be paused just before a renewal is due, as in `endless_work`.
fn limit_pause(tolerances: &mut [Tolerance], endless_work: &LeaseTiming) {
    let limit_of = |it: &Tolerance| match it.limit {
        ToleratedAmount::UpTo(Quantity::Span(limit)) if it.hazard == Hazard::Pause => Some(limit),
        _ => None,
    };
    let all = endless_work.tolerances();
    let Some((worst, least)) = all.iter().find_map(|it| Some((it, limit_of(it)?))) else { return };
    for pause in tolerances {
        if let Some(in_new_session) = limit_of(pause).filter(|limit| *limit > least) {
            pause.limit = worst.limit;
            // A search that strikes only the first tenure finds the larger limit.
            pause.uncounted += in_new_session.saturating_sub(least);
        }
    }
}

/// A new leader is of no use to a client that waits for the old one until its session is over.
/// For that client, the store is unreachable while the old leader is down.
fn limit_failover(tolerances: &mut [Tolerance], ttl: Span) {
    let Some(unreachable) = tolerances.iter().find(|it| it.hazard == Hazard::Unreachable) else { return };
    let limited = Tolerance {
        hazard: Hazard::Failover,
        limit: unreachable.limit,
        // The new leader counts the lease anew.
        uncounted: unreachable.uncounted + ttl,
    };
    if let Some(failover) = tolerances.iter_mut().find(|it| it.hazard == Hazard::Failover) {
        *failover = limited;
    }
}

/// Describes the session's lease and renewals for the tolerance formulas.
fn timing(settings: &EtcdSettings, inputs: &ToleranceContext<'_>) -> LeaseTiming {
    let (interval, timeout) = (settings.longest_renewal(), settings.command_timeout);
    LeaseTiming {
        ttl: Some(settings.ttl),
        validity: LeaseTiming::validity(inputs, settings.deadline.then(|| settings.validity())),
        has_expiry_timer: settings.loss_notice && settings.timing == SessionTiming::Exact,
        renewals: Some(Renewals::repeated(interval, timeout, settings.retry, inputs.retransmit)),
        acquire_round_trips: 2,
        ..LeaseTiming::plain(inputs, timeout, settings.retry)
    }
}

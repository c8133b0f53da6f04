//! Formulas for how much of each hazard the lock tolerates when nothing else goes wrong.

use super::FileSettings;
use super::settings::FileMethod;
use crate::shared::lease::transmissions;
use crate::stores::files::RESEND_AFTER;
use fencepost_model::ToleratedAmount::{self, Everything, Nothing, UpTo};
use fencepost_model::{Gate, Hazard, Quantity, Span, TcpSchedule, Tolerance, ToleranceContext};

pub(super) fn tolerances(inputs: &ToleranceContext<'_>) -> Vec<Tolerance> {
    let settings = FileSettings::of(inputs.context.settings);
    let needs_no_lock = matches!(inputs.context.gate, Gate::IfVersion | Gate::OncePerKey);
    let work = inputs.context.workload.hold.max() + RESEND_AFTER + inputs.round_trip.saturating_mul(4);
    let of = |hazard| {
        let limit = match hazard {
            Hazard::Death => death(&settings, inputs, needs_no_lock),
            _ if settings.ignores_other_machines() && !needs_no_lock => Nothing,
            Hazard::Unreachable if settings.has_lease() && work > settings.ttl => {
                last_renewal(&settings, inputs)
            }
            // The kernel renews after two thirds of the lease.
            Hazard::Drift if settings.has_lease() => UpTo(Quantity::Ppm(300_000)),
            // The lock lasts while its process exists. After a failover, clients reclaim it in the grace period.
            _ => Everything,
        };
        Tolerance { hazard, limit, uncounted: settings.ttl + settings.poll().1.saturating_mul(2) }
    };
    Hazard::ALL.iter().map(|(hazard, ..)| of(*hazard)).collect()
}

fn last_renewal(settings: &FileSettings, inputs: &ToleranceContext<'_>) -> ToleratedAmount {
    let tcp = TcpSchedule::like_linux(inputs.retransmit);
    let (ttl, renewal) = (settings.ttl, settings.file_system(tcp).renewal());
    let in_time =
        transmissions(inputs.retransmit).take_while(|after| renewal + *after + inputs.round_trip < ttl);
    let last = in_time.last().unwrap_or_default();
    UpTo(Quantity::Span(last))
}

fn death(settings: &FileSettings, inputs: &ToleranceContext<'_>, needs_no_lock: bool) -> ToleratedAmount {
    let poll = settings.poll().1;
    let wait: Span = settings.close_after + poll.saturating_mul(2) + inputs.round_trip.saturating_mul(8);
    match settings.method {
        // Nobody deletes the file of a dead holder.
        FileMethod::Exclusive => Nothing,
        // Two processes may both delete the stale file, and both get the lock.
        FileMethod::Pid if !needs_no_lock => Nothing,
        _ => UpTo(Quantity::Span(wait)),
    }
}

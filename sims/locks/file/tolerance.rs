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
        let (limit, arithmetic) = match hazard {
            Hazard::Death => death(&settings, inputs, needs_no_lock),
            _ if settings.ignores_other_machines() && !needs_no_lock => (
                Nothing,
                "nothing has to go wrong: a machine does not see the holders on other machines".to_owned(),
            ),
            Hazard::Unreachable if settings.has_lease() && work > settings.ttl => {
                last_renewal(&settings, inputs)
            }
            Hazard::Unreachable if settings.has_lease() => {
                (Everything, "the work ends before the lease".to_owned())
            }
            Hazard::Failover if settings.has_lease() => {
                (Everything, "clients reclaim their locks in the grace period".to_owned())
            }
            Hazard::Drift if settings.has_lease() => {
                (UpTo(Quantity::Ppm(300_000)), "the kernel renews after two thirds of the lease".to_owned())
            }
            _ => (Everything, "the lock lasts while its process exists".to_owned()),
        };
        Tolerance { hazard, limit, arithmetic, uncounted: settings.ttl + settings.poll().1.saturating_mul(2) }
    };
    Hazard::ALL.iter().map(|(hazard, ..)| of(*hazard)).collect()
}

fn last_renewal(settings: &FileSettings, inputs: &ToleranceContext<'_>) -> (ToleratedAmount, String) {
    let tcp = TcpSchedule::like_linux(inputs.retransmit);
    let (ttl, renewal) = (settings.ttl, settings.file_system(tcp).renewal());
    let in_time =
        transmissions(inputs.retransmit).take_while(|after| renewal + *after + inputs.round_trip < ttl);
    let last = in_time.last().unwrap_or_default();
    let text =
        format!("the kernel renews after two thirds of ttl {ttl}; its last retry in time comes {last} later");
    (UpTo(Quantity::Span(last)), text)
}

fn death(
    settings: &FileSettings,
    inputs: &ToleranceContext<'_>,
    needs_no_lock: bool,
) -> (ToleratedAmount, String) {
    let poll = settings.poll().1;
    let wait: Span = settings.close_after + poll.saturating_mul(2) + inputs.round_trip.saturating_mul(8);
    match settings.method {
        FileMethod::Exclusive => (Nothing, "nobody deletes the file of a dead holder".to_owned()),
        FileMethod::Pid if !needs_no_lock => {
            (Nothing, "two processes may both delete the stale file, and both get the lock".to_owned())
        }
        _ if settings.has_lease() => {
            let text = format!("two polls after {poll} each; ttl {} more if the machine dies", settings.ttl);
            (UpTo(Quantity::Span(wait)), text)
        }
        _ => (UpTo(Quantity::Span(wait)), format!("two polls after {poll} each")),
    }
}

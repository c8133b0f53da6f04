//! Holds the table against the hazards of a job file: its measurements, and the floors directly under `[floor]`.
//!
//! | file | contents |
//! | --- | --- |
//! | `mod.rs` | the scenarios and the measurement that belong to each hazard |
//! | `cell.rs` | their cells, and the headroom that these leave over a size |
//! | `doubts.rs` | the figures that a file lacks, and the values that no run uses |

pub(crate) mod cell;
pub(crate) mod doubts;

use crate::rows::JobRow;
use crate::scenarios::faults::JobScenario;
use crate::settings::has_replicas;
use fencepost_explore::grid::FaultFamily;
use fencepost_jobfile::JobLock;
use fencepost_model::Hazard;
use fencepost_scenario::Variant;

/// The column of the table whose margins have the unit of this hazard's measurement.
pub const fn column_of(hazard: Hazard) -> Option<FaultFamily> {
    match hazard {
        Hazard::Pause => Some(FaultFamily::Pause),
        Hazard::Unreachable => Some(FaultFamily::Partition),
        Hazard::ClockStep => Some(FaultFamily::Skew),
        _ => None,
    }
}

/// The scenarios in which a fault strikes where users measure this hazard.
pub(crate) fn measured_scenarios(hazard: Hazard, lock: &Variant) -> &'static [JobScenario] {
    use JobScenario::*;
    match hazard {
        Hazard::Pause => &[HolderPauses, PausedWrite],
        Hazard::Unreachable => &[ServersLost, ServersRefuse],
        Hazard::KeepsLock => &[KeptWhileLost, KeptWhileRefused],
        // A server whose process has died refuses connections, and one without power is silent.
        Hazard::Failover if lock.server_count() == 1 => &[ServerCrashes, ServersRefuse],
        Hazard::Failover => &[ServerCrashes, Lag],
        Hazard::ClockStep => &[ClientsSkewed, ClockJumps],
        Hazard::Drift => &[ClocksDrift],
        Hazard::LostReply => &[ReplyLost],
        Hazard::Death => &[HolderDies],
    }
}

/// The scenarios that a floor covers. They include the whole column that has its name, so that the two cannot disagree.
pub(crate) fn guarded_scenarios(hazard: Hazard, row: &JobRow) -> Vec<JobScenario> {
    let mut all = measured_scenarios(hazard, &row.lock).to_vec();
    match hazard {
        Hazard::Pause => all = vec![JobScenario::HolderPauses, JobScenario::LeaderPauses],
        Hazard::Unreachable => all.push(JobScenario::Split),
        // The loss of every renewal has the same effect as a cut from the servers.
        Hazard::LostReply if row.renews_during_work() => all.push(JobScenario::ServersLost),
        _ => {}
    }
    all
}

/// The scenarios that the floors and the measurements of a lock need. Those of a real system take minutes, so only a
/// floor asks for them.
pub(crate) fn needed_scenarios(stated: &JobLock, row: &JobRow) -> Vec<JobScenario> {
    let lock = &stated.variant;
    let mut all = Vec::from_iter(stated.floor.iter().flat_map(|floor| guarded_scenarios(floor.hazard, row)));
    if !lock.kind.is_real() {
        all.extend(measurements(stated).flat_map(|(hazard, _)| measured_scenarios(hazard, lock)));
    }
    all
}

/// Each hazard under `[environment]` with its size, in nanoseconds or parts per million.
pub(crate) fn measurements(stated: &JobLock) -> impl Iterator<Item = (Hazard, u64)> {
    Hazard::ALL.iter().filter_map(|(hazard, ..)| Some((*hazard, measurement(*hazard, stated)?)))
}

fn measurement(hazard: Hazard, stated: &JobLock) -> Option<u64> {
    let environment = &stated.environment;
    match hazard {
        Hazard::Pause => Some(environment.pause.as_ref()?.max.0),
        Hazard::Unreachable => Some(environment.unreachable.as_ref()?.max.0),
        Hazard::Failover if has_replicas(&stated.variant) => Some(environment.failover.as_ref()?.lag?.0),
        Hazard::Failover => {
            let failover = environment.failover.as_ref()?;
            let steps = failover.detect.into_iter().chain(failover.promote);
            steps.map(|step| step.0).reduce(u64::saturating_add)
        }
        Hazard::ClockStep => Some(environment.clock.as_ref()?.step?.0),
        Hazard::Drift => environment.clock.as_ref()?.drift_ppm,
        Hazard::KeepsLock | Hazard::LostReply | Hazard::Death => None,
    }
}

//! Maps each hazard to the fault parameters that a search varies, and to the user's figures in the advice
//! file.

use crate::missing::{has_replicas, lease_of};
use crate::scenarios::baseline::DEFAULT_DRIFT_PPM;
use crate::scenarios::faults::JobScenario;
use fencepost_explore::grid::FaultFamily;
use fencepost_explore::margin::Axis;
use fencepost_model::{Gate, Hazard, property_name};
use fencepost_scenario::{Advice, Environment, Variant};

/// The properties whose violations are reported.
const REPORTED_PROPERTIES: [&str; 6] = [
    property_name::EXCLUSIVE_GRANT,
    property_name::EXCLUSIVE_BELIEF,
    property_name::CAPACITY,
    property_name::EXCLUSIVE_EFFECT,
    property_name::NO_LOST_UPDATE,
    property_name::PROGRESS,
];

/// How a hazard is named, stated and simulated.
#[derive(Clone, Copy)]
pub struct HazardFacts {
    /// Its name in the output of every command.
    pub name: &'static str,
    /// The key under `[environment]` that states its size.
    key: Option<&'static str>,
    /// The column of the table whose margins have the same unit.
    pub column: Option<FaultFamily>,
    /// The fault parameters to vary. The smallest tolerance among them counts.
    axes: &'static [Axis],
}

impl HazardFacts {
    pub const fn of(hazard: Hazard) -> HazardFacts {
        use Axis::{CutHold, DownHold, DriftPpm, JumpBy, LossCount, PauseHold, RefusedHold};
        use FaultFamily::{Partition, Pause, Skew};
        let (name, key, column, axes): (_, _, _, &[Axis]) = match hazard {
            Hazard::Pause => (Pause.word(), Some("pause"), Some(Pause), &[PauseHold]),
            Hazard::Unreachable => {
                (Partition.word(), Some("unreachable"), Some(Partition), &[CutHold, RefusedHold])
            }
            Hazard::Failover => ("server crash", Some("failover"), None, &[DownHold]),
            Hazard::ClockStep => (Skew.word(), Some("clock"), Some(Skew), &[JumpBy]),
            Hazard::Drift => ("clock drift", Some("clock"), None, &[DriftPpm]),
            Hazard::LostReply => ("lost reply", None, None, &[LossCount]),
            // The wait for the lock is measured instead.
            Hazard::Death => ("holder crash", None, None, &[]),
        };
        HazardFacts { name, key, column, axes }
    }
}

/// The scenarios of the table in which a fault strikes where users measure this hazard. Its column also has faults at servers.
pub(crate) fn scenarios_of(hazard: Hazard) -> &'static [JobScenario] {
    match hazard {
        Hazard::Pause => &[JobScenario::HolderPauses],
        Hazard::Unreachable => &[JobScenario::ServersLost],
        Hazard::ClockStep => &[JobScenario::ClientsSkewed, JobScenario::ClockJumps],
        _ => &[],
    }
}

/// The fault parameters to vary for a hazard of this lock.
pub(crate) fn axes(hazard: Hazard, variant: &Variant) -> &'static [Axis] {
    match hazard {
        // Servers that refused connections would cause a failover, which is a different hazard.
        Hazard::Unreachable if has_replicas(variant) => &[Axis::CutHold],
        Hazard::Failover if has_replicas(variant) => &[Axis::ReplicationLag],
        _ => HazardFacts::of(hazard).axes,
    }
}

/// The size of the hazard that the user states in the advice file, in the unit of its axis; `None` if not
/// stated.
pub(crate) fn user_amount(hazard: Hazard, environment: &Environment, variant: &Variant) -> Option<u64> {
    let clock = environment.clock.as_ref();
    let failover = environment.failover.as_ref();
    match hazard {
        Hazard::Pause => environment.pause.as_ref().map(|sample| sample.max.0),
        Hazard::Unreachable => environment.unreachable.as_ref().map(|sample| sample.max.0),
        Hazard::Failover if has_replicas(variant) => Some(failover?.lag?.0),
        Hazard::Failover => {
            let steps = [failover?.detect, failover?.promote];
            steps.iter().any(Option::is_some).then(|| steps.iter().flatten().map(|step| step.0).sum())
        }
        Hazard::ClockStep => Some(clock?.step?.0),
        Hazard::Drift => Some(clock.and_then(|clock| clock.drift_ppm).unwrap_or(DEFAULT_DRIFT_PPM)),
        Hazard::LostReply | Hazard::Death => None,
    }
}

/// Like [`user_amount`], without the default for a drift.
pub(crate) fn stated_amount(hazard: Hazard, advice: &Advice) -> Option<u64> {
    match hazard {
        Hazard::Drift => advice.environment.clock.as_ref()?.drift_ppm,
        _ => user_amount(hazard, &advice.environment, &advice.variant),
    }
}

/// The key under `[environment]` that states the amount of a hazard, if there is one.
pub const fn environment_key(hazard: Hazard) -> Option<&'static str> {
    HazardFacts::of(hazard).key
}

/// The properties whose violation still does harm when the resource checks writes with `gate`. Idempotency
/// keys and version checks make the order of writers irrelevant.
pub(crate) fn harmful_properties(gate: Gate) -> &'static [&'static str] {
    match gate {
        Gate::None => &REPORTED_PROPERTIES,
        Gate::OncePerKey | Gate::IfVersion => &[property_name::NO_LOST_UPDATE, property_name::PROGRESS],
        _ => &[property_name::EXCLUSIVE_EFFECT, property_name::NO_LOST_UPDATE, property_name::PROGRESS],
    }
}

/// The properties that this hazard can be blamed for. `progress` is included only for hazards that can leave
/// the lock stuck; the others merely delay waiters.
pub(crate) fn blamed(hazard: Hazard, variant: &Variant, properties: &[&'static str]) -> Vec<&'static str> {
    // An acquire that an outage has held up can leave a grant that nobody uses. Only a session keeps that alive.
    let ends_by_itself = lease_of(variant).is_some() && !variant.features().keep_alive;
    let is_stuck = match hazard {
        Hazard::Unreachable => !ends_by_itself,
        _ => matches!(hazard, Hazard::LostReply | Hazard::Death),
    };
    properties.iter().copied().filter(|property| is_stuck || *property != property_name::PROGRESS).collect()
}

/// The largest fault size to try: twice the largest size in `known`. A duration is at least twice the lease
/// if no size is known, or if the lock has no tolerance formula (`is_stated` is false).
pub(crate) fn largest_amount(axis: Axis, known: &[Option<u64>], is_stated: bool, variant: &Variant) -> u64 {
    let lease = lease_of(variant).map_or(1_000_000_000, |ttl| ttl.0);
    let known = known.iter().flatten().copied().max().unwrap_or(0);
    match axis {
        Axis::DriftPpm => known.saturating_mul(2).clamp(1_000, 200_000),
        Axis::LossCount => 3,
        _ if known == 0 || !is_stated => known.max(lease).saturating_mul(2),
        _ => known.saturating_mul(2),
    }
}

//! Ties the events of a run to its faults, so that a story shows those that its violation needs.

use super::recorded_run::RecordedRun;
use fencepost_model::{Event, EventKind, FaultId, Instant, ProcessId, ShownAs, WorldEvent};
use fencepost_sweep::FaultRole;

/// The number of faults before a violation that count as its causes if none was examined.
const UNEXAMINED: usize = 4;

/// An event by which a fault begins, acts or ends.
pub(super) struct FaultEvent<'a> {
    pub event: &'a Event,
    pub role: FaultRole,
    /// The process that it pauses, kills or the like; `None` for the beginning and the end of the fault itself.
    pub process: Option<ProcessId>,
}

/// The events of all faults, given the instant of the worst violation.
pub(super) fn fault_events<'a>(run: &RecordedRun<'a>, violated: Instant) -> Vec<FaultEvent<'a>> {
    let fired = Vec::from_iter(run.history.iter().filter_map(|event| match &event.kind {
        EventKind::World(WorldEvent::Fired { fault, struck, .. }) => Some((event.at, *fault, struck)),
        _ => None,
    }));
    let until = |at: Instant| fired[..fired.partition_point(|it| it.0 <= at)].iter().rev();
    let role = |fault: FaultId| match run.fault_roles.get(fault.index()) {
        Some(role) => *role,
        None if until(violated).take(UNEXAMINED).any(|it| it.1 == fault) => FaultRole::Cause,
        None => FaultRole::Incidental,
    };
    let tied = |event: &'a Event| {
        let EventKind::World(world) = &event.kind else { return None };
        if let WorldEvent::Fired { fault, .. } | WorldEvent::Healed { fault } = world {
            return Some(FaultEvent { event, role: role(*fault), process: None });
        }
        let process = subject(run, world)?;
        let acts = |fault: FaultId| {
            matches!(
                run.faults[fault.index()].what.facts().shown_as,
                ShownAs::Events | ShownAs::TextAndEvents
            )
        };
        let (_, fault, _) =
            until(event.at).find(|(_, fault, struck)| acts(*fault) && struck.hits(process))?;
        Some(FaultEvent { event, role: role(*fault), process: Some(process) })
    };
    run.history.iter().filter_map(tied).collect()
}

fn subject(run: &RecordedRun<'_>, event: &WorldEvent) -> Option<ProcessId> {
    use WorldEvent::{Killed, Paused, PowerLost, RateChanged, Resumed, Started, Stepped, Suspended, Woken};
    match *event {
        Paused { process }
        | Resumed { process }
        | Killed { process }
        | Started { process, incarnation: 1.. } => Some(process),
        PowerLost { machine }
        | Suspended { machine }
        | Woken { machine }
        | Stepped { machine, .. }
        | RateChanged { machine, .. } => run.process_on(machine),
        _ => None,
    }
}

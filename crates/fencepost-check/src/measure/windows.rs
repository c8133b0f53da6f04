//! Measures when each fault was in force.

use super::Window;
use super::recoveries::RecoveryTracker;
use crate::LockState;
use fencepost_model::{
    Event, EventKind, FaultEnd, FaultId, FaultKind, Instant, ProcessId, ProcessRole, WorldEvent,
};

/// Tracks when each fault is active. Most faults report their own end. A server crash ends at the restart. A
/// client crash ends when somebody has the lock again, or immediately if the client held nothing. An
/// instantaneous fault, such as a clock jump, has no duration.
#[derive(Debug, Default)]
pub struct FaultWindows {
    windows: Vec<Window>,
    open: Vec<ActiveFault>,
    /// When a fault last ended; `None` if none has.
    last: Option<Instant>,
}

#[derive(Debug)]
struct ActiveFault {
    /// The index of this fault's window in `FaultWindows::windows`.
    index: usize,
    ends: EndsWhen,
}

#[derive(Debug, PartialEq, Eq)]
enum EndsWhen {
    Healed(FaultId),
    Started(ProcessId),
    Recovered(ProcessId),
}

impl FaultWindows {
    /// Processes an event after it was applied to `state` and `recoveries`.
    pub fn note(&mut self, event: &Event, state: &LockState, recoveries: &RecoveryTracker) {
        match &event.kind {
            EventKind::World(WorldEvent::Fired { fault, target, .. }) => self.fired(*fault, target, state),
            EventKind::World(WorldEvent::Healed { fault }) => self.end(event.at, &EndsWhen::Healed(*fault)),
            EventKind::World(WorldEvent::Started { process, .. }) => {
                self.end(event.at, &EndsWhen::Started(*process));
            }
            _ => {}
        }
        // A client crash counts as an active fault until somebody has the lock again. Do not test that on
        // `World` events: the process's death is reported after the fault, and may still be to come.
        let recovered =
            |it: &ActiveFault| matches!(it.ends, EndsWhen::Recovered(dead) if !recoveries.is_open(dead));
        if !matches!(event.kind, EventKind::World(_)) {
            self.close_where(event.at, recovered);
        }
    }

    fn fired(&mut self, fault: FaultId, target: &str, state: &LockState) {
        let word = state.rules().fault_names.get(fault.index()).copied().unwrap_or("fault");
        let at_us = state.now().0 / 1_000;
        let index = self.windows.len();
        let (from_us, until_us) = (at_us, at_us);
        self.windows.push(Window {
            fault: fault.0,
            word: word.into(),
            target: target.into(),
            from_us,
            until_us,
        });
        let ends = FaultKind::of(word).and_then(|kind| match kind.facts().ends {
            FaultEnd::AtOnce => None,
            FaultEnd::Healed => Some(EndsWhen::Healed(fault)),
            FaultEnd::Restarted => {
                process_named(target.split(", ").next()?, state).map(|(process, role)| match role {
                    ProcessRole::Client => EndsWhen::Recovered(process),
                    _ => EndsWhen::Started(process),
                })
            }
        });
        match ends {
            Some(ends) => self.open.push(ActiveFault { index, ends }),
            None => self.last = Some(state.now()),
        }
    }

    fn end(&mut self, at: Instant, ended: &EndsWhen) {
        self.close_where(at, |open| open.ends == *ended);
    }

    fn close_where(&mut self, at: Instant, over: impl Fn(&ActiveFault) -> bool) {
        let FaultWindows { windows, open, last } = self;
        open.retain(|one| {
            if over(one) {
                windows[one.index].until_us = at.0 / 1_000;
                *last = Some(at);
            }
            !over(one)
        });
    }

    pub fn was_active_since(&self, since: Instant) -> bool {
        !self.open.is_empty() || self.last.is_some_and(|last| last >= since)
    }

    pub fn close(mut self, at: Instant) -> Vec<Window> {
        self.close_where(at, |_| true);
        self.windows
    }
}

/// The process with this name, or the process of the owner with this name.
fn process_named(name: &str, state: &LockState) -> Option<(ProcessId, ProcessRole)> {
    let roster = state.roster();
    let by_name = roster.processes.iter().position(|process| *process.name == *name);
    let by_owner = || roster.owners.iter().find(|owner| *owner.name == *name).map(|owner| owner.process);
    let id = by_name.map(|index| ProcessId(index as u32)).or_else(by_owner)?;
    Some((id, roster.processes[id.index()].role))
}

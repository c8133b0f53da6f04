//! Measures the time from a crash until somebody has the lock again.

use super::{Death, Recovery, Victim};
use crate::LockState;
use fencepost_model::{
    Event, EventKind, Instant, LockId, MachineId, OwnerId, ProcessId, ProcessRole, TenureId, WorldEvent,
};

/// Tracks crashes, and when the lock is next acquired after each.
///
/// A recovery ends when the lock is newly granted, or when an owner thinks it holds a lock that was never
/// granted. A late reply to a grant from before the crash does not end it. Time for which a surviving holder
/// keeps the lock is included, because a waiting owner cannot tell the difference.
#[derive(Debug, Default)]
pub struct RecoveryTracker {
    /// The machine that has just lost power, so that the process death in the next event can be classified as
    /// a power cut.
    lost_power: Option<MachineId>,
    open: Vec<PendingRecovery>,
    recoveries: Vec<Recovery>,
}

#[derive(Debug)]
struct PendingRecovery {
    process: ProcessId,
    /// The locks that a dead client held; `None` for a dead server, which affects all locks.
    locks: Option<Vec<LockId>>,
    /// The index of this crash's record in `RecoveryTracker::recoveries`.
    index: usize,
}

impl RecoveryTracker {
    /// Records crashes and restarts. Must be called before the event is applied to `state`, while a dying
    /// owner still counts as a holder.
    pub fn before(&mut self, event: &Event, state: &LockState) {
        match event.kind {
            EventKind::World(WorldEvent::PowerLost { machine }) => self.lost_power = Some(machine),
            EventKind::World(WorldEvent::Killed { process }) => self.died(process, event.at, state),
            EventKind::World(WorldEvent::Started { process, .. }) => self.started(process, event.at),
            _ => {}
        }
    }

    fn died(&mut self, process: ProcessId, at: Instant, state: &LockState) {
        let Some(entry) = state.roster().processes.get(process.index()) else { return };
        let lost_power = self.lost_power.take() == Some(entry.machine);
        let (of, locks) = match entry.role {
            ProcessRole::Server => (Victim::Server, None),
            ProcessRole::Client => match locks_held_by(process, state) {
                locks if locks.is_empty() => return,
                locks => (Victim::Holder, Some(locks)),
            },
            ProcessRole::Resource | ProcessRole::Probe => return,
        };
        let death = if lost_power { Death::PowerCut } else { Death::Kill };
        self.open.push(PendingRecovery { process, locks, index: self.recoveries.len() });
        self.recoveries.push(Recovery { at_us: at.0 / 1_000, death, of, took_us: None });
    }

    /// Classifies a death as a restart if the process starts again at the same instant.
    fn started(&mut self, process: ProcessId, at: Instant) {
        let indexes = self.open.iter().filter(|open| open.process == process).map(|open| open.index);
        for index in indexes {
            let recovery = &mut self.recoveries[index];
            if recovery.at_us == at.0 / 1_000 && recovery.death == Death::Kill {
                recovery.death = Death::Restart;
            }
        }
    }

    pub fn began(&mut self, tenure: TenureId, state: &LockState) {
        let Some(lock) = state.tenure(tenure).map(|tenure| tenure.lock) else { return };
        let now = state.now().0 / 1_000;
        let recoveries = &mut self.recoveries;
        self.open.retain(|open| {
            let concerned = open.locks.as_ref().is_none_or(|locks| locks.contains(&lock));
            if concerned {
                let recovery = &mut recoveries[open.index];
                recovery.took_us = Some(now - recovery.at_us);
            }
            !concerned
        });
    }

    /// Whether nobody has got the lock yet since this process died.
    pub fn is_open(&self, process: ProcessId) -> bool {
        self.open.iter().any(|open| open.process == process)
    }

    pub fn close(self) -> Vec<Recovery> {
        self.recoveries
    }
}

fn locks_held_by(process: ProcessId, state: &LockState) -> Vec<LockId> {
    let theirs = |owner: OwnerId| state.process_of(owner) == Some(process);
    state.locks().filter(|lock| state.holders(*lock).any(theirs)).collect()
}

//! The fault that stops one task of a holder, while the rest of its process goes on.

use crate::world::WorldState;
use fencepost_model::{EventKind, OwnerId, ProcessId, WorldEvent};

/// A task that hangs, or all tasks that the lock runs in the background for one owner.
#[derive(Hash)]
pub(super) struct Hang {
    fault: u32,
    owner: OwnerId,
    background: bool,
    /// Tasks that became ready during the hang and are waiting for it to end.
    held_back: Vec<u32>,
}

impl WorldState {
    /// Picks the owner to hang: the most recent lock holder in this process that is not already hung.
    pub(super) fn owner_to_hang(&self, process: ProcessId, background: bool) -> Option<OwnerId> {
        let tenures = &self.observer.tenures;
        let hangs =
            |owner| self.faults.hangs.iter().any(|it| (it.owner, it.background) == (owner, background));
        tenures
            .beliefs_in(process)
            .iter()
            .map(|tenure| tenures.owner_of(*tenure))
            .rfind(|owner| !hangs(*owner))
    }

    pub(super) fn begin_hang(&mut self, fault: u32, process: ProcessId, background: bool) {
        if let Some(owner) = self.owner_to_hang(process, background) {
            self.faults.hangs.push(Hang { fault, owner, background, held_back: Vec::new() });
            self.emit(EventKind::World(WorldEvent::Hung { owner, background }));
        }
    }

    pub(super) fn end_hang(&mut self, fault: u32, process: ProcessId) {
        let is_it = |hang: &Hang| hang.fault == fault && self.roster.process_of(hang.owner) == process;
        if let Some(index) = self.faults.hangs.iter().position(is_it) {
            let Hang { owner, background, held_back, .. } = self.faults.hangs.remove(index);
            self.clients.ready.extend(held_back);
            self.emit(EventKind::World(WorldEvent::Continued { owner, background }));
        }
    }

    /// Ends the hangs of a process that dies.
    pub fn end_hangs_in(&mut self, process: ProcessId) {
        while let Some(hang) =
            self.faults.hangs.iter_mut().find(|it| self.roster.process_of(it.owner) == process)
        {
            hang.held_back.clear();
            let fault = hang.fault;
            self.end_hang(fault, process);
        }
    }

    /// Defers a task if a hang fault affects it, and returns whether it did. A worker hangs only in its own
    /// code, so a pending lock call finishes first.
    #[inline]
    pub fn defers_task(&mut self, task: u32, owner: Option<OwnerId>) -> bool {
        !self.faults.hangs.is_empty() && self.hold_if_hung(task, owner)
    }

    #[cold]
    fn hold_if_hung(&mut self, task: u32, owner: Option<OwnerId>) -> bool {
        for hang in self.faults.hangs.iter_mut().filter(|hang| Some(hang.owner) == owner) {
            let worker = &self.clients.owners[hang.owner.index()];
            let hangs = match hang.background {
                true => task != worker.task,
                false => task == worker.task && worker.open_call.is_none(),
            };
            if hangs {
                hang.held_back.push(task);
                return true;
            }
        }
        false
    }
}

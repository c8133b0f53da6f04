//! Runs the tasks of client code. They borrow the world's state themselves, so it must not be borrowed while
//! they run.

use super::World;
use crate::client::{Handle, Operation, SimEnv, Spawned, Spinning};
use crate::machine::InstantCounter;
use crate::panics::contain;
use crate::waker;
use fencepost_model::{OwnerId, ProcessId, ProcessRole};
use std::future::Future;
use std::panic::panic_any;
use std::pin::Pin;
use std::rc::Rc;
use std::task::Context;

/// The limit for polls of a process's tasks at one instant. The task that exceeds it counts as
/// spinning.
const POLLS_AT_ONE_INSTANT: u32 = 100_000;

/// Starts the owners of a client process, and hands their tasks to its environment.
pub(crate) type StartClient<'a> = dyn Fn(&SimEnv, ProcessRole) + 'a;

/// The tasks of a run, in slots that are reused.
#[derive(Default)]
pub(crate) struct Tasks {
    slots: Vec<Option<Task>>,
    free: Vec<u32>,
    pub(super) live: usize,
}

struct Task {
    process: ProcessId,
    owner: Option<OwnerId>,
    operation: Option<Rc<Operation>>,
    handle: Rc<Handle>,
    future: Pin<Box<dyn Future<Output = ()>>>,
}

impl World<'_> {
    /// Takes over the tasks that were spawned since the last call.
    #[inline]
    pub(super) fn adopt(&mut self) {
        if !self.shared.spawned.borrow().is_empty() {
            self.adopt_spawned();
        }
    }

    fn adopt_spawned(&mut self) {
        let mut spawned = std::mem::take(&mut *self.shared.spawned.borrow_mut());
        for Spawned { process, owner, operation, handle, future } in spawned.drain(..) {
            let task = Task { process, owner, operation, handle: handle.clone(), future };
            let slot = self.tasks.free.pop().unwrap_or_else(|| {
                self.tasks.slots.push(None);
                self.tasks.slots.len() as u32 - 1
            });
            handle.slot.set(Some(slot));
            self.tasks.slots[slot as usize] = Some(task);
            self.tasks.live += 1;
            self.shared.state.borrow_mut().clients.ready.push_back(slot);
        }
        // Nothing was spawned in the meantime, so the empty list can be reused.
        *self.shared.spawned.borrow_mut() = spawned;
    }

    #[inline]
    pub(super) fn poll(&mut self, slot: u32) {
        let Some(task) = &mut self.tasks.slots[slot as usize] else { return };
        let polls = {
            let state = &mut *self.shared.state.borrow_mut();
            if state.holds_back(slot, task.owner) {
                return;
            }
            let process = &mut state.machines[task.process];
            if process.alive && process.stopped > 0 {
                process.waiting.tasks.push(slot);
                return;
            }
            self.runtime.advance_to(state.now);
            state.clients.operation.clone_from(&task.operation);
            (state.clients.task, state.clients.calls) = (slot, 0);
            process.polls.count(state.now)
        };
        if task.handle.cancelled.get() {
            return self.remove(slot);
        }
        let spins = polls > POLLS_AT_ONE_INSTANT;
        let waker = waker::waker(self.run, slot);
        let polled = contain(|| {
            if spins {
                panic_any(Spinning);
            }
            task.future.as_mut().poll(&mut Context::from_waker(&waker))
        });
        // Clear the current operation. A panic may have left one set.
        if task.operation.is_some() || polled.is_err() {
            self.shared.state.borrow_mut().clients.operation = None;
        }
        match polled {
            Ok(poll) if poll.is_pending() => {}
            Ok(_) => self.remove(slot),
            Err(finding) => {
                {
                    let state = &mut *self.shared.state.borrow_mut();
                    state.misbehaved(task.owner, finding);
                    state.machines[task.process].polls = InstantCounter::default();
                }
                self.remove(slot);
            }
        }
    }

    fn remove(&mut self, slot: u32) {
        // Dropped while nothing is borrowed, because destructors of simulated code call the
        // environment.
        if let Some(task) = self.tasks.slots[slot as usize].take() {
            task.handle.slot.set(None);
            self.tasks.free.push(slot);
            self.tasks.live -= 1;
            self.shared.state.borrow_mut().clients.calls = 0;
            if let Err(finding) = contain(|| drop(task.future)) {
                self.shared.state.borrow_mut().misbehaved(task.owner, finding);
            }
        }
    }

    pub(super) fn drop_tasks_of(&mut self, process: ProcessId) {
        for slot in 0..self.tasks.slots.len() {
            let is_theirs = self.tasks.slots[slot].as_ref().is_some_and(|task| task.process == process);
            if is_theirs {
                self.remove(slot as u32);
            }
        }
    }

    /// Drops all tasks, and those that their destructors start. Keeps the memory of the slots.
    pub(super) fn drop_all_tasks(&mut self) {
        (0..self.tasks.slots.len() as u32).for_each(|slot| self.remove(slot));
        self.shared.spawned.borrow_mut().clear();
        self.tasks.slots.clear();
        self.tasks.free.clear();
    }
}

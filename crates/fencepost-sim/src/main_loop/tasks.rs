//! Runs the tasks of client code. They borrow the world's state themselves, so it must not be borrowed while
//! they run.

use super::World;
use crate::client::{SimEnv, Task};
use crate::machine::InstantCounter;
use crate::panics::{Spinning, catch_finding};
use crate::waker;
use crate::world::WorldState;
use fencepost_model::{ClientEvent, EventKind, Finding, ProcessId, ProcessRole};
use std::cell::RefMut;
use std::panic::panic_any;
use std::task::Context;

/// The limit for polls of a process's tasks at one instant. The task that exceeds it counts as
/// spinning.
const POLLS_AT_ONE_INSTANT: u32 = 100_000;

/// Starts the owners of a client process, and hands their tasks to its environment.
pub(crate) type StartClient<'a> = dyn Fn(&SimEnv, ProcessRole) + 'a;

/// The tasks of a run, in slots that are reused.
pub(crate) type Tasks = slab::Slab<Task>;

impl World<'_> {
    /// Gives slots to newly spawned tasks, and schedules their first poll.
    #[cold]
    pub(super) fn adopt_spawned(&mut self) {
        for task in self.shared.spawned.borrow_mut().drain(..) {
            let slot = self.tasks.vacant_key() as u32;
            task.handle.slot.set(Some(slot));
            self.tasks.insert(task);
            self.shared.state.borrow_mut().clients.ready.push_back(slot);
        }
    }

    /// Polls a task, unless a fault delays it or has stopped its process. Drops `borrowed` first, because the
    /// task borrows the world's state itself.
    #[inline(always)]
    pub(super) fn poll(&mut self, mut borrowed: RefMut<'_, WorldState>, slot: u32) {
        let Some(task) = self.tasks.get_mut(slot as usize) else { return };
        let state = &mut *borrowed;
        if state.defers_task(slot, task.owner) {
            return;
        }
        let process = &mut state.machines[task.process];
        if process.is_stopped() {
            return process.waiting.tasks.push(slot);
        }
        let spins = process.polls.count(state.now) > POLLS_AT_ONE_INSTANT;
        let process = task.process;
        state.before_code_of(process);
        state.enter_task(slot, task);
        drop(borrowed);

        if task.handle.cancelled.get() {
            self.remove(slot);
        } else {
            let waker = waker::waker(self.run, slot);
            let polled = catch_finding(|| {
                if spins {
                    panic_any(Spinning);
                }
                task.future.as_mut().poll(&mut Context::from_waker(&waker))
            });
            match polled {
                Ok(poll) if poll.is_pending() => {}
                ended => self.end_task(slot, ended.err()),
            }
        }
        let mut state = self.shared.state.borrow_mut();
        state.clients.leave_task();
        state.after_code_of(process);
    }

    /// Reports and removes a task that has returned, or that has misbehaved as `finding` describes.
    #[cold]
    fn end_task(&mut self, slot: u32, finding: Option<Finding>) {
        let Task { process, owner, worker_of, .. } = self.tasks[slot as usize];
        let mut state = self.shared.state.borrow_mut();
        state.clients.leave_task();
        state.after_code_of(process);
        if let Some(finding) = finding {
            state.misbehaved(owner, finding);
            state.machines[process].polls = InstantCounter::default();
        } else if let Some((owner, incarnation)) = worker_of {
            state.emit(EventKind::Client(ClientEvent::Finished { owner, incarnation }));
        }
        drop(state);
        self.remove(slot);
    }

    /// Drops a task. The state must not be borrowed, because the task's destructors may call the environment.
    fn remove(&mut self, slot: u32) {
        let task = self.tasks.remove(slot as usize);
        task.handle.slot.set(None);
        self.shared.state.borrow_mut().clients.reset_calls();
        self.shared.state.borrow().before_code_of(task.process);
        let dropped = catch_finding(|| drop(task.future));
        let mut state = self.shared.state.borrow_mut();
        state.after_code_of(task.process);
        if let Err(finding) = dropped {
            state.misbehaved(task.owner, finding);
        }
    }

    /// Drops the tasks of the processes for which `is_dead` returns `true`.
    pub(super) fn drop_tasks(&mut self, is_dead: impl Fn(ProcessId) -> bool) {
        let dead = self.tasks.iter().filter(|(_, task)| is_dead(task.process));
        for slot in dead.map(|(slot, _)| slot as u32).collect::<Vec<_>>() {
            self.remove(slot);
        }
    }
}

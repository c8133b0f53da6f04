//! The simulated machine as client code sees it, from the start of its process to its death.

use crate::exchange::{Wait, WaitStatus};
use crate::machine::{MachineClock, TimerAction};
use crate::owners::Operation;
use crate::panics::Spinning;
use crate::world::WorldState;
use fencepost_lock::{Env, LocalBoxFuture, TaskHandle};
use fencepost_model::{DrawPurpose, Instant, Mono, OwnerId, PointKind, ProcessId, Wall};
use std::cell::{Cell, RefCell};
use std::future::Future;
use std::hash::Hash;
use std::panic::panic_any;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

/// The state that all `SimEnv` handles of a run share.
pub(crate) struct Shared {
    pub state: RefCell<WorldState>,
    /// Tasks that were spawned, but that the main loop has not taken over yet.
    pub spawned: RefCell<Vec<Task>>,
}

pub(crate) struct Task {
    pub process: ProcessId,
    pub owner: Option<OwnerId>,
    pub operation: Option<Rc<Operation>>,
    pub handle: Rc<TaskControl>,
    /// If this is an owner's main task: the owner and its incarnation. The end of such a task is reported as
    /// an event.
    pub worker_of: Option<(OwnerId, u16)>,
    pub future: LocalBoxFuture<()>,
}

#[derive(Default)]
pub(crate) struct TaskControl {
    pub cancelled: Cell<bool>,
    /// The task's index in the task table; `None` before the task is added, and after it has ended.
    pub slot: Cell<Option<u32>>,
}

/// The environment of client code in the simulated world. Clones refer to the same machine.
#[derive(Clone)]
pub struct SimEnv {
    pub(crate) shared: Rc<Shared>,
    pub(crate) process: ProcessId,
    pub(crate) incarnation: u16,
}

impl WorldState {
    /// Records that a task is about to be polled.
    #[inline(always)]
    pub fn enter_task(&mut self, slot: u32, task: &Task) {
        if task.operation.is_some() {
            self.clients.operation.clone_from(&task.operation);
        }
        self.clients.task = slot;
        self.clients.reset_calls();
        if !self.watches_points(PointKind::ClockRead) {
            self.clients.clock = Some(self.machines.clock_of(task.process).mono(self.now));
        }
    }

    /// Counts a call from client code, and stops the code if it makes too many without yielding.
    #[inline(always)]
    fn count_call(&mut self) {
        self.clients.calls_left -= 1;
        if self.clients.calls_left == 0 {
            // Reset the counter first, because destructors may call the environment while the panic unwinds.
            self.clients.reset_calls();
            panic_any(Spinning);
        }
    }
}

impl SimEnv {
    /// The servers that a `deploy` has told this client to use; `None` for all.
    #[doc(hidden)]
    pub fn deployed_servers(&self) -> Option<Rc<[ProcessId]>> {
        self.shared.state.borrow().deployment_of(self.process)?.servers.read()
    }

    /// Runs `act` on the simulated world on behalf of client code. Counts the call, to detect tasks that loop
    /// without ever yielding.
    #[inline(always)]
    pub(crate) fn with<T>(&self, act: impl FnOnce(&mut WorldState) -> T) -> T {
        let mut state = self.shared.state.borrow_mut();
        state.count_call();
        let result = act(&mut state);
        // Fire any faults that this call triggered, before the client code continues.
        if state.faults.are_due() {
            state.fire_due();
        }
        result
    }

    /// Whether the process has not died since this environment was created. A dead process's actions have no
    /// effect.
    #[inline]
    pub(crate) fn is_alive(&self, state: &WorldState) -> bool {
        let process = &state.machines[self.process];
        process.alive && process.incarnation == self.incarnation
    }

    /// Reads a clock. If a fault pauses the process at this read, returns the time at which it will resume.
    /// Any messages that the code then sends are held until that time.
    #[cold]
    fn read_clock<T: Hash>(&self, state: &mut WorldState, read: impl Fn(&MachineClock, Instant) -> T) -> T {
        if state.watches_points(PointKind::ClockRead) {
            state.point(PointKind::ClockRead, self.process, state.clients.running_owner(), None);
        }
        let now = state.resumes_at(self.process);
        let reading = read(state.machines.clock_of(self.process), now);
        state.note_reading(self.process, &reading);
        reading
    }

    pub(crate) fn spawn_task(
        &self,
        owner: Option<OwnerId>,
        worker_of: Option<(OwnerId, u16)>,
        future: LocalBoxFuture<()>,
    ) -> SimTask {
        let handle = Rc::new(TaskControl::default());
        let (alive, operation) = self.with(|state| (self.is_alive(state), state.clients.operation.clone()));
        if alive {
            self.shared.spawned.borrow_mut().push(Task {
                process: self.process,
                owner: owner.or(operation.as_ref().map(|operation| operation.tag.owner)),
                operation,
                handle: handle.clone(),
                worker_of,
                future,
            });
        }
        SimTask { shared: self.shared.clone(), handle }
    }
}

pub struct SimTask {
    shared: Rc<Shared>,
    handle: Rc<TaskControl>,
}

impl TaskHandle for SimTask {
    fn cancel(&self) {
        // Schedule the task, because a cancelled task is only dropped when it is next due to be polled.
        if let (false, Some(slot)) = (self.handle.cancelled.replace(true), self.handle.slot.get()) {
            self.shared.state.borrow_mut().clients.ready.push_back(slot);
        }
    }
}

impl Env for SimEnv {
    type Task = SimTask;

    #[inline]
    fn wall(&self) -> Wall {
        self.with(|state| self.read_clock(state, MachineClock::wall))
    }

    #[inline(always)]
    fn mono(&self) -> Mono {
        let state = &mut *self.shared.state.borrow_mut();
        state.count_call();
        state.clients.clock.unwrap_or_else(|| self.read_clock(state, MachineClock::mono))
    }

    #[inline(always)]
    fn holder_id(&self) -> u64 {
        let deployment = self.shared.state.borrow().deployment_of(self.process);
        deployment.and_then(|it| it.identity.read()).unwrap_or_else(|| self.random())
    }

    #[inline(always)]
    fn random(&self) -> u64 {
        let state = &mut *self.shared.state.borrow_mut();
        state.count_call();
        let Some(operation) = &state.clients.operation else { return state.random_of(self.process) };
        operation.randoms.set(operation.randoms.get() + 1);
        let origin = state.draws.origins.operation(operation.tag, 2);
        state.draws.draw(DrawPurpose::Random, origin, operation.randoms.get())
    }

    fn sleep_until(&self, at: Mono) -> impl Future<Output = ()> + 'static {
        Sleep { env: self.clone(), at, wait: None, is_before_retry: false }
    }

    fn sleep_until_retry(&self, at: Mono) -> impl Future<Output = ()> + 'static {
        Sleep { env: self.clone(), at, wait: None, is_before_retry: true }
    }

    fn skips_long_waits(&self) -> bool {
        self.shared.state.borrow().skips_long_waits()
    }

    fn spawn(&self, task: impl Future<Output = ()> + 'static) -> SimTask {
        self.spawn_task(None, None, Box::pin(task))
    }
}

/// A future that waits until the monotonic clock reaches a given time. The timer is set on the first poll.
struct Sleep {
    env: SimEnv,
    at: Mono,
    wait: Option<Rc<Wait>>,
    is_before_retry: bool,
}

impl Sleep {
    fn start_or_continue(&mut self, context: &Context<'_>) -> Poll<()> {
        let Sleep { env, at, wait, is_before_retry } = self;
        // An idle period can lengthen a pause that is already over, such as that after a time-out.
        let can_lengthen = *is_before_retry && env.shared.state.borrow().idle.is_allowed();
        if wait.is_none() && env.mono() >= *at && !can_lengthen {
            return Poll::Ready(());
        }
        let state = &mut *env.shared.state.borrow_mut();
        state.count_call();
        match wait {
            Some(wait) => wait.register(context),
            None => {
                let new = Rc::<Wait>::default();
                new.register(context);
                *wait = Some(new.clone());
                if can_lengthen {
                    state.set_retry_timer(env.process, *at, new);
                } else {
                    state.set_timer(env.process, *at, TimerAction::Sleep(new));
                }
            }
        }
        Poll::Pending
    }
}

impl Future for Sleep {
    type Output = ();

    #[inline]
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        match &self.wait {
            Some(wait) if !wait.is_open() => Poll::Ready(()),
            _ => self.start_or_continue(context),
        }
    }
}

impl Drop for Sleep {
    #[inline]
    fn drop(&mut self) {
        if let Some(wait) = &self.wait {
            wait.status.set(WaitStatus::Cancelled);
        }
    }
}

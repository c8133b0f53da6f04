//! The simulated machine as client code sees it, from the start of its process to its death.

use super::{Operation, WaitRef};
use crate::machine::{Due, MachineClock};
use crate::world::WorldState;
use fencepost_lock::{Env, TaskHandle};
use fencepost_model::{DrawPurpose, Instant, Mono, OwnerId, PointKind, ProcessId, Wall};
use std::cell::{Cell, RefCell};
use std::future::Future;
use std::hash::Hash;
use std::panic::panic_any;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll};

/// The number of calls that a task may make to its environment without yielding before it counts as spinning.
const CALLS_WITHOUT_WAITING: u32 = 100_000;

/// The panic payload that stops a spinning task.
pub(crate) struct Spinning;

/// The data that all environments of a run share.
pub(crate) struct Shared {
    pub state: RefCell<WorldState>,
    /// Tasks that were spawned, but that the main loop has not taken over yet.
    pub spawned: RefCell<Vec<Spawned>>,
}

pub(crate) struct Spawned {
    pub process: ProcessId,
    pub owner: Option<OwnerId>,
    pub operation: Option<Rc<Operation>>,
    pub handle: Rc<Handle>,
    pub future: Pin<Box<dyn Future<Output = ()>>>,
}

#[derive(Default)]
pub(crate) struct Handle {
    pub cancelled: Cell<bool>,
    /// The slot of the task; `None` before it has one, and after it has ended.
    pub slot: Cell<Option<u32>>,
}

/// The environment of client code in the simulated world. Clones refer to the same machine.
#[derive(Clone)]
pub struct SimEnv {
    pub(crate) shared: Rc<Shared>,
    pub(crate) process: ProcessId,
    pub(crate) incarnation: u16,
}

impl SimEnv {
    /// Calls into the simulated world. Client code can do nothing without this, so spinning is
    /// detected here.
    #[inline]
    pub(crate) fn with<T>(&self, act: impl FnOnce(&mut WorldState) -> T) -> T {
        let mut state = self.shared.state.borrow_mut();
        state.clients.calls += 1;
        if state.clients.calls > CALLS_WITHOUT_WAITING {
            // Count again from zero, because destructors also call the environment while the panic
            // unwinds.
            state.clients.calls = 0;
            drop(state);
            panic_any(Spinning);
        }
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

    /// Reads a clock. If a fault stops the process at this very point, the code gets the reading
    /// from when the process resumes. Nothing that the code does afterwards leaves the machine
    /// before that.
    #[inline]
    fn read_clock<T: Hash>(&self, state: &mut WorldState, read: impl Fn(&MachineClock, Instant) -> T) -> T {
        if state.watches_points(PointKind::ClockRead) {
            state.point(PointKind::ClockRead, self.process, state.clients.running_owner(), None);
        }
        let now = state.goes_on_at(self.process);
        let reading = read(state.machines.clock_of(self.process), now);
        state.note_reading(self.process, &reading);
        reading
    }

    fn spawn_for(&self, owner: Option<OwnerId>, task: impl Future<Output = ()> + 'static) -> SimTask {
        let handle = Rc::new(Handle::default());
        let (alive, operation) = self.with(|state| (self.is_alive(state), state.clients.operation.clone()));
        if alive {
            self.shared.spawned.borrow_mut().push(Spawned {
                process: self.process,
                owner: owner.or(operation.as_ref().map(|operation| operation.tag.owner)),
                operation,
                handle: handle.clone(),
                future: Box::pin(task),
            });
        }
        SimTask { shared: self.shared.clone(), handle }
    }

    pub(crate) fn spawn_owner(&self, owner: OwnerId, task: impl Future<Output = ()> + 'static) {
        self.spawn_for(Some(owner), task);
    }
}

pub struct SimTask {
    shared: Rc<Shared>,
    handle: Rc<Handle>,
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

    #[inline]
    fn mono(&self) -> Mono {
        self.with(|state| self.read_clock(state, MachineClock::mono))
    }

    fn random(&self) -> u64 {
        self.with(|state| {
            let (origin, n) = match &state.clients.operation {
                Some(operation) => {
                    operation.randoms.set(operation.randoms.get() + 1);
                    (state.draws.origins.operation(operation.tag, 2), operation.randoms.get())
                }
                None => {
                    let (incarnation, n) = state.machines[self.process].next_draw();
                    (state.draws.origins.process(self.process, incarnation, 1), n)
                }
            };
            state.draws.draw(DrawPurpose::Random, origin, n)
        })
    }

    fn sleep_until(&self, at: Mono) -> impl Future<Output = ()> + 'static {
        Sleep { env: self.clone(), at, wait: None }
    }

    fn spawn(&self, task: impl Future<Output = ()> + 'static) -> SimTask {
        self.spawn_for(None, task)
    }
}

/// A future that waits until the monotonic clock reaches a given time. The timer is set on the first poll.
struct Sleep {
    env: SimEnv,
    at: Mono,
    wait: Option<WaitRef>,
}

impl Future for Sleep {
    type Output = ();

    fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        let Sleep { env, at, wait } = self.get_mut();
        env.with(|state| {
            if wait.is_none() {
                if env.read_clock(state, MachineClock::mono) >= *at {
                    return Poll::Ready(());
                }
                let open = state.clients.waits.open_sleep();
                state.set_timer(env.process, *at, Due::Wait(open));
                *wait = Some(open);
            }
            state.clients.waits.take_result(wait, context).map(|_| ())
        })
    }
}

impl Drop for Sleep {
    fn drop(&mut self) {
        if let Some(wait) = self.wait {
            self.env.give_up(wait);
        }
    }
}

//! A set of tasks that are not `Send`, and are polled from inside one task of tokio.
//!
//! A task wakes another one without tokio's scheduler, so the commands of all callers reach a connection before
//! it writes. A panic in one task ends them all, and with them every lease.

use fencepost_lock::LocalBoxFuture;
use slab::Slab;
use std::cell::{Cell, RefCell};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::task::{Context, Wake, Waker};

#[derive(Clone, Copy)]
pub(super) struct TaskId {
    place: usize,
    serial: u64,
}

#[derive(Default)]
pub(super) struct Tasks {
    tasks: RefCell<Slab<Task>>,
    /// The waker of each place in `tasks`. The next task in that place uses it again.
    wakers: RefCell<Vec<Arc<TaskWaker>>>,
    queue: Arc<Queue>,
    /// An empty buffer, which is swapped with that of the queue.
    spare: Cell<Vec<usize>>,
    spawned: Cell<u64>,
    is_closed: Cell<bool>,
}

struct Task {
    serial: u64,
    /// `None` while it is being polled.
    future: Option<LocalBoxFuture<()>>,
    is_cancelled: bool,
}

#[derive(Default)]
struct Queue(Mutex<Woken>);

#[derive(Default)]
struct Woken {
    places: Vec<usize>,
    /// The waker of the surrounding task; `None` while that runs or is woken.
    sleeper: Option<Waker>,
}

struct TaskWaker {
    place: usize,
    is_queued: AtomicBool,
    queue: Arc<Queue>,
}

impl Queue {
    fn lock(&self) -> MutexGuard<'_, Woken> {
        self.0.lock().expect("nothing panics while the queue is locked")
    }
}

impl Wake for TaskWaker {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if !self.is_queued.swap(true, Ordering::AcqRel) {
            let mut woken = self.queue.lock();
            woken.places.push(self.place);
            let sleeper = woken.sleeper.take();
            drop(woken);
            sleeper.into_iter().for_each(Waker::wake);
        }
    }
}

impl Tasks {
    pub fn spawn(&self, future: LocalBoxFuture<()>) -> TaskId {
        let serial = self.spawned.replace(self.spawned.get() + 1);
        if self.is_closed.get() {
            return TaskId { place: 0, serial };
        }
        let place =
            self.tasks.borrow_mut().insert(Task { serial, future: Some(future), is_cancelled: false });
        let mut wakers = self.wakers.borrow_mut();
        if place == wakers.len() {
            let queue = self.queue.clone();
            wakers.push(Arc::new(TaskWaker { place, is_queued: AtomicBool::new(false), queue }));
        }
        wakers[place].wake_by_ref();
        TaskId { place, serial }
    }

    /// Drops the task in the next round, without polling it again.
    pub fn cancel(&self, id: TaskId) {
        if let Some(task) = self.tasks.borrow_mut().get_mut(id.place).filter(|it| it.serial == id.serial) {
            task.is_cancelled = true;
            self.wakers.borrow()[id.place].wake_by_ref();
        }
    }

    /// Polls each task that was woken before this call.
    pub fn poll_woken(&self) {
        let mut places = self.spare.take();
        {
            let mut woken = self.queue.lock();
            woken.sleeper = None;
            std::mem::swap(&mut woken.places, &mut places);
        }
        places.drain(..).for_each(|place| self.poll(place));
        self.spare.set(places);
    }

    /// Nothing is borrowed while a future is polled or dropped, because either may start and cancel tasks.
    fn poll(&self, place: usize) {
        let waker = self.wakers.borrow()[place].clone();
        waker.is_queued.swap(false, Ordering::AcqRel);
        let taken =
            self.tasks.borrow_mut().get_mut(place).map(|task| (task.future.take(), task.is_cancelled));
        let Some((Some(mut future), is_cancelled)) = taken else { return };
        if is_cancelled || future.as_mut().poll(&mut Context::from_waker(&waker.into())).is_ready() {
            self.tasks.borrow_mut().remove(place);
        } else {
            self.tasks.borrow_mut()[place].future = Some(future);
        }
    }

    /// Arranges that the next woken task wakes `sleeper`. Returns `false` if a task is woken already.
    pub fn try_sleep(&self, sleeper: &Waker) -> bool {
        let mut woken = self.queue.lock();
        woken.sleeper = woken.places.is_empty().then(|| sleeper.clone());
        woken.sleeper.is_some()
    }

    pub fn len(&self) -> usize {
        self.tasks.borrow().len()
    }

    /// Drops all tasks, and every task that is spawned from now on.
    pub fn close(&self) {
        self.is_closed.set(true);
        drop(self.tasks.take());
    }
}

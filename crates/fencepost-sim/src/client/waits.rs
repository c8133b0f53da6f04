//! Tracks what client code is waiting for: a reply, a timer, or whichever comes first.

use crate::waker;
use std::any::Any;
use std::task::{Context, Poll, Waker};

/// Identifies a wait. When the wait is over, its slot is reused and this reference becomes invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct WaitRef {
    slot: u32,
    generation: u32,
}

impl WaitRef {
    /// A placeholder that refers to no wait.
    pub const NONE: WaitRef = WaitRef { slot: 0, generation: u32::MAX };
}

/// The task or the waker to wake at the end of a wait.
enum Wake {
    /// One of our own tasks, by its slot.
    Task(u32),
    /// The waker of a combinator.
    Foreign(Waker),
}

pub(crate) enum WaitResult {
    Answer(Box<dyn Any>),
    /// The timer fired first. A sleep always ends like this.
    Elapsed,
    Broken,
    NeverSent,
}

/// A wait of client code for something in the simulated world. Its slot is reused.
#[derive(Default)]
struct Wait {
    /// Incremented when the slot is freed, which makes earlier references invalid.
    generation: u32,
    result: Option<WaitResult>,
    wake: Option<Wake>,
    /// The connection on which an answer is expected.
    connection: Option<u32>,
    /// Whether it only waits for time to pass, and not for a reply.
    is_sleep: bool,
}

#[derive(Default)]
pub(crate) struct Waits {
    slots: Vec<Wait>,
    free: Vec<u32>,
}

impl Waits {
    pub fn clear(&mut self) {
        let Waits { slots, free } = self;
        slots.clear();
        free.clear();
    }

    #[inline]
    pub fn open_sleep(&mut self) -> WaitRef {
        self.open_as(None, true)
    }

    #[inline]
    pub fn open(&mut self, connection: Option<u32>) -> WaitRef {
        self.open_as(connection, false)
    }

    #[inline(always)]
    fn open_as(&mut self, connection: Option<u32>, is_sleep: bool) -> WaitRef {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(Wait::default());
            u32::try_from(self.slots.len() - 1).expect("fewer than 2^32 waits at once")
        });
        let wait = &mut self.slots[slot as usize];
        (wait.connection, wait.is_sleep) = (connection, is_sleep);
        WaitRef { slot, generation: wait.generation }
    }

    #[inline]
    fn get(&self, wait: WaitRef) -> Option<&Wait> {
        self.slots.get(wait.slot as usize).filter(|found| found.generation == wait.generation)
    }

    #[inline]
    fn get_mut(&mut self, wait: WaitRef) -> Option<&mut Wait> {
        self.slots.get_mut(wait.slot as usize).filter(|found| found.generation == wait.generation)
    }

    /// Returns the result of a future's wait, and frees the slot. If there is no result yet, the
    /// task of this context will be woken.
    #[inline(always)]
    pub fn take_result(&mut self, wait: &mut Option<WaitRef>, context: &Context<'_>) -> Poll<WaitResult> {
        let open = wait.expect("a future that is over is not polled again");
        let found = self.get_mut(open).expect("a wait lives as long as its future");
        if let Some(result) = found.result.take() {
            self.close(open);
            *wait = None;
            return Poll::Ready(result);
        }
        found.wake = Some(match waker::task_of(context.waker()) {
            Some(task) => Wake::Task(task),
            None => Wake::Foreign(context.waker().clone()),
        });
        Poll::Pending
    }

    /// Ends a wait, unless it has ended already. Returns the task that can go on; a combinator is
    /// woken here.
    #[inline]
    pub fn end(&mut self, wait: WaitRef, result: WaitResult) -> Option<u32> {
        let wait = self.get_mut(wait).filter(|wait| wait.result.is_none())?;
        wait.result = Some(result);
        match wait.wake.take()? {
            Wake::Task(task) => Some(task),
            Wake::Foreign(waker) => {
                waker.wake();
                None
            }
        }
    }

    /// Whether somebody still waits and there is no result yet.
    #[inline]
    pub fn is_open(&self, wait: WaitRef) -> bool {
        self.get(wait).is_some_and(|wait| wait.result.is_none())
    }

    pub fn is_sleep(&self, wait: WaitRef) -> bool {
        self.get(wait).is_some_and(|wait| wait.is_sleep)
    }

    /// The connection on which an answer is expected.
    #[inline]
    pub fn connection(&self, wait: WaitRef) -> Option<u32> {
        self.get(wait)?.connection
    }

    /// Frees the slot. Returns the connection on which an answer was expected.
    #[inline(always)]
    pub fn close(&mut self, wait: WaitRef) -> Option<u32> {
        let found = self.get_mut(wait)?;
        found.generation = found.generation.wrapping_add(1);
        (found.result, found.wake) = (None, None);
        let connection = found.connection;
        self.free.push(wait.slot);
        connection
    }
}

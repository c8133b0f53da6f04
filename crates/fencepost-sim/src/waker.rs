//! Allocation-free wakers, whose data pointer encodes the run and task numbers. Waking adds the task to a
//! thread-local list, unless the waker belongs to an earlier run.

use crate::memory::Region;
use std::cell::{Cell, RefCell};
use std::task::{RawWaker, RawWakerVTable, Waker};

thread_local! {
    /// Whether any task may have been woken. This is checked after every step, and is rarely true.
    static HAS_WOKEN: Cell<bool> = const { Cell::new(false) };
    static WOKEN: RefCell<Woken> = const { RefCell::new(Woken { run: 0, tasks: Vec::new() }) };
}

struct Woken {
    run: u32,
    tasks: Vec<u32>,
}

static VTABLE: RawWakerVTable = RawWakerVTable::new(clone, wake, wake, forget);

fn clone(data: *const ()) -> RawWaker {
    RawWaker::new(data, &VTABLE)
}

fn forget(_data: *const ()) {}

fn wake(data: *const ()) {
    let (run, task) = ((data as u64 >> 32) as u32, data as u64 as u32);
    WOKEN.with_borrow_mut(|woken| {
        if woken.run == run {
            if woken.tasks.len() == woken.tasks.capacity() {
                // The list of woken tasks outlives the run, so allocate it outside the run's memory arena.
                Region::outside(|| woken.tasks.reserve(64));
            }
            woken.tasks.push(task);
            HAS_WOKEN.set(true);
        }
    });
}

/// Begins a run on this thread, and returns its number. Wakers of earlier runs have no effect from
/// now on.
pub(crate) fn begin_run() -> u32 {
    HAS_WOKEN.set(false);
    WOKEN.with_borrow_mut(|woken| {
        woken.run = woken.run.wrapping_add(1);
        woken.tasks.clear();
        woken.run
    })
}

pub(crate) fn waker(run: u32, task: u32) -> Waker {
    let data = (u64::from(run) << 32 | u64::from(task)) as usize as *const ();
    // SAFETY: the data word is never dereferenced; every function of the table only reads its bits.
    unsafe { Waker::from_raw(RawWaker::new(data, &VTABLE)) }
}

/// The task that a waker belongs to; `None` if this module did not create the waker.
pub(crate) fn task_of(waker: &Waker) -> Option<u32> {
    std::ptr::eq(waker.vtable(), &VTABLE).then(|| waker.data() as u64 as u32)
}

#[inline]
pub(crate) fn has_woken() -> bool {
    HAS_WOKEN.get()
}

/// Moves the tasks that were woken through wakers to `ready`.
#[cold]
pub(crate) fn take_woken(ready: &mut std::collections::VecDeque<u32>) {
    HAS_WOKEN.set(false);
    WOKEN.with_borrow_mut(|woken| ready.extend(woken.tasks.drain(..)));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_waker_of_an_earlier_run_wakes_nobody() {
        let old = waker(begin_run(), 7);
        let new = waker(begin_run(), 9);
        old.wake_by_ref();
        new.wake_by_ref();
        let mut ready = std::collections::VecDeque::new();
        assert!(has_woken());
        take_woken(&mut ready);
        assert!(!has_woken(), "each is woken once");
        assert_eq!(ready, [9]);
        assert_eq!(task_of(&new), Some(9));
        assert_eq!(task_of(Waker::noop()), None);
    }
}

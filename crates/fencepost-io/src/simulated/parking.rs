//! The exchange between the host and the hooks through which its runtime sleeps and wakes itself.

use std::cell::{Cell, RefCell};
use std::task::Waker;

thread_local! {
    /// The milliseconds for which the running runtime wants to sleep; negative for ever, and 0 if it has work.
    pub(super) static SLEEP: Cell<i32> = const { Cell::new(0) };
    /// Woken when `SLEEP` is set.
    pub(super) static HOST: RefCell<Option<Waker>> = const { RefCell::new(None) };
    /// The `eventfd` that this thread has created last.
    pub(super) static NEWEST_EVENT_FILE: Cell<Option<i32>> = const { Cell::new(None) };
}

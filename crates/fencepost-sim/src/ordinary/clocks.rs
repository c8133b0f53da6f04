//! Sets the clocks that madsim shows to `SystemTime` and `Instant`.
//!
//! madsim has one clock for all machines, which can only be advanced. A machine has two, which may also go back. So
//! this module writes madsim's private fields, through copies of its types. `Cargo.toml` pins madsim's version.

#![expect(clippy::disallowed_types, reason = "this module defines what these clocks show")]

use fencepost_model::{Mono, Wall};
use madsim::time::TimeHandle;
use spin::Mutex;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// A copy of `madsim::time::TimeHandle`.
struct Handle {
    timer: Arc<Mutex<naive_timer::Timer>>,
    clock: Arc<Mutex<Readings>>,
}

/// A copy of `madsim::time::ClockInner`.
struct Readings {
    base_time: SystemTime,
    base_instant: Instant,
    advance: Duration,
}

pub(super) struct Clocks {
    handle: TimeHandle,
    /// The `Instant` for a monotonic reading of zero.
    zero: Instant,
}

impl Clocks {
    /// Panics if madsim's types differ from the copies.
    pub fn of_this_runtime() -> Clocks {
        let (handle, probe) = (TimeHandle::current(), Duration::new(1, 2));
        let (time, zero) = (handle.now_time(), handle.now_instant());
        handle.advance(probe);
        let clocks = Clocks { handle, zero };
        let seen = clocks.readings().try_lock().map(|it| (it.base_time, it.base_instant, it.advance));
        assert!(seen == Some((time, zero, probe)), "madsim's clock has another layout than its copy");
        clocks.readings().lock().advance = Duration::ZERO;
        clocks
    }

    fn readings(&self) -> &Mutex<Readings> {
        &self.copy().clock
    }

    pub fn has_timer(&self) -> bool {
        self.copy().timer.lock().next().is_some()
    }

    fn copy(&self) -> &Handle {
        const { assert!(size_of::<Handle>() == size_of::<TimeHandle>()) };
        // SAFETY: the copies have the fields of madsim's types in the same order, and the same compiler lays them
        // out. `of_this_runtime` compares every field with madsim's own answers before any is written.
        unsafe { &*std::ptr::from_ref(&self.handle).cast::<Handle>() }
    }

    pub fn set(&self, wall: Wall, mono: Mono) {
        let mut readings = self.readings().lock();
        readings.base_time = UNIX_EPOCH + Duration::from_nanos(wall.0.max(0) as u64);
        readings.base_instant = self.zero + Duration::from_nanos(mono.0);
    }
}

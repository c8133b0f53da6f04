//! The clocks that a program reads. They show virtual time, as if each program had its own machine.

use fencepost_model::Instant;

/// The monotonic clock at the start of a run, in nanoseconds. It is not 0, because some runtimes
/// take that for an error.
const UPTIME_AT_START: i64 = 1_000_000_000_000;

/// The wall clock at the start of a run, in nanoseconds since 1970. It is the same in each run,
/// because programs derive tokens and file names from it.
pub const WALL_AT_START: i64 = 1_800_000_000_000_000_000;

/// The difference between the clocks of two machines, in nanoseconds. If they were equal, programs
/// that seed their random numbers from a clock would draw the same ones.
const CLOCK_DIFFERENCE: i64 = 1_000_003;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Clocks {
    machine_offset: i64,
    step_offset: i64,
}

/// The clock that a program reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Clock {
    /// Counts from the start of the machine and is never set.
    Monotonic,
    /// Shows the date and can be set.
    Wall,
}

impl Clock {
    /// Maps a Linux clock id, such as `CLOCK_REALTIME`, to its virtual clock. `None` for CPU-time clocks.
    pub const fn of(id: i32) -> Option<Clock> {
        match id {
            libc::CLOCK_REALTIME
            | libc::CLOCK_REALTIME_COARSE
            | libc::CLOCK_REALTIME_ALARM
            | libc::CLOCK_TAI => Some(Clock::Wall),
            libc::CLOCK_MONOTONIC
            | libc::CLOCK_MONOTONIC_RAW
            | libc::CLOCK_MONOTONIC_COARSE
            | libc::CLOCK_BOOTTIME
            | libc::CLOCK_BOOTTIME_ALARM => Some(Clock::Monotonic),
            _ => None,
        }
    }
}

impl Clocks {
    pub fn of_machine(number: usize) -> Clocks {
        Clocks { machine_offset: number as i64 * CLOCK_DIFFERENCE, step_offset: 0 }
    }

    pub fn step(&mut self, nanos: i64) {
        self.step_offset += nanos;
    }

    /// Sets the wall clock so that it shows `wall` at this instant. Returns how far it has jumped.
    pub fn set_wall(&mut self, wall: i64, at: Instant) -> i64 {
        let jump = wall - self.read(Clock::Wall, at);
        self.step(jump);
        jump
    }

    /// The reading of the clock at an instant, in nanoseconds.
    pub fn read(&self, clock: Clock, at: Instant) -> i64 {
        self.zero(clock) + at.0 as i64
    }

    /// Converts a clock reading in nanoseconds to an instant of the run. Readings from before the run map to
    /// its start.
    pub fn instant_of(&self, clock: Clock, reading: i64) -> Instant {
        Instant(u64::try_from(reading.saturating_sub(self.zero(clock))).unwrap_or(0))
    }

    fn zero(&self, clock: Clock) -> i64 {
        match clock {
            Clock::Monotonic => UPTIME_AT_START + self.machine_offset,
            Clock::Wall => WALL_AT_START + self.machine_offset + self.step_offset,
        }
    }
}

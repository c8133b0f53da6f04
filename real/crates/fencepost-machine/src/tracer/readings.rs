//! Recognises threads that do nothing but read the clock until it shows a certain time.
//!
//! Virtual time stands still while a thread works, so such a loop would never end. Each of its
//! readings becomes a short wait instead. Messages arrive meanwhile, and other programs go on.
//!
//! The stub reports readings in batches. Once they look like a loop, it reports each one.

use super::Tracer;
use super::clocks::Clock;
use super::registers::Registers;
use super::thread::{ProcessorTime, State};
use crate::host::{Host, ProgramId};
use fencepost_model::{Instant, Span};
use libc::pid_t;
use nix::errno::Errno;

/// The thread's CPU time is checked once per this many clock readings.
const READINGS_PER_CHECK: u32 = 10_000;
/// For detecting busy-wait loops, a wait whose deadline has already passed counts as this many clock
/// readings, because it costs as much.
const EMPTY_WAIT: u32 = 20;
/// A thread that reads the clock at more distinct stack depths than this is not busy-waiting. This excludes
/// compilers that time their own steps, such as Node's.
const MAX_LOOP_DEPTHS: u32 = 16;
/// Some loops only wait for the clock to move at all, as Python's `Connection.poll()` does. So time takes one step after
/// this many readings in a row, if they come from very few stack depths.
const TIGHT_LOOP: u32 = 128;
const MAX_TIGHT_DEPTHS: u32 = 2;
/// The minimum virtual time that passes per clock reading in a loop.
const MIN_STEP: Span = Span::from_micros(1);
/// The maximum for that time. It bounds the error for a loop that ends after a number of turns.
const MAX_STEP: Span = Span::from_millis(10);
/// A busy-wait loop overshoots by at most `1 / PRECISION` of its duration.
const PRECISION: u64 = 100;

/// The clock readings of a thread since its last wait.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Readings {
    /// The number of clock readings since the CPU time was last checked.
    count: u32,
    /// A bit set of the stack depths, modulo 64, at which the thread has read the clock. A busy-wait loop
    /// sets only a few bits.
    depths: u64,
    /// The value of `depths` at the last check.
    loop_depths: u64,
    /// The thread's CPU time at the last check; `None` before the first.
    used: Option<ProcessorTime>,
    /// When the thread began to busy-wait on the clock; `None` if it is not busy-waiting.
    spins_since: Option<Instant>,
    /// Whether the readings before the last check came from few stack depths.
    is_suspect: bool,
    row: Row,
}

/// The latest readings of a thread that came from very few stack depths, without a stop at any other call.
#[derive(Clone, Copy, Debug, Default)]
struct Row {
    count: u32,
    depths: u64,
}

/// The clock readings for which one stop stands.
#[derive(Clone, Copy, Debug)]
pub(super) struct Batch {
    pub count: u32,
    /// The bit set of their stack depths.
    pub depths: u64,
}

impl Batch {
    /// One reading. The stub computes the bit of a depth in the same way.
    pub const fn single(stack_pointer: u64) -> Batch {
        Batch { count: 1, depths: 1 << (stack_pointer / 16 % 64) }
    }
}

impl Row {
    /// Adds readings, and returns whether they complete a tight loop.
    fn add(&mut self, batch: Batch) -> bool {
        if (self.depths | batch.depths).count_ones() > MAX_TIGHT_DEPTHS {
            *self = Row::default();
        }
        let before = self.count;
        (self.count, self.depths) = (before.saturating_add(batch.count), self.depths | batch.depths);
        before < TIGHT_LOOP && self.count >= TIGHT_LOOP
    }
}

impl Readings {
    /// Whether the thread may be busy-waiting, so that the tracer has to see each of its readings.
    pub fn is_suspect(&self) -> bool {
        self.is_suspect
    }

    /// Records that the thread waits. This resets the counters, unless `deadline` has already passed.
    pub fn record_wait(&mut self, deadline: Option<Instant>, now: Instant) {
        match deadline {
            Some(deadline) if deadline <= now => self.count += EMPTY_WAIT,
            _ => *self = Readings::default(),
        }
    }
}

/// Whether the call reads a clock that shows virtual time.
fn reads_clock(call: &Registers) -> bool {
    match call.number {
        libc::SYS_clock_gettime => Clock::of(call.int(0)).is_some(),
        libc::SYS_gettimeofday | libc::SYS_times => true,
        #[cfg(target_arch = "x86_64")]
        libc::SYS_time => true,
        _ => false,
    }
}

impl Tracer {
    /// Whether this call is a clock reading in a busy-wait loop. If so, the thread is held until virtual time
    /// advances.
    pub(super) fn hold_if_spinning(&mut self, id: pid_t, call: &Registers) -> bool {
        let batch = reads_clock(call).then(|| self.batch_of(id, call));
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        let Some(batch) = batch else {
            thread.readings.row = Row::default();
            return false;
        };
        if thread.readings.row.add(batch) {
            self.advance(self.now + MIN_STEP);
        }
        self.count_readings(id, batch)
    }

    /// The same as [`Tracer::hold_if_spinning`], for a thread that reads the time-stamp counter.
    #[cfg(target_arch = "x86_64")]
    pub(super) fn hold_counter_if_spinning(&mut self, id: pid_t) -> bool {
        Registers::read(id).is_ok_and(|it| self.count_readings(id, Batch::single(it.stack_pointer())))
    }

    /// Counts clock readings, and returns whether the thread is held.
    fn count_readings(&mut self, id: pid_t, batch: Batch) -> bool {
        let now = self.now;
        let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
        thread.readings.count += batch.count;
        thread.readings.depths |= batch.depths;
        if batch.depths & !thread.readings.loop_depths != 0 {
            // The thread has left its loop.
            thread.readings.spins_since = None;
        }
        if thread.readings.count >= READINGS_PER_CHECK {
            let used = thread.processor_time();
            let before = thread.readings.used.replace(used);
            // A busy-wait loop reads the clock at few stack depths and, unlike real work, spends most of its
            // time in the kernel once each reading is a stop.
            thread.readings.loop_depths = std::mem::take(&mut thread.readings.depths);
            let is_loop = thread.readings.loop_depths.count_ones() <= MAX_LOOP_DEPTHS;
            let is_idle = std::mem::replace(&mut thread.readings.is_suspect, is_loop)
                && is_loop
                && before.is_some_and(|before| {
                    used.user.saturating_sub(before.user) <= used.kernel.saturating_sub(before.kernel)
                });
            let since = thread.readings.spins_since.unwrap_or(now);
            thread.readings.spins_since = is_idle.then_some(since);
            thread.readings.count = 0;
        }
        let Some(since) = thread.readings.spins_since else {
            return thread.readings.used.is_some() && self.take_step(id, batch.count);
        };
        thread.state = State::Spinning {
            since,
            until: now + Span(now.since(since).0 / PRECISION).clamp(MIN_STEP, MAX_STEP),
        };
        true
    }

    /// Lets a little time pass for a thread that works and reads the clock without ever waiting. Holds the thread
    /// if a deadline of its program has come, because it may be waiting for that. Returns whether it is held.
    fn take_step(&mut self, id: pid_t, readings: u32) -> bool {
        self.advance(self.now + MIN_STEP.saturating_mul(readings.into()));
        let (now, program) = (self.now, ProgramId(self.threads[&id].program));
        let is_due = self.next_deadline(program).is_some_and(|deadline| deadline < now);
        if is_due {
            let thread = self.threads.get_mut(&id).expect("a stopped thread is known to the tracer");
            thread.state = State::Spinning { since: now, until: now };
        }
        is_due
    }

    /// Completes the pending clock reading of a busy-waiting thread.
    pub(super) fn complete_clock_reading(&mut self, id: pid_t) -> nix::Result<()> {
        self.threads.get_mut(&id).expect("a stopped thread is known to the tracer").state = State::Running;
        let reading = match Registers::read(id) {
            #[cfg(target_arch = "x86_64")]
            Ok(_) if Tracer::reads_counter(id) == Ok(true) => self.answer_counter(id),
            call => call.and_then(|call| self.execute(id, call)),
        };
        match reading {
            // The thread was killed in the meantime. Its exit is reported separately.
            Err(Errno::ESRCH) => Ok(()),
            reading => reading.map(drop),
        }
    }
}

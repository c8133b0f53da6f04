//! The timer that wakes the tracer while programs run.

use nix::sys::signal::{SaFlags, SigAction, SigEvent, SigHandler, SigSet, SigevNotify, Signal, sigaction};
use nix::sys::time::{TimeSpec, TimeValLike};
use nix::sys::timer::{Expiration, Timer, TimerSetTimeFlags};
use nix::time::ClockId;
use nix::unistd::gettid;

/// The interval at which the tracer checks for programs that blocked in an untraced call, in microseconds.
const TICK: i64 = 300;
/// The factor by which the tracer lengthens its polling interval while a program stays busy. It is also the
/// number of polls after which this happens.
const SLOWDOWN: u32 = 8;

/// Interrupts the thread that created it every [`TICK`] microseconds.
#[derive(Debug)]
pub(super) struct Tick {
    timer: Timer,
    /// The number of ticks since all programs last waited.
    count: u32,
}

impl Tick {
    #[allow(unsafe_code, reason = "installs a signal handler that does nothing")]
    pub fn start() -> nix::Result<Tick> {
        extern "C" fn nothing(_: libc::c_int) {}
        let action = SigAction::new(SigHandler::Handler(nothing), SaFlags::empty(), SigSet::empty());
        // SAFETY: the handler does nothing.
        unsafe { sigaction(Signal::SIGUSR2, &action)? };
        let notify =
            SigevNotify::SigevThreadId { signal: Signal::SIGUSR2, thread_id: gettid().as_raw(), si_value: 0 };
        let mut tick = Tick { timer: Timer::new(ClockId::CLOCK_MONOTONIC, SigEvent::new(notify))?, count: 0 };
        tick.every(TICK).map(|()| tick)
    }

    fn every(&mut self, micros: i64) -> nix::Result<()> {
        self.timer.set(Expiration::Interval(TimeSpec::microseconds(micros)), TimerSetTimeFlags::empty())
    }

    /// Keeps the long interval, for a tracer that rarely lets a thread block in the kernel.
    pub fn stay_slow(&mut self) -> nix::Result<()> {
        self.every(TICK * i64::from(SLOWDOWN))
    }

    /// Counts a tick, and lengthens the interval if a program stays busy, as it does at start-up.
    pub fn slow_down(&mut self) -> nix::Result<()> {
        self.count += 1;
        if self.count == SLOWDOWN { self.every(TICK * i64::from(SLOWDOWN)) } else { Ok(()) }
    }

    pub fn reset(&mut self) -> nix::Result<()> {
        if std::mem::take(&mut self.count) >= SLOWDOWN { self.every(TICK) } else { Ok(()) }
    }
}

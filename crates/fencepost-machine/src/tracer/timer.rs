//! Emulates programs' kernel timers in virtual time, and provides the tracer's own timers.

use super::clocks::{Clock, Clocks};
use super::descriptor::inode;
use super::program::Program;
use super::registers::Registers;
use super::{memory, sys};
use fencepost_model::Instant;
use libc::pid_t;
use nix::sys::signal::{
    SaFlags, SigAction, SigEvent, SigHandler, SigSet, SigevNotify, Signal, kill, sigaction,
};
use nix::sys::time::{TimeSpec, TimeValLike};
use nix::sys::timer::{Expiration, Timer, TimerSetTimeFlags};
use nix::time::ClockId;
use nix::unistd::{Pid, gettid};
use std::collections::BTreeMap;
use std::os::fd::{AsRawFd, OwnedFd};

/// The armed timers of all programs.
#[derive(Debug, Default)]
pub(super) struct Timers {
    /// Timers of `alarm` and `setitimer`, by process.
    alarms: BTreeMap<pid_t, Expiry>,
    /// Timers of `timerfd`, by process and descriptor, each with a copy of the descriptor.
    descriptors: BTreeMap<(pid_t, i32), (Expiry, OwnedFd)>,
}

#[derive(Clone, Copy, Debug)]
struct Expiry {
    at: Instant,
    /// The timer's period in nanoseconds; 0 for a one-shot timer.
    every: u64,
}

impl Timers {
    /// Emulates a system call that sets a timer, and returns its result. Returns `None` for CPU-time timers,
    /// which are left to the kernel.
    pub fn set(
        &mut self,
        thread: pid_t,
        process: pid_t,
        call: &Registers,
        clocks: &Clocks,
        now: Instant,
    ) -> nix::Result<Option<i64>> {
        let after = |nanos: i64, every: i64| {
            let due = Expiry { at: Instant(now.0.saturating_add(nanos as u64)), every: every.max(0) as u64 };
            (nanos > 0).then_some(due)
        };
        match call.number {
            #[cfg(target_arch = "x86_64")]
            libc::SYS_alarm => {
                let left =
                    self.alarms.get(&process).map_or(0, |due| due.at.since(now).0.div_ceil(1_000_000_000));
                self.set_alarm(process, after(i64::from(call.arguments[0] as u32) * 1_000_000_000, 0));
                return Ok(Some(left as i64));
            }
            libc::SYS_setitimer if call.int(0) != libc::ITIMER_REAL => return Ok(None),
            libc::SYS_setitimer => {
                if call.arguments[2] != 0 {
                    memory::write(thread, call.arguments[2], &[0; 32])?;
                }
                let due = match call.arguments[1] {
                    0 => None,
                    new => after(memory::timeval(thread, new + 16)?, memory::timeval(thread, new)?),
                };
                self.set_alarm(process, due);
            }
            _ => {
                let descriptor = call.int(0);
                let (every, first) = (
                    memory::timespec(thread, call.arguments[2])?,
                    memory::timespec(thread, call.arguments[2] + 16)?,
                );
                let is_absolute = call.int(1) & libc::TFD_TIMER_ABSTIME != 0;
                let due = match first {
                    0 => None,
                    first if is_absolute => {
                        // Infer which clock an absolute expiry time refers to from its size: the wall clock
                        // and the monotonic clock are decades apart.
                        let is_wall = first > clocks.read(Clock::Wall, Instant::START) / 2;
                        let clock = if is_wall { Clock::Wall } else { Clock::Monotonic };
                        Some(Expiry {
                            at: clocks.instant_of(clock, first).max(now),
                            every: every.max(0) as u64,
                        })
                    }
                    first => after(first, every),
                };
                self.descriptors.remove(&(process, descriptor));
                if let Some(due) = due {
                    let copy = sys::copy_descriptor(process, descriptor)?;
                    self.descriptors.insert((process, descriptor), (due, copy));
                }
            }
        }
        Ok(Some(0))
    }

    fn set_alarm(&mut self, process: pid_t, due: Option<Expiry>) {
        match due {
            Some(due) => self.alarms.insert(process, due),
            None => self.alarms.remove(&process),
        };
    }

    /// Disarms the timers of all processes for which `is_gone` is true.
    pub fn remove(&mut self, is_gone: impl Fn(pid_t) -> bool) {
        self.alarms.retain(|process, _| !is_gone(*process));
        self.descriptors.retain(|(process, _), _| !is_gone(*process));
    }

    pub fn next(&self, program: &Program) -> Option<Instant> {
        let alarms = self.alarms.iter().filter(|(process, _)| program.contains(**process));
        let descriptors = self.descriptors.iter().filter(|((process, _), _)| program.contains(*process));
        alarms.map(|(_, due)| due.at).chain(descriptors.map(|(_, (due, _))| due.at)).min()
    }

    /// Fires one timer of the program that is due at this instant. Returns false if there is none.
    pub fn expire(&mut self, program: &Program, at: Instant) -> nix::Result<bool> {
        let alarm = self.alarms.iter_mut().find(|(process, due)| due.at == at && program.contains(**process));
        if let Some((process, due)) = alarm {
            let process = *process;
            if !due.rearm() {
                self.alarms.remove(&process);
            }
            // Ignore errors: the process may already have exited.
            let _ = kill(Pid::from_raw(process), Signal::SIGALRM);
            return Ok(true);
        }
        let mut descriptors = self.descriptors.iter_mut();
        let timer = descriptors.find(|((process, _), (due, _))| due.at == at && program.contains(*process));
        let Some((key, (due, copy))) = timer else { return Ok(false) };
        let key = *key;
        let is_open = inode(key.0, key.1) == inode(std::process::id() as pid_t, copy.as_raw_fd());
        if is_open {
            sys::expire_timer(copy)?;
        }
        if !is_open || !due.rearm() {
            self.descriptors.remove(&key);
        }
        Ok(true)
    }
}

impl Expiry {
    /// Schedules the next firing. Returns false for a one-shot timer.
    fn rearm(&mut self) -> bool {
        self.at.0 += self.every;
        self.every > 0
    }
}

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

    /// Counts a tick, and lengthens the interval if a program stays busy, as it does at start-up.
    pub fn slow_down(&mut self) -> nix::Result<()> {
        self.count += 1;
        if self.count == SLOWDOWN { self.every(TICK * i64::from(SLOWDOWN)) } else { Ok(()) }
    }

    pub fn reset(&mut self) -> nix::Result<()> {
        if std::mem::take(&mut self.count) >= SLOWDOWN { self.every(TICK) } else { Ok(()) }
    }
}

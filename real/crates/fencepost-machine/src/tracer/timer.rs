//! Emulates the timers of programs in virtual time: `alarm`, `setitimer`, POSIX timers and `timerfd`. Timers
//! that count processor time are left to the kernel.

use super::clocks::Clock;
use super::descriptor::Descriptor;
use super::program::Program;
use super::registers::Registers;
use super::thread::has_signal;
use super::timer_file::TimerFile;
use super::{Tracer, memory, sys};
use crate::host::UncontrolledAction;
use fencepost_model::Instant;
use libc::pid_t;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use std::collections::BTreeMap;

/// The timers of all programs.
#[derive(Debug, Default)]
pub(super) struct Timers {
    timers: BTreeMap<Key, Timer>,
    /// The number of marks that have been given to `timerfd` files.
    marks: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Alarm(pid_t),
    /// A process and the kernel's id of one of its POSIX timers.
    Posix(pid_t, i32),
    /// The mark of a [`TimerFile`].
    File(u64),
}

#[derive(Debug)]
struct Timer {
    process: pid_t,
    clock: Clock,
    /// `None` if the timer is not armed.
    due: Option<Instant>,
    /// The period in nanoseconds; 0 for a one-shot timer.
    every: i64,
    action: Action,
}

#[derive(Debug)]
enum Action {
    Alarm,
    /// `None` for a POSIX timer that is only read.
    Signal(Option<TimerSignal>),
    File(TimerFile),
}

#[derive(Debug)]
struct TimerSignal {
    timer: i32,
    signal: i32,
    value: u64,
    /// `None` if any thread of the process may get the signal.
    thread: Option<pid_t>,
    /// The expirations that have not got a signal of their own since the last one was sent.
    overrun: i32,
}

impl Timer {
    fn new(process: pid_t, clock: Clock, action: Action) -> Timer {
        Timer { process, clock, due: None, every: 0, action }
    }

    /// The time until the next expiration in nanoseconds; 0 only if the timer is not armed.
    fn time_left(&self, now: Instant) -> i64 {
        self.due.map_or(0, |due| due.0.saturating_sub(now.0).clamp(1, i64::MAX as u64) as i64)
    }

    /// Writes an `itimerspec` or `itimerval`, unless the address is null.
    fn show(&self, thread: pid_t, address: u64, now: Instant, unit: i64) -> nix::Result<()> {
        let left = self.time_left(now).saturating_add(unit - 1);
        let setting = [self.every, left].map(|nanos| memory::time_bytes(nanos, unit));
        if address == 0 { Ok(()) } else { memory::write(thread, address, setting.as_flattened()) }
    }

    fn arm_after(&mut self, nanos: i64, every: i64, now: Instant) {
        (self.due, self.every) = ((nanos > 0).then(|| Instant(now.0.saturating_add(nanos as u64))), every);
    }

    /// Fires the timer, once for all its expirations up to `now`.
    fn fire(&mut self, due: Instant, now: Instant, program: &Program) -> nix::Result<()> {
        let every = self.every as u64;
        let missed = now.0.saturating_sub(due.0).checked_div(every).unwrap_or(0);
        self.due = (every > 0).then(|| Instant(due.0.saturating_add((missed + 1).saturating_mul(every))));
        // Signals fail only if their receiver has exited.
        match &mut self.action {
            Action::Alarm => _ = kill(Pid::from_raw(self.process), Signal::SIGALRM),
            Action::Signal(None) => {}
            Action::Signal(Some(signal)) => _ = signal.send(self.process, missed.min(i32::MAX as u64) as i32),
            Action::File(file) => match file.find_holder(program) {
                Some(_) => file.expire(missed + 1)?,
                None => self.due = None,
            },
        }
        Ok(())
    }
}

impl TimerSignal {
    fn send(&mut self, process: pid_t, missed: i32) -> nix::Result<()> {
        let pending = if self.thread.is_some() { "SigPnd:" } else { "ShdPnd:" };
        if has_signal(self.thread.unwrap_or(process), pending, self.signal) {
            self.overrun = self.overrun.saturating_add(missed).saturating_add(1);
            return Ok(());
        }
        self.overrun = missed;
        // The fields of `siginfo_t` for a timer.
        let (low, high) = (self.value as i32, (self.value >> 32) as i32);
        let mut info = [0; 32];
        info[..8].copy_from_slice(&[self.signal, 0, libc::SI_TIMER, 0, self.timer, missed, low, high]);
        sys::queue_signal(process, self.thread, &info)
    }
}

impl Timers {
    /// Disarms the timers of all processes for which `is_gone` is true.
    pub fn remove(&mut self, is_gone: impl Fn(pid_t) -> bool) {
        self.timers.retain(|_, timer| !is_gone(timer.process));
    }

    /// Removes the timers of a process that has ended, except for files that another process has open.
    pub fn handle_exit(&mut self, process: pid_t, program: &Program) {
        for timer in self.timers.values_mut().filter(|timer| timer.process == process) {
            if let Action::File(file) = &mut timer.action {
                timer.process = file.find_holder(program).unwrap_or(process);
            }
        }
        self.remove(|owner| owner == process);
    }

    /// Removes the timers that do not survive `execve`.
    pub fn handle_exec(&mut self, process: pid_t) {
        self.timers.retain(|key, _| !matches!(key, Key::Posix(owner, _) if *owner == process));
    }

    pub fn is_armed_in(&self, process: pid_t) -> bool {
        self.timers.values().any(|timer| timer.process == process && timer.due.is_some())
    }

    pub fn next(&self, program: &Program) -> Option<Instant> {
        self.timers.values().filter(|timer| program.contains(timer.process)).filter_map(|it| it.due).min()
    }

    /// Fires one timer of the program that is due at `at`. Returns false if there is none.
    pub fn expire(&mut self, program: &Program, at: Instant, now: Instant) -> nix::Result<bool> {
        let mut timers = self.timers.iter_mut();
        let Some((key, timer)) = timers.find(|(_, it)| it.due == Some(at) && program.contains(it.process))
        else {
            return Ok(false);
        };
        timer.fire(at, now, program)?;
        if let (key @ Key::File(_), None) = (*key, timer.due) {
            self.timers.remove(&key);
        }
        Ok(true)
    }

    /// Records a POSIX timer that the kernel has created. The kernel's timer is never armed.
    pub fn add_posix_timer(&mut self, thread: pid_t, process: pid_t, call: &Registers) -> nix::Result<()> {
        let Some(clock) = Clock::of(call.int(0)) else { return Ok(()) };
        let timer = i32::from_ne_bytes(memory::read(thread, call.arguments[2])?);
        let signal = |signal, value, thread| Some(TimerSignal { timer, signal, value, thread, overrun: 0 });
        let signal = match call.arguments[1] {
            0 => signal(libc::SIGALRM, timer as u64, None),
            event => {
                let field = |offset| memory::read(thread, event + offset).map(i32::from_ne_bytes);
                let (value, number) = (memory::word(thread, event)?, field(8)?);
                match field(12)? {
                    libc::SIGEV_NONE => None,
                    libc::SIGEV_THREAD_ID => signal(number, value, Some(field(16)?)),
                    _ => signal(number, value, None),
                }
            }
        };
        self.timers.insert(Key::Posix(process, timer), Timer::new(process, clock, Action::Signal(signal)));
        Ok(())
    }

    fn alarm(&mut self, process: pid_t) -> &mut Timer {
        let new = || Timer::new(process, Clock::Monotonic, Action::Alarm);
        self.timers.entry(Key::Alarm(process)).or_insert_with(new)
    }
}

impl Tracer {
    /// Emulates a call that sets or reads a timer, and returns its result; `None` leaves it to the kernel.
    pub(super) fn answer_timer(&mut self, id: pid_t, call: &Registers) -> nix::Result<Option<i64>> {
        let (process, now) = (self.threads[&id].process, self.now);
        let [_, second, third, ..] = call.arguments;
        let posix = Key::Posix(process, call.int(0));
        match call.number {
            #[cfg(target_arch = "x86_64")]
            libc::SYS_alarm => {
                const SECOND: i64 = 1_000_000_000;
                let alarm = self.timers.alarm(process);
                let left = alarm.time_left(now);
                alarm.arm_after(i64::from(call.arguments[0] as u32) * SECOND, 0, now);
                // The kernel rounds to the nearest second, but never to 0.
                return Ok(Some((left.saturating_add(SECOND / 2) / SECOND).max(left.signum())));
            }
            libc::SYS_getitimer | libc::SYS_setitimer if call.int(0) != libc::ITIMER_REAL => return Ok(None),
            libc::SYS_getitimer => self.timers.alarm(process).show(id, second, now, 1_000)?,
            libc::SYS_setitimer => {
                let (every, first) = match second {
                    0 => (0, 0),
                    new => (memory::timeval(id, new)?, memory::timeval(id, new + 16)?),
                };
                let alarm = self.timers.alarm(process);
                alarm.show(id, third, now, 1_000)?;
                alarm.arm_after(first, if first == 0 { 0 } else { every }, now);
            }
            libc::SYS_timerfd_gettime | libc::SYS_timerfd_settime => return self.answer_timer_file(id, call),
            libc::SYS_timer_create => return Ok(None),
            _ if !self.timers.timers.contains_key(&posix) => return Ok(None),
            libc::SYS_timer_gettime => self.timers.timers[&posix].show(id, second, now, 1)?,
            libc::SYS_timer_settime => self.set_timer(id, call, posix)?,
            libc::SYS_timer_getoverrun => {
                if let Action::Signal(Some(signal)) = &self.timers.timers[&posix].action {
                    return Ok(Some(signal.overrun.into()));
                }
            }
            _ => {
                self.timers.timers.remove(&posix);
                return Ok(None);
            }
        }
        Ok(Some(0))
    }

    fn answer_timer_file(&mut self, id: pid_t, call: &Registers) -> nix::Result<Option<i64>> {
        let (program, process) = (self.threads[&id].program, self.threads[&id].process);
        let Some((clock, mark)) = TimerFile::identify(process, call.int(0)) else {
            if TimerFile::is_timer(process, call.int(0)) {
                self.programs[program].troubles.insert(UncontrolledAction::Call("timerfd_settime"));
            }
            return Ok(None);
        };
        let known = mark.map(Key::File).filter(|key| self.timers.timers.contains_key(key));
        if call.number == libc::SYS_timerfd_gettime {
            match known {
                Some(key) => self.timers.timers[&key].show(id, call.arguments[1], self.now, 1)?,
                None => memory::write(id, call.arguments[1], &[0; 32])?,
            }
            return Ok(Some(0));
        }
        let key = known.unwrap_or(Key::File(self.timers.marks));
        if known.is_none() {
            let descriptor = Descriptor { thread: id, process, number: call.int(0) };
            let copy = self.programs[program].processes.copy_descriptor(descriptor, call)?;
            let file = TimerFile::new(copy, self.timers.marks, process, call.int(0));
            self.timers.timers.insert(key, Timer::new(process, clock, Action::File(file)));
            self.timers.marks += 1;
        }
        let result = self.set_timer(id, call, key);
        if self.timers.timers[&key].due.is_none() {
            // Close the copy of the descriptor.
            self.timers.timers.remove(&key);
        }
        result.map(|()| Some(0))
    }

    /// Emulates `timer_settime` or `timerfd_settime`, which have the same arguments.
    fn set_timer(&mut self, id: pid_t, call: &Registers, key: Key) -> nix::Result<()> {
        let [_, _, new, old, ..] = call.arguments;
        let (every, first) = (memory::timespec(id, new)?, memory::timespec(id, new + 16)?);
        let timer = self.timers.timers.get_mut(&key).expect("the caller has found the timer");
        timer.show(id, old, self.now, 1)?;
        timer.arm_after(first, every, self.now);
        if first > 0 && call.int(1) & libc::TIMER_ABSTIME != 0 {
            let clocks = &self.programs[self.threads[&id].program].clocks;
            timer.due = Some(clocks.instant_of(timer.clock, first).max(self.now));
        }
        if let Action::File(file) = &timer.action { file.reset() } else { Ok(()) }
    }
}

//! Handles blocking system calls by replacing their real time-out with a deadline in virtual time.
//!
//! When the deadline is the next event in virtual time, the thread is interrupted and gets the result of a
//! time-out.

use super::clocks::{Clock, Clocks};
use super::memory;
use super::registers::Registers;
use super::table::{FUTEX_OPERATION, name_of};
use fencepost_model::{Instant, Span};
use libc::pid_t;

#[derive(Clone, Copy, Debug)]
pub(super) struct Wait {
    /// The registers with which the program made the call.
    pub entered: Registers,
    /// When the blocking call times out in virtual time; `None` if it never does.
    pub deadline: Option<Instant>,
    /// Whether the thread was interrupted because the deadline had come.
    pub expired: bool,
    timeout: Timeout,
    /// The error of the call after a time-out; 0 if it succeeds.
    error: i32,
}

/// The position of the time-out in a call. Numbers are the positions of arguments.
#[derive(Clone, Copy, Debug)]
enum Timeout {
    Millis(usize),
    /// A pointer to a duration.
    After(usize),
    /// A pointer to a duration, in which the kernel stores the time that is left. Also holds the unit of its
    /// fraction in nanoseconds.
    Countdown(usize, i64),
    /// A pointer to a reading of this clock.
    At(usize, Clock),
    OfSocket,
}

/// Codes for an interrupted call, from `ERESTARTSYS` to `ERESTART_RESTARTBLOCK`.
const RESTARTS: std::ops::RangeInclusive<i64> = -516..=-512;
/// The kernel's `ERESTARTSYS`: restart the system call, even after a handler if that has `SA_RESTART`.
const RESTART: i64 = -512;
/// The kernel's `ERESTARTNOHAND`: restart the system call, or return `EINTR` if a signal handler has run.
const RESTART_WITHOUT_HANDLER: i64 = -514;
/// The kernel's `ERESTART_RESTARTBLOCK`: restart the system call with the remainder of its time-out.
const RESTART_BY_RECORD: i64 = -516;
const INTERRUPTED: i64 = -(libc::EINTR as i64);

/// The time-out of a call and its error after a time-out; `None` if the tracer does not treat it as a wait.
fn describe(call: &Registers, has_socket_timeout: bool) -> Option<(Timeout, i32)> {
    use Timeout::{After, At, Countdown, Millis, OfSocket};
    use libc::{EAGAIN, ETIMEDOUT};
    Some(match name_of(call.number) {
        "futex" => match call.int(1) & FUTEX_OPERATION {
            libc::FUTEX_WAIT => (After(3), ETIMEDOUT),
            libc::FUTEX_LOCK_PI => (At(3, Clock::Wall), ETIMEDOUT),
            _ if call.int(1) & libc::FUTEX_CLOCK_REALTIME != 0 => (At(3, Clock::Wall), ETIMEDOUT),
            _ => (At(3, Clock::Monotonic), ETIMEDOUT),
        },
        "epoll_wait" | "epoll_pwait" => (Millis(3), 0),
        "poll" => (Millis(2), 0),
        "nanosleep" => (After(0), 0),
        "clock_nanosleep" => match Clock::of(call.int(0))? {
            _ if call.int(1) & libc::TIMER_ABSTIME == 0 => (After(2), 0),
            clock => (At(2, clock), 0),
        },
        "select" => (Countdown(4, 1_000), 0),
        "pselect6" => (Countdown(4, 1), 0),
        "ppoll" => (Countdown(2, 1), 0),
        "epoll_pwait2" => (After(3), 0),
        "futex_wait" => (At(4, Clock::of(call.int(5)).unwrap_or(Clock::Monotonic)), ETIMEDOUT),
        "futex_waitv" => (At(3, Clock::of(call.int(4)).unwrap_or(Clock::Monotonic)), ETIMEDOUT),
        "rt_sigtimedwait" => (After(2), EAGAIN),
        "semtimedop" => (After(3), EAGAIN),
        "mq_timedreceive" | "mq_timedsend" => (At(4, Clock::Wall), ETIMEDOUT),
        "recvfrom" | "recvmsg" | "recvmmsg" | "accept" | "accept4" => (OfSocket, EAGAIN),
        "connect" if has_socket_timeout => (OfSocket, libc::EINPROGRESS),
        _ if has_socket_timeout => (OfSocket, EAGAIN),
        _ => return None,
    })
}

impl Wait {
    /// Decodes the system call that a thread is about to make. Returns `None` if the call does not block.
    pub fn of(
        thread: pid_t,
        call: &Registers,
        socket_timeout: Option<i64>,
        clocks: &Clocks,
        now: Instant,
    ) -> nix::Result<Option<Wait>> {
        let Some((timeout, error)) = describe(call, socket_timeout.is_some()) else { return Ok(None) };
        let wait = |deadline| Some(Wait { entered: *call, deadline, expired: false, timeout, error });
        let read = |argument: usize, unit| match call.arguments[argument] {
            0 => Ok(None),
            address => memory::read_time(thread, address, unit).map(Some),
        };
        let duration = match timeout {
            Timeout::Millis(argument) => {
                Some(i64::from(call.int(argument)) * 1_000_000).filter(|it| *it >= 0)
            }
            Timeout::After(argument) => read(argument, 1)?,
            // Only `select` accepts a fraction of more than a second.
            Timeout::Countdown(argument, 1_000) if call.arguments[argument] != 0 => {
                Some(memory::unnormalised_timeval(thread, call.arguments[argument])?)
            }
            Timeout::Countdown(argument, unit) => read(argument, unit)?,
            Timeout::At(argument, clock) => {
                return Ok(wait(read(argument, 1)?.map(|it| clocks.instant_of(clock, it).max(now))));
            }
            Timeout::OfSocket => socket_timeout,
        };
        // With a time-out of zero the system call only polls or yields, so it needs no deadline.
        let deadline = duration.map(|nanos| Instant(now.0.saturating_add(nanos as u64)));
        Ok(wait(deadline).filter(|_| duration != Some(0)))
    }

    /// The wait of a call that reads or connects. `timeout` is that of its socket, in nanoseconds.
    pub fn for_descriptor(call: &Registers, timeout: Option<i64>, now: Instant) -> Wait {
        let deadline = timeout.map(|nanos| Instant(now.0.saturating_add(nanos as u64)));
        let error = if call.number == libc::SYS_connect { libc::EINPROGRESS } else { libc::EAGAIN };
        Wait { entered: *call, deadline, expired: false, timeout: Timeout::OfSocket, error }
    }

    /// Whether the call replaces the thread's signal mask while it waits.
    pub fn has_signal_mask(&self) -> bool {
        let [.., fourth, fifth, sixth] = self.entered.arguments;
        match name_of(self.entered.number) {
            "ppoll" => fourth != 0,
            "epoll_pwait" | "epoll_pwait2" => fifth != 0,
            "pselect6" => sixth != 0,
            _ => false,
        }
    }

    /// Writes what the kernel writes at a time-out, for a call that it has not seen. Returns the call's result.
    pub fn time_out(&self, thread: pid_t, now: Instant) -> i64 {
        let (call, result) = (&self.entered, -i64::from(self.error));
        if matches!(name_of(call.number), "poll" | "ppoll") {
            // `revents` is the last field of the 8 bytes of `struct pollfd`.
            for entry in 0..u64::from(call.int(1) as u32) {
                let _ = memory::write(thread, call.arguments[0] + 8 * entry + 6, &[0; 2]);
            }
        }
        self.clear_descriptor_sets(thread);
        self.write_time_left(thread, result, now);
        result
    }

    /// Lets a long wait for descriptors end late, as Linux does by up to 0.1 %. Programs rely on it without knowing: an
    /// event loop that sets a key for 5 s and then waits for 5 s finds the key gone.
    pub fn add_slack(&mut self, now: Instant) {
        let name = name_of(self.entered.number);
        if (name.contains("poll") || name.contains("select"))
            && let Some(deadline) = self.deadline.as_mut().filter(|it| it.since(now) >= Span::from_secs(1))
        {
            deadline.0 = deadline.0.saturating_add(Span::from_millis(1).0);
        }
    }

    /// Moves a deadline that the program has given as a date, after the wall clock has jumped.
    pub fn follow_wall_clock(&mut self, jump: i64) {
        if let (Timeout::At(_, Clock::Wall), Some(deadline)) = (self.timeout, &mut self.deadline) {
            deadline.0 = deadline.0.saturating_add_signed(jump.saturating_neg());
        }
    }

    fn is_sleep(&self) -> bool {
        matches!(self.entered.number, libc::SYS_nanosleep | libc::SYS_clock_nanosleep)
    }

    /// Changes the call before which the thread is stopped, so that it has no time-out.
    pub fn remove_timeout(&self, thread: pid_t) -> nix::Result<()> {
        let mut call = self.entered;
        match self.timeout {
            _ if self.deadline.is_none() => return Ok(()),
            _ if self.is_sleep() => {
                // Replace the sleep with a `ppoll` without descriptors, which blocks until it is interrupted.
                call.number = libc::SYS_ppoll;
                call.arguments[1..4].fill(0);
            }
            Timeout::Millis(argument) => call.arguments[argument] = u64::MAX,
            Timeout::After(argument) | Timeout::Countdown(argument, _) | Timeout::At(argument, _) => {
                call.arguments[argument] = 0;
            }
            Timeout::OfSocket => return Ok(()),
        }
        call.replace_call(thread)
    }

    /// Gives a thread whose call has returned the result that the original call would have had. Returns it.
    pub fn finish(&self, thread: pid_t, now: Instant) -> nix::Result<i64> {
        let returned = Registers::result(thread)?;
        let is_interrupted = RESTARTS.contains(&returned) || returned == INTERRUPTED;
        let result = match returned {
            _ if is_interrupted && self.expired => {
                self.clear_descriptor_sets(thread);
                -i64::from(self.error)
            }
            // The kernel never restarts a call with a time-out after a signal handler.
            RESTART if self.deadline.is_some() => RESTART_WITHOUT_HANDLER,
            // A traced thread is woken even by signals that it ignores. These must not end the call.
            INTERRUPTED | RESTART_BY_RECORD => RESTART_WITHOUT_HANDLER,
            _ => returned,
        };
        self.write_time_left(thread, result, now);
        if result != returned || self.deadline.is_some() {
            self.entered.finish_call(thread, result)?;
        }
        Ok(result)
    }

    /// Tells the program how much of its time-out is left, where the kernel does so.
    fn write_time_left(&self, thread: pid_t, result: i64, now: Instant) {
        let (argument, unit) = match self.timeout {
            Timeout::Countdown(argument, unit) => (argument, unit),
            Timeout::After(argument) if self.is_sleep() && result != 0 => (argument + 1, 1),
            _ => return,
        };
        let address = self.entered.arguments[argument];
        if let Some(deadline) = self.deadline.filter(|_| address != 0) {
            let left = deadline.0.saturating_sub(now.0).min(i64::MAX as u64) as i64;
            // The time-out may be in read-only memory.
            let _ = memory::write_time(thread, address, left, unit);
        }
    }

    /// Whether a call with this result was interrupted by a signal, and the kernel may start it again.
    pub fn is_restarted(result: i64) -> bool {
        RESTARTS.contains(&result)
    }

    /// Keeps the former deadline if this is an interrupted call that the kernel has started again.
    pub fn keep_deadline(&mut self, interrupted: Option<&Wait>, now: Instant) {
        let identity = |call: &Registers| {
            (call.number, call.arguments, call.instruction_pointer(), call.stack_pointer())
        };
        if let Some(before) =
            interrupted.filter(|before| identity(&before.entered) == identity(&self.entered))
        {
            self.deadline = self.deadline.map(|new| before.deadline.unwrap_or(new).max(now));
        }
    }

    /// Clears the descriptor sets of a `select` call, as the kernel does after a time-out.
    fn clear_descriptor_sets(&self, thread: pid_t) {
        /// The kernel's limit for the number of descriptors of a process, unless it has been raised.
        const MAX_DESCRIPTORS: u32 = 1 << 20;
        let call = &self.entered;
        if matches!(name_of(call.number), "select" | "pselect6") {
            let empty = vec![0; (call.int(0) as u32).min(MAX_DESCRIPTORS).div_ceil(64) as usize * 8];
            for set in call.arguments[1..4].iter().filter(|set| **set != 0) {
                // The kernel has already read the sets, so they exist.
                let _ = memory::write(thread, *set, &empty);
            }
        }
    }
}

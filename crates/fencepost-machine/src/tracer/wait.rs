//! Handles blocking system calls by replacing their real time-out with a deadline in virtual time.

use super::clocks::{Clock, Clocks};
use super::memory;
use super::registers::Registers;
use fencepost_model::Instant;
use libc::pid_t;

#[derive(Clone, Copy, Debug)]
pub(super) struct Wait {
    /// The registers with which the program made the call.
    pub entered: Registers,
    /// When the blocking call times out in virtual time; `None` if it never does.
    pub deadline: Option<Instant>,
    /// Whether the thread was interrupted because the deadline had come.
    pub expired: bool,
}

/// The calls whose time-out is the `SO_RCVTIMEO` of their socket.
const RECEIVES: [i64; 5] =
    [libc::SYS_recvfrom, libc::SYS_recvmsg, libc::SYS_recvmmsg, libc::SYS_accept, libc::SYS_accept4];

/// Codes for an interrupted call, from `ERESTARTSYS` to `ERESTART_RESTARTBLOCK`.
const RESTARTS: std::ops::RangeInclusive<i64> = -516..=-512;
/// The kernel's `ERESTARTSYS`: restart the system call, even after a handler if that has `SA_RESTART`.
const RESTART: i64 = -512;
/// The kernel's `ERESTARTNOHAND`: restart the system call, or return `EINTR` if a signal handler has run.
const RESTART_WITHOUT_HANDLER: i64 = -514;
/// The kernel's `ERESTART_RESTARTBLOCK`: restart the system call with the remainder of its time-out.
const RESTART_BY_RECORD: i64 = -516;

impl Wait {
    /// Decodes the system call that a thread is about to make. Returns `None` if the call does not block.
    pub fn of(thread: pid_t, call: &Registers, clocks: &Clocks, now: Instant) -> nix::Result<Option<Wait>> {
        let deadline = match timeout(thread, call, clocks)? {
            None => return Ok(None),
            Some(Timeout::Never) => None,
            // With a time-out of zero the system call only polls or yields, so it needs no deadline.
            Some(Timeout::After(..=0)) => return Ok(None),
            Some(Timeout::After(nanos)) => Some(Instant(now.0.saturating_add(nanos as u64))),
            Some(Timeout::At(at)) => Some(at.max(now)),
        };
        Ok(Some(Wait { entered: *call, deadline, expired: false }))
    }

    pub fn has_socket_timeout(&self) -> bool {
        RECEIVES.contains(&(self.entered.number))
    }

    /// The registers for the same call without a time-out.
    pub fn without_timeout(&self) -> Registers {
        let mut call = self.entered;
        match call.number {
            libc::SYS_futex | libc::SYS_futex_waitv | libc::SYS_epoll_pwait2 | libc::SYS_semtimedop => {
                call.arguments[3] = 0
            }
            #[cfg(target_arch = "x86_64")]
            libc::SYS_epoll_wait => call.arguments[3] = u64::MAX,
            libc::SYS_epoll_pwait => call.arguments[3] = u64::MAX,
            #[cfg(target_arch = "x86_64")]
            libc::SYS_poll => call.arguments[2] = u64::MAX,
            libc::SYS_ppoll | libc::SYS_rt_sigtimedwait => call.arguments[2] = 0,
            #[cfg(target_arch = "x86_64")]
            libc::SYS_select => call.arguments[4] = 0,
            libc::SYS_pselect6 | libc::SYS_mq_timedreceive | libc::SYS_mq_timedsend => call.arguments[4] = 0,
            libc::SYS_nanosleep | libc::SYS_clock_nanosleep => {
                // Replace the sleep with a `ppoll` without descriptors, which blocks until it is interrupted.
                call.number = libc::SYS_ppoll;
                call.arguments[1..4].fill(0);
            }
            // Socket calls have no time-out argument to remove.
            _ => {}
        }
        call
    }

    /// Computes the result that the program sees from the one that the kernel has returned.
    pub fn finish(&self, thread: pid_t, result: i64, now: Instant) -> nix::Result<i64> {
        if !RESTARTS.contains(&result) && result != -i64::from(libc::EINTR) {
            return Ok(result);
        }
        if self.expired {
            self.clear_descriptor_sets(thread)?;
            return Ok(self.timed_out());
        }
        self.write_time_left(thread, now)?;
        // The kernel never restarts a call with a time-out after a signal handler.
        let has_timeout = result == RESTART_BY_RECORD || (result == RESTART && self.deadline.is_some());
        Ok(if has_timeout { RESTART_WITHOUT_HANDLER } else { result })
    }

    /// Tells an interrupted sleep or `select` how much of its time-out is left, as the kernel does.
    fn write_time_left(&self, thread: pid_t, now: Instant) -> nix::Result<()> {
        let call = &self.entered;
        let (address, unit) = match call.number {
            libc::SYS_nanosleep => (call.arguments[1], 1),
            libc::SYS_clock_nanosleep if call.int(1) & libc::TIMER_ABSTIME == 0 => (call.arguments[3], 1),
            #[cfg(target_arch = "x86_64")]
            libc::SYS_select => (call.arguments[4], 1_000),
            libc::SYS_pselect6 => (call.arguments[4], 1),
            _ => return Ok(()),
        };
        let Some(deadline) = self.deadline.filter(|_| address != 0) else { return Ok(()) };
        memory::write_time(
            thread,
            address,
            deadline.0.saturating_sub(now.0).min(i64::MAX as u64) as i64,
            unit,
        )
    }

    /// Whether a signal has interrupted the call and the kernel starts it again.
    pub fn is_restarted(result: i64) -> bool {
        RESTARTS.contains(&result)
    }

    /// Keeps the former deadline if this is an interrupted call that the kernel has started again.
    pub fn keep_deadline(&mut self, interrupted: Option<&Wait>) {
        let is_same = |before: &Wait| {
            let (before, now) = (&before.entered, &self.entered);
            (before.number, before.instruction_pointer(), before.stack_pointer())
                == (now.number, now.instruction_pointer(), now.stack_pointer())
        };
        if let Some(before) = interrupted.filter(|before| is_same(before)) {
            self.deadline = before.deadline;
        }
    }

    fn timed_out(&self) -> i64 {
        let error = match self.entered.number {
            libc::SYS_futex | libc::SYS_futex_waitv | libc::SYS_mq_timedreceive | libc::SYS_mq_timedsend => {
                libc::ETIMEDOUT
            }
            libc::SYS_rt_sigtimedwait | libc::SYS_semtimedop => libc::EAGAIN,
            _ if self.has_socket_timeout() => libc::EAGAIN,
            _ => 0,
        };
        -i64::from(error)
    }

    /// Clears the descriptor sets of a `select` call, as the kernel does after a time-out.
    fn clear_descriptor_sets(&self, thread: pid_t) -> nix::Result<()> {
        let call = &self.entered;
        if !matches!(call.number, libc::SYS_select | libc::SYS_pselect6) {
            return Ok(());
        }
        let words = call.arguments[0].div_ceil(64) as usize;
        let empty = vec![0; words * size_of::<u64>()];
        let mut sets =
            [call.arguments[1], call.arguments[2], call.arguments[3]].into_iter().filter(|set| *set != 0);
        sets.try_for_each(|set| memory::write(thread, set, &empty))
    }
}

enum Timeout {
    Never,
    /// A relative time-out, in nanoseconds from now.
    After(i64),
    At(Instant),
}

/// The time-out of a call that waits; `None` for every other call.
fn timeout(thread: pid_t, call: &Registers, clocks: &Clocks) -> nix::Result<Option<Timeout>> {
    let after = |pointer: u64| match pointer {
        0 => Ok(Timeout::Never),
        _ => memory::timespec(thread, pointer).map(Timeout::After),
    };
    let at = |clock, pointer| match pointer {
        0 => Ok(Timeout::Never),
        _ => memory::timespec(thread, pointer).map(|reading| Timeout::At(clocks.instant_of(clock, reading))),
    };
    let millis = |argument: u64| match argument as i32 {
        millis if millis < 0 => Timeout::Never,
        millis => Timeout::After(i64::from(millis) * 1_000_000),
    };
    let timeout = match call.number {
        libc::SYS_nanosleep => after(call.arguments[0])?,
        libc::SYS_clock_nanosleep if call.int(1) & libc::TIMER_ABSTIME == 0 => after(call.arguments[2])?,
        libc::SYS_clock_nanosleep => {
            at(Clock::of(call.int(0)).unwrap_or(Clock::Monotonic), call.arguments[2])?
        }
        libc::SYS_futex => match call.int(1) & 0x7f {
            libc::FUTEX_WAIT => after(call.arguments[3])?,
            _ if call.int(1) & libc::FUTEX_CLOCK_REALTIME == 0 => at(Clock::Monotonic, call.arguments[3])?,
            _ => at(Clock::Wall, call.arguments[3])?,
        },
        libc::SYS_futex_waitv => at(Clock::of(call.int(4)).unwrap_or(Clock::Monotonic), call.arguments[3])?,
        #[cfg(target_arch = "x86_64")]
        libc::SYS_epoll_wait => millis(call.arguments[3]),
        libc::SYS_epoll_pwait => millis(call.arguments[3]),
        #[cfg(target_arch = "x86_64")]
        libc::SYS_poll => millis(call.arguments[2]),
        libc::SYS_epoll_pwait2 | libc::SYS_semtimedop => after(call.arguments[3])?,
        libc::SYS_ppoll | libc::SYS_rt_sigtimedwait => after(call.arguments[2])?,
        libc::SYS_pselect6 => after(call.arguments[4])?,
        #[cfg(target_arch = "x86_64")]
        libc::SYS_select if call.arguments[4] == 0 => Timeout::Never,
        #[cfg(target_arch = "x86_64")]
        libc::SYS_select => Timeout::After(memory::timeval(thread, call.arguments[4])?),
        libc::SYS_mq_timedreceive | libc::SYS_mq_timedsend => at(Clock::Wall, call.arguments[4])?,
        number if RECEIVES.contains(&number) => Timeout::Never,
        _ => return Ok(None),
    };
    Ok(Some(timeout))
}

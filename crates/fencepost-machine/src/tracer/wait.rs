//! Handles blocking system calls by replacing their real time-out with a deadline in virtual time.

use super::clocks::{Clock, Clocks};
use super::memory;
use fencepost_model::Instant;
use libc::{pid_t, user_regs_struct};

#[derive(Clone, Copy, Debug)]
pub(super) struct Wait {
    /// The registers with which the program made the call.
    pub entered: user_regs_struct,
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
    pub fn of(
        thread: pid_t,
        call: &user_regs_struct,
        clocks: &Clocks,
        now: Instant,
    ) -> nix::Result<Option<Wait>> {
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
        RECEIVES.contains(&(self.entered.orig_rax as i64))
    }

    /// The registers for the same call without a time-out.
    pub fn without_timeout(&self) -> user_regs_struct {
        let mut call = self.entered;
        match call.orig_rax as i64 {
            libc::SYS_futex | libc::SYS_futex_waitv | libc::SYS_epoll_pwait2 | libc::SYS_semtimedop => {
                call.r10 = 0
            }
            libc::SYS_epoll_wait | libc::SYS_epoll_pwait => call.r10 = u64::MAX,
            libc::SYS_poll => call.rdx = u64::MAX,
            libc::SYS_ppoll | libc::SYS_rt_sigtimedwait => call.rdx = 0,
            libc::SYS_select | libc::SYS_pselect6 | libc::SYS_mq_timedreceive | libc::SYS_mq_timedsend => {
                call.r8 = 0
            }
            libc::SYS_nanosleep | libc::SYS_clock_nanosleep => {
                // Replace the sleep with a `ppoll` without descriptors, which blocks until it is interrupted.
                (call.orig_rax, call.rdi, call.rsi, call.rdx, call.r10) =
                    (libc::SYS_ppoll as u64, 0, 0, 0, 0);
            }
            // Socket calls have no time-out argument to remove.
            _ => {}
        }
        call
    }

    /// Computes the registers with which the program continues after the call has returned.
    pub fn finish(
        &self,
        thread: pid_t,
        returned: user_regs_struct,
        now: Instant,
    ) -> nix::Result<user_regs_struct> {
        let entered = self.entered;
        let mut after = returned;
        (after.rdi, after.rsi, after.rdx) = (entered.rdi, entered.rsi, entered.rdx);
        (after.r10, after.r8, after.r9) = (entered.r10, entered.r8, entered.r9);
        after.orig_rax = entered.orig_rax;
        let result = returned.rax as i64;
        let interrupted = RESTARTS.contains(&result) || result == -i64::from(libc::EINTR);
        if self.expired && interrupted {
            self.clear_descriptor_sets(thread)?;
            after.rax = self.timed_out() as u64;
            // Keep the kernel from restarting the call.
            after.orig_rax = u64::MAX;
        } else if result == RESTART_BY_RECORD || (result == RESTART && self.deadline.is_some()) {
            // The kernel never restarts a call with a time-out after a signal handler.
            after.rax = RESTART_WITHOUT_HANDLER as u64;
        }
        if interrupted && !self.expired {
            self.write_time_left(thread, now)?;
        }
        Ok(after)
    }

    /// Tells an interrupted sleep or `select` how much of its time-out is left, as the kernel does.
    fn write_time_left(&self, thread: pid_t, now: Instant) -> nix::Result<()> {
        let call = &self.entered;
        let (address, unit) = match call.orig_rax as i64 {
            libc::SYS_nanosleep => (call.rsi, 1),
            libc::SYS_clock_nanosleep if call.rsi as i32 & libc::TIMER_ABSTIME == 0 => (call.r10, 1),
            libc::SYS_select => (call.r8, 1_000),
            libc::SYS_pselect6 => (call.r8, 1),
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
    pub fn is_interrupted(&self, after: &user_regs_struct) -> bool {
        RESTARTS.contains(&(after.rax as i64))
    }

    /// Keeps the former deadline if this is an interrupted call that the kernel has started again.
    pub fn keep_deadline(&mut self, interrupted: Option<&Wait>) {
        let is_same = |before: &Wait| {
            let (before, now) = (&before.entered, &self.entered);
            (before.orig_rax, before.rip, before.rsp) == (now.orig_rax, now.rip, now.rsp)
        };
        if let Some(before) = interrupted.filter(|before| is_same(before)) {
            self.deadline = before.deadline;
        }
    }

    fn timed_out(&self) -> i64 {
        let error = match self.entered.orig_rax as i64 {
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
        if !matches!(call.orig_rax as i64, libc::SYS_select | libc::SYS_pselect6) {
            return Ok(());
        }
        let words = call.rdi.div_ceil(64) as usize;
        let empty = vec![0; words * size_of::<u64>()];
        let mut sets = [call.rsi, call.rdx, call.r10].into_iter().filter(|set| *set != 0);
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
fn timeout(thread: pid_t, call: &user_regs_struct, clocks: &Clocks) -> nix::Result<Option<Timeout>> {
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
    let timeout = match call.orig_rax as i64 {
        libc::SYS_nanosleep => after(call.rdi)?,
        libc::SYS_clock_nanosleep if call.rsi as i32 & libc::TIMER_ABSTIME == 0 => after(call.rdx)?,
        libc::SYS_clock_nanosleep => at(Clock::of(call.rdi as i32).unwrap_or(Clock::Monotonic), call.rdx)?,
        libc::SYS_futex => match call.rsi as i32 & 0x7f {
            libc::FUTEX_WAIT => after(call.r10)?,
            _ if call.rsi as i32 & libc::FUTEX_CLOCK_REALTIME == 0 => at(Clock::Monotonic, call.r10)?,
            _ => at(Clock::Wall, call.r10)?,
        },
        libc::SYS_futex_waitv => at(Clock::of(call.r8 as i32).unwrap_or(Clock::Monotonic), call.r10)?,
        libc::SYS_epoll_wait | libc::SYS_epoll_pwait => millis(call.r10),
        libc::SYS_poll => millis(call.rdx),
        libc::SYS_epoll_pwait2 | libc::SYS_semtimedop => after(call.r10)?,
        libc::SYS_ppoll | libc::SYS_rt_sigtimedwait => after(call.rdx)?,
        libc::SYS_pselect6 => after(call.r8)?,
        libc::SYS_select if call.r8 == 0 => Timeout::Never,
        libc::SYS_select => Timeout::After(memory::timeval(thread, call.r8)?),
        libc::SYS_mq_timedreceive | libc::SYS_mq_timedsend => at(Clock::Wall, call.r8)?,
        number if RECEIVES.contains(&number) => Timeout::Never,
        _ => return Ok(None),
    };
    Ok(Some(timeout))
}

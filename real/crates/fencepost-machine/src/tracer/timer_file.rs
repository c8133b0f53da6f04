//! Controls a program's `timerfd` through a copy of its descriptor.
//!
//! All such files share one inode. To recognise one after `dup` or `fork`, the tracer stores a mark in the
//! period of the kernel's timer, where `/proc` shows it.

use super::clocks::Clock;
use super::program::Program;
use super::sys;
use libc::pid_t;
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use std::os::fd::{AsFd, AsRawFd, OwnedFd};

/// The period for mark 0 in seconds. It is too long ever to pass.
const FIRST_PERIOD: u64 = 1 << 32;

#[derive(Debug)]
pub(super) struct TimerFile {
    copy: OwnedFd,
    mark: u64,
    /// The process and the descriptor at which the file was last seen.
    place: (pid_t, i32),
}

impl TimerFile {
    pub fn new(copy: OwnedFd, mark: u64, process: pid_t, descriptor: i32) -> TimerFile {
        TimerFile { copy, mark, place: (process, descriptor) }
    }

    pub fn is_timer(process: pid_t, descriptor: i32) -> bool {
        let file = std::fs::read_link(format!("/proc/{process}/fd/{descriptor}"));
        file.is_ok_and(|file| file.as_os_str() == "anon_inode:[timerfd]")
    }

    /// The clock of the timer behind a descriptor, and its mark if it has one. `None` for other files.
    pub fn identify(process: pid_t, descriptor: i32) -> Option<(Clock, Option<u64>)> {
        let clock = Clock::of(field(process, descriptor, "clockid: ")? as i32)?;
        Some((clock, mark(process, descriptor)))
    }

    /// A process of the program that has the file open; `None` if all have closed it.
    pub fn find_holder(&mut self, program: &Program) -> Option<pid_t> {
        let mut places = [self.place].into_iter().chain(program.processes.descriptors());
        self.place = places.find(|(process, descriptor)| mark(*process, *descriptor) == Some(self.mark))?;
        Some(self.place.0)
    }

    /// Marks the file, and discards the expirations that the program has not read.
    pub fn reset(&self) -> nix::Result<()> {
        sys::set_timer(&self.copy, false, FIRST_PERIOD + self.mark)
    }

    /// Adds expirations, which makes the file readable.
    pub fn expire(&self, count: u64) -> nix::Result<()> {
        let unread = field(std::process::id() as pid_t, self.copy.as_raw_fd(), "ticks: ").unwrap_or(0);
        if sys::set_timer_expirations(&self.copy, unread + count).is_ok() {
            return Ok(());
        }
        // Kernels without checkpoint support cannot set the count, so the program sees one expiration.
        sys::set_timer(&self.copy, true, FIRST_PERIOD + self.mark)?;
        // The kernel fires the timer in an interrupt. Wait for that, but not for long: the program may
        // already have read the expiration.
        let _ = poll(&mut [PollFd::new(self.copy.as_fd(), PollFlags::POLLIN)], PollTimeout::from(1u8));
        Ok(())
    }
}

fn mark(process: pid_t, descriptor: i32) -> Option<u64> {
    field(process, descriptor, "it_interval: (")?.checked_sub(FIRST_PERIOD)
}

/// The number after `prefix` in the kernel's description of a descriptor.
fn field(process: pid_t, descriptor: i32, prefix: &str) -> Option<u64> {
    let text = std::fs::read_to_string(format!("/proc/{process}/fdinfo/{descriptor}")).ok()?;
    text.lines().find_map(|line| line.strip_prefix(prefix))?.split(',').next()?.parse().ok()
}

//! Follows the threads that block in the kernel, such as one that writes more than a socket can take.

use super::Step;
use super::schedule::Turn;
use crate::tracer::sys;
use crate::tracer::table::name_of;
use crate::tracer::thread::{Activity, State};
use libc::pid_t;

impl Step<'_> {
    /// Exchanges bytes until no thread in the kernel gets any further. Those that have left it become ready.
    pub(super) fn settle_kernel(&mut self) -> nix::Result<()> {
        let mut watched = self.life.schedule.in_kernel.clone();
        watched.retain(|id| self.life.schedule.may_have_signals || !self.awaits_signal(*id));
        loop {
            // The threads must be at rest before the exchange that finds nothing, or the result depends on timing.
            while !watched.iter().all(|id| self.has_left_kernel(*id) || self.is_blocked(*id)) {
                std::thread::yield_now();
                self.check_limits(false)?;
            }
            if !self.life.wires.exchange()? || watched.is_empty() {
                break;
            }
        }
        for id in watched {
            if self.has_left_kernel(id) {
                self.life.schedule.in_kernel.retain(|other| *other != id);
                self.life.schedule.ready.push_back((id, Turn::Collect));
            }
        }
        Ok(())
    }

    /// Whether only a signal or the end of a child ends the thread's call. A shell spends its life there.
    fn awaits_signal(&self, id: pid_t) -> bool {
        let Some(State::Calling(calling)) = self.tracer.threads.get(&id).map(|it| &it.state) else {
            return false;
        };
        matches!(name_of(calling.0.number), "wait4" | "waitid" | "pause" | "rt_sigsuspend")
    }

    fn has_left_kernel(&self, id: pid_t) -> bool {
        !self.tracer.threads.contains_key(&id)
            || self.life.schedule.early.contains_key(&id)
            || sys::has_change(id)
    }

    /// Whether a thread that the tracer has resumed cannot go on.
    pub(super) fn is_blocked(&self, id: pid_t) -> bool {
        let Some(thread) = self.tracer.threads.get(&id) else { return false };
        let is_blocked = match thread.activity() {
            Activity::Running => false,
            Activity::Waiting => thread.is_off_processor(),
            // A first thread that has exited alone. If the others have been killed, their ends come first.
            Activity::Ended => id == thread.process,
        };
        is_blocked && !self.has_left_kernel(id)
    }
}

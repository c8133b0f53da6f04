//! Finds out whether all threads are blocked, so that virtual time may advance.

use super::Tracer;
use super::thread::{Activity, Thread};
use crate::host::short_sleep;
use libc::pid_t;

impl Tracer {
    /// Whether all threads are blocked, and no exit is still unreported.
    ///
    /// Threads are checked one at a time, so a thread may be woken just after it was seen blocked. A thread in
    /// a traced wait cannot wake another without stopping first. Any other thread can, such as a shell waiting
    /// for its child. So these must be off the processor before the last check, and must not run during it.
    pub(super) fn all_blocked(&mut self) -> bool {
        // Check the last busy thread first. It is probably still running, which saves checking the others.
        if self.busy.and_then(|id| self.threads.get(&id)).is_some_and(keeps_running) {
            return false;
        }
        self.busy = self.find_busy(true);
        if self.busy.is_some() {
            return false;
        }
        let untraced = || self.watched().map(|(_, thread)| thread).filter(|thread| thread.is_in_user_code());
        let times_scheduled = || untraced().map(Thread::times_scheduled).collect::<Vec<_>>();
        let before = times_scheduled();
        if !untraced().all(Thread::is_off_processor) {
            // The kernel does not confirm it for a zombie, nor in some sandboxes. Give the threads time to run.
            if self.find_busy(true).or_else(|| self.find_busy(false)).is_some() {
                return false;
            }
            short_sleep();
        }
        let is_idle =
            self.find_busy(true).or_else(|| self.find_busy(false)).is_none() && times_scheduled() == before;
        if is_idle {
            self.end_finished_programs();
        }
        is_idle
    }

    /// A thread that runs or has an exit to report, among those in their own code or among the others.
    fn find_busy(&self, in_user_code: bool) -> Option<pid_t> {
        let has_others = |id: pid_t| {
            let process = self.threads[&id].process;
            id == process
                && self.threads.iter().any(|(other, thread)| *other != id && thread.process == process)
        };
        let works = |id: pid_t, thread: &Thread| match thread.activity() {
            Activity::Running => true,
            Activity::Waiting => false,
            Activity::Ended => !has_others(id),
        };
        let mut threads = self.watched().filter(|(_, thread)| thread.is_in_user_code() == in_user_code);
        threads.find(|(id, thread)| works(**id, thread)).map(|(id, _)| *id)
    }
}

/// Whether the thread is running, even after a chance to fall asleep if it has entered a wait. Falling asleep
/// causes no ptrace event, so the tracer would otherwise notice it only at the next tick.
fn keeps_running(thread: &Thread) -> bool {
    thread.activity() == Activity::Running
        && (thread.is_in_user_code() || {
            std::thread::yield_now();
            thread.activity() == Activity::Running
        })
}

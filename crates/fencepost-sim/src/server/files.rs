//! The faults of files, for the handlers that run programs with a file system.

use super::ServerContext;
use crate::world::ScheduledStep;
use fencepost_model::{FaultKind, ProcessRole, Span, TraceEvent};

/// A program that stops within this time of a disk error is taken to stop because of it.
const TIME_TO_STOP: Span = Span::from_millis(5_000);
/// The time after which it is started again, as by systemd's default.
const RESTART_AFTER: Span = Span::from_millis(100);

#[doc(hidden)]
impl ServerContext<'_> {
    /// Whether a `disk-error` is in force on this machine.
    pub fn disk_fails(&mut self) -> bool {
        self.disk().errors > 0
    }

    /// Like [`report_file`](ServerContext::report_file), for a call that has failed. The program may now stop.
    pub fn report_disk_error(&mut self, what: impl FnOnce() -> String) {
        self.disk().last_error = Some((self.state.machines[self.me()].incarnation, self.state.now));
        self.report_file(what);
    }

    /// Restarts a program that has stopped by itself, if a disk error excuses that. Returns whether one does.
    pub fn restart_after_disk_error(&mut self) -> bool {
        let (process, now) = (self.me(), self.state.now);
        let incarnation = self.state.machines[process].incarnation;
        let is_excused =
            self.disk().last_error.is_some_and(|(of, at)| of == incarnation && now.since(at) <= TIME_TO_STOP);
        if is_excused && self.is_alive() {
            self.report_file(|| "stopped after the disk error".to_owned());
            self.state.kill(process);
            self.state
                .queue
                .push(now + RESTART_AFTER, ScheduledStep::Restart { process: process.0, incarnation });
        }
        is_excused
    }

    /// Leaves a server down that has stopped by itself after a loss of data which it does not claim to survive.
    /// Returns whether that is the case.
    pub fn stay_down_after_data_loss(&mut self) -> bool {
        let is_excused = self.has_lost_data() && self.state.machines[self.me()].role == ProcessRole::Server;
        if is_excused && self.is_alive() {
            self.report_file(|| "refused to go on after a disk was emptied".to_owned());
            self.state.kill(self.me());
        }
        is_excused
    }

    /// The `corrupt` and `wipe` faults that have hit this machine since the last call.
    pub fn take_disk_damage(&mut self) -> Vec<FaultKind> {
        std::mem::take(&mut self.disk().damage)
    }

    /// Tells the story what a fault did to a file. The text follows the server's name.
    pub fn report_file(&mut self, what: impl FnOnce() -> String) {
        let process = self.me();
        self.state.trace(|| TraceEvent::File { process, what: what().into() });
    }
}

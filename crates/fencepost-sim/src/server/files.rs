//! The faults of files, for the handlers that run programs with a file system.

use super::ServerContext;
use fencepost_model::{FaultKind, TraceEvent};

#[doc(hidden)]
impl ServerContext<'_> {
    /// Whether a `disk-error` is in force on this machine.
    pub fn disk_fails(&mut self) -> bool {
        self.disk().errors > 0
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

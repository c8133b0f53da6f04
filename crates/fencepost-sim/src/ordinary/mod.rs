//! Runs ordinary Rust: code that may read the clocks of `std`, use hash maps and `rand`, and write logs.
//!
//! With madsim, all of these belong to the run. A build without it can only notice that a clock was read.

#[cfg(madsim)]
mod clocks;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod libc_hooks;
#[cfg(madsim)]
mod logs;
#[cfg(all(madsim, target_os = "linux"))]
mod sleep;
#[cfg(madsim)]
mod with_madsim;
#[cfg(not(madsim))]
mod without_madsim;

#[cfg(madsim)]
pub(crate) use with_madsim::StdLibrary;
#[cfg(not(madsim))]
pub(crate) use without_madsim::StdLibrary;

use crate::machine::MachineClock;
use crate::world::WorldState;
use fencepost_model::{ProcessId, TraceEvent};

impl WorldState {
    /// Makes the clocks of `std` those of this process, whose code is about to run.
    #[inline(always)]
    pub fn before_code_of(&self, process: ProcessId) {
        if let Some(library) = &self.std_library {
            let clock: &MachineClock = self.machines.clock_of(process);
            library.set_clocks(clock.wall(self.now), clock.mono(self.now));
        }
    }

    /// Collects what the code of this process has just done through `std`.
    #[inline(always)]
    pub fn after_code_of(&mut self, process: ProcessId) {
        if self.std_library.is_some() {
            self.collect_from_std(process);
        }
    }

    #[inline(never)]
    fn collect_from_std(&mut self, process: ProcessId) {
        let Some(library) = &self.std_library else { return };
        let (lines, doubt) = (library.take_log_lines(), library.take_doubt());
        lines.into_iter().for_each(|line| self.trace(|| TraceEvent::Printed { process, line: line.into() }));
        doubt.into_iter().for_each(|doubt| self.doubt(doubt));
    }
}

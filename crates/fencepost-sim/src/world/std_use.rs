//! Connects `std` to the machine whose code runs.

use super::WorldState;
use fencepost_model::{ProcessId, TraceEvent};

impl WorldState {
    /// Makes the clocks of `std` those of this process, whose code is about to run.
    #[inline(always)]
    pub fn before_code_of(&self, process: ProcessId) {
        if let Some(library) = &self.std_library {
            let clock = self.machines.clock_of(process);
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

//! Gives a run a thread of its own, on which madsim answers for the clocks and random numbers of libc.

use super::clocks::Clocks;
use super::logs::LogLines;
use crate::heartbeat;
use fencepost_model::{DrawKey, Mono, Wall};
use std::panic::resume_unwind;

/// The usual size of a main thread's stack.
const STACK_BYTES: usize = 8 << 20;

/// The simulator's control of `std` during one run.
pub(crate) struct StdLibrary {
    clocks: Clocks,
    log: Option<LogLines>,
}

impl StdLibrary {
    /// Does `work` on a new thread, because hash maps and `rand` are seeded only once on each.
    pub fn control<T: Send>(key: DrawKey, keeps_log: bool, work: impl FnOnce(StdLibrary) -> T + Send) -> T {
        // The subscriber is made here, so that it cannot use up the run's hash seeds.
        let (heartbeat, log) = (heartbeat::of_this_thread(), keeps_log.then(LogLines::new));
        let run = move || {
            heartbeat.into_iter().for_each(heartbeat::Heartbeat::attach_to_this_thread);
            let config = madsim::Config::default();
            madsim::runtime::Runtime::with_seed_and_config(key.0 ^ key.1, config).block_on(async move {
                let _listening = log.as_ref().map(LogLines::listen);
                work(StdLibrary { clocks: Clocks::of_this_runtime(), log })
            })
        };
        std::thread::scope(|scope| {
            let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, run);
            thread.expect("a run gets a thread").join().unwrap_or_else(|panic| resume_unwind(panic))
        })
    }

    pub fn set_clocks(&self, wall: Wall, mono: Mono) {
        self.clocks.set(wall, mono);
    }

    pub fn take_log_lines(&self) -> Vec<String> {
        self.log.as_ref().map(LogLines::take).unwrap_or_default()
    }

    /// Whether code under test has set a timer of madsim, or started a task there. Nothing drives either in a run.
    pub fn has_waited_for_madsim(&self) -> bool {
        self.clocks.has_timer() || madsim::runtime::Handle::current().metrics().num_tasks() > 1
    }

    /// Always `None`, because this build controls the clocks.
    pub const fn take_doubt(&self) -> Option<&'static str> {
        None
    }
}

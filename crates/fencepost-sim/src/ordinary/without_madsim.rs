//! Runs ordinary Rust in a build that cannot replace its clocks.

use fencepost_model::{DrawKey, Mono, Wall};
use std::cell::Cell;

thread_local! {
    /// Whether code under test has read a clock of `std`.
    pub(crate) static HAS_READ_CLOCK: Cell<bool> = const { Cell::new(false) };
}

const REAL_CLOCK: &str = "the lock read `SystemTime` or `Instant`, and this build cannot simulate those. Build it \
                          with `--cfg madsim`, as `.cargo/config.toml` of a lock project does unless RUSTFLAGS is set";

/// Always `false`, because this build lets code under test print.
#[doc(hidden)]
pub const fn has_hidden_printing() -> bool {
    false
}

/// Watches the use of `std` during one run.
pub(crate) struct StdLibrary;

impl StdLibrary {
    pub fn control<T>(_: DrawKey, _keeps_log: bool, work: impl FnOnce(StdLibrary) -> T) -> T {
        HAS_READ_CLOCK.set(false);
        work(StdLibrary)
    }

    pub const fn set_clocks(&self, _: Wall, _: Mono) {}

    pub const fn take_log_lines(&self) -> Vec<String> {
        Vec::new()
    }

    pub const fn has_waited_for_madsim(&self) -> bool {
        false
    }

    /// The reason why the run says nothing about the lock; `None` if there is none.
    pub fn take_doubt(&self) -> Option<&'static str> {
        HAS_READ_CLOCK.take().then_some(REAL_CLOCK)
    }
}

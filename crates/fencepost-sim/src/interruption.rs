//! Ends long runs in the middle, for a time limit or a signal.

use std::sync::atomic::{AtomicUsize, Ordering};

static ACTIVE: AtomicUsize = AtomicUsize::new(0);

/// The number of steps between two checks. A shorter run always finishes.
pub(crate) const STEPS_BETWEEN_CHECKS: u64 = 4_096;

/// The error of an interrupted run. It unwinds like a panic, so that no caller can take half a run for a pass.
#[doc(hidden)]
pub const INTERRUPTED: &str = "the run was interrupted";

/// While this value lives, the runs of models in the whole process fail with [`INTERRUPTED`].
#[doc(hidden)]
pub struct Interruption(());

impl Interruption {
    pub fn begin() -> Interruption {
        ACTIVE.fetch_add(1, Ordering::SeqCst);
        Interruption(())
    }

    pub fn is_active() -> bool {
        ACTIVE.load(Ordering::SeqCst) > 0
    }
}

impl Drop for Interruption {
    fn drop(&mut self) {
        ACTIVE.fetch_sub(1, Ordering::SeqCst);
    }
}

pub(crate) struct Interrupted;

//! The step of the client that a planted bug changes. The other bugs are in the state machine and in the log.

use super::{RaftDefect, RaftLock};
use crate::shared::polling::UndoOnDrop;
use fencepost_lock::Released;

impl<E, P> RaftLock<E, P> {
    /// Drops the guard of a failed release, which repeats it in the background, and returns `reported`.
    pub(super) fn release_in_background(&self, clean_up: UndoOnDrop, reported: Released) -> Released {
        if self.settings.has(RaftDefect::ReleaseNotRetried) {
            clean_up.settled();
            return Released::Unknown;
        }
        reported
    }
}

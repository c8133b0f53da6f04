//! Re-entrancy: nested acquires and releases of a lock that the owner already holds.

use super::{LockTable, RaftCommand, RaftLock, RaftOutcome, RaftProof};
use crate::stores::Purpose;
use crate::stores::log::{CommandOutcome, Members};
use fencepost_lock::{Env, ReentryResult, Reply};

/// Placeholder for an unknown hold count. It is mid-range, so that it can still be incremented and
/// decremented.
const IN_DOUBT: u32 = u32::MAX / 2;

impl<E: Env, P: Members<LockTable>> RaftLock<E, P> {
    /// Sends a command that changes the number of holds by `by`, which is 1 or -1.
    pub(super) async fn count(&self, proof: &RaftProof, command: RaftCommand, by: i32) -> ReentryResult {
        if !self.settings.reentrant {
            return ReentryResult::Unreachable;
        }
        match self.call(Purpose::Extend, command, self.env.mono() + self.settings.call_timeout).await {
            Reply::Done(CommandOutcome::Done(RaftOutcome::Holds(holds))) => {
                proof.holds.set(proof.holds.get().saturating_add_signed(by));
                ReentryResult::Holds(holds)
            }
            Reply::Done(CommandOutcome::Done(_)) => ReentryResult::NotHeld,
            Reply::Refused => ReentryResult::Unreachable,
            Reply::Done(CommandOutcome::NotApplied) | Reply::Unknown => {
                proof.holds.set(IN_DOUBT);
                ReentryResult::Unknown
            }
        }
    }
}

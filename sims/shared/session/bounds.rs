//! How long progress may take on a store with sessions.

use crate::stores::log::LogSettings;
use fencepost_model::{Bounds, Span};

/// Computes the time limits for the `progress` property. Servers end a session `ttl` after its last renewal.
/// Clients try the `members` servers in turn, and each failed try takes at most `failed_try`.
pub(crate) fn progress_bounds(log: &LogSettings, ttl: Span, members: u64, failed_try: Span) -> Bounds {
    // Worst case: a split vote forces a second election, and both take the longest time-out.
    let election = log.election_timeout.saturating_mul(4);
    // Worst case for finding the leader: one failed request to every member.
    let found = failed_try.saturating_mul(members);
    let second = Span::from_secs(1);
    Bounds {
        hand_over: election + found + second,
        // A new leader restarts the session's timer.
        dead_holder: election + ttl + ttl.millionths(10_000) + log.takeover_grace + second,
        // The time to free a lock that its owner has abandoned: one election, and two searches for the leader
        // in case the clean-up needs a retry.
        orphan: election + found.saturating_mul(2) + second,
    }
}

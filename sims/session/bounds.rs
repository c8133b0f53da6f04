//! How long progress may take on a store with sessions.

use crate::stores::log::LogSettings;
use fencepost_model::{Bounds, Span};

/// The time limits for progress, if servers end a session or lease after `ttl`. Clients try `members` servers in
/// turn, and a try that fails takes at most `failed_try`.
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
        // Allows for one retry of the clean-up.
        orphan: election + found.saturating_mul(2) + second,
    }
}

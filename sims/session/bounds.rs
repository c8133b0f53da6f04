//! How long progress may take on a store with sessions.

use super::SessionRules;
use crate::stores::log::LogSettings;
use fencepost_model::{Bounds, Span};

/// The time limits for progress, if clients try `members` servers in turn, each for up to `command_timeout`.
pub(crate) fn progress_bounds(
    log: &LogSettings,
    rules: &SessionRules,
    members: u64,
    command_timeout: Span,
) -> Bounds {
    // Worst case: a split vote forces a second election, and both take the longest time-out.
    let election = log.election_timeout.saturating_mul(4);
    // Worst case for finding the leader: one failed request to every member.
    let found = (command_timeout + rules.retry).saturating_mul(members);
    let second = Span::from_secs(1);
    Bounds {
        hand_over: election + found + second,
        // A new leader restarts the session's timer.
        dead_holder: election + rules.ttl + rules.ttl.millionths(10_000) + log.takeover_grace + second,
        // Allows for one retry of the clean-up.
        orphan: election + found.saturating_mul(2) + second,
    }
}

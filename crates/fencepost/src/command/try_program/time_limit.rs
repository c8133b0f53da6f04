//! Ends the runs of a test when the user presses Ctrl-C, or soon after its time is over.

use crate::stopwatch::Stopwatch;
use fencepost_explore::StopFlag;
use std::time::Duration;

/// The time that runs get to finish after the search's own limit.
const GRACE: Duration = Duration::from_secs(3);
const CHECK_EVERY: Duration = Duration::from_millis(10);

/// Raises `runs` once `user` is raised or the time is over. Raising `runs` ends the watch.
#[expect(clippy::disallowed_methods, reason = "the limit is real time, and no run depends on it")]
pub(super) fn watch(user: &StopFlag, runs: &StopFlag, limit: Option<Duration>) {
    let (user, runs, watch) = (user.clone(), runs.clone(), Stopwatch::start());
    std::thread::spawn(move || {
        let is_over = || limit.is_some_and(|limit| watch.elapsed().saturating_sub(GRACE) > limit);
        while !user.is_raised() && !runs.is_raised() && !is_over() {
            std::thread::sleep(CHECK_EVERY);
        }
        runs.raise();
    });
}

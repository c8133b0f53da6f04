//! Ends the runs of a test when the user presses Ctrl-C, or when it has used up its time or memory.

use crate::stopwatch::Stopwatch;
use fencepost_report::program::activity::{Activities, Activity};
use fencepost_sweep::StopFlag;
use std::collections::BTreeMap;
use std::thread::JoinHandle;
use std::time::Duration;

/// The time that runs get to finish after the search's own limit.
const GRACE: Duration = Duration::from_secs(3);
const CHECK_EVERY: Duration = Duration::from_millis(10);
/// The memory that fencepost itself may use for each run at the same time. It may always use that of two.
const MEGABYTES_PER_JOB: usize = 700;

/// The limit that has ended the runs.
pub(super) enum Limit {
    Time,
    Megabytes(usize),
}

/// Raises `runs` once `user` is raised or a limit is reached. Raising `runs` ends the watch, which
/// also returns the time that each activity has taken.
#[expect(clippy::disallowed_methods, reason = "the limit is real time, and no run depends on it")]
pub(super) fn watch(
    user: &StopFlag,
    runs: &StopFlag,
    time: Option<Duration>,
    jobs: usize,
    activities: Activities,
) -> JoinHandle<(Option<Limit>, BTreeMap<Activity, Duration>)> {
    let (user, runs, watch) = (user.clone(), runs.clone(), Stopwatch::start());
    let memory = MEGABYTES_PER_JOB * jobs.max(2);
    std::thread::spawn(move || {
        let (mut reached, mut times, mut counted) = (None, BTreeMap::new(), Duration::ZERO);
        while !user.is_raised() && !runs.is_raised() && reached.is_none() {
            std::thread::sleep(CHECK_EVERY);
            let earlier = std::mem::replace(&mut counted, watch.elapsed());
            *times.entry(activities.current()).or_default() += counted - earlier;
            if time.is_some_and(|time| watch.elapsed().saturating_sub(GRACE) > time) {
                reached = Some(Limit::Time);
            } else if used_megabytes() > Some(memory) {
                reached = Some(Limit::Megabytes(memory));
            }
        }
        runs.raise();
        (reached, times)
    })
}

/// The memory of this process; `None` on systems without `/proc`.
fn used_megabytes() -> Option<usize> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let kilobytes = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?.split_whitespace().next()?;
    Some(kilobytes.parse::<usize>().ok()? / 1024)
}

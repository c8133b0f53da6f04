//! Measures wall time for time limits and speeds. Runs and their results never depend on it.

use std::fmt;
use std::time::Duration;
#[expect(clippy::disallowed_types, reason = "wall time for the user; simulated runs never see it")]
use std::time::Instant;

pub(crate) struct Stopwatch {
    #[expect(clippy::disallowed_types, reason = "wall time for the user; simulated runs never see it")]
    since: Instant,
}

impl Stopwatch {
    #[expect(clippy::disallowed_types, reason = "wall time for the user; simulated runs never see it")]
    pub fn start() -> Stopwatch {
        Stopwatch { since: Instant::now() }
    }

    pub fn elapsed(&self) -> Duration {
        self.since.elapsed()
    }

    /// The number of items that were done per second.
    pub fn per_second(&self, done: u64) -> u64 {
        (u128::from(done) * 1_000 / self.elapsed().as_millis().max(1)) as u64
    }
}

impl fmt::Display for Stopwatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&seconds(self.elapsed()))
    }
}

/// Formats a wall time, such as `0.08 s` or `13.5 s`.
pub(crate) fn seconds(time: Duration) -> String {
    let decimals = if time < Duration::from_secs(1) { 2 } else { 1 };
    format!("{:.decimals$} s", time.as_secs_f64())
}

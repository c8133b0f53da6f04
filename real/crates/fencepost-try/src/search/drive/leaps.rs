//! Chooses the leaps with which a run skips idle time.

use crate::schedule::Pace;
use fencepost_model::Span;

/// The lengths of leaps in seconds. Each ends at a multiple of its length, where schedules tend to fire.
const LEAPS: [u64; 18] = [1, 2, 3, 5, 10, 15, 20, 30, 60, 120, 180, 300, 600, 900, 1800, 3600, 7200, 10_800];
/// A leap is at most this fraction of the time since something new has happened.
const QUICK: u64 = 3;
/// The same fraction while a job may be at work, whose lease must not run out in a leap.
const GENTLE: u64 = 16;
/// A thorough leap is also at most this fraction of the time since the fault.
const THOROUGH: u64 = 200;
/// The same fraction after [`THOROUGH_FOR`], so that a day stays affordable.
const THOROUGH_LATER: u64 = 32;
const THOROUGH_FOR: Span = Span::from_secs(2 * 3600);

impl Pace {
    /// The longest leap after this much time without anything new, and this much since the fault. A job may be at
    /// work for the time `busy` after something new.
    pub(super) fn longest_leap(self, quiet: Span, busy: Span, since_fault: Span) -> Span {
        let fraction = match self {
            _ if quiet < busy => GENTLE,
            Pace::Hasty => 1,
            Pace::Quick | Pace::Thorough => QUICK,
        };
        let bound = match self {
            Pace::Thorough if since_fault < THOROUGH_FOR => since_fault.0 / THOROUGH,
            Pace::Thorough => since_fault.0 / THOROUGH_LATER,
            Pace::Quick | Pace::Hasty => u64::MAX,
        };
        Span((quiet.0 / fraction).min(bound))
    }
}

/// The next leap from this time of day; `None` if no leap is as short as `longest`.
pub fn next_leap(longest: Span, wall_time: Span) -> Option<Span> {
    let length = LEAPS.into_iter().map(Span::from_secs).rfind(|length| *length <= longest)?;
    Some(Span(length.0 - wall_time.0 % length.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn leaps_grow_and_end_at_round_times() {
        let leap = |pace: Pace, seconds| {
            let time = Span::from_secs(seconds);
            next_leap(pace.longest_leap(time, Span::from_secs(60), time), time)
                .map(|leap| leap.as_millis() / 1000)
        };
        assert_eq!(
            [15, 16, 1000, 90_000].map(|it| leap(Pace::Quick, it)),
            [None, Some(1), Some(200), Some(7200)]
        );
        assert_eq!([199, 3600, 7200].map(|it| leap(Pace::Thorough, it)), [None, Some(15), Some(180)]);
    }
}

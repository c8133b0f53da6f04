//! Reads the timestamps of log lines, and computes the time that they cover together.

use super::decimal::{MILLIS, SECONDS, nanos};
use super::pattern;
use fencepost_model::Span;
use regex::Regex;
use std::sync::LazyLock;

/// The amount by which timestamps may go backwards, in nanoseconds, before this counts as a restart rather
/// than as interleaved threads.
const OUT_OF_ORDER: u64 = 1_000_000_000;
/// The number of characters at the beginning of a line that are searched for timestamps.
const SEARCHED_PREFIX: usize = 200;

/// Log formats that contain the time since the runtime was started.
#[derive(Clone, Copy)]
pub(super) enum LogFormat {
    /// `[12.345s]`, `[12345ms]` or `[12345678ns]`, of Java since version 9.
    Unified,
    /// `12.345: `, used before Java 9.
    Classic,
    /// Go's format: `gc 7 @12.345s`.
    Go,
}

static UPTIMES: LazyLock<[Regex; 3]> = LazyLock::new(|| {
    [
        r"\[(?P<s>\d+[.,]\d{3})s *\]|\[(?P<ms>\d+)ms *\]|\[(?P<ns>\d+)ns *\]",
        r"(?:^|[^\d.,:])(?P<s>\d+[.,]\d{3}): ",
        r"gc \d+ @(?P<s>[\d.]+)s",
    ]
    .map(pattern)
});
static DATE: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d{1,9})?(?:Z|[+-]\d\d:?\d\d)?"));

fn head(line: &str) -> &str {
    line.char_indices().nth(SEARCHED_PREFIX).map_or(line, |(end, _)| &line[..end])
}

/// Nanoseconds since the runtime was started, if the line says so.
pub(super) fn uptime(line: &str, form: LogFormat) -> Option<u64> {
    let found = UPTIMES[form as usize].captures(head(line))?;
    let units = [("s", SECONDS), ("ms", MILLIS), ("ns", 0)];
    units.iter().find_map(|(unit, digits)| nanos(found.name(unit)?.as_str(), *digits))
}

/// The first date in a line, in nanoseconds since the Unix epoch.
pub(super) fn date_in(line: &str) -> Option<u64> {
    date(DATE.find(head(line))?.as_str())
}

/// Converts a match of `DATE`, such as `2022-10-04T15:44:48.045-0400`, to nanoseconds since the Unix epoch.
fn date(text: &str) -> Option<u64> {
    let text = text.is_ascii().then_some(text)?;
    let number = |from: usize, to: usize| text.get(from..to)?.parse::<i64>().ok();
    let (month, day, hour) = (number(5, 7)?, number(8, 10)?, number(11, 13)?);
    if !(1..=12).contains(&month) || !(1..=31).contains(&day) || !(0..24).contains(&hour) {
        return None;
    }
    let (rest, east) = offset(text.get(17..)?)?;
    let whole = days(number(0, 4)?, month, day) * 86_400 + hour * 3_600 + number(14, 16)? * 60 - east;
    let seconds = u64::try_from(whole).ok()?.checked_mul(1_000_000_000)?;
    seconds.checked_add(nanos(rest, SECONDS).filter(|part| *part < 61_000_000_000)?)
}

/// Splits the time zone off the end of a timestamp. Returns the rest, and the UTC offset in seconds.
fn offset(text: &str) -> Option<(&str, i64)> {
    if let Some(rest) = text.strip_suffix('Z') {
        return Some((rest, 0));
    }
    let Some(at) = text.find(['+', '-']) else { return Some((text, 0)) };
    let zone: String = text[at + 1..].chars().filter(|letter| *letter != ':').collect();
    let (hours, minutes) = (zone.get(..2)?.parse::<i64>().ok()?, zone.get(2..4)?.parse::<i64>().ok()?);
    let east = hours * 3_600 + minutes * 60;
    Some((&text[..at], if text[at..].starts_with('-') { -east } else { east }))
}

/// Days from the Unix epoch to a date of the Gregorian calendar.
fn days(year: i64, month: i64, day: i64) -> i64 {
    // Count years from March, so that the leap day comes last.
    let (year, month) = if month > 2 { (year, month - 3) } else { (year - 1, month + 9) };
    let (era, of_era) = (year.div_euclid(400), year.rem_euclid(400));
    let of_year = (153 * month + 2) / 5 + day - 1;
    era * 146_097 + of_era * 365 + of_era / 4 - of_era / 100 + of_year - 719_468
}

/// Measures the time span of a log, separately from its uptime stamps and from its dates.
#[derive(Default)]
pub(super) struct Clock {
    uptime: Coverage,
    date: Coverage,
}

impl Clock {
    /// Records a line's timestamps. Returns whether the runtime was restarted before this line.
    pub(super) fn add(&mut self, uptime: Option<u64>, date: Option<u64>) -> bool {
        let date_goes_back = date.is_some_and(|date| self.date.add(date));
        match uptime {
            Some(uptime) => self.uptime.add(uptime),
            None => date_goes_back && self.uptime.run.is_none(),
        }
    }

    /// The time that the log covers; `None` if no two timestamps differ. Prefers uptimes to dates, because
    /// wall clocks can jump.
    pub(super) fn covers(&self) -> Option<Span> {
        self.uptime.total().or_else(|| self.date.total())
    }
}

/// Sums the time span of one kind of timestamp (uptimes or dates) across restarts of the runtime.
#[derive(Default)]
struct Coverage {
    /// The time covered by earlier runs of the runtime, in nanoseconds.
    before: u64,
    run: Option<(u64, u64)>,
}

impl Coverage {
    /// Records a timestamp. Returns whether it jumps back far enough to indicate a restart.
    fn add(&mut self, stamp: u64) -> bool {
        match &mut self.run {
            Some((_, last)) if stamp.saturating_add(OUT_OF_ORDER) >= *last => {
                *last = stamp.max(*last);
                false
            }
            run => {
                let goes_back = run.is_some();
                self.before = self.before.saturating_add(of_run(*run));
                *run = Some((stamp, stamp));
                goes_back
            }
        }
    }

    fn total(&self) -> Option<Span> {
        let total = self.before.saturating_add(of_run(self.run));
        (total > 0).then_some(Span(total.min(Span::LONGEST.0)))
    }
}

fn of_run(run: Option<(u64, u64)>) -> u64 {
    run.map_or(0, |(first, last)| last - first)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_are_read_with_their_zone() {
        let second = 1_000_000_000;
        assert_eq!(date("1970-01-01T00:00:00.000+0000"), Some(0));
        assert_eq!(date("2000-03-01T00:00:00.5Z"), Some(951_868_800 * second + second / 2));
        assert_eq!(date("2022-10-04T15:44:48.045-0400"), Some(1_664_912_688 * second + 45_000_000));
        assert_eq!(date("2022-10-04T21:44:48.045+02:00"), date("2022-10-04T15:44:48.045-0400"));
        for wrong in [
            "",
            "2022-10-04",
            "2022-13-04T15:44:48.045-0400",
            "2022-10-04T15:44:48.045-04",
            "2022-10-04T15:44:é",
        ] {
            assert_eq!(date(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn uptimes_are_distinguished_from_other_times() {
        for (line, form, expected) in [
            ("[2022-10-04T15:44:48.045-0400][12,345s][info][gc] GC(1)", LogFormat::Unified, Some(12_345)),
            ("[5355ms] GC(0) Pause Remark 1.0ms", LogFormat::Unified, Some(5_355)),
            ("2015-02-20T14:50:39.533+0100: 16576,607: [GC", LogFormat::Classic, Some(16_576_607)),
            ("2015-02-20T14:50:39.533+0100: [GC", LogFormat::Classic, None),
            ("[node] took [500ms]", LogFormat::Classic, None),
            ("gc 1 @7.000s 0%: 0+1.9+0 ms clock", LogFormat::Go, Some(7_000)),
        ] {
            assert_eq!(uptime(line, form), expected.map(|millis: u64| millis * 1_000_000), "{line}");
        }
    }

    #[test]
    fn a_log_of_two_runs_covers_both() {
        let mut coverage = Coverage::default();
        let second = 1_000_000_000;
        // A jump back by half a second is just interleaved threads; a large jump back is a restart.
        let goes_back = [5, 9, 20, 19, 25, 1, 4]
            .map(|at| coverage.add(at * second + if at == 19 { 500_000_000 } else { 0 }));
        assert_eq!(goes_back, [false, false, false, false, false, true, false]);
        assert_eq!(coverage.total(), Some(Span::from_secs(20 + 3)));
        assert_eq!(Coverage::default().total(), None);
    }
}

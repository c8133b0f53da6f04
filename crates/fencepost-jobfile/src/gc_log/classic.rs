//! Reads the Java log format before JDK 9: timestamps with colons, and nested brackets.
//!
//! `2026-01-01T00:00:00.000+0000: 12.345: [GC (Allocation Failure) [PSYoungGen: 8K->1K(9K)] 9K->2K(20K), 0.0123456 secs]`.
//! The text of a collection may go on over many lines, with class histograms, heap sizes and lines of other threads in
//! between. Brackets do not balance there (`[C` is the name of a class), so they are not counted: each part of a
//! collection reports its own length, and the longest is that of the whole.

use super::decimal::{MILLIS, SECONDS, nanos};
use super::{Line, other, pattern, stop};
use regex::Regex;
use std::sync::LazyLock;

static COLLECTION: LazyLock<Regex> = LazyLock::new(|| pattern(r"\[(?:Full )?GC(?P<next>[^\[\]]{0,12})"));
static DUMP: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"^[^\]]*\[(?:Class Histogram|Heap Dump) \((?P<when>before|after) full gc\)"));
/// Matches a duration such as `, 0.0123456 secs]`. Some runtimes write a comma for the decimal point.
static LENGTH: LazyLock<Regex> = LazyLock::new(|| pattern(r", (?P<secs>\d+[.,]\d+) secs\]"));
/// Matches `[Times: user=0.17 sys=1.81, real=3.72 secs]` after a pause's duration or on its own line. It does
/// not match after a concurrent phase, which is not a pause.
static TIMES: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"(?:^|, [\d.,]+ secs\]) *\[Times: [^\]]*real=(?P<secs>\d+[.,]\d+) secs\]"));
/// If the `real=` time exceeds the reported pause by more nanoseconds than this, the collector was blocked
/// while writing its log. Threads stayed stopped until it had finished.
const LOG_WRITE_STALL: u64 = 100_000_000;
/// The `real=` time is rounded to 10 ms, so the pause may have been this many nanoseconds shorter.
const REAL_TIME_ROUNDING: u64 = 5_000_000;
/// Detects a truncated entry: the last duration is followed by heap sizes or the start of another phase, so
/// the total is missing.
static CUT_OFF: LazyLock<Regex> = LazyLock::new(|| pattern(r"^ ?\d+[KMG]?(?:->[^\[]*)?$|\[[^\]]*$"));
/// Prefixes of concurrent phases whose output can appear in the middle of a collection's log entry.
const CONCURRENT_PHASES: [&str; 2] = ["GC concurrent", "Preclean "];
/// Matches an entry of the Shenandoah collector, which writes each on its own line.
static SHENANDOAH: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"\[Pause [^\]]*, (?:start\]|(?P<ms>\d+(?:[.,]\d+)?) ms\])?"));

/// The offset in a line at which the log entry of a collection, heap dump or class histogram begins.
pub(super) fn begins(line: &str) -> Option<usize> {
    // Skip `GC concurrent`, `GC Worker` and `GC locker` entries, which look like collections but are not
    // pauses.
    let is_pause =
        |next: &str| ![" concurrent", " Worker", " locker"].iter().any(|word| next.starts_with(word));
    let mut found = COLLECTION.captures_iter(line).filter(|found| is_pause(&found["next"]));
    found
        .next()
        .and_then(|found| found.get(0))
        .map(|found| found.start())
        .or_else(|| DUMP.is_match(line).then_some(0))
}

/// Reads a line that does not begin a collection.
pub(super) fn detail(line: &str) -> Line {
    match SHENANDOAH.captures(line) {
        Some(found) if found[0].ends_with("start]") => Line::Quiet,
        Some(found) => stop(found.name("ms").and_then(|ms| nanos(ms.as_str(), MILLIS)), Line::Pause),
        None => other::unknown(line),
    }
}

/// The log entry of one garbage collection, or of a separate heap dump or class histogram. It may span many
/// lines.
pub(super) struct Entry {
    /// The line number at which the entry starts.
    pub(super) number: usize,
    /// The entry's first line, truncated.
    pub(super) text: String,
    /// For a heap dump or class histogram, whether it was taken after the collection; `None` for other
    /// entries.
    dump: Option<bool>,
    /// Whether this is the remark phase of the CMS collector, whose log entry may have a young collection
    /// nested in it.
    is_remark: bool,
    longest: Option<u64>,
    /// A lower bound on the elapsed wall-clock time (`real=`), in nanoseconds.
    real: Option<u64>,
    /// Whether the entry is truncated before the collection's total duration.
    is_cut_off: bool,
}

impl Entry {
    pub(super) fn new(number: usize, shown: String, text: &str) -> Entry {
        let dump = DUMP.captures(text).filter(|_| !COLLECTION.is_match(text));
        let mut entry = Entry {
            number,
            text: shown,
            dump: dump.map(|found| &found["when"] == "after"),
            is_remark: text.contains("[YG occupancy"),
            longest: None,
            real: None,
            is_cut_off: false,
        };
        entry.add(text);
        entry
    }

    /// Whether the next collection in the log is nested in this entry, as happens during an unfinished CMS
    /// remark.
    pub(super) fn contains_next(&self) -> bool {
        self.is_remark && self.longest.is_none()
    }

    pub(super) fn add(&mut self, text: &str) {
        for found in LENGTH.captures_iter(text) {
            let whole = found.get_match();
            let part = text[..whole.start()].rsplit('[').next().unwrap_or_default();
            if CONCURRENT_PHASES.iter().any(|begin| part.starts_with(begin)) {
                continue;
            }
            self.longest = self.longest.max(nanos(&found["secs"], SECONDS));
            self.is_cut_off = CUT_OFF.is_match(&text[whole.end()..]);
        }
        let real = TIMES.captures_iter(text).filter_map(|found| nanos(&found["secs"], SECONDS)).max();
        self.real = self.real.max(real.map(|real| real.saturating_sub(REAL_TIME_ROUNDING)));
    }

    pub(super) fn longest(&self) -> Option<u64> {
        let length = self.longest?;
        Some(self.real.filter(|real| *real > length + LOG_WRITE_STALL).unwrap_or(length))
    }

    /// The pause or dump that this entry reports. Call this after all its text has been added.
    pub(super) fn line(&self) -> Line {
        let length = self.longest().filter(|_| !self.is_cut_off);
        match self.dump {
            None => stop(length, Line::Pause),
            Some(is_after) => stop(length, |length| Line::Dump { is_after, length }),
        }
    }
}

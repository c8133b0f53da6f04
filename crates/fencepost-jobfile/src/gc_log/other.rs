//! Reads pauses from the logs of other runtimes, and of the pause monitors built into some servers.

use super::decimal::{MICROS, MILLIS, SECONDS, duration, nanos};
use super::{Line, pattern, stop};
use regex::Regex;
use std::sync::LazyLock;

/// Matches Go's `GODEBUG=gctrace=1` output: `gc 7 @1.234s 2%: 0.02+1.9+0.01 ms clock, …`. The first and last
/// terms of the sum are stop-the-world pauses; the phases between them are concurrent.
static GO: LazyLock<Regex> = LazyLock::new(|| {
    pattern(r"\bgc \d+ @[\d.]+s \d+%: (?P<first>[\d.]+)(?:\+[\d.]+)+?\+(?P<last>[\d.]+) ms clock")
});

/// Patterns that capture a pause's duration, in milliseconds or with a unit.
static STOPS: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    [
        // Elasticsearch and OpenSearch: `[gc][old][3514][12] duration [7.2s], collections [1]/[8s],
        // …`. Several collections in a row are reported as one; the length of each is not known.
        r"\[gc\]\[\w+\]\[\d+\]\[\d+\] duration \[(?P<time>[^\]]+)\]",
        r"\[gc\]\[\d+\] overhead, spent \[(?P<time>[^\]]+)\] collecting in the last",
        // The JVM pause monitor of Hadoop, HBase and related programs.
        r"Detected pause in JVM or host machine .*pause of approximately (?P<time>\d+ms)",
        // Eclipse OpenJ9 and IBM J9, `-verbose:gc`.
        r#"<exclusive-end .*durationms="(?P<time>[\d.]+)""#,
        r#"<time totalms="(?P<time>[\d.]+)""#,
        // The GC log format of older IBM Java runtimes.
        r"<(?:AF|CON|GC)[^:]*: (?:completed|freed .*) in (?P<time>\d+ ms)",
        r"GC \d+: collect \(milliseconds\) (?P<time>\d+)",
        // The GC log format of the JRockit JVM.
        r"collection(?: phase [\d-]+)? pause time: (?P<time>[\d.]+ ms)",
        r"\[pau\] +(?P<time>[\d.]+ ms)",
        r"longest pause (?P<time>[\d.]+ ms)",
        r"sum of pauses (?P<time>[\d.]+ ms)",
        r"\d-[\d.]+: GC \d+K->\d+K \(\d+K\), (?P<time>[\d.]+ ms)$",
        r"GC \d+K->\d+K \(\d+K\) in (?P<time>[\d.]+ ms)",
    ]
    .map(pattern)
    .into()
});

/// HP-UX, `-Xverbosegc`: `<GC: 1 0 1497.914474 1002 … 0.068434 >`. The last number is the length in seconds.
static HP: LazyLock<Regex> = LazyLock::new(|| pattern(r"<GC: [\d. -]+ (?P<secs>\d+\.\d+) >"));

/// Shenandoah's summary at the end. The last number is the longest pause, in microseconds.
static SUMMARY: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"Total Pauses \(G\) .*\(lvls, us = .*?(?P<longest>\d+)\)$"));

/// Matches a word that suggests a pause, followed by a duration.
static LOOKS_LIKE_STOP: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r"(?i)\b(?:paused?|stopped|stall(?:ed)?|fro[zs]en?|freeze|stop-the-world|suspended|GC (?:in|took))\b.*?\b\d+(?:[.,]\d+)? ?(?:[nmµu]?s|micros|millis|secs?|seconds|minutes)\b",
    )
});

/// Matches a line of a list of pauses, or the end of a wrapped entry. It is not read, but must not go unnoticed.
static ONLY_A_TIME: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"^\s*(?:.*\d[KMG]\) )?\d+(?:[.,]\d+)? ?m?s$"));

/// Matches lines that mention pauses but report none: pause time goals, and totals over many pauses.
static NO_STOP: LazyLock<Regex> = LazyLock::new(|| pattern(r"\[G1Ergonomics|Pauses? .*\([GN]\)|\(pause "));

/// Parses a line from Go, a non-HotSpot JVM or a pause monitor; `None` if it matches no format of this
/// module.
pub(super) fn line(text: &str) -> Option<Line> {
    if let Some(found) = GO.captures(text) {
        let length = |part| stop(nanos(&found[part], MILLIS), Line::Pause);
        return Some(match (length("first"), length("last")) {
            (Line::Pause(first), Line::Pause(last)) => Line::Pauses(first, last),
            _ => Line::Unknown,
        });
    }
    if let Some(found) = SUMMARY.captures(text) {
        return Some(stop(nanos(&found["longest"], MICROS), Line::Pause));
    }
    if let Some(found) = HP.captures(text) {
        return Some(stop(nanos(&found["secs"], SECONDS), Line::Pause));
    }
    let found = STOPS.iter().find_map(|stops| stops.captures(text))?;
    Some(stop(duration(&found["time"]), Line::Pause))
}

/// Classifies a line that has no known format.
pub(super) fn unknown(line: &str) -> Line {
    let may_be_stop = LOOKS_LIKE_STOP.is_match(line) || ONLY_A_TIME.is_match(line);
    if may_be_stop && !NO_STOP.is_match(line) { Line::Unknown } else { Line::Quiet }
}

//! Reads the Java log format since JDK 9: decorations in brackets, and a message.
//!
//! An example is
//! `[12.345s][info][gc] GC(7) Pause Young (Normal) (G1 Evacuation Pause) 24M->4M(256M) 5.123ms`.
//! The option `-Xlog` selects the decorations: time, uptime, level, tags, process and so on, or none
//! (JEP 158).

use super::decimal::{MILLIS, SECONDS, nanos};
use super::{Line, pattern, stop};
use regex::Regex;
use std::sync::LazyLock;

/// Matches a collector's message, which starts with an id such as `GC(7)`. Generational collectors add `Y:`
/// or `O:` after the id.
static COLLECTION: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"(?:^|[\s\]])GC\(\d+\) +(?:[YyOo]: )?(?P<what>.*?)\s*$"));
/// Matches the stall of a thread that waits for free memory or for an object to be relocated.
static STALL: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"(?:Allocation|Relocation) Stall \(.*\)(?P<rest>.*)$"));
/// The JVM's message for a stop-the-world period, both before and since JDK 9.
const STOPPED: &str = "Total time for which application threads were stopped: ";
/// Matches the `gc` and `safepoint` log tags.
static TAGS: LazyLock<Regex> = LazyLock::new(|| pattern(r"\[(?:\w+,)*(?:gc|safepoint)(?:,\w+)*\s*\]"));
/// Matches a report of how long the Shenandoah collector delayed a thread in total, in waits of about 10 ms
/// each: `2129 of 23607 ms (  9.0%): name`.
static PACED: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"(?P<held>\d+) of +(?P<all>\d+) ms \( *\d+\.\d%\): [^<]"));

static LENGTH: LazyLock<Regex> = LazyLock::new(|| pattern(r"(?:^|\s)(?P<ms>[0-9][0-9.,]*) ?ms\b"));
/// Matches the end of one entry and the decoration that begins the next.
static JOINT: LazyLock<Regex> = LazyLock::new(|| pattern(r"[0-9](?:ms| ns)(?:\s|\\n)*\[[0-9]"));

/// Splits a line in which entries follow each other, because the line breaks between them were lost.
pub(super) fn entries(line: &str) -> impl Iterator<Item = &str> {
    let ends = JOINT.find_iter(line).map(|joint| joint.end() - "[0".len()).chain([line.len()]);
    ends.scan(0, |start, end| Some(&line[std::mem::replace(start, end)..end]))
}

/// Parses a line in the JDK 9+ log format; `None` if it has another format.
pub(super) fn line(text: &str) -> Option<Line> {
    if let Some((_, stopped)) = text.split_once(STOPPED) {
        let length = stopped.split_once(" seconds").and_then(|(number, _)| nanos(number, SECONDS));
        return Some(stop(length, Line::Stop));
    }
    if let Some((_, safepoint)) = text.split_once("Safepoint \"") {
        let total = safepoint.split_once(", Total: ").and_then(|(_, total)| total.split_once(" ns"));
        return Some(stop(total.and_then(|(number, _)| nanos(number, 0)), Line::Stop));
    }
    if let Some(found) = STALL.captures(text) {
        return Some(stop(millis(&found["rest"]), Line::Stall));
    }
    if let Some(found) = PACED.captures(text) {
        return Some(paced(&found["held"], &found["all"]));
    }
    if let Some(found) = COLLECTION.captures(text) {
        return Some(of_collection(&found["what"]));
    }
    TAGS.is_match(text).then_some(Line::Quiet)
}

fn of_collection(what: &str) -> Line {
    let dump = |is_after| move |length| Line::Dump { is_after, length };
    let is_dump = ["Heap Dump (", "Class Histogram ("].iter().any(|begin| what.starts_with(begin));
    match millis(what) {
        length @ Some(_) if is_dump && what.contains("(before full gc)") => stop(length, dump(false)),
        length @ Some(_) if is_dump => stop(length, dump(true)),
        length if what.starts_with("Pause ") => paused(what, length),
        Some(_) if what.contains("Pause") => Line::Unknown,
        // Other GC messages, such as concurrent phases, heap sizes and tables, report no pause.
        _ => Line::Quiet,
    }
}

/// Classifies a pause message. Each pause is logged twice: when it begins, and with its duration when it
/// ends.
fn paused(what: &str, length: Option<u64>) -> Line {
    // Heap sizes or a trailing number without a duration mean that the line was truncated, not that a pause
    // begins.
    let last = what.rsplit(' ').next().unwrap_or_default();
    let is_cut_off = what.contains("->") || last.starts_with(|letter: char| letter.is_ascii_digit());
    if length.is_none() && !is_cut_off { Line::PauseBegins } else { stop(length, Line::Pause) }
}

/// The milliseconds in a message. An export may have added quotes or further columns after them.
fn millis(message: &str) -> Option<u64> {
    nanos(&LENGTH.captures(message)?["ms"], MILLIS)
}

/// Reports a stall if the Shenandoah collector delayed a thread (`held`) for more than half of the reporting
/// period (`all`).
fn paced(held: &str, all: &str) -> Line {
    match (nanos(held, MILLIS), nanos(all, MILLIS)) {
        (Some(held), Some(all)) if held > all / 2 => stop(Some(held), Line::Stall),
        _ => Line::Quiet,
    }
}

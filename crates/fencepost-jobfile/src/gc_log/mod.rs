//! Reads garbage collection logs and similar logs, and lists the application's pauses.
//!
//! Most are garbage collection logs of the Java runtime. Since JDK 9 they have one form (JEP 158 and JEP 271:
//! `-Xlog:gc` and `-Xlog:safepoint`); before it each collector had its own (`-Xloggc` with `-XX:+PrintGCDetails` and
//! `-XX:+PrintGCApplicationStoppedTime`). Other runtimes and the monitors of some servers are read as well.
//!
//! A Java log may report the same stop twice. The collector gives the length of its pause. The
//! runtime says for how long threads were stopped, which includes the time until the last thread
//! had stopped. The owner of a lock suffers the longer one. So if a run of the runtime reports
//! stops, pauses of the collector are not counted again.

mod classic;
mod decimal;
mod lines;
mod other;
mod prefix;
mod stamp;
mod unified;

pub(crate) use lines::lines;

use classic::Entry;
use fencepost_model::Span;
use fencepost_model::bad_bytes::MARK;
use fencepost_scenario::keys::DAY;
use fencepost_scenario::words;
use regex::Regex;
use stamp::{Clock, LogFormat};
use std::sync::LazyLock;

/// How much longer, due to rounding, a GC pause can appear than the stop-the-world period that contains it.
const ROUNDING: Span = Span::from_millis(1);
/// The number of unreadable lines kept as examples, and their maximum length in characters.
const EXAMPLES: usize = 3;
const SHOWN: usize = 100;

/// The application pauses that a log reports.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GcLog {
    /// The duration of each pause, shortest first.
    pub pauses: Vec<Span>,
    /// The time from the first timestamp to the last; `None` if there are fewer than two.
    pub covered_time: Option<Span>,
    /// The number of lines that report a pause.
    pub pause_lines: usize,
    /// The number of lines that are not about pauses.
    pub other_lines: usize,
    /// The number of lines that seem to report a pause, but whose duration could not be read.
    pub unreadable_lines: usize,
    /// The first few unreadable lines: their 1-based numbers and their truncated text.
    pub examples: Vec<(usize, String)>,
}

impl GcLog {
    pub fn lines(&self) -> usize {
        self.pause_lines + self.other_lines + self.unreadable_lines
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Line {
    /// The collector paused the application.
    Pause(Span),
    /// The two pauses of one collection in Go: at its start and at its end.
    Pauses(Span, Span),
    /// The runtime stopped all threads, for whatever reason.
    Stop(Span),
    /// A single thread was stopped, for example until there was memory for it.
    Stall(Span),
    /// A pause began; a later line gives its duration.
    PauseBegins,
    /// A heap dump or class histogram around a full collection. Threads stay stopped meanwhile.
    Dump { is_after: bool, length: Span },
    /// The line reports no pause.
    Quiet,
    /// The line seems to report a pause, but its duration cannot be read.
    Unknown,
}

/// Reads a log. This never fails: lines that look like a stop but cannot be read are counted.
pub fn parse_gc_log(log: &[u8]) -> GcLog {
    let mut reader = Reader::default();
    lines(log).for_each(|line| reader.wrapped_line(&line));
    reader.end()
}

/// Whether any line reports a pause in the format of a log.
pub(crate) fn is_gc_log(log: &[u8]) -> bool {
    let mut reader = Reader::default();
    let has_pause = lines(log).any(|line| {
        reader.wrapped_line(&line);
        reader.log.pause_lines > 0
    });
    has_pause || reader.end().pause_lines > 0
}

/// The number of the first line in which bad bytes touch a number that may be a pause.
pub(crate) fn line_with_bad_number(log: &[u8]) -> Option<usize> {
    static BAD_NUMBER: LazyLock<Regex> = LazyLock::new(|| pattern(&format!(r"\d ?{MARK}|{MARK}\d")));
    let may_be_pause = |line: &str| {
        let alone = parse_gc_log(line.replace(MARK, " ").as_bytes());
        alone.pause_lines + alone.unreadable_lines > 0
    };
    // A list whose numbers are all damaged is not recognised as one.
    let is_log = is_gc_log(log);
    let index = lines(log).position(|line| BAD_NUMBER.is_match(&line) && (!is_log || may_be_pause(&line)))?;
    Some(index + 1)
}

#[derive(Default)]
struct Reader {
    log: GcLog,
    number: usize,
    clock: Clock,
    /// The collector's pauses since the runtime was last started.
    pauses: Vec<Span>,
    stops: Vec<Span>,
    /// The multi-line entry in the pre-JDK 9 format that the current line may belong to.
    entry: Option<Entry>,
    /// Whether a pause has begun whose length is still to come.
    is_paused: bool,
    /// The time spent on heap dumps just before a collection. It is added to that pause, because threads stay
    /// stopped.
    dumped: Span,
}

impl Reader {
    fn wrapped_line(&mut self, raw: &str) {
        self.number += 1;
        // A log shipper may put several lines into one message.
        for text in prefix::message(raw).split(['\n', '\r']) {
            unified::entries(text).for_each(|text| self.line(text, raw));
        }
    }

    /// Reads `text`, which is the message in the line `raw`.
    fn line(&mut self, text: &str, raw: &str) {
        if let Some(line) = other::line(text) {
            self.stamp(stamp::uptime(text, LogFormat::Go), raw);
            return self.take(line, self.number, raw);
        }
        if let Some(line) = unified::line(text) {
            // Try both timestamp formats, because "threads were stopped" lines also occur in logs from before
            // JDK 9.
            let uptime =
                stamp::uptime(text, LogFormat::Unified).or_else(|| stamp::uptime(text, LogFormat::Classic));
            self.stamp(uptime, raw);
            return self.take(line, self.number, raw);
        }
        self.stamp(stamp::uptime(text, LogFormat::Classic), raw);
        let is_part = self.entry.as_ref().is_some_and(Entry::contains_next);
        let begins = classic::begins(text).filter(|_| !is_part);
        if let Some(entry) = &mut self.entry {
            entry.add(&text[..begins.unwrap_or(text.len())]);
        }
        let Some(at) = begins else {
            return self.take(classic::detail(text), self.number, raw);
        };
        self.end_of_entry();
        self.entry = Some(Entry::new(self.number, words::truncate(raw, SHOWN), &text[at..]));
    }

    /// Records when a line was written. If the time decreases, the runtime was started again.
    fn stamp(&mut self, uptime: Option<u64>, raw: &str) {
        if self.clock.add(uptime, stamp::date_in(raw)) {
            self.end_of_entry();
            self.end_of_run();
        }
    }

    fn take(&mut self, what: Line, number: usize, line: &str) {
        match what {
            Line::Pause(length) => self.pause(length),
            Line::Pauses(first, second) => self.pauses.extend([first, second]),
            Line::Stop(length) => self.stops.push(length),
            Line::Stall(length) => self.log.pauses.push(length),
            Line::PauseBegins => self.is_paused = true,
            // Ignore a heap dump during a pause, because the pause's duration already includes it.
            Line::Dump { .. } if self.is_paused => {}
            Line::Dump { is_after: false, length } => self.dumped += length,
            Line::Dump { is_after: true, length } => match self.pauses.last_mut() {
                Some(pause) => *pause += length,
                None => self.pauses.push(length),
            },
            Line::Quiet | Line::Unknown => {}
        }
        match what {
            Line::PauseBegins | Line::Quiet => self.log.other_lines += 1,
            Line::Unknown => {
                self.log.unreadable_lines += 1;
                if self.log.examples.len() < EXAMPLES {
                    self.log.examples.push((number, words::truncate(line, SHOWN)));
                }
            }
            _ => self.log.pause_lines += 1,
        }
    }

    fn pause(&mut self, length: Span) {
        self.is_paused = false;
        self.pauses.push(length + std::mem::take(&mut self.dumped));
    }

    fn end_of_entry(&mut self) {
        let Some(entry) = self.entry.take() else { return };
        // For a truncated entry, use its longest readable phase as a lower bound on the pause.
        if entry.line() == Line::Unknown {
            self.pauses.extend(entry.longest().map(Span));
        }
        self.take(entry.line(), entry.number, &entry.text);
    }

    /// Adds the pauses since the runtime last started to the result. Each start is handled separately,
    /// because logging options may differ.
    fn end_of_run(&mut self) {
        let dumped = std::mem::take(&mut self.dumped);
        self.pauses.extend((dumped > Span::ZERO).then_some(dumped));
        let (pauses, stops) = (std::mem::take(&mut self.pauses), std::mem::take(&mut self.stops));
        // Keep a GC pause that is longer than every reported stop-the-world period, because it cannot be part
        // of one.
        let longest = stops.iter().max().map_or(Span::ZERO, |stop| *stop + ROUNDING);
        self.log.pauses.extend(pauses.into_iter().filter(|pause| stops.is_empty() || *pause > longest));
        self.log.pauses.extend(stops);
        self.is_paused = false;
    }

    fn end(mut self) -> GcLog {
        self.end_of_entry();
        self.end_of_run();
        self.log.pauses.sort();
        self.log.covered_time = self.clock.covers();
        self.log
    }
}

/// Builds a `Line` from a pause's duration; `Line::Unknown` if the duration is missing or longer than a day.
fn stop(nanos: Option<u64>, line: impl FnOnce(Span) -> Line) -> Line {
    nanos.filter(|nanos| *nanos <= DAY.0).map_or(Line::Unknown, |nanos| line(Span(nanos)))
}

pub(crate) fn pattern(text: &str) -> Regex {
    Regex::new(text).unwrap_or_else(|error| unreachable!("a fixed pattern: {error}"))
}

//! Reads measured times: quantiles, or the pauses in a garbage collection log or a list.

use crate::gc_log::{is_gc_log, line_with_bad_number};
use crate::{GcLog, PauseListError, PauseListOptions, parse_gc_log, parse_pause_list};
use fencepost_model::Span;
use fencepost_scenario::keys::LONGEST;
use fencepost_scenario::quantiles::points;
use fencepost_scenario::read;
use fencepost_scenario::section::{Section, Value, Word};
use fencepost_scenario::{Diagnostics, words};

/// Returns the content of a log, given its name in the job file.
pub(super) type Logs<'a> = dyn Fn(&str) -> Result<Vec<u8>, String> + 'a;

/// Measured times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimeSample {
    pub max: Span,
    /// The log that contained the times; `None` if the file gives quantiles.
    pub from: Option<LogSource>,
}

/// A log that contained measured times.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogSource {
    /// The log's file name as given in the job file. Several files are separated by commas.
    pub file: String,
    pub unreadable_lines: usize,
}

impl TimeSample {
    /// A sample of which only the largest value is known.
    pub(super) fn up_to(max: Span) -> TimeSample {
        TimeSample { max, from: None }
    }
}

pub(super) fn sample(name: &str, section: &Section<'_>, errors: &mut Diagnostics) -> Option<TimeSample> {
    let bounds = 0..=i64::try_from(LONGEST.0).unwrap_or(i64::MAX);
    // These keys are notes for the reader, so they are only checked.
    section.span("over", errors);
    section.count("count", errors);
    let all = points(name, section, &bounds, errors)?;
    let given = all.iter().filter(|(key, ..)| section.get(key).is_some());
    given.map(|(.., value)| Span(value.unsigned_abs())).max().map(TimeSample::up_to)
}

/// Reads the table of pauses: quantiles, or the name of a log that contains the pauses.
pub(super) fn pauses(
    name: &str,
    section: &Section<'_>,
    logs: &Logs<'_>,
    errors: &mut Diagnostics,
) -> Option<TimeSample> {
    let Some(from) = section.get("from") else {
        for key in ["unit", "column"].into_iter().filter(|key| section.get(key).is_some()) {
            let (message, help) =
                (format!("`{key}` needs `from`"), "name a list of pauses, or take this away");
            errors.add("missing-key", section.key_span(key), message, "describes a list", help);
        }
        return sample(name, section, errors);
    };
    let others =
        section.kind.keys.iter().filter(|key| !matches!(key.name, "from" | "over" | "unit" | "column"));
    for key in others.filter(|key| section.get(key.name).is_some()) {
        let message = format!("`from` and `{}` say the same", key.name);
        let help = "keep one of them: a log says what its quantiles are";
        errors.add("exclusive-keys", section.key_span(key.name), message, "beside `from`", help);
    }
    let over = section.span("over", errors);
    let files = files(from, errors)?;
    let names = files.iter().map(|file| file.text).collect::<Vec<_>>().join(", ");
    let sources = read_all(&files, list_options(section, errors)?, logs, errors)?;
    let mut log = parse_gc_log(&sources.log);
    if let (Some(covers), true) = (log.covered_time, over.is_some()) {
        let message = format!("`over` is not needed: the log covers {covers} by its stamps");
        errors.add("exclusive-keys", section.key_span("over"), message, "beside `from`", "take it away");
    }
    for list in sources.lists {
        log.other_lines += list.other_lines;
        log.pauses.extend(list.pauses);
    }
    let Some(max) = log.pauses.iter().max().copied() else {
        let message = format!("the log {} reports no stop", words::quote(&names));
        let label = match log.examples.first() {
            Some((number, line)) => format!("line {number} may report one, and could not be read: {line}"),
            None => format!("lines read: {}", log.lines()),
        };
        let help = "log with `-Xlog:gc,safepoint`; before JDK 9 with `-XX:+PrintGCDetails \
                    -XX:+PrintGCApplicationStoppedTime`; or list one pause on each line, such as `12ms`";
        errors.add("no-pauses", from.span(), message, label, help);
        return None;
    };
    let from = LogSource { file: names, unreadable_lines: log.unreadable_lines };
    Some(TimeSample { max, from: Some(from) })
}

fn files<'a>(from: &'a Value<'a>, errors: &mut Diagnostics) -> Option<Vec<Word<'a>>> {
    if !from.get_ref().is_array() {
        return Some(vec![read::word("from", from, errors)?]);
    }
    let before = errors.len();
    let files = read::words("from", from, errors)?;
    if files.is_empty() && errors.len() == before {
        errors.add("no-files", from.span(), "`from` does not name a file", "empty", "name a log");
    }
    (!files.is_empty()).then_some(files)
}

/// Reads `unit` and `column`.
fn list_options<'a>(section: &Section<'a>, errors: &mut Diagnostics) -> Option<PauseListOptions<'a>> {
    const UNITS: [(Span, &str, &str); 4] = [
        (Span(1), "ns", ""),
        (Span::from_micros(1), "us", ""),
        (Span::from_millis(1), "ms", ""),
        (Span::from_secs(1), "s", ""),
    ];
    let unit = match section.word("unit", errors) {
        Some(word) => Some(word.one_of(&UNITS, "unknown-unit", "the units are", errors)?),
        None => None,
    };
    Some(PauseListOptions { unit, column: section.word("column", errors).map(|word| word.text) })
}

/// The contents of the files that `from` names.
#[derive(Default)]
struct Sources {
    /// The parts of a log, joined, because an entry may continue in the next part.
    log: Vec<u8>,
    lists: Vec<GcLog>,
}

fn read_all(
    files: &[Word<'_>],
    options: PauseListOptions<'_>,
    logs: &Logs<'_>,
    errors: &mut Diagnostics,
) -> Option<Sources> {
    let mut sources = Sources::default();
    let before = errors.len();
    for file in files {
        let (name, span) = (words::quote(file.text), file.span.clone());
        let part = match logs(file.text) {
            Ok(part) => part,
            Err(why) => {
                let (message, help) =
                    (format!("the log {name} cannot be read"), "write its path as seen from the job file");
                errors.add("unreadable-log", span, message, words::truncate(&why, 100), help);
                continue;
            }
        };
        let mut list = if is_gc_log(&part) { Ok(None) } else { parse_pause_list(&part, options) };
        if matches!(list, Ok(None))
            && let Some(line) = line_with_bad_number(&part)
        {
            list = Err(PauseListError::of_bad_bytes(line));
        }
        match list {
            Ok(Some(list)) => sources.lists.push(list),
            Ok(None) => {
                let is_torn = sources.log.last().is_some_and(|last| *last != b'\n');
                sources.log.extend(is_torn.then_some(b'\n'));
                sources.log.extend(part);
            }
            Err(PauseListError { line, cause, help }) => {
                errors.add(
                    "bad-pause-list",
                    span,
                    format!("line {line} of {name}: {cause}"),
                    "this list",
                    help,
                );
            }
        }
    }
    (errors.len() == before).then_some(sources)
}

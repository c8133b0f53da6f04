//! Finds the column of a table that holds the pauses.

use super::PauseListError;
use super::table::Table;
use super::value::{Value, unit_of};
use fencepost_model::Span;
use fencepost_scenario::words;

/// Words in headings, from the least to the most certain sign of a column of pauses.
const SIGNS: [&[&str]; 2] = [
    &["duration", "durations", "length", "elapsed", "latency", "took"],
    &["pause", "pauses", "paused", "stw", "stall", "stalls", "stopped", "safepoint"],
];
/// Words in headings of columns that hold something else, such as `pause_start`.
const OTHER: [&str; 19] = [
    "id",
    "no",
    "nr",
    "number",
    "count",
    "index",
    "start",
    "end",
    "at",
    "since",
    "interval",
    "timestamp",
    "uptime",
    "date",
    "epoch",
    "min",
    "avg",
    "mean",
    "average",
];

/// Splits a heading such as `pauseMs`, `Pause (ms)` or `pause_ms` into words in lower case.
fn words_of(heading: &str) -> Vec<String> {
    let (mut spaced, mut is_lower) = (String::new(), false);
    for letter in heading.chars() {
        spaced.extend((is_lower && letter.is_uppercase()).then_some(' '));
        spaced.extend(letter.to_lowercase());
        is_lower = letter.is_lowercase();
    }
    spaced.split(|it: char| !it.is_alphabetic()).filter(|it| !it.is_empty()).map(str::to_owned).collect()
}

/// The unit that a heading names; `None` if it names none, or several. Longer units than seconds are ignored,
/// because they also occur in `min` and `pauses per day`.
pub(super) fn unit_in(heading: &str) -> Option<Span> {
    let words = words_of(&heading.replace("'s", ""));
    let mut units = words.iter().filter_map(|word| unit_of(word)).filter(|unit| *unit <= Span::from_secs(1));
    let first = units.next()?;
    units.all(|unit| unit == first).then_some(first)
}

/// The certainty that a heading stands for pauses; `None` if it stands for something else.
pub(super) fn rank(heading: &str) -> Option<usize> {
    let words = words_of(heading);
    let has = |signs: &[&str]| words.iter().any(|word| signs.contains(&word.as_str()));
    (!has(&OTHER)).then(|| SIGNS.iter().rposition(|signs| has(signs)).map_or(0, |rank| rank + 1))
}

/// Returns the index of the column that is `named`, or else of the only one that can hold the pauses.
pub(super) fn choose(table: &Table, named: Option<&str>) -> Result<usize, PauseListError> {
    let headings: Vec<&str> = table.headings().iter().map(String::as_str).collect();
    let first = table.header.as_ref().unwrap_or(&table.rows[0]);
    let help = match headings[..] {
        [] => "add a first line that names the columns, such as `time,pause_ms`".to_owned(),
        _ => format!("add `column = \"…\"` beside `from`; the columns are {}", words::list(&headings)),
    };
    if let Some(name) = named {
        let found = headings.iter().position(|heading| heading.eq_ignore_ascii_case(name.trim()));
        let cause = format!("no column is called {}", words::quote(name));
        return found.ok_or_else(|| PauseListError::at(first, cause, help));
    }
    if first.cells.len() == 1 {
        return Ok(0);
    }
    let values = |column| table.rows.iter().map(move |row| row.cell(column)).filter_map(Value::of);
    let rank_of = |column: usize| match headings.get(column) {
        Some(heading) => rank(heading),
        None => (!counts_up(table, column)).then_some(0),
    };
    let filled = (0..first.cells.len()).filter(|column| values(*column).next().is_some());
    let ranked: Vec<(usize, usize)> = filled.filter_map(|column| Some((rank_of(column)?, column))).collect();
    let best = ranked.iter().map(|(rank, _)| *rank).max();
    let mut candidates: Vec<usize> =
        ranked.iter().filter(|(rank, _)| Some(*rank) == best).map(|(_, column)| *column).collect();
    if best == Some(0) {
        // Without a heading that says otherwise, `10:00:00` is a time of day.
        candidates.retain(|column| table.rows.iter().all(|row| !row.cell(*column).contains(':')));
    }
    match candidates[..] {
        [only] => Ok(only),
        _ => Err(PauseListError::at(first, "it is not clear which column holds the pauses", help)),
    }
}

/// Whether a column numbers the rows.
fn counts_up(table: &Table, column: usize) -> bool {
    let from =
        |start: usize| table.rows.iter().zip(start..).all(|(row, n)| row.cell(column).parse() == Ok(n));
    table.rows.len() > 2 && (from(0) || from(1))
}

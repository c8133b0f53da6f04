//! Splits a list into a header and rows of cells. Titles, comments, rules and totals are left out.

use super::value::{Value, is_absent, unit_of};
use super::{PauseListError, column};
use crate::gc_log::{lines, pattern};
use fencepost_model::csv;
use regex::Regex;
use std::borrow::Cow;
use std::sync::LazyLock;

/// The most lines that may stand above the first row: a title, notes and the header.
const MAX_TITLE_LINES: usize = 20;
/// Stands for any run of white space where a separator is expected.
const BLANKS: char = ' ';

/// Matches lines without data: rules and empty rows, Excel's `sep=;`, the footer of `psql`, and totals.
static NO_DATA: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r#"(?i)^(?:[\s\-=+|:;,"\[\]]*|sep=.|\(\d+ rows?\)|["|\s]*(?:total|sum|average|mean)"?\s*[:,;|\t][^a-z]*(?:m?s\W*)?)$"#,
    )
});
/// Matches a date, a time of day, or both.
static MOMENT: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"^\[?(?:\d{1,4}[-/.]\d\d?[-/.]\d{1,4}|\d\d?:\d\d)[\d\sT:.,+Z\]-]*$"));
/// Matches a line that may be one number with a decimal comma, or two columns.
static COMMA_NUMBER: LazyLock<Regex> = LazyLock::new(|| pattern(r"^\d[\d.]*,\d[\d.,]*\s?\p{L}*$"));

static OPENS_CELL: LazyLock<Regex> = LazyLock::new(|| pattern(r#"(?:^|[,;\t])"(?:[^"]|"")*$"#));
static CLOSES_CELL: LazyLock<Regex> = LazyLock::new(|| pattern(r#"^(?:[^"]|"")*"(?:$|[,;\t])"#));

pub(super) struct Row {
    /// The 1-based number of its line.
    pub(super) line: usize,
    pub(super) cells: Vec<String>,
}

impl Row {
    pub(super) fn cell(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", String::as_str)
    }

    fn has_value(&self) -> bool {
        self.cells.iter().any(|cell| Value::of(cell).is_some())
    }

    fn has_digit(&self) -> bool {
        self.cells.iter().any(|cell| cell.contains(|letter: char| letter.is_ascii_digit()))
    }

    fn names_pauses(&self) -> bool {
        let names = |cell: &String| column::rank(cell) > Some(0) || column::unit_in(cell).is_some();
        !self.has_value() && self.cells.iter().any(names)
    }
}

pub(super) struct Table {
    pub(super) header: Option<Row>,
    /// At least one row.
    pub(super) rows: Vec<Row>,
    pub(super) has_semicolons: bool,
    /// The number of lines in the file.
    pub(super) lines: usize,
}

impl Table {
    /// Returns `None` if the text does not begin like a list.
    pub(super) fn of(list: &[u8]) -> Result<Option<Table>, PauseListError> {
        let mut all: Vec<_> = lines(list).collect();
        join_quoted(&mut all);
        let numbered =
            (1..).zip(all.iter().map(|line| line.trim_matches(|it: char| it != '\t' && it.is_whitespace())));
        let (comments, texts): (Vec<_>, Vec<_>) =
            numbered.filter(|(_, text)| !NO_DATA.is_match(text)).partition(|(_, text)| is_comment(text));
        let separator = separator(&texts);
        let row = |(line, text): &(usize, &str)| Row { line: *line, cells: cells(text, separator) };
        let mut rows: Vec<Row> = texts.iter().map(row).collect();
        let Some(start) = first_row(&rows) else { return Ok(None) };
        let mut header = rows.drain(..start).next_back();
        if header.is_none() {
            let above = comments.iter().rfind(|(line, _)| *line < rows[0].line);
            let above = above.map(|(line, text)| row(&(*line, text.trim_start_matches(['#', '/', ' ']))));
            header = above.filter(|above| above.names_pauses() && above.cells.len() == rows[0].cells.len());
        }
        // The lines of any log have words with numbers between them.
        if separator == Some(BLANKS) && !is_aligned(header.as_ref(), &rows[0]) {
            return Ok(None);
        }
        if header.is_none() && COMMA_NUMBER.is_match(texts[start].1) {
            let cause = "the comma may separate decimals, thousands or columns";
            let help = "add a first line that names the columns, such as `pause_ms` or `id,pause_ms`";
            return Err(PauseListError::at(&rows[0], cause, help));
        }
        while rows.last().is_some_and(|last| !last.has_digit()) && rows.len() > 1 {
            rows.pop();
        }
        // Files that were joined repeat their header.
        rows.retain(|row| header.as_ref().is_none_or(|header| header.cells != row.cells));
        if rows.is_empty() {
            return Ok(None);
        }
        let table = Table { header, rows, has_semicolons: separator == Some(';'), lines: all.len() };
        table.check_widths()?;
        Ok(Some(table.with_single_row_as_column()))
    }

    pub(super) fn headings(&self) -> &[String] {
        self.header.as_ref().map_or(&[], |header| &header.cells)
    }

    /// Fails if the cells of a row may have moved to other columns, as they do after a decimal comma.
    fn check_widths(&self) -> Result<(), PauseListError> {
        let first = self.header.as_ref().unwrap_or(&self.rows[0]);
        let filled =
            |row: &Row| row.cells.iter().rposition(|cell| !cell.is_empty()).map_or(0, |last| last + 1);
        let differs = |row: &&Row| filled(row) > first.cells.len() || row.cells.len() < filled(first);
        let Some(row) = self.rows.iter().find(differs) else { return Ok(()) };
        let cause = format!(
            "its number of columns is {}, but {} in line {}",
            row.cells.len(),
            first.cells.len(),
            first.line
        );
        Err(PauseListError::at(
            row,
            cause,
            "complete or remove the line, and quote values that contain a separator",
        ))
    }

    /// Reads `12ms, 15ms, 3s` as three rows.
    fn with_single_row_as_column(mut self) -> Table {
        if let (None, [row]) = (&self.header, &self.rows[..])
            && row.cells.iter().all(|cell| Value::of(cell).is_some() && !cell.contains(':'))
        {
            self.rows =
                row.cells.iter().map(|cell| Row { line: row.line, cells: vec![cell.clone()] }).collect();
        }
        self
    }
}

/// Moves the rest of a quoted cell with line breaks into its first line. The other lines become empty.
fn join_quoted(lines: &mut [Cow<'_, str>]) {
    let is_odd = |line: &Cow<'_, str>| line.matches('"').count() % 2 == 1;
    let mut start = 0;
    while let Some(first) = (start..lines.len()).find(|index| is_odd(&lines[*index])) {
        let Some(last) = (first + 1..lines.len()).find(|index| is_odd(&lines[*index])) else { return };
        start = last;
        if OPENS_CELL.is_match(&lines[first]) && CLOSES_CELL.is_match(&lines[last]) {
            let joined = lines[first..=last].join(" ");
            lines[first..=last].fill(Cow::Borrowed(""));
            lines[first] = Cow::Owned(joined);
        }
    }
}

/// Whether a line is a comment. `#` alone is the heading of a column of row numbers.
fn is_comment(text: &str) -> bool {
    text.starts_with("//") || text.strip_prefix('#').is_some_and(|rest| !rest.starts_with([',', ';', '\t']))
}

/// Finds the separator of columns; `None` if there is only one column.
fn separator(texts: &[(usize, &str)]) -> Option<char> {
    let with_digits =
        texts.iter().map(|(_, text)| *text).filter(|text| text.contains(|it: char| it.is_ascii_digit()));
    let data: Vec<&str> = with_digits.collect();
    let most = |fits: &dyn Fn(&str) -> bool| 2 * data.iter().filter(|text| fits(text)).count() > data.len();
    let is_single = |text: &str| Value::of(&cells(text, None)[0]).is_some() && !text.contains(", ");
    let splits = |separator: char| most(&|text| cells(text, Some(separator)).len() > 1);
    if let Some(separator) = ['\t', ';', '|'].into_iter().find(|separator| splits(*separator)) {
        return Some(separator);
    }
    // Only the header tells whether `1,250` is one number or two.
    let above = texts.iter().take_while(|(_, text)| !is_single(text)).last();
    let has_two_headings = above.is_some_and(|(_, text)| cells(text, Some(',')).len() > 1);
    let is_number = |text: &str| matches!(Value::of(text), Some(Value::Number { .. }));
    match (splits(','), most(&is_single)) {
        (true, true) => has_two_headings.then_some(','),
        (true, false) => Some(','),
        // `1 250` is one number only if other lines have no such gap.
        (false, true) if !data.iter().all(|text| is_number(text) && words(text).len() > 1) => None,
        (false, _) => Some(BLANKS),
    }
}

/// Splits a line at separators outside quotes. Brackets of a list and a comma at the end are dropped.
fn cells(text: &str, separator: Option<char>) -> Vec<String> {
    let text = text.strip_prefix('[').and_then(|inner| inner.strip_suffix(']')).unwrap_or(text);
    match separator {
        None => vec![text.trim().trim_end_matches([',', ';']).trim_matches('"').trim().to_owned()],
        Some(BLANKS) => words(text),
        // A quote that is never closed is a part of the text.
        Some(separator) => csv::cells(text, separator).unwrap_or_else(|_| {
            text.split(separator).map(|cell| cell.trim().trim_matches('"').to_owned()).collect()
        }),
    }
}

/// Splits a line at white space, but keeps a unit with its number or heading, and a time with its date.
fn words(text: &str) -> Vec<String> {
    let mut cells: Vec<String> = Vec::new();
    for word in text.split_whitespace() {
        let is_unit = unit_of(word.trim_matches(['(', ')', '[', ']'])).is_some();
        match cells.last_mut() {
            Some(last) if is_unit || (word.contains(':') && MOMENT.is_match(last)) => {
                *last += &format!(" {word}")
            }
            _ => cells.push(word.to_owned()),
        }
    }
    cells
}

/// The index of the first row of data. Lines above it begin with a letter, so none of them is a pause.
fn first_row(rows: &[Row]) -> Option<usize> {
    let top = &rows[..rows.len().min(MAX_TITLE_LINES + 1)];
    let is_text = |row: &Row| {
        let first = row.cells.iter().find(|cell| !cell.is_empty());
        first.is_none_or(|cell| Value::of(cell).is_none() && !begins_with_digit(cell))
    };
    let is_data =
        |row: &Row| row.has_value() || !is_text(row) || row.cells.iter().all(|cell| is_absent(cell));
    let texts = top.iter().take_while(|row| is_text(row)).count();
    let header = top.windows(2).take(texts).position(|pair| pair[0].names_pauses() && is_data(&pair[1]));
    let start = header.map(|header| header + 1).or_else(|| top.iter().position(is_data))?;
    top[start..].iter().any(Row::has_value).then_some(start)
}

/// Whether a digit comes before the first letter, as in `>10s`.
fn begins_with_digit(cell: &str) -> bool {
    cell.chars().find(|letter| letter.is_alphanumeric()).is_some_and(|letter| letter.is_ascii_digit())
}

/// Whether words that are separated by blanks form a table.
fn is_aligned(header: Option<&Row>, first: &Row) -> bool {
    header.is_some_and(|header| header.names_pauses() && header.cells.len() == first.cells.len())
        || first.cells.iter().all(|cell| Value::of(cell).is_some() || MOMENT.is_match(cell))
}

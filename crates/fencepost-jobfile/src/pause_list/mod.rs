//! Reads pauses from a plain list, or from a table such as a spreadsheet or a dashboard exports.
//!
//! A pause that is dropped or read too short makes a lock look safe. So a row that cannot be read is an error,
//! and so is any doubt about the unit, the column or the decimal mark.

mod column;
mod table;
mod value;

use crate::GcLog;
use fencepost_model::{Span, bad_bytes};
use fencepost_scenario::keys::DAY;
use fencepost_scenario::words;
use table::{Row, Table};
use value::{DecimalMark, Value, unit_of};

/// The user's options for a list of pauses. Each `None` is taken from the list.
#[derive(Clone, Copy, Debug, Default)]
pub struct PauseListOptions<'a> {
    /// The unit of numbers that have none, such as one millisecond.
    pub unit: Option<Span>,
    /// The heading of the column with the pauses.
    pub column: Option<&'a str>,
}

/// The reason why a list of pauses cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PauseListError {
    /// The 1-based number of the line.
    pub line: usize,
    pub cause: String,
    pub help: String,
}

impl PauseListError {
    fn at(row: &Row, cause: impl Into<String>, help: impl Into<String>) -> PauseListError {
        PauseListError { line: row.line, cause: cause.into(), help: help.into() }
    }

    pub(crate) fn of_bad_bytes(line: usize) -> PauseListError {
        PauseListError { line, cause: format!("it {}", bad_bytes::CAUSE), help: bad_bytes::HELP.to_owned() }
    }
}

/// Reads a list or a table of pauses. Returns `None` if the text is neither, as a garbage collection log is.
pub fn parse_pause_list(list: &[u8], options: PauseListOptions<'_>) -> Result<Option<GcLog>, PauseListError> {
    let Some(table) = Table::of(list)? else { return Ok(None) };
    let column = column::choose(&table, options.column).or_else(|error| {
        // Bad bytes in a heading may be why no column was found.
        check_bytes(&table.header, 0..table.headings().len())?;
        Err(error)
    })?;
    let unit_column = table.headings().iter().position(|heading| heading.eq_ignore_ascii_case("unit"));
    check_bytes(table.header.iter().chain(&table.rows), unit_column.into_iter().chain([column]))?;
    let unit = unit(&table, column, options.unit)?;
    let cells = table.rows.iter().map(|row| row.cell(column));
    let mark = DecimalMark::of(cells, table.has_semicolons);
    let mut pauses = Vec::new();
    for row in table.rows.iter().filter(|row| !value::is_absent(row.cell(column))) {
        let unit = unit_column.map_or(unit, |column| unit_of(row.cell(column)));
        pauses.push(pause(row, row.cell(column), unit, mark)?);
    }
    pauses.sort();
    Ok(Some(GcLog {
        pause_lines: pauses.len(),
        other_lines: table.lines.saturating_sub(pauses.len()),
        pauses,
        ..GcLog::default()
    }))
}

/// Fails if a cell in these rows and columns has bytes that are not text.
fn check_bytes<'a>(
    rows: impl IntoIterator<Item = &'a Row>,
    columns: impl Iterator<Item = usize> + Clone,
) -> Result<(), PauseListError> {
    let is_bad = |row: &&Row| columns.clone().any(|column| row.cell(column).contains(bad_bytes::MARK));
    rows.into_iter().find(is_bad).map_or(Ok(()), |row| Err(PauseListError::of_bad_bytes(row.line)))
}

/// The unit of bare numbers, from the column's heading or from the user. Fails if the two differ.
fn unit(table: &Table, column: usize, given: Option<Span>) -> Result<Option<Span>, PauseListError> {
    let Some(header) = &table.header else { return Ok(given) };
    match (column::unit_in(header.cell(column)), given) {
        (Some(named), Some(given)) if named != given => {
            let cause = format!("{} names another unit than `unit`", words::quote(header.cell(column)));
            Err(PauseListError::at(header, cause, "remove `unit`, or correct the heading"))
        }
        (named, given) => Ok(named.or(given)),
    }
}

fn pause(row: &Row, cell: &str, unit: Option<Span>, mark: DecimalMark) -> Result<Span, PauseListError> {
    let error = |cause: &str, help| PauseListError::at(row, format!("{} {cause}", words::quote(cell)), help);
    let pause = match Value::of(cell) {
        None => return Err(error("is not a length of time", "write it as `12.5ms`, or remove the line")),
        Some(Value::Time(time)) => time,
        Some(Value::Number { digits, unit: own }) => {
            let number = mark.number(digits).map_err(|cause| {
                error(cause, "write decimals with a point, and no separator between thousands")
            })?;
            let unit = own
                .or(unit)
                .ok_or_else(|| error("has no unit", "add `unit = \"ms\"` or `unit = \"s\"` beside `from`"))?;
            Span((number * unit.0 as f64).round() as u64)
        }
    };
    if pause > DAY {
        return Err(error("is longer than a day", "check the unit, or name the pauses with `column`"));
    }
    Ok(pause)
}

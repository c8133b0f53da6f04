//! Reads the rows of a table. A header gives the separator and the names of the columns.

use super::fields::Field;
use super::names::Role;
use crate::read::options::ReadOptions;
use std::borrow::Cow;

/// A space stands for any run of spaces.
const SEPARATORS: [char; 5] = [',', ';', '\t', '|', ' '];

#[derive(Debug)]
pub(super) struct Table {
    separator: char,
    pub columns: Vec<String>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum QuoteError {
    /// The cell continues in the next line.
    Open,
    /// Text follows the closing quote.
    Stray,
}

impl Table {
    /// Reads a header: a line that names the column of the op, and another one of ours.
    pub fn of_header(line: &str, options: &ReadOptions) -> Option<Table> {
        // A line with a time is no header.
        let has_time = || line.as_bytes().windows(3).any(|it| matches!(it, [b'0'..=b'9', b':', b'0'..=b'9']));
        if line.starts_with(|it: char| it.is_ascii_digit()) || has_time() || line.contains(['{', '=']) {
            return None;
        }
        SEPARATORS.into_iter().filter(|separator| line.contains(*separator)).find_map(|separator| {
            let cells = split(line.trim_start_matches('#'), separator).ok()?;
            let roles: Vec<Role> = cells.iter().filter_map(|cell| Some(Role::of(cell, options)?.0)).collect();
            let has = |wanted: &[Role]| roles.iter().any(|role| wanted.contains(role));
            // A row or a sentence may contain such words too.
            let are_names =
                cells.iter().all(|cell| !cell.starts_with(|letter: char| letter.is_ascii_digit()))
                    && (separator != ' ' || roles.len() == cells.len() && cells.len() > 2)
                    && cells.iter().all(|cell| {
                        super::Op::of(cell, options).is_none_or(|op| op.is_none_or(|op| op.start().is_none()))
                    });
            let is_header =
                are_names && has(&[Role::Op, Role::Message]) && has(&[Role::Who, Role::Time, Role::Date]);
            is_header.then(|| Table { separator, columns: cells.into_iter().map(Cow::into_owned).collect() })
        })
    }

    pub fn cells<'a>(&self, row: &'a str) -> Result<Vec<Cow<'a, str>>, QuoteError> {
        split(row, self.separator)
    }

    pub fn fields<'a>(&'a self, cells: Vec<Cow<'a, str>>) -> Vec<Field<'a>> {
        // Datadog puts a second pair of quotes around names.
        let unquoted = |cell: Cow<'a, str>| match cell.strip_prefix('"').and_then(|it| it.strip_suffix('"')) {
            Some(name) if !name.contains('"') => name.to_owned().into(),
            _ => cell,
        };
        let named = self.columns.iter().zip(cells.into_iter().map(unquoted));
        let filled = named.filter(|(_, cell)| {
            !matches!(&**cell, "" | "NULL" | "null" | "None" | "NA" | "N/A" | "NaN" | "\\N" | "-")
        });
        filled.map(|(name, value)| Field { name: name.into(), value, scope: 0 }).collect()
    }
}

fn split(row: &str, separator: char) -> Result<Vec<Cow<'_, str>>, QuoteError> {
    let is_padding = |letter: char| letter.is_whitespace() && (letter != separator || letter == ' ');
    let (mut cells, mut rest) = (Vec::new(), row.trim_end_matches(is_padding));
    loop {
        rest = rest.trim_start_matches(is_padding);
        let (cell, after) = match rest.strip_prefix('"') {
            Some(inside) => {
                let end = closing_quote(inside).ok_or(QuoteError::Open)?;
                let after =
                    inside[end + 1..].trim_start_matches(|letter| letter != separator && is_padding(letter));
                (inside[..end].trim().replace("\"\"", "\"").into(), after)
            }
            None => {
                let (cell, after) = rest.split_at(rest.find(separator).unwrap_or(rest.len()));
                (cell.trim().into(), after)
            }
        };
        cells.push(cell);
        if after.is_empty() {
            return Ok(cells);
        }
        rest = after.strip_prefix(separator).ok_or(QuoteError::Stray)?;
    }
}

/// The position of the first quote that is not doubled.
pub(super) fn closing_quote(text: &str) -> Option<usize> {
    let mut from = 0;
    loop {
        let quote = from + text[from..].find('"')?;
        if !text[quote + 1..].starts_with('"') {
            return Some(quote);
        }
        from = quote + 2;
    }
}

//! Reads the rows of a table. A header gives the separator and the names of the columns.

use super::fields::Field;
use super::names::Role;
use crate::read::options::ReadOptions;
use fencepost_model::csv::{self, QuoteError};

/// A space stands for any run of spaces.
const SEPARATORS: [char; 5] = [',', ';', '\t', '|', ' '];

#[derive(Debug)]
pub(super) struct Table {
    separator: char,
    pub columns: Vec<String>,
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
            let cells = csv::cells(line.trim_start_matches('#'), separator).ok()?;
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
            is_header.then_some(Table { separator, columns: cells })
        })
    }

    pub fn cells(&self, row: &str) -> Result<Vec<String>, QuoteError> {
        csv::cells(row, self.separator)
    }

    pub fn fields(&self, cells: Vec<String>) -> Vec<Field<'_>> {
        // Datadog puts a second pair of quotes around names.
        let unquoted = |cell: String| match cell.strip_prefix('"').and_then(|it| it.strip_suffix('"')) {
            Some(name) if !name.contains('"') => name.to_owned(),
            _ => cell,
        };
        let named = self.columns.iter().zip(cells.into_iter().map(unquoted));
        let filled = named.filter(|(_, cell)| {
            !matches!(&**cell, "" | "NULL" | "null" | "None" | "NA" | "N/A" | "NaN" | "\\N" | "-")
        });
        filled.map(|(name, value)| Field { name: name.into(), value: value.into(), scope: 0 }).collect()
    }
}

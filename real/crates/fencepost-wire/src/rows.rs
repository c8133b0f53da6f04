//! Compares the rows of SQL tables, and converts them to [`Row`]s without losing digits.

use crate::Row;
use std::collections::BTreeMap;

/// The rows of a result, as text. `None` is NULL.
pub type Rows = Vec<Vec<Option<String>>>;

/// One row of a table.
#[derive(Clone, Debug)]
pub struct Record {
    /// The part of the table that holds the row; 0 if the table is not split.
    pub part: u32,
    /// The SQL value that identifies the row when it has to be deleted.
    pub address: String,
    pub json: String,
    /// The values, in the form in which they are written back.
    pub literal: String,
}

impl Record {
    pub fn content(&self) -> (&str, &str) {
        (&self.literal, &self.json)
    }
}

/// The first columns of a result row, with NULL as empty text.
pub fn fields<const N: usize>(row: Vec<Option<String>>) -> [String; N] {
    let mut values = row.into_iter();
    std::array::from_fn(|_| values.next().flatten().unwrap_or_default())
}

/// Compares two lists of rows as multisets. Of equal rows, the later ones count as added.
pub fn added_and_removed(before: &[&Record], after: &[Record]) -> (Vec<Record>, Vec<Record>) {
    let mut unmatched: BTreeMap<_, usize> = BTreeMap::new();
    for record in before {
        *unmatched.entry(record.content()).or_default() += 1;
    }
    let mut take = |record| {
        let count = unmatched.get_mut(&Record::content(record)).filter(|count| **count > 0);
        count.map(|count| *count -= 1).is_some()
    };
    let added = after.iter().filter(|record| !take(record)).cloned().collect();
    (added, before.iter().copied().filter(|record| take(record)).cloned().collect())
}

/// Parses a JSON object. A number that needs more than 64 bits becomes a string. Text that cannot be parsed,
/// such as very deeply nested JSON, becomes the single column `row`.
pub fn parse(json: &str) -> Row {
    let (mut exact, mut rest) = (String::with_capacity(json.len()), json);
    while let Some(start) = rest.find(|c: char| c == '"' || c == '-' || c.is_ascii_digit()) {
        exact.push_str(&rest[..start]);
        rest = &rest[start..];
        let is_string = rest.starts_with('"');
        let end = match is_string {
            true => string_end(rest),
            false => rest.find(|c: char| !c.is_ascii_digit() && !"+-.eE".contains(c)),
        };
        let (token, tail) = rest.split_at(end.unwrap_or(rest.len()));
        let quote = if is_string || fits(token) { "" } else { "\"" };
        exact.extend([quote, token, quote]);
        rest = tail;
    }
    serde_json::from_str(&(exact + rest)).unwrap_or_else(|_| Row::from([("row".to_owned(), json.into())]))
}

/// The position after the closing quote of the string at the start of the text.
fn string_end(text: &str) -> Option<usize> {
    let mut is_escaped = true;
    let closing = text.bytes().position(|byte| {
        let closes = byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        closes
    });
    closing.map(|at| at + 1)
}

/// Whether a JSON value holds the number exactly. A double keeps 15 decimal digits.
fn fits(number: &str) -> bool {
    let is_short = !number.contains(['e', 'E']) && number.bytes().filter(u8::is_ascii_digit).count() <= 15;
    is_short || number.parse::<i64>().is_ok() || number.parse::<u64>().is_ok()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    #[test]
    fn long_numbers_become_strings() {
        let row = super::parse(r#"{"a\"1":[-1.5,0.12345678901234567890,1e999],"b\\":18446744073709551615}"#);
        assert_eq!(json!(row), json!({"a\"1": [-1.5, "0.12345678901234567890", "1e999"], "b\\": u64::MAX}));
    }
}

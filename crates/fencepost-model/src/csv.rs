//! Splits one row of a table into cells. Logs mix rows with other lines, so the caller finds the rows.

use csv_core::{ReadFieldResult, Reader, ReaderBuilder, Terminator};
use std::cell::RefCell;
use std::collections::BTreeMap;

thread_local! {
    /// The reader for each separator. To build one takes far longer than to read a row.
    static READERS: RefCell<BTreeMap<char, Reader>> = RefCell::default();
}

#[derive(Debug, PartialEq, Eq)]
pub enum QuoteError {
    /// The cell continues in the next line.
    Open,
    /// Text follows the closing quote.
    Stray,
}

/// Returns the cells without the white space around them. The separator is ASCII; a space stands for any run of spaces.
pub fn cells(row: &str, separator: char) -> Result<Vec<String>, QuoteError> {
    let build = || ReaderBuilder::new().delimiter(separator as u8).terminator(Terminator::Any(0)).build();
    READERS
        .with_borrow_mut(|readers| read_row(readers.entry(separator).or_insert_with(build), row, separator))
}

fn read_row(reader: &mut Reader, row: &str, separator: char) -> Result<Vec<String>, QuoteError> {
    reader.reset();
    let is_padding = |letter: char| letter.is_whitespace() && (letter != separator || letter == ' ');
    let row = format!("{}\0", row.trim_end_matches(is_padding));
    let (mut cells, mut rest, mut cell) = (Vec::new(), row.as_str(), vec![0; row.len()]);
    loop {
        rest = rest.trim_start_matches(is_padding);
        let (result, read, length) = reader.read_field(rest.as_bytes(), &mut cell);
        let ReadFieldResult::Field { record_end } = result else { return Err(QuoteError::Open) };
        // The library lets a quote that was never closed end at a later one, which would hide the rows between them.
        let written = rest[..read - 1].trim_end();
        let is_closed = || written.ends_with('"') && written.matches('"').count().is_multiple_of(2);
        if written.starts_with('"') && !is_closed() {
            return Err(QuoteError::Stray);
        }
        cells.push(String::from_utf8_lossy(&cell[..length]).trim().to_owned());
        if record_end {
            return Ok(cells);
        }
        rest = &rest[read..];
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_broken_row_is_refused_and_leaves_the_next_one_whole() {
        for (row, error) in [("1,\"a", QuoteError::Open), ("1,\"a\n2,\"b\"", QuoteError::Stray)] {
            assert_eq!(cells(row, ','), Err(error));
            assert_eq!(cells(r#" ä, "b, ""c""" ,,"#, ',').unwrap(), ["ä", r#"b, "c""#, "", ""]);
        }
        assert_eq!(cells("a   \"b c\" ", ' ').unwrap(), ["a", "b c"]);
    }
}

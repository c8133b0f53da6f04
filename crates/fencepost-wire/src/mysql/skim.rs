//! Reads single requests and answers of MySQL, for callers that relay a connection without a session.

use super::packet::Fields;

const QUERY: u8 = 0x03;
const PREPARE: u8 = 0x16;
const EXECUTE: u8 = 0x17;

/// The text of the statement in a request; `None` if it contains none.
pub fn statement(request: &[u8]) -> Option<String> {
    let [_, _, _, 0, QUERY | PREPARE, text @ ..] = request else { return None };
    Some(String::from_utf8_lossy(text).split_whitespace().collect::<Vec<_>>().join(" "))
}

/// The statement that a request executes; `None` if it executes none.
pub fn executed(request: &[u8]) -> Option<String> {
    match request {
        [_, _, _, 0, QUERY, ..] => statement(request),
        [_, _, _, 0, EXECUTE, ..] => Some("a prepared statement".to_owned()),
        _ => None,
    }
}

/// The number of changed rows, from the OK packet that answers a statement.
pub fn changed_rows(answer: &[u8]) -> u64 {
    let [_, _, _, 1, 0, rest @ ..] = answer else { return 0 };
    Fields(rest).count().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_ok_packet_counts_rows() {
        assert_eq!(changed_rows(&[7, 0, 0, 1, 0, 2, 0, 2, 0, 0, 0]), 2);
        assert_eq!(changed_rows(&[9, 0, 0, 1, 0, 0xfc, 0x2c, 1, 0, 2, 0, 0, 0]), 300);
        assert_eq!(changed_rows(&[1, 0, 0, 1, 1, 23, 0]), 0, "a result with one column");
    }
}

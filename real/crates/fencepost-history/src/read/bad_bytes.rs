//! Refuses names with bytes that are not text. Two such names could be taken for one.

use super::ReadError;
use super::notes::shortened;
use fencepost_model::bad_bytes::{CAUSE, HELP, MARK};

pub(super) fn check(line: u64, name: &str) -> Result<(), ReadError> {
    if name.contains(MARK) { Err(refusal(line, name)) } else { Ok(()) }
}

/// Like [`check`], for a name that was taken from `text`. A pattern such as `\w+` ends a name at its bad bytes.
pub(super) fn check_in(line: u64, name: &str, text: &str) -> Result<(), ReadError> {
    check(line, name)?;
    let mut words = text.split(|letter: char| !letter.is_alphanumeric() && letter != MARK);
    let is_piece = text.contains(&format!("{name}{MARK}")) || text.contains(&format!("{MARK}{name}"));
    if is_piece && !name.is_empty() && !words.any(|word| word == name) {
        return Err(refusal(line, name));
    }
    Ok(())
}

fn refusal(line: u64, name: &str) -> ReadError {
    ReadError::new(line, format!("`{}` {CAUSE}", shortened(name)), HELP)
}

//! Collects what a reader inferred or left out, so that the user can be told.

use super::ReadError;

/// The most distinct notes that are kept.
const MAX_NOTES: usize = 40;

/// Something that a reader inferred or left out.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReadNote {
    /// The first line that it applies to; `None` if it is about the whole history.
    pub line: Option<u64>,
    pub text: String,
}

#[derive(Debug, Default)]
pub(super) struct Notes {
    pub all: Vec<ReadNote>,
    pub other_lines: u64,
    /// The first reason why the events that were read may not show every violation.
    pub doubt: Option<ReadError>,
    /// The question to ask if a verdict depends on the unit of the times.
    pub unit_doubt: Option<ReadError>,
}

impl Notes {
    pub fn add(&mut self, line: Option<u64>, text: impl Into<String>) {
        let text = text.into();
        if self.all.len() < MAX_NOTES && self.all.iter().all(|note| note.text != text) {
            self.all.push(ReadNote { line, text });
        }
    }

    pub fn other_line(&mut self, line: u64) {
        if self.other_lines == 0 {
            self.add(Some(line), "the first line that is not an event; such lines are left out");
        }
        self.other_lines += 1;
    }

    pub fn doubt_unit(&mut self, line: u64, help: &str) {
        let message = "the unit of the times is not certain, and the verdict depends on it";
        self.unit_doubt.get_or_insert(ReadError::new(line, message, help));
    }

    pub fn doubt(&mut self, doubt: ReadError) {
        if self.doubt.is_none() {
            self.add(Some(doubt.line), doubt.message.clone());
            self.doubt = Some(doubt);
        }
    }
}

/// Returns the start of a user's text, for a message. Control characters are escaped.
pub(super) fn shortened(text: &str) -> String {
    let kept: String = text.chars().take(60).collect();
    printable(&kept) + if kept.len() < text.len() { "…" } else { "" }
}

/// Escapes the characters of a name that would break a line, or that a terminal would obey.
pub fn printable(text: &str) -> String {
    let mut shown = String::new();
    for letter in text.chars() {
        match letter.is_control() || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}') {
            true => shown.extend(letter.escape_default()),
            false => shown.push(letter),
        }
    }
    shown
}

pub(super) fn too_many(line: u64, what: &str, limit: usize) -> ReadError {
    ReadError::new(line, format!("there are more than {limit} {what}"), "give the history in parts")
}

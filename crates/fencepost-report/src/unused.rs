//! Names the values of a file that a result does not rest on.

use crate::formatting::list;
use crate::width::{TEXT, wrapped};
use fencepost_model::UnusedValue;

/// Formats a note for each unused value of scenario files. Each entry has the path of a file, the name of a
/// variant, and a value. Variants that share a value share its note.
pub fn notes<'a>(all: impl IntoIterator<Item = (&'a str, &'a str, &'a UnusedValue)>) -> String {
    let mut notes = std::collections::BTreeMap::<_, Vec<&str>>::new();
    for (path, variant, unused) in all {
        notes.entry((path, unused.line, unused.to_string())).or_default().push(variant);
    }
    let note = |((path, line, text), variants): ((&str, usize, String), Vec<&str>)| {
        format!("note: {path}:{line}, for {}\n", list(variants)) + &wrapped("  ", "  ", &text, TEXT)
    };
    notes.into_iter().map(note).collect()
}

//! Names the values of a file that a result does not rest on.

use crate::formatting::list;
use crate::width::{TEXT, wrapped};
use fencepost_model::UnusedValue;

/// One sentence for each reason, with the keys that have no effect for that reason.
pub(crate) fn without_effect(all: &[UnusedValue]) -> Vec<String> {
    let mut reasons: Vec<(&str, Vec<String>)> = Vec::new();
    for unused in all.iter().filter(|unused| !unused.matters) {
        let key = format!("`{}`", unused.key);
        match reasons.iter_mut().find(|(why, _)| *why == unused.why) {
            Some((_, keys)) => keys.push(key),
            None => reasons.push((&unused.why, vec![key])),
        }
    }
    let sentence = |(why, keys): (&str, Vec<String>)| {
        let verb = if keys.len() == 1 { "has" } else { "have" };
        format!("{} {verb} no effect: {why}", list(keys))
    };
    reasons.into_iter().map(sentence).collect()
}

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

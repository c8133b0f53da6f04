//! Writes observed verdicts into `[expect]` of a scenario file. Keeps its comments and order.

use crate::Expectations;
use toml_edit::{Array, DocumentMut, InlineTable, Item, Table, TableLike, TomlError, Value};

/// A change to the expected verdict on one property of one variant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExpectationChange {
    pub variant: String,
    pub property: String,
    pub expected: NewExpectation,
}

/// An expectation for a property.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NewExpectation {
    /// The property is violated in at least one of the scenario's runs.
    Broken,
    /// The property may be violated, although none of the scenario's runs shows it.
    MayBreak,
    Held,
}

/// Returns the text of the scenario file with these changes. Fails if the text is not valid TOML. A
/// change is skipped if `expect` or the list to be changed has the wrong type.
/// [`parse`](crate::parse()) the result before you save it.
pub fn accept(text: &str, changes: &[ExpectationChange]) -> Result<String, TomlError> {
    let mut document: DocumentMut = text.parse()?;
    for change in changes {
        for key in ["broken", "may-break"] {
            remove(&mut document, key, change);
        }
        match change.expected {
            NewExpectation::Broken => insert(&mut document, "broken", change),
            NewExpectation::MayBreak => insert(&mut document, "may-break", change),
            NewExpectation::Held => {}
        }
    }
    Ok(document.to_string())
}

impl Expectations {
    /// The text of their file, in which a list for all variants has become one list for each. `None` if it is not valid.
    pub fn by_variant_in(&self, text: &str) -> Option<String> {
        let mut document: DocumentMut = text.parse().ok()?;
        let expect = document.as_table_mut().get_mut("expect").and_then(Item::as_table_like_mut);
        for (key, item) in expect.into_iter().flat_map(|expect| expect.iter_mut()) {
            let lists = match key.get() {
                "broken" if item.is_array() => &self.broken,
                "may-break" if item.is_array() => &self.may_break,
                _ => continue,
            };
            let lists = lists.iter().filter(|(_, words)| !words.is_empty());
            let entries = lists.map(|(variant, words)| (variant, Array::from_iter(words.iter().copied())));
            *item = toml_edit::value(InlineTable::from_iter(entries));
        }
        Some(document.to_string())
    }
}

/// Removes a property from a variant's list in `[expect]`. If the list becomes empty, removes it too.
fn remove(document: &mut DocumentMut, key: &str, change: &ExpectationChange) {
    // `Item::get_mut` is not used here, because it creates missing entries.
    let expect = document.as_table_mut().get_mut("expect").and_then(Item::as_table_like_mut);
    let variants = expect.and_then(|expect| expect.get_mut(key)).and_then(Item::as_table_like_mut);
    let Some(variants) = variants else { return };
    let Some(words) = variants.get_mut(&change.variant).and_then(Item::as_array_mut) else { return };
    let before = words.len();
    words.retain(|word| word.as_str() != Some(&change.property));
    if before > 0 && words.is_empty() {
        variants.remove(&change.variant);
    }
}

fn insert(document: &mut DocumentMut, key: &str, change: &ExpectationChange) {
    let expect = table_in(document.as_table_mut(), "expect", true);
    let Some(expect) = expect else { return };
    let Some(variants) = table_in(expect, key, false) else { return };
    let words = variants.entry(&change.variant).or_insert_with(|| Item::Value(Value::Array(Array::new())));
    if let Some(words) = words.as_array_mut() {
        words.push(change.property.as_str());
    }
}

fn table_in<'a>(table: &'a mut dyn TableLike, key: &str, implicit: bool) -> Option<&'a mut dyn TableLike> {
    let empty = || {
        let mut table = Table::new();
        // `[expect.broken]` implies `[expect]`, so an empty heading for it is not written.
        table.set_implicit(implicit);
        Item::Table(table)
    };
    table.entry(key).or_insert_with(empty).as_table_like_mut()
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "\
# What happens here.
title = \"A pause\"   # short

[expect]
always = [\"progress\"]

[expect.broken]
# It has no token.
plain = [\"exclusive-belief\"]  # for ever
other = [\"fencing\"]
";

    fn change(variant: &str, property: &str, expected: NewExpectation) -> ExpectationChange {
        ExpectationChange { variant: variant.to_owned(), property: property.to_owned(), expected }
    }

    fn accepted(text: &str, change: ExpectationChange) -> String {
        accept(text, &[change]).expect("the test file is valid TOML")
    }

    #[test]
    fn a_break_is_added_and_comments_stay() {
        let text = accepted(TEXT, change("plain", "exclusive-effect", NewExpectation::Broken));
        let line = "plain = [\"exclusive-belief\"]";
        assert_eq!(text, TEXT.replace(line, "plain = [\"exclusive-belief\", \"exclusive-effect\"]"));
        let text = accepted(TEXT, change("new", "progress", NewExpectation::Broken));
        assert_eq!(text, format!("{TEXT}new = [\"progress\"]\n"));
        let text = accepted(TEXT, change("plain", "progress", NewExpectation::MayBreak));
        assert_eq!(text, format!("{TEXT}\n[expect.may-break]\nplain = [\"progress\"]\n"));
    }

    #[test]
    fn what_never_broke_is_taken_out() {
        let text = accepted(TEXT, change("other", "fencing", NewExpectation::Held));
        assert_eq!(text, TEXT.replace("other = [\"fencing\"]\n", ""));
    }

    #[test]
    fn a_file_without_expectations_gets_them() {
        let text = accepted("title = \"A pause\"\n", change("plain", "fencing", NewExpectation::Broken));
        assert_eq!(text, "title = \"A pause\"\n\n[expect.broken]\nplain = [\"fencing\"]\n");
    }
}

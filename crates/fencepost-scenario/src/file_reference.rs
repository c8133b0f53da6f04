//! The keys by which a scenario takes its locks from another file: `follows` and `lock-list`.
//!
//! This crate reads no files. So the caller has the entry replaced by the locks, and parses that text.

use crate::{Diagnostic, Diagnostics, Variant, Vocabulary, toml_text};
use std::ops::Range;
use toml_edit::Key;

const FOLLOWS: &str = "follows";
const LOCK_LIST: &str = "lock-list";

/// An entry of a scenario's text that names another file.
#[doc(hidden)]
pub struct FileReference<'a> {
    /// The value of the key.
    pub target: String,
    key: &'static str,
    text: &'a str,
    span: Range<usize>,
}

impl<'a> FileReference<'a> {
    /// The entry `follows = "FILE/VARIANT"`. `None` if the text has none, or is not valid TOML.
    pub fn follows(text: &'a str) -> Option<FileReference<'a>> {
        FileReference::find(text, FOLLOWS)
    }

    /// The entry `lock-list = "FILE.toml"`.
    pub fn lock_list(text: &'a str) -> Option<FileReference<'a>> {
        let entry = text.contains(".toml").then(|| FileReference::find(text, LOCK_LIST))?;
        entry.filter(|entry| entry.target.ends_with(".toml"))
    }

    fn find(text: &'a str, key: &'static str) -> Option<FileReference<'a>> {
        let document =
            text.contains(key).then(|| toml_text::document("", text, &toml_text::SCENARIO))?.ok()?;
        let (name, value) = document.get_ref().get_key_value(key)?;
        let target = value.get_ref().as_str()?.to_owned();
        Some(FileReference { target, key, text, span: name.span().start..value.span().end })
    }

    /// The text with one variant in the place of `follows`.
    pub fn with_variant(&self, variant: &Variant) -> String {
        let keys = Variant { preset: None, ..variant.clone() }.keys(&Vocabulary::default()).join(", ");
        self.replaced_by(&format!("variant.{:?} = {{ {keys} }}", variant.name))
    }

    /// The text with these designs in the place of the name of their file.
    pub fn with_designs(&self, designs: &[Variant], vocabulary: &Vocabulary) -> String {
        let entry =
            |it: &Variant| format!("{} = {{ {} }}", Key::new(&it.name), it.keys(vocabulary).join(", "));
        let entries = Vec::from_iter(designs.iter().map(entry));
        self.replaced_by(&format!("{LOCK_LIST} = {{ {} }}", entries.join(", ")))
    }

    /// `entry` is one line, so that all other lines keep their numbers.
    fn replaced_by(&self, entry: &str) -> String {
        format!("{}{entry}{}", &self.text[..self.span.start], &self.text[self.span.end..])
    }

    /// An error that points at the entry in the file `path`.
    pub fn error(&self, path: &str, message: String) -> Diagnostics {
        let help = match self.key {
            FOLLOWS => "name a variant of a scenario file in your project, such as \"locks.toml/ours\"",
            _ => "name a job file with `[variant.NAME]` tables, relative to the folder of this scenario",
        };
        let (label, help) = ("cannot be used".to_owned(), help.to_owned());
        Diagnostics::one(
            path,
            self.text,
            Diagnostic { code: self.key, span: self.span.clone(), message, label, help },
        )
    }
}

//! The key `follows`, by which a regression takes its variant from another scenario file.

use crate::{Diagnostic, Diagnostics, Variant, Vocabulary, toml_text};
use std::ops::Range;

const KEY: &str = "follows";
const HELP: &str = "name a variant of a scenario file in your project, such as \"locks.toml/ours\"";

/// The entry `follows = "FILE/VARIANT"` in the text of a scenario.
#[doc(hidden)]
pub struct Follows<'a> {
    /// The value of the key.
    pub origin: String,
    text: &'a str,
    span: Range<usize>,
}

impl<'a> Follows<'a> {
    /// `None` if the text has no such entry, or is not valid TOML.
    pub fn find(text: &'a str) -> Option<Follows<'a>> {
        let document =
            text.contains(KEY).then(|| toml_text::document("", text, &toml_text::SCENARIO))?.ok()?;
        let (key, value) = document.get_ref().get_key_value(KEY)?;
        let (origin, span) = (value.get_ref().as_str()?.to_owned(), key.span().start..value.span().end);
        Some(Follows { origin, text, span })
    }

    /// The text with the variant in the place of the entry. All other lines keep their numbers.
    pub fn replaced_by(&self, variant: &Variant) -> String {
        let name = &variant.name;
        let keys = Variant { preset: None, ..variant.clone() }.keys(&Vocabulary::default()).join(", ");
        let (before, after) = (&self.text[..self.span.start], &self.text[self.span.end..]);
        format!("{before}variant.{name:?} = {{ {keys} }}{after}")
    }

    /// An error that points at the entry in the file `path`.
    pub fn error(&self, path: &str, message: String) -> Diagnostics {
        let (span, label, help) = (self.span.clone(), "not found".to_owned(), HELP.to_owned());
        Diagnostics::one(path, self.text, Diagnostic { code: KEY, span, message, label, help })
    }
}

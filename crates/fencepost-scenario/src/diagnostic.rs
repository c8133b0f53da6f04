//! Errors in scenario and job files, as data. `render.rs` turns them into text.

use crate::{synonyms, words};
use std::ops::Range;

/// The maximum number of errors to keep. Further ones are only counted, because garbage input can have one
/// per byte.
const MAX_ENTRIES: usize = 50;

/// One error in a file, with its position and a hint on how to fix it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// The kind of error, such as `unknown-target`.
    pub code: &'static str,
    /// The position in the text, in bytes.
    pub span: Range<usize>,
    /// The error in a few words, beginning with a lower-case letter.
    pub message: String,
    /// The note that is printed under the marked text.
    pub label: String,
    /// The simplest way to fix the error.
    pub help: String,
}

/// All errors of one file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostics {
    pub(crate) path: String,
    pub text: String,
    pub(crate) entries: Vec<Diagnostic>,
    pub(crate) left_out: usize,
}

impl Diagnostics {
    /// Creates an empty list of errors for `text`; messages call the file `path`.
    pub fn none(path: &str, text: &str) -> Diagnostics {
        Diagnostics { path: path.to_owned(), text: text.to_owned(), entries: Vec::new(), left_out: 0 }
    }

    /// Creates a list of one error. Use it to report errors in other files in the same style.
    pub fn one(path: &str, text: &str, diagnostic: Diagnostic) -> Diagnostics {
        Diagnostics { entries: vec![diagnostic], ..Diagnostics::none(path, text) }
    }

    /// Creates a list of one error that concerns the whole file, and so quotes no line of it.
    pub fn of_file(path: &str, code: &'static str, message: String, help: &str) -> Diagnostics {
        Diagnostics::one(
            path,
            "",
            Diagnostic { code, span: 0..0, message, label: String::new(), help: help.to_owned() },
        )
    }

    /// Moves the errors to another text of the same file. `relocate` corrects each error's position.
    #[doc(hidden)]
    #[must_use]
    pub fn moved_to(self, text: &str, relocate: impl Fn(Diagnostic) -> Diagnostic) -> Diagnostics {
        Diagnostics {
            text: text.to_owned(),
            entries: self.entries.into_iter().map(relocate).collect(),
            ..self
        }
    }

    /// The file, and each error with its 1-based line.
    #[doc(hidden)]
    pub fn with_lines(&self) -> (&str, impl Iterator<Item = (usize, &Diagnostic)>) {
        (&self.path, self.entries.iter().map(|error| (words::line_at(&self.text, error.span.start), error)))
    }

    /// The number of errors, including those that were counted but not kept.
    pub fn len(&self) -> usize {
        self.entries.len() + self.left_out
    }

    /// Whether there are no errors. An `Err` of [`parse`](crate::parse()) always contains some.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn add(
        &mut self,
        code: &'static str,
        span: Range<usize>,
        message: impl Into<String>,
        label: impl Into<String>,
        help: impl Into<String>,
    ) {
        if self.entries.len() == MAX_ENTRIES {
            self.left_out += 1;
            return;
        }
        let (message, label, help) = (message.into(), label.into(), help.into());
        self.entries.push(Diagnostic { code, span, message, label, help });
    }

    /// Reports an unknown word, and suggests the likeliest of the `valid` ones. `code` is `unknown-` followed
    /// by the kind of word. The help lists all valid words after the phrase `intro`.
    pub(crate) fn add_unknown(
        &mut self,
        code: &'static str,
        span: Range<usize>,
        word: &str,
        valid: &[&str],
        intro: &str,
    ) {
        let noun = code.trim_start_matches("unknown-").replace('-', " ");
        let label = match synonyms::meant(word, valid) {
            Some(near) => format!("did you mean `{near}`?"),
            None => format!("no {noun} has this name"),
        };
        let help = match valid {
            [] => format!("{intro}: there are none"),
            _ => format!("{intro}: {}", words::list(valid)),
        };
        self.add(code, span, format!("unknown {noun} {}", words::quote(word)), label, help);
    }

    pub(crate) fn add_out_of_range(&mut self, span: Range<usize>, name: &str, why: &str, bounds: &str) {
        self.add("out-of-range", span, format!("`{name}` is out of range"), why, format!("write {bounds}"));
    }

    /// Sorts the errors by their position in the file, and removes repeated ones.
    pub fn sorted(mut self) -> Diagnostics {
        self.entries.sort_by_key(|diagnostic| (diagnostic.span.start, diagnostic.span.end));
        self.entries.dedup();
        self
    }
}

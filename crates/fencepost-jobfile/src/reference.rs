//! `{ from = FILE, key = KEY }` in a job file, and what is found there.

use fencepost_model::bad_bytes;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::path::Path;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(not(feature = "full"), expect(dead_code, reason = "this build reads no other file"))]
pub(super) struct Reference {
    pub from: String,
    key: Option<String>,
    pattern: Option<String>,
    /// The unit of a bare number.
    pub unit: Option<String>,
    /// The 1-based number of the only document of the file that counts.
    pub document: Option<usize>,
    /// The places in which a second value counts; `None` for `from` and the configuration files beside it.
    overrides: Option<Vec<Listed>>,
    /// The application's own value if the file lacks the key.
    pub default: Option<String>,
}

/// An entry of `overrides`.
#[derive(Deserialize)]
#[serde(
    untagged,
    expecting = "an entry of `overrides` is a path, or a table with `from` and `key` or `pattern`"
)]
#[cfg_attr(not(feature = "full"), expect(dead_code, reason = "this build reads no other file"))]
enum Listed {
    /// A path, which may have `*` in it, and `!` before it.
    Files(String),
    /// A place that has another name for the value.
    Own(Reference),
}

#[derive(Clone, Copy)]
#[cfg_attr(not(feature = "full"), expect(dead_code, reason = "this build reads no other file"))]
pub(super) enum Selector<'a> {
    Key(&'a str),
    /// A regular expression with one group.
    Pattern(&'a str),
}

impl Reference {
    /// The paths under `overrides`; `None` without that key.
    #[cfg(feature = "full")]
    pub fn listed_files(&self) -> Option<Vec<&str>> {
        let listed = self.overrides.as_ref()?.iter();
        Some(
            listed.filter_map(|it| if let Listed::Files(path) = it { Some(&**path) } else { None }).collect(),
        )
    }

    /// The entries of `overrides` that name their own key or pattern.
    pub fn listed_references(&self) -> impl Iterator<Item = &Reference> {
        self.overrides
            .iter()
            .flatten()
            .filter_map(|it| if let Listed::Own(own) = it { Some(own) } else { None })
    }

    /// `None` unless there is either a key or a pattern.
    pub fn selector(&self) -> Option<Selector<'_>> {
        match (&self.key, &self.pattern) {
            (Some(key), None) if !key.is_empty() => Some(Selector::Key(key)),
            (None, Some(pattern)) => Some(Selector::Pattern(pattern)),
            _ => None,
        }
    }
}

impl fmt::Display for Selector<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Selector::Key(key) => write!(f, "`{key}`"),
            Selector::Pattern(_) => f.write_str("the pattern"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    pub file: String,
    pub line: usize,
    /// The name of the key in that file.
    pub key: String,
}

impl Place {
    /// The name of its file without the ending, to tell it from another place.
    pub(super) fn label(&self) -> String {
        let stem = Path::new(&self.file).file_stem().unwrap_or_default().to_string_lossy().to_lowercase();
        let words = stem.split(|it: char| !it.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
        let label = Vec::from_iter(words).join("-");
        if label.is_empty() { "other".to_owned() } else { label }
    }
}

/// The values that an application's files give to one key.
pub(super) struct Reading {
    pub text: String,
    pub place: Place,
    /// Words that follow the name of the key if its value is only a default.
    pub note: Option<String>,
    pub others: Vec<OtherPlace>,
}

/// A second place that sets the key, or a file that may do so and cannot be read.
pub(super) struct OtherPlace {
    /// The words that tell it from the named place, such as `prod`.
    pub label: String,
    pub place: Place,
    pub text: Result<String, Problem>,
}

/// The reason why a value cannot be taken. It never quotes the application's file, which may hold secrets.
#[derive(Clone)]
pub(super) struct Problem {
    pub why: String,
    pub help: &'static str,
}

impl Problem {
    pub fn of_bad_bytes(line: usize) -> Problem {
        Problem::new(format!("cannot be read: line {line} {}", bad_bytes::CAUSE), bad_bytes::HELP)
    }

    pub fn new(why: impl Into<String>, help: &'static str) -> Problem {
        Problem { why: why.into(), help }
    }
}

//! Values of a file that a result does not rest on.

use crate::Settings;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A value that was ignored, or replaced by another one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct UnusedValue {
    /// The name of the setting, option or key, such as `renew` or `failover.lag`.
    pub key: String,
    /// The 1-based line in the file; 0 if the value is not from a file.
    pub line: usize,
    /// Whether the value as given could change the result. Such a result never counts as a pass.
    pub matters: bool,
    pub why: String,
}

/// Lists the settings that a lock ignores or replaces, given all its settings. Only the first entry for a setting
/// counts, and only if a file states that setting.
pub type UnusedSettings = fn(&Settings) -> Vec<UnusedValue>;

impl UnusedValue {
    /// A value that cannot change the result, such as the lease of a key that never expires.
    pub fn without_effect(key: &str, why: impl Into<String>) -> UnusedValue {
        UnusedValue { key: key.to_owned(), line: 0, matters: false, why: why.into() }
    }

    /// A value that could change the result, but is left out or replaced. `why` says what to write instead.
    pub fn not_as_given(key: &str, why: impl Into<String>) -> UnusedValue {
        UnusedValue { matters: true, ..UnusedValue::without_effect(key, why) }
    }

    #[must_use]
    pub fn at_line(self, line: usize) -> UnusedValue {
        UnusedValue { line, ..self }
    }
}

impl fmt::Display for UnusedValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let how = if self.matters { "is not used as given" } else { "has no effect" };
        write!(f, "`{}` {how}: {}", self.key, self.why)
    }
}

//! A problem found by `cargo xtask tidy`: its file and line, a message, and a suggested fix.

use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TidyFinding {
    pub path: String,
    pub line: usize,
    what: String,
    help: &'static str,
}

impl TidyFinding {
    pub fn new(path: &str, line: usize, what: impl Into<String>, help: &'static str) -> TidyFinding {
        TidyFinding { path: path.to_owned(), line, what: what.into(), help }
    }
}

impl fmt::Display for TidyFinding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let TidyFinding { path, line, what, help } = self;
        write!(f, "{path}:{line}: {what}\n  help: {help}")
    }
}

/// The path and line of each finding, for tests.
#[cfg(test)]
pub fn places(findings: &[TidyFinding]) -> Vec<(&str, usize)> {
    findings.iter().map(|finding| (finding.path.as_str(), finding.line)).collect()
}

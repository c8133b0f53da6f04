//! Looks up which keys a file states, and on which lines.

use crate::section::Value;
use crate::words;
use toml::de::DeTable;

/// A parsed file, for looking up which keys it states.
#[derive(Clone, Copy)]
pub(crate) struct Document<'a> {
    pub(crate) table: &'a DeTable<'a>,
    pub(crate) text: &'a str,
}

impl<'a> Document<'a> {
    pub(crate) fn get(self, path: &[&str]) -> Option<&'a Value<'a>> {
        let (first, rest) = path.split_first()?;
        rest.iter().try_fold(self.table.get(*first)?, |value, key| value.get_ref().get(*key))
    }

    pub(crate) fn has(self, path: &[&str]) -> bool {
        self.get(path).is_some()
    }

    /// The line of the value under this path; `None` if the file does not state it.
    pub(crate) fn line(self, path: &[&str]) -> Option<usize> {
        Some(words::line_at(self.text, self.get(path)?.span().start))
    }

    pub(crate) fn keys(self, path: &[&str]) -> impl Iterator<Item = &'a str> + use<'a> {
        let table = self.get(path).and_then(|value| value.get_ref().as_table());
        table.into_iter().flat_map(|table| table.keys()).map(|key| key.get_ref().as_ref())
    }
}

/// The lines of the keys whose effect only runs can show.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct RunKeyLines {
    pub(crate) faults: Vec<usize>,
    pub(crate) sync: Option<usize>,
}

impl RunKeyLines {
    pub(crate) fn of(file: Document<'_>) -> RunKeyLines {
        let faults = file.get(&["fault"]).and_then(|faults| faults.get_ref().as_array());
        let (mut line, mut counted) = (1, 0);
        let line_of = |fault: &Value<'_>| {
            let start = fault.span().start.max(counted);
            line += words::line_at(&file.text[counted..], start - counted) - 1;
            counted = start;
            line
        };
        let faults = faults.into_iter().flat_map(|faults| faults.iter()).map(line_of).collect();
        RunKeyLines { faults, sync: file.line(&["disk", "sync"]) }
    }
}

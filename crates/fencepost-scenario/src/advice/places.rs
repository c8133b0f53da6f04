//! The positions of keys in a file.

use crate::words;
use std::collections::BTreeMap;
use std::ops::Range;
use toml::de::{DeTable, DeValue};

/// The positions of all keys in a file, by their path: `headroom`, `lock.lockWatchdogTimeout`,
/// `settings.ttl`, `environment.pause.p99`, `floor.pause`. The path is the same for inline tables
/// and tables with a heading.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct KeyPositions {
    all: BTreeMap<String, KeyPosition>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyPosition {
    /// The 1-based line of the key.
    pub line: usize,
    /// The byte range of the key.
    pub key: Range<usize>,
    /// The byte range of the value.
    pub value: Range<usize>,
}

impl KeyPositions {
    /// The position of the key with this path; `None` if the file does not have it.
    pub fn of(&self, path: &str) -> Option<&KeyPosition> {
        self.all.get(path)
    }

    /// All positions, sorted by path.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &KeyPosition)> {
        self.all.iter().map(|(path, place)| (path.as_str(), place))
    }

    pub(super) fn of_document(text: &str, document: &DeTable<'_>) -> KeyPositions {
        let mut places = KeyPositions::default();
        places.add(text, "", document);
        places
    }

    fn add(&mut self, text: &str, above: &str, table: &DeTable<'_>) {
        for (key, value) in table.iter() {
            let path = format!("{above}{}", key.get_ref());
            if let DeValue::Table(below) = value.get_ref() {
                self.add(text, &format!("{path}."), below);
            }
            let place = KeyPosition {
                line: words::line_at(text, key.span().start),
                key: key.span(),
                value: value.span(),
            };
            self.all.insert(path, place);
        }
    }
}

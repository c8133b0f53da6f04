//! Notices locks whose names differ only in spelling. They are different locks, but rarely on purpose.

use crate::read::notes::{Notes, shortened};
use std::collections::btree_map::{BTreeMap, Entry};
use unicode_normalization::UnicodeNormalization;

/// The number of names that are compared. Later ones are made by a program.
const MAX_NAMES: usize = 1_000;

#[derive(Default)]
pub(super) struct Spellings(BTreeMap<String, String>);

impl Spellings {
    /// Compares a new name with the earlier ones.
    pub fn add(&mut self, line: u64, name: &str, notes: &mut Notes) {
        if self.0.len() >= MAX_NAMES {
            return;
        }
        match self.0.entry(name.trim().trim_end_matches('.').nfkc().flat_map(char::to_lowercase).collect()) {
            Entry::Vacant(free) => drop(free.insert(name.to_owned())),
            Entry::Occupied(known) => {
                let [first, second] = [known.get(), name].map(shortened);
                notes.add(Some(line), format!("`{first}` and `{second}` look alike, but count as two locks"));
            }
        }
    }
}

//! A sparse table of owners: a file may name many, but each lock has only a few.

use crate::HistoryOwnerId;
use std::collections::BTreeMap;

const PAGE: u32 = 8;

/// Maps owners to values. A lookup takes a few nanoseconds; memory grows with the pages in use.
#[derive(Clone, Debug, Default)]
pub(super) struct OwnerTable<T> {
    pages: BTreeMap<u32, Box<[T; PAGE as usize]>>,
}

impl<T: Default> OwnerTable<T> {
    /// Returns the entry of an owner, creating it on first use.
    pub fn of(&mut self, who: HistoryOwnerId) -> &mut T {
        &mut self.pages.entry(who.0 / PAGE).or_default()[(who.0 % PAGE) as usize]
    }

    /// Returns an owner's entry without allocating; `None` if the page that would hold it does not exist yet.
    pub fn get(&self, who: HistoryOwnerId) -> Option<&T> {
        self.pages.get(&(who.0 / PAGE)).map(|page| &page[(who.0 % PAGE) as usize])
    }

    pub fn values(&self) -> impl Iterator<Item = &T> {
        self.pages.values().flat_map(|page| page.iter())
    }

    /// Iterates over the entries, ordered by owner. Entries are allocated a page at a time, so this includes
    /// default entries for owners that were never used.
    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut T> {
        self.pages.values_mut().flat_map(|page| page.iter_mut())
    }
}

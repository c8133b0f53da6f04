//! Deduplicates the changes that the members of a replicated log report.
//!
//! Every member applies and reports every entry, so only the first report is kept. If a member applies a
//! different entry at the same index, its state has diverged. That report is kept too, so that its grants are
//! checked.

use crate::stores::ReportedRow;
use fencepost_model::{LogChange, Roster, StoreEvent};
use std::collections::BTreeSet;

/// Filters store events, keeping only the changes from the first member that applies each log entry.
pub(crate) struct FirstReports {
    /// For each index of the log, the digest of the entry that was first carried out there.
    entries: Vec<Option<u64>>,
    /// Indexes and digests of entries that differ from the first one applied at their index.
    others: BTreeSet<(u64, u64)>,
    /// For each server, whether it was the first to apply the log entry that it applied most recently. Only
    /// then are its changes to keys kept.
    first: Vec<bool>,
}

impl FirstReports {
    pub fn new(roster: &Roster) -> FirstReports {
        FirstReports {
            entries: Vec::new(),
            others: BTreeSet::new(),
            first: vec![false; roster.processes.len()],
        }
    }

    /// Returns the change to a key that an event reports, unless another member has already reported it.
    pub fn row<'a>(&mut self, event: &'a StoreEvent) -> Option<ReportedRow<'a>> {
        match event {
            StoreEvent::Log { node, change: LogChange::Applied { index, digest, .. } } => {
                self.first[node.index()] = self.is_first(*index, *digest);
                None
            }
            _ => ReportedRow::of(event).filter(|row| self.first[row.node.index()]),
        }
    }

    /// Records that a member has applied the entry with this digest at `index`. Returns `true` if no member
    /// has done so before.
    fn is_first(&mut self, index: u64, digest: u64) -> bool {
        let place = index as usize;
        if self.entries.len() <= place {
            self.entries.resize(place + 1, None);
        }
        match self.entries[place] {
            Some(first) => first != digest && self.others.insert((index, digest)),
            None => self.entries[place].replace(digest).is_none(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// If members apply different entries at the same index, each entry is reported exactly once.
    #[test]
    fn an_entry_counts_once_though_another_one_came_between() {
        let mut reports = FirstReports::new(&Roster::default());
        let [a, b] = [7, 8];
        let counted =
            [(3, a), (3, b), (3, a), (3, b), (4, a)].map(|(index, digest)| reports.is_first(index, digest));
        assert_eq!(counted, [true, true, false, false, true]);
    }
}

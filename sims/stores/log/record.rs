//! The records of a member's log file. They are length-prefixed, so a torn record at the end is detected. It
//! is dropped, because no reply depended on it.

use crate::stores::log_file::{framed, frames};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Record {
    /// Records the member's current Raft term, vote and commit index.
    State(StoredState),
    /// Adds an entry. Existing entries at or after its index are dropped.
    Entry(StoredEntry),
    /// A snapshot of the state machine at one log index.
    Snapshot(StoredSnapshot),
    /// Compaction has dropped all entries up to and including this index.
    Start { index: u64, term: u64 },
}

/// A member's persistent Raft state: its current term, its vote in that term, and its commit index.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StoredState {
    pub term: u64,
    pub vote: u64,
    pub commit: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StoredEntry {
    pub index: u64,
    pub term: u64,
    pub data: Vec<u8>,
}

/// A snapshot, with the index and term of the last entry that it covers.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct StoredSnapshot {
    pub index: u64,
    pub term: u64,
    pub data: Vec<u8>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Recovered {
    pub state: StoredState,
    pub snapshot: StoredSnapshot,
    /// Index and term of the last entry that compaction has dropped.
    pub start: (u64, u64),
    pub entries: Vec<StoredEntry>,
}

pub(super) fn append(file: &mut Vec<u8>, record: &Record) {
    framed(file, |file| file.extend(super::to_bytes(record)));
}

/// Replays the complete records of a log file.
pub(super) fn load(file: &[u8]) -> Recovered {
    let mut recovered = Recovered::default();
    for record in frames(file).map_while(|bytes| postcard::from_bytes(bytes).ok()) {
        recovered.apply(record);
    }
    recovered
}

impl Recovered {
    fn apply(&mut self, record: Record) {
        match record {
            Record::State(state) => self.state = state,
            Record::Snapshot(snapshot) => self.snapshot = snapshot,
            Record::Start { index, term } => {
                self.start = (index, term);
                self.entries.clear();
            }
            Record::Entry(entry) => {
                let place = entry.index.saturating_sub(self.start.0 + 1) as usize;
                self.entries.truncate(place);
                self.entries.push(entry);
            }
        }
    }

    /// Index of the last entry.
    pub fn last(&self) -> u64 {
        self.start.0 + self.entries.len() as u64
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stores::log_file::complete_length;
    use proptest::prelude::*;

    fn entry(index: u64, term: u64) -> Record {
        Record::Entry(StoredEntry { index, term, data: vec![index as u8; 3] })
    }

    fn file(records: &[Record]) -> (Vec<u8>, Vec<usize>) {
        let (mut file, mut ends) = (Vec::new(), vec![0]);
        for record in records {
            append(&mut file, record);
            ends.push(file.len());
        }
        (file, ends)
    }

    #[test]
    fn an_entry_replaces_those_from_its_index_on() {
        let (bytes, _) = file(&[entry(1, 1), entry(2, 1), entry(3, 1), entry(2, 2)]);
        let recovered = load(&bytes);
        assert_eq!(
            recovered.entries.iter().map(|it| (it.index, it.term)).collect::<Vec<_>>(),
            [(1, 1), (2, 2)]
        );
        assert_eq!(recovered.last(), 2);
    }

    #[test]
    fn a_compacted_log_keeps_its_indexes() {
        let (bytes, _) = file(&[entry(1, 1), Record::Start { index: 7, term: 2 }, entry(8, 2), entry(9, 2)]);
        let recovered = load(&bytes);
        assert_eq!((recovered.start, recovered.last(), recovered.entries.len()), ((7, 2), 9, 2));
    }

    proptest! {
        /// Loading a truncated file returns its complete records and their total length.
        #[test]
        fn a_torn_tail_is_dropped_and_the_rest_kept(entries in 1_usize..20, cut: usize) {
            let records: Vec<_> = (1..=entries as u64).map(|index| entry(index, index / 3)).collect();
            let (bytes, ends) = file(&records);
            let cut = cut % (bytes.len() + 1);
            let (recovered, whole) = (load(&bytes[..cut]), complete_length(&bytes[..cut]));
            let done = ends.iter().rposition(|end| *end == whole).expect("whole records");
            prop_assert!(whole <= cut && ends.get(done + 1).is_none_or(|next| *next > cut));
            prop_assert_eq!(recovered.entries.len(), done);
        }
    }
}

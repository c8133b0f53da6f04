//! A member's log in memory, as the `raft` crate reads it. It mirrors the log on disk.

use super::record::{Recovered, StoredEntry, StoredSnapshot};
use raft::eraftpb::{ConfState, Entry, HardState, Snapshot};
use raft::{Error, GetEntriesContext, RaftState, Result, Storage, StorageError};

/// The log and the latest snapshot. A few entries before the snapshot may be kept, for members that
/// lag a little.
pub(super) struct LogStorage {
    voters: Vec<u64>,
    state: HardState,
    /// Index and term of the last entry that compaction has dropped.
    start: (u64, u64),
    entries: Vec<Entry>,
    snapshot: StoredSnapshot,
}

impl LogStorage {
    /// Creates the log of a member from what was found on its disk.
    pub fn recovered(voters: Vec<u64>, found: Recovered) -> LogStorage {
        // The commit index on disk may be out of date. Raise it to at least the snapshot's index, because a
        // snapshot contains only committed entries.
        let commit = found.state.commit.min(found.last()).max(found.snapshot.index);
        // A torn write can keep an entry and lose its term. The member has sent nothing in that term.
        let term = found.entries.last().map_or(0, |entry| entry.term).max(found.state.term);
        let vote = if term == found.state.term { found.state.vote } else { 0 };
        let state = HardState { term, vote, commit, ..HardState::default() };
        let entries = found.entries.into_iter().map(entry_of).collect();
        LogStorage { voters, state, start: found.start, entries, snapshot: found.snapshot }
    }

    pub fn voters(&self) -> &[u64] {
        &self.voters
    }

    /// Sets the voters that go with the latest snapshot.
    pub fn set_voters(&mut self, voters: Vec<u64>) {
        self.voters = voters;
    }

    pub fn state(&self) -> &HardState {
        &self.state
    }

    pub fn set_state(&mut self, state: HardState) {
        self.state = state;
    }

    pub fn set_commit(&mut self, commit: u64) {
        self.state.commit = commit;
    }

    /// Appends entries. Existing entries at or after the first new index are dropped.
    pub fn append(&mut self, entries: &[Entry]) {
        let Some(first) = entries.first() else { return };
        assert!(first.index > self.start.0, "the entry was already compacted");
        self.entries.truncate((first.index - self.start.0 - 1) as usize);
        self.entries.extend_from_slice(entries);
    }

    /// Replaces the whole log with a snapshot.
    pub fn install(&mut self, snapshot: StoredSnapshot) {
        self.start = (snapshot.index, snapshot.term);
        self.entries.clear();
        self.state.commit = self.state.commit.max(snapshot.index);
        self.snapshot = snapshot;
    }

    /// Keeps a snapshot of the state at `index`, and drops all but `keep` entries before it.
    pub fn compact(&mut self, index: u64, data: Vec<u8>, keep: u64) {
        let term = self.term(index).expect("the snapshot's index is in the log");
        self.snapshot = StoredSnapshot { index, term, data };
        let start = index.saturating_sub(keep).max(self.start.0);
        if start > self.start.0 {
            let term = self.term(start).expect("the new start is in the log");
            self.entries.drain(..(start - self.start.0) as usize);
            self.start = (start, term);
        }
    }

    /// The latest snapshot; its index is 0 if none was taken.
    pub fn stored_snapshot(&self) -> &StoredSnapshot {
        &self.snapshot
    }

    /// Index and term of the last entry that compaction has dropped.
    pub fn start(&self) -> (u64, u64) {
        self.start
    }

    pub fn all(&self) -> &[Entry] {
        &self.entries
    }

    fn last(&self) -> u64 {
        self.start.0 + self.entries.len() as u64
    }
}

pub(super) fn entry_of(stored: StoredEntry) -> Entry {
    let StoredEntry { index, term, data } = stored;
    Entry { index, term, data: data.into(), ..Entry::default() }
}

pub(super) fn stored(entry: &Entry) -> StoredEntry {
    StoredEntry { index: entry.index, term: entry.term, data: entry.data.to_vec() }
}

impl Storage for LogStorage {
    fn initial_state(&self) -> Result<RaftState> {
        Ok(RaftState::new(self.state.clone(), ConfState::from((self.voters.clone(), vec![]))))
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _context: GetEntriesContext,
    ) -> Result<Vec<Entry>> {
        if low <= self.start.0 {
            return Err(Error::Store(StorageError::Compacted));
        }
        assert!(
            high <= self.last() + 1,
            "requested entries up to {high}, but the log ends at {}",
            self.last()
        );
        let (from, to) = ((low - self.start.0 - 1) as usize, (high - self.start.0 - 1) as usize);
        let mut entries = self.entries[from..to].to_vec();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> Result<u64> {
        if index == self.start.0 {
            return Ok(self.start.1);
        }
        if index < self.start.0 {
            return Err(Error::Store(StorageError::Compacted));
        }
        let entry = self.entries.get((index - self.start.0 - 1) as usize);
        entry.map(|entry| entry.term).ok_or(Error::Store(StorageError::Unavailable))
    }

    fn first_index(&self) -> Result<u64> {
        Ok(self.start.0 + 1)
    }

    fn last_index(&self) -> Result<u64> {
        Ok(self.last())
    }

    fn snapshot(&self, request_index: u64, _to: u64) -> Result<Snapshot> {
        if self.snapshot.index < request_index {
            return Err(Error::Store(StorageError::SnapshotTemporarilyUnavailable));
        }
        let mut snapshot = Snapshot::default();
        snapshot.data = self.snapshot.data.clone().into();
        let metadata = snapshot.mut_metadata();
        metadata.index = self.snapshot.index;
        metadata.term = self.snapshot.term;
        metadata.set_conf_state(ConfState::from((self.voters.clone(), vec![])));
        Ok(snapshot)
    }
}

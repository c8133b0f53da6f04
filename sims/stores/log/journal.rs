//! The log file of a member: appending to it, and rewriting it.

use super::record::{self, Record, Recovered, StoredSnapshot, StoredState};
use super::storage::{LogStorage, stored};
use crate::stores::log_file::drop_torn_tail;
use fencepost_sim::ServerContext;
use raft::eraftpb::{Entry, HardState};

/// The name of a member's log file. Entries, votes and snapshots share this one file, so that a power cut
/// cannot keep an entry but lose an earlier vote.
const FILE: &str = "raft.log";

/// Reads the file, and removes a torn record from its end.
pub(super) fn open(world: &mut ServerContext<'_>) -> Recovered {
    drop_torn_tail(world, FILE);
    record::load(world.disk().read(FILE))
}

/// Appends `entries` to the log file, and then `state`: the term, vote and commit index. The caller must
/// sync.
///
/// The order matters. If a torn write kept only the new commit index, old entries that were about to be
/// replaced would count as committed.
pub(super) fn write(world: &mut ServerContext<'_>, state: Option<&HardState>, entries: &[Entry]) {
    let mut bytes = Vec::new();
    entries.iter().for_each(|entry| record::append(&mut bytes, &Record::Entry(stored(entry))));
    if let Some(state) = state {
        record::append(&mut bytes, &Record::State(state_of(state)));
    }
    if !bytes.is_empty() {
        world.disk().append(FILE, &bytes);
    }
}

/// Rewrites the log file in compacted form.
pub(super) fn rewrite(world: &mut ServerContext<'_>, storage: &LogStorage) {
    world.disk().replace(FILE, compacted(storage));
}

/// Gives a server that is down a log with nothing but this snapshot.
pub(super) fn install(world: &mut ServerContext<'_>, snapshot: StoredSnapshot) {
    let state = StoredState { term: snapshot.term, vote: 0, commit: snapshot.index };
    let found = Recovered { state, start: (snapshot.index, snapshot.term), snapshot, entries: Vec::new() };
    world.disk().install(FILE, compacted(&LogStorage::recovered(Vec::new(), found)));
}

/// Serializes the current state of the log as a new file, without superseded records.
fn compacted(storage: &LogStorage) -> Vec<u8> {
    let (index, term) = storage.start();
    let mut bytes = Vec::new();
    record::append(&mut bytes, &Record::State(state_of(storage.state())));
    record::append(&mut bytes, &Record::Snapshot(storage.stored_snapshot().clone()));
    record::append(&mut bytes, &Record::Start { index, term });
    storage.all().iter().for_each(|entry| record::append(&mut bytes, &Record::Entry(stored(entry))));
    bytes
}

fn state_of(state: &HardState) -> StoredState {
    StoredState { term: state.term, vote: state.vote, commit: state.commit }
}

#[cfg(test)]
mod tests {
    use super::super::record::StoredSnapshot;
    use super::*;
    use raft::Storage;

    /// Builds a test log with five entries from term 2, and a vote cast in term 7.
    fn voted() -> LogStorage {
        let mut storage = LogStorage::recovered(vec![1, 2, 3], Recovered::default());
        let entry = |index| Entry { index, term: 2, data: vec![index as u8].into(), ..Entry::default() };
        storage.append(&(1..=5).map(entry).collect::<Vec<_>>());
        storage.set_state(HardState { term: 7, vote: 3, commit: 4, ..HardState::default() });
        storage
    }

    fn restarted(storage: &LogStorage) -> LogStorage {
        LogStorage::recovered(vec![1, 2, 3], record::load(&compacted(storage)))
    }

    /// A vote survives a compaction and a restart. Otherwise a member could vote twice in one term.
    #[test]
    fn a_vote_survives_a_compaction_and_a_restart() {
        let mut storage = voted();
        storage.compact(4, vec![9], 0);
        let storage = restarted(&storage);
        assert_eq!((storage.state().term, storage.state().vote, storage.state().commit), (7, 3, 4));
        assert_eq!((storage.first_index(), storage.last_index()), (Ok(5), Ok(5)));
        assert_eq!(storage.stored_snapshot(), &StoredSnapshot { index: 4, term: 2, data: vec![9] });
    }

    /// With entries but no term, the `raft` crate panics when it refuses a pre-vote.
    #[test]
    fn an_entry_that_outlives_its_term_brings_the_term_back() {
        let mut storage = voted();
        storage.append(&[Entry { index: 6, term: 8, ..Entry::default() }]);
        let storage = restarted(&storage);
        assert_eq!((storage.state().term, storage.state().vote), (8, 0));
    }

    #[test]
    fn an_installed_snapshot_is_all_that_a_restart_finds() {
        let mut storage = voted();
        storage.install(StoredSnapshot { index: 20, term: 6, data: vec![9] });
        let storage = restarted(&storage);
        assert_eq!((storage.first_index(), storage.last_index()), (Ok(21), Ok(20)));
        assert_eq!((storage.state().vote, storage.state().commit), (3, 20));
        assert_eq!(storage.term(20), Ok(6));
    }
}

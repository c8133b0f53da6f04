//! openraft's log and vote, in one file that only grows. A power cut may tear its end.

use crate::bug::Bug;
use crate::rpc::{receive, send};
use crate::types::{Stored, Types};
use fencepost_io::fs::File;
use openraft::storage::{LogFlushed, RaftLogStorage};
use openraft::{Entry, LogId, LogState, RaftLogReader, StorageIOError, Vote};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncReadExt, AsyncWriteExt};

#[derive(Serialize, Deserialize)]
enum Record {
    Vote(Vote<u64>),
    Entries(Vec<Entry<Types>>),
    /// Removes the entries from this index on.
    Truncate(u64),
}

#[derive(Clone, Default)]
pub struct Entries(Arc<Mutex<BTreeMap<u64, Entry<Types>>>>);

pub struct Journal {
    file: File,
    vote: Option<Vote<u64>>,
    entries: Entries,
    bug: Option<Bug>,
}

impl Journal {
    pub async fn open(folder: &Path, bug: Option<Bug>) -> io::Result<Journal> {
        let mut file =
            File::options().read(true).append(true).create(true).open(folder.join("journal")).await?;
        let mut bytes = Vec::new();
        file.read_to_end(&mut bytes).await?;
        let mut journal = Journal { file, vote: None, entries: Entries::default(), bug };
        let (mut rest, mut whole) = (bytes.as_slice(), 0);
        while let Ok(record) = receive(&mut rest).await {
            journal.remember(record);
            whole = bytes.len() - rest.len();
        }
        // What was read may have been only in the memory of the operating system.
        journal.file.set_len(whole as u64).await?;
        journal.file.sync_all().await?;
        File::open(folder).await?.sync_all().await?;
        Ok(journal)
    }

    fn remember(&mut self, record: Record) {
        let mut entries = self.entries.0.lock().unwrap();
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Entries(new) => entries.extend(new.into_iter().map(|entry| (entry.log_id.index, entry))),
            Record::Truncate(index) => drop(entries.split_off(&index)),
        }
    }

    async fn write(&mut self, record: Record) -> Stored<()> {
        let skips_sync = self.bug == Some(Bug::NoSync) && matches!(record, Record::Entries(_));
        let written = async {
            send(&mut self.file, &record).await?;
            self.file.flush().await?;
            if skips_sync { Ok(()) } else { self.file.sync_data().await }
        };
        written.await.map_err(|error| StorageIOError::write(&error))?;
        self.remember(record);
        Ok(())
    }
}

impl RaftLogReader<Types> for Entries {
    async fn try_get_log_entries<R: RangeBounds<u64>>(&mut self, range: R) -> Stored<Vec<Entry<Types>>> {
        Ok(self.0.lock().unwrap().range(range).map(|(_, entry)| entry.clone()).collect())
    }
}

impl RaftLogReader<Types> for Journal {
    async fn try_get_log_entries<R>(&mut self, range: R) -> Stored<Vec<Entry<Types>>>
    where
        R: RangeBounds<u64> + Clone + std::fmt::Debug + Send,
    {
        self.entries.try_get_log_entries(range).await
    }
}

impl RaftLogStorage<Types> for Journal {
    type LogReader = Entries;

    async fn get_log_state(&mut self) -> Stored<LogState<Types>> {
        let last_log_id = self.entries.0.lock().unwrap().values().next_back().map(|entry| entry.log_id);
        Ok(LogState { last_purged_log_id: None, last_log_id })
    }

    async fn get_log_reader(&mut self) -> Entries {
        self.entries.clone()
    }

    async fn save_vote(&mut self, vote: &Vote<u64>) -> Stored<()> {
        self.write(Record::Vote(*vote)).await
    }

    async fn read_vote(&mut self) -> Stored<Option<Vote<u64>>> {
        Ok(self.vote)
    }

    async fn append<I>(&mut self, entries: I, done: LogFlushed<Types>) -> Stored<()>
    where
        I: IntoIterator<Item = Entry<Types>> + Send,
    {
        self.write(Record::Entries(entries.into_iter().collect())).await?;
        done.log_io_completed(Ok(()));
        Ok(())
    }

    async fn truncate(&mut self, from: LogId<u64>) -> Stored<()> {
        self.write(Record::Truncate(from.index)).await
    }

    async fn purge(&mut self, _: LogId<u64>) -> Stored<()> {
        unreachable!("snapshots are turned off")
    }
}

//! openraft's log and vote, in one file that only grows. A power cut may tear its end, or leave zeros there.

use crate::bug::Bug;
use crate::report;
use crate::types::{Stored, Types};
use fencepost_io::fs::{self, File};
use openraft::storage::{LogFlushed, RaftLogStorage};
use openraft::{Entry, LogId, LogState, RaftLogReader, StorageIOError, Vote};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::ops::RangeBounds;
use std::path::Path;
use std::sync::{Arc, Mutex};
use tokio::io::AsyncWriteExt;

#[derive(Serialize, Deserialize)]
enum Record {
    Vote(Vote<u64>),
    Entries(Vec<Entry<Types>>),
    /// Removes the entries from this index on.
    Truncate(u64),
}

impl Record {
    /// Encodes the record behind its checksum and its length.
    fn encode(&self) -> io::Result<Vec<u8>> {
        let body = postcard::to_vec(self).map_err(io::Error::other)?;
        postcard::to_vec(&(crc32fast::hash(&body), body)).map_err(io::Error::other)
    }

    /// Returns the first record and the bytes after it; `None` if it is incomplete or damaged.
    fn decode(bytes: &[u8]) -> Option<(Record, &[u8])> {
        let ((checksum, body), rest) = postcard::take_from_bytes::<(u32, &[u8])>(bytes).ok()?;
        if checksum != crc32fast::hash(body) {
            return None;
        }
        Some((postcard::from_bytes(body).ok()?, rest))
    }

    /// The first index of the log that this record changes.
    fn first_index(&self) -> Option<u64> {
        match self {
            Record::Vote(_) => None,
            Record::Entries(new) => new.first().map(|entry| entry.log_id.index),
            Record::Truncate(index) => Some(*index),
        }
    }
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
    /// Copies the intact records to a new file. After a failed sync, the old file may show data that no later sync saves.
    pub async fn open(folder: &Path, bug: Option<Bug>) -> io::Result<Journal> {
        let (path, copy) = (folder.join("journal"), folder.join("journal.new"));
        let bytes = if fs::try_exists(&path).await? { fs::read(&path).await? } else { Vec::new() };
        let file = File::create(&copy).await?;
        let mut journal = Journal { file, vote: None, entries: Entries::default(), bug };
        let mut rest = bytes.as_slice();
        while let Some((record, after)) = Record::decode(rest) {
            journal.remember(record);
            rest = after;
        }
        journal.file.write_all(&bytes[..bytes.len() - rest.len()]).await?;
        journal.file.flush().await?;
        journal.file.sync_all().await?;
        fs::rename(copy, path).await?;
        File::open(folder).await?.sync_all().await?;
        report::recovered(journal.vote, journal.last_id());
        report::log(&journal.entries.0.lock().unwrap(), 0);
        Ok(journal)
    }

    fn last_id(&self) -> Option<LogId<u64>> {
        self.entries.0.lock().unwrap().values().next_back().map(|entry| entry.log_id)
    }

    fn remember(&mut self, record: Record) {
        let mut entries = self.entries.0.lock().unwrap();
        match record {
            Record::Vote(vote) => self.vote = Some(vote),
            Record::Entries(new) => entries.extend(new.into_iter().map(|entry| (entry.log_id.index, entry))),
            Record::Truncate(index) => drop(entries.split_off(&index)),
        }
    }

    #[expect(clippy::result_large_err, reason = "the traits of openraft ask for this error")]
    async fn write(&mut self, record: Record) -> Stored<()> {
        let skips_sync = self.bug == Some(Bug::NoSync) && matches!(record, Record::Entries(_));
        let written = async {
            self.file.write_all(&record.encode()?).await?;
            self.file.flush().await?;
            if skips_sync { Ok(()) } else { self.file.sync_data().await }
        };
        written.await.map_err(|error| StorageIOError::write(&error))?;
        let changed = record.first_index();
        self.remember(record);
        if let Some(from) = changed {
            report::log(&self.entries.0.lock().unwrap(), from);
        }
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
        Ok(LogState { last_purged_log_id: None, last_log_id: self.last_id() })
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

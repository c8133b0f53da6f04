//! An acceptor's durable state: a snapshot, and a journal of promises and accepted entries.

use crate::bug::Bug;
use crate::protocol::{Ballot, Entry, Log, Slot, Snapshot};
use fencepost_io::fs::{self, File};
use serde::{Deserialize, Serialize};
use std::io;
use std::mem::take;
use std::path::{Path, PathBuf};
use tokio::io::AsyncWriteExt;

const SNAPSHOT: &str = "snapshot";
const JOURNAL: &str = "journal";

#[derive(Serialize, Deserialize)]
enum Record {
    Promised(Ballot),
    Accepted(Slot, Entry),
}

/// Changes take effect in memory at once, and are durable after [`Storage::sync`].
#[derive(Default)]
pub struct Storage {
    pub promised: Ballot,
    pub snapshot: Snapshot,
    /// The entries after the snapshot.
    pub log: Log,
    unsaved: Vec<Record>,
    /// The open journal; `None` if the next sync has to replace both files.
    journal: Option<File>,
    folder: PathBuf,
    bug: Option<Bug>,
}

impl Storage {
    pub async fn recover(folder: PathBuf, bug: Option<Bug>) -> io::Result<Storage> {
        let mut storage = Storage { folder, bug, ..Storage::default() };
        if let Some(bytes) = storage.read(SNAPSHOT).await? {
            storage.snapshot = postcard::from_bytes(&bytes).map_err(io::Error::other)?;
        }
        let bytes = storage.read(JOURNAL).await?.unwrap_or_default();
        let mut tail = bytes.as_slice();
        while let Some((record, rest)) = decode(tail) {
            tail = rest;
            match record {
                Record::Promised(_) if bug == Some(Bug::ForgetsPromise) => {}
                Record::Promised(ballot) => storage.promise(ballot),
                Record::Accepted(slot, entry) => {
                    storage.promise(entry.ballot);
                    storage.accept(slot, entry);
                }
            }
        }
        // Data can be readable although its sync failed, so all of it goes into new files.
        let mut journal = storage.rewrite().await?;
        if bug == Some(Bug::KeepsTornTail) {
            append(&mut journal, tail).await?;
        }
        storage.journal = Some(journal);
        Ok(storage)
    }

    pub fn last_slot(&self) -> Slot {
        self.log.last_key_value().map_or(self.snapshot.slot, |(slot, _)| *slot)
    }

    pub fn log_after(&self, slot: Slot) -> Log {
        self.log.range(slot + 1..).map(|(slot, entry)| (*slot, entry.clone())).collect()
    }

    pub fn promise(&mut self, ballot: Ballot) {
        if ballot > self.promised {
            self.promised = ballot;
            self.unsaved.push(Record::Promised(ballot));
        }
    }

    pub fn accept(&mut self, slot: Slot, entry: Entry) {
        if slot > self.snapshot.slot && self.log.get(&slot).is_none_or(|it| it.ballot != entry.ballot) {
            self.log.insert(slot, entry.clone());
            self.unsaved.push(Record::Accepted(slot, entry));
        }
    }

    /// Replaces the entries that the snapshot covers.
    pub fn compact(&mut self, snapshot: Snapshot) {
        fencepost_io::report_snapshot();
        self.log = self.log.split_off(&(snapshot.slot + 1));
        self.snapshot = snapshot;
        self.journal = None;
    }

    /// Saves all changes. After an error, the server has to restart.
    pub async fn sync(&mut self) -> io::Result<()> {
        match &mut self.journal {
            None => self.journal = Some(self.rewrite().await?),
            Some(journal) => append(journal, &encode(take(&mut self.unsaved))?).await?,
        }
        Ok(())
    }

    /// Replaces the snapshot and then the journal, which it returns.
    async fn rewrite(&mut self) -> io::Result<File> {
        self.unsaved.clear();
        self.replace(SNAPSHOT, &postcard::to_vec(&self.snapshot).map_err(io::Error::other)?).await?;
        sync_folder(&self.folder).await?;
        let mut records = vec![Record::Promised(self.promised)];
        records.extend(self.log.iter().map(|(slot, entry)| Record::Accepted(*slot, entry.clone())));
        let journal = self.replace(JOURNAL, &encode(records)?).await?;
        if self.bug != Some(Bug::JournalNameUnsynced) {
            sync_folder(&self.folder).await?;
        }
        Ok(journal)
    }

    async fn replace(&self, name: &str, bytes: &[u8]) -> io::Result<File> {
        let path = self.folder.join(name);
        let temporary = path.with_extension("new");
        let mut file = File::create(&temporary).await?;
        append(&mut file, bytes).await?;
        fs::rename(temporary, path).await?;
        Ok(file)
    }

    async fn read(&self, name: &str) -> io::Result<Option<Vec<u8>>> {
        match fs::read(self.folder.join(name)).await {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            result => result.map(Some),
        }
    }
}

async fn append(file: &mut File, bytes: &[u8]) -> io::Result<()> {
    if bytes.is_empty() {
        return Ok(());
    }
    file.write_all(bytes).await?;
    file.flush().await?;
    file.sync_all().await
}

async fn sync_folder(folder: &Path) -> io::Result<()> {
    File::open(folder).await?.sync_all().await
}

/// Puts a length and a checksum before each record.
fn encode(records: Vec<Record>) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    for record in records {
        let body = postcard::to_vec(&record).map_err(io::Error::other)?;
        bytes.extend((body.len() as u32).to_be_bytes());
        bytes.extend(fnv1a(&body).to_be_bytes());
        bytes.extend(body);
    }
    Ok(bytes)
}

/// Returns the first record and the remaining bytes; `None` if the record is missing or torn.
fn decode(bytes: &[u8]) -> Option<(Record, &[u8])> {
    let (length, rest) = bytes.split_first_chunk()?;
    let (checksum, rest) = rest.split_first_chunk()?;
    let (body, rest) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
    if fnv1a(body) != u64::from_be_bytes(*checksum) {
        return None;
    }
    Some((postcard::from_bytes(body).ok()?, rest))
}

fn fnv1a(bytes: &[u8]) -> u64 {
    bytes
        .iter()
        .fold(0xcbf2_9ce4_8422_2325, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3))
}

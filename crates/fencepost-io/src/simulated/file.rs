//! An open file on a simulated disk. Only a sync takes time.

use super::disk::{Access, Entry};
use super::machine::{Call, Machine};
use std::io::{self, ErrorKind, SeekFrom};
use std::path::Path;
use std::sync::Arc;
use tokio::io::ReadBuf;

/// The size of the largest file, which is held in memory.
const MAX_BYTES: u64 = 256 << 20;
const TOO_LARGE: &str =
    "a file has grown beyond 256 MiB, which a simulated disk cannot hold; make it smaller for tests";

#[derive(Debug)]
pub(crate) struct OpenFile {
    machine: Arc<Machine>,
    entry: Entry,
    access: Access,
    pub position: u64,
}

impl OpenFile {
    pub fn open(machine: Arc<Machine>, path: &Path, access: Access) -> io::Result<OpenFile> {
        let entry = machine.disk().open(path, access)?;
        Ok(OpenFile { machine, entry, access, position: 0 })
    }

    fn size(&self) -> io::Result<u64> {
        Ok(self.machine.disk().content(self.entry)?.len() as u64)
    }

    pub fn read(&mut self, to: &mut ReadBuf<'_>) -> io::Result<()> {
        if !self.access.read {
            return Err(ErrorKind::PermissionDenied.into());
        }
        let disk = self.machine.disk();
        let rest = disk.content(self.entry)?.get(self.position as usize..).unwrap_or_default();
        let count = rest.len().min(to.remaining());
        to.put_slice(&rest[..count]);
        self.position += count as u64;
        Ok(())
    }

    pub fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let start = if self.access.append { self.size()? } else { self.position };
        let end = start.saturating_add(bytes.len() as u64);
        self.set_len(end.max(self.size()?))?;
        self.machine.disk().content_mut(self.entry)?[start as usize..end as usize].copy_from_slice(bytes);
        self.position = end;
        Ok(bytes.len())
    }

    pub fn set_len(&self, size: u64) -> io::Result<()> {
        if !self.access.write && !self.access.append {
            return Err(ErrorKind::PermissionDenied.into());
        } else if size > MAX_BYTES {
            self.machine.call(Call::NotSimulated(TOO_LARGE));
            return Err(ErrorKind::FileTooLarge.into());
        }
        self.machine.disk().content_mut(self.entry).map(|content| content.resize(size as usize, 0))
    }

    pub fn seek(&mut self, to: SeekFrom) -> io::Result<()> {
        let position = match to {
            SeekFrom::Start(position) => Some(position),
            SeekFrom::Current(by) => self.position.checked_add_signed(by),
            SeekFrom::End(by) => self.size()?.checked_add_signed(by),
        };
        self.position = position.ok_or(ErrorKind::InvalidInput)?;
        Ok(())
    }

    pub async fn sync_all(&self) -> io::Result<()> {
        let snapshot = self.machine.disk().begin_sync(self.entry);
        self.machine.ask(|answer| Call::Sync(snapshot, answer)).await
    }
}

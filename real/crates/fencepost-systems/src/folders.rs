//! Keeps copies of the servers' folders in memory.

use fencepost_model::ProcessId;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::path::Path;
use std::sync::Arc;

/// The most bytes in all folders of a system. They are kept in memory.
pub(crate) const MAX_BYTES: usize = 512 << 20;

/// The folder of each server that has a command `prepare`, as a tar archive.
pub(crate) type Folders = BTreeMap<ProcessId, Arc<[u8]>>;

pub(crate) fn pack(folder: &Path, room: usize) -> io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(Bounded { bytes: Vec::new(), room });
    archive.follow_symlinks(false);
    archive.append_dir_all("", folder)?;
    Ok(archive.into_inner()?.bytes)
}

/// Nothing is written outside `folder`, whatever links the archive has.
pub(crate) fn unpack(archive: &[u8], folder: &Path) -> io::Result<()> {
    let mut archive = tar::Archive::new(archive);
    archive.set_preserve_mtime(false);
    archive.unpack(folder)
}

/// A buffer that refuses to grow beyond `room` bytes.
struct Bounded {
    bytes: Vec<u8>,
    room: usize,
}

impl Write for Bounded {
    fn write(&mut self, more: &[u8]) -> io::Result<usize> {
        if self.bytes.len() + more.len() > self.room {
            return Err(io::Error::other(format!("all folders may have {} MiB", MAX_BYTES >> 20)));
        }
        self.bytes.write(more)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

//! The folder of a machine, and the writes that a power cut would undo.
//!
//! Only the content of writes is lost. Names, lengths that a program has set, and files that it has mapped for
//! writing are kept.

use super::calls::OpenFile;
use crate::files::below;
use crate::tracer::memory::{self, Message};
use crate::tracer::registers::Registers;
use crate::tracer::table::name_of;
use libc::pid_t;
use nix::fcntl::OFlag;
use nix::sys::stat::FileStat;
use nix::unistd::{Whence, lseek};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read, Seek, SeekFrom};
use std::os::fd::AsRawFd;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

/// The most memory for the unsynced writes of a machine.
const MAX_SAVED_BYTES: usize = 256 << 20;
/// A machine that writes more in one step counts as busy.
const MAX_WRITTEN_BYTES: u64 = 1 << 30;

/// A device and an inode.
type FileId = (u64, u64);

#[derive(Debug, Default)]
pub(super) struct Disk {
    /// The real folder with all files of the machine, which contains `folder`.
    pub root: PathBuf,
    pub folder: PathBuf,
    unsynced: BTreeMap<FileId, Vec<Write>>,
    /// The files that a program has mapped for writing.
    mapped: BTreeSet<FileId>,
    device: u64,
    writes: u64,
    saved_bytes: usize,
    /// The bytes that were written in the current step.
    written: u64,
    /// Whether a write could not be recorded.
    is_incomplete: bool,
}

#[derive(Debug)]
struct Write {
    number: u64,
    start: u64,
    end: u64,
    /// The bytes that were overwritten. The rest of the write lay beyond the end of the file.
    old: Vec<u8>,
    /// The length of the file before the write; `None` if the program has set the length since.
    length: Option<u64>,
}

/// A sync covers the writes that were made before it began.
#[derive(Clone, Copy, Debug)]
pub(super) struct SyncRequest {
    /// `None` for all files.
    file: Option<FileId>,
    writes: u64,
}

impl Disk {
    pub fn new(root: PathBuf, folder: &Path) -> io::Result<Disk> {
        let folder = below(&root, folder);
        fs::create_dir_all(&folder)?;
        Ok(Disk { device: folder.metadata()?.dev(), root, folder, ..Disk::default() })
    }

    pub fn begin_step(&mut self) {
        self.written = 0;
    }

    pub fn is_flooded(&self) -> bool {
        self.written > MAX_WRITTEN_BYTES
    }

    /// Records that a file may change without a system call. Undoing a write could then undo a later change.
    pub fn record_mapping(&mut self, file: &FileStat) {
        if file.st_dev == self.device {
            self.mapped.insert((file.st_dev, file.st_ino));
            self.finish_sync(self.request(Some(file)));
        }
    }

    /// Records that a file is new or empty. It may have the inode of a mapped file that was deleted.
    pub fn record_creation(&mut self, file: FileId) {
        self.mapped.remove(&file);
        self.record_length(file, 0);
    }

    pub fn has_mapped_files(&self) -> bool {
        !self.mapped.is_empty()
    }

    /// Records a write to a regular file before it happens.
    pub fn record_write(
        &mut self,
        id: pid_t,
        call: &Registers,
        file: &OpenFile,
        flags: OFlag,
    ) -> nix::Result<()> {
        let (name, length) = (name_of(call.number), file.status.st_size as u64);
        let (offset, count) = match name {
            "write" => (None, call.arguments[2]),
            "pwrite64" => (Some(call.arguments[3]), call.arguments[2]),
            "writev" => (None, Message::of_vector(id, call)?.length()),
            "pwritev" | "pwritev2" => {
                (Some(call.arguments[3]).filter(|it| *it != !0), Message::of_vector(id, call)?.length())
            }
            "sendfile" => (None, call.arguments[3]),
            "splice" | "copy_file_range" if call.arguments[3] == 0 => (None, call.arguments[4]),
            "splice" | "copy_file_range" => (Some(memory::word(id, call.arguments[3])?), call.arguments[4]),
            _ => return Ok(()),
        };
        let appends =
            flags.contains(OFlag::O_APPEND) || name == "pwritev2" && call.int(5) & libc::RWF_APPEND != 0;
        let start = match offset {
            _ if appends => length,
            Some(offset) => offset,
            None => lseek(&*file.copy, 0, Whence::SeekCur)? as u64,
        };
        // The calls that copy between files are often asked for more than there is.
        self.written =
            self.written.saturating_add(if name.contains("write") { count } else { count.min(1 << 20) });
        if self.mapped.contains(&(file.status.st_dev, file.status.st_ino)) {
            return Ok(());
        }
        let end = start.saturating_add(count);
        let overwritten = end.min(length).saturating_sub(start) as usize;
        if self.saved_bytes + overwritten + size_of::<Write>() > MAX_SAVED_BYTES {
            self.is_incomplete = true;
            return Ok(());
        }
        let mut old = vec![0; overwritten];
        if overwritten > 0 && nix::sys::uio::pread(&*file.copy, &mut old, start as i64) != Ok(overwritten) {
            // The program's descriptor may be for writing only.
            let readable = File::open(format!("/proc/self/fd/{}", file.copy.as_raw_fd()));
            self.is_incomplete |= readable.and_then(|it| it.read_exact_at(&mut old, start)).is_err();
        }
        self.writes += 1;
        let write = Write { number: self.writes, start, end, old, length: Some(length) };
        self.saved_bytes += write.size();
        self.unsynced.entry((file.status.st_dev, file.status.st_ino)).or_default().push(write);
        Ok(())
    }

    /// Records that a program has set the length of a file.
    pub fn record_length(&mut self, file: FileId, length: u64) {
        let Some(writes) = self.unsynced.get_mut(&file) else { return };
        for write in writes.iter_mut() {
            let kept = write.old.len().min(length.saturating_sub(write.start) as usize);
            self.saved_bytes -= write.old.drain(kept..).len();
            (write.end, write.length) = (write.end.min(length), None);
        }
        self.saved_bytes -= writes.extract_if(.., |it| it.start >= it.end).map(|it| it.size()).sum::<usize>();
    }

    pub fn request(&self, file: Option<&FileStat>) -> SyncRequest {
        SyncRequest { file: file.map(|it| (it.st_dev, it.st_ino)), writes: self.writes }
    }

    pub fn finish_sync(&mut self, request: SyncRequest) {
        self.unsynced.retain(|file, writes| {
            if request.file.is_none_or(|synced| synced == *file) {
                let synced = writes.partition_point(|write| write.number <= request.writes);
                self.saved_bytes -= writes.drain(..synced).map(|write| write.size()).sum::<usize>();
            }
            !writes.is_empty()
        });
    }

    pub fn write_back(&mut self) {
        (self.unsynced, self.saved_bytes, self.is_incomplete) = (BTreeMap::new(), 0, false);
    }

    pub fn lose_unsynced(&mut self) -> io::Result<()> {
        if self.is_incomplete {
            let limit = MAX_SAVED_BYTES >> 20;
            let reason = format!(
                "the program has more than {limit} MiB of them, or has overwritten a file that it may not read"
            );
            return Err(io::Error::other(format!("cannot undo the unsynced writes: {reason}")));
        }
        self.undo_in(&self.root.clone())?;
        self.write_back();
        Ok(())
    }

    fn undo_in(&mut self, folder: &Path) -> io::Result<()> {
        for entry in fs::read_dir(folder)? {
            let entry = entry?;
            let (path, status) = (entry.path(), entry.metadata()?);
            if status.is_dir() {
                self.undo_in(&path)?;
            } else if status.is_file()
                && let Some(writes) = self.unsynced.remove(&(status.dev(), status.ino()))
            {
                // The program may have made the file read-only.
                fs::set_permissions(&path, fs::Permissions::from_mode(0o600))?;
                let file = File::options().write(true).open(&path)?;
                file.set_permissions(status.permissions())?;
                writes.iter().rev().try_for_each(|write| write.undo(&file))?;
            }
        }
        Ok(())
    }

    pub fn wipe(&mut self) -> io::Result<()> {
        fs::remove_dir_all(&self.root)?;
        self.write_back();
        self.mapped.clear();
        fs::create_dir_all(&self.folder)
    }
}

impl Write {
    fn size(&self) -> usize {
        size_of::<Write>() + self.old.len()
    }

    fn undo(&self, file: &File) -> io::Result<()> {
        file.write_all_at(&self.old, self.start)?;
        let appended = self.start + self.old.len() as u64;
        match self.length {
            Some(length) => file.set_len(length),
            None => {
                (&*file).seek(SeekFrom::Start(appended))?;
                io::copy(&mut io::repeat(0).take(self.end - appended), &mut &*file).map(drop)
            }
        }
    }
}

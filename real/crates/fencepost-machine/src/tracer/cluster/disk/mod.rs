//! The folder of a machine, and the changes in it that a power cut may undo.
//!
//! Files that a program has mapped for writing keep their content. Permissions, owners and times are always kept.

mod faults;
mod names;
mod writes;

pub(super) use writes::written_range;

use super::calls::OpenFile;
use crate::files::below;
use fencepost_disk::{FileChanges, NameChanges};
use fencepost_model::{Cause, DrawKey, DrawPurpose, Origin};
use libc::pid_t;
use names::{Intent, Unnamed};
use nix::sys::stat::FileStat;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// A machine that writes more in one step counts as busy.
const MAX_WRITTEN_BYTES: u64 = 1 << 30;

/// A device and an inode.
type FileId = (u64, u64);

#[derive(Debug, Default)]
pub(super) struct Disk {
    /// The real folder with all files of the machine, which contains `folder`.
    pub root: PathBuf,
    pub folder: PathBuf,
    /// Whether names and lengths are durable at once, as in plans before format 3.
    pub is_mild: bool,
    /// Whether each change of a name is synced at once.
    pub has_dirsync: bool,
    /// The seed for the next failure; `None` while the disk works.
    pub errors: Option<u64>,
    /// The real folder for files whose removal may be undone. No program sees it.
    trash: PathBuf,
    unsynced: BTreeMap<FileId, FileChanges>,
    names: NameChanges<Unnamed>,
    /// For each thread, the change that its running call makes if it succeeds.
    intents: BTreeMap<pid_t, Intent>,
    /// The files that a program has mapped for writing.
    mapped: BTreeSet<FileId>,
    device: u64,
    /// The number of the latest change.
    changes: u64,
    saved_bytes: usize,
    /// The bytes that were written in the current step.
    written: u64,
    /// The reason why a change could not be recorded.
    gap: Option<String>,
}

/// A sync covers the changes that were made before it began.
#[derive(Clone, Debug)]
pub(super) struct SyncRequest {
    /// `None` for all files.
    file: Option<FileId>,
    /// The real path; `None` if it is unknown.
    pub path: Option<PathBuf>,
    is_folder: bool,
    changes: u64,
    /// The bytes of a synchronous write, which follows the sync.
    pub write: Option<Range<u64>>,
}

fn id_of(status: &fs::Metadata) -> FileId {
    (status.dev(), status.ino())
}

/// The path through which the tracer reaches one of its own descriptors.
fn link_to(descriptor: &impl AsRawFd) -> PathBuf {
    format!("/proc/self/fd/{}", descriptor.as_raw_fd()).into()
}

impl Disk {
    /// `all` is the real folder for all machines, and `folder` the path that programs see.
    pub fn new(all: &Path, name: &str, folder: &Path) -> io::Result<Disk> {
        let all = all.canonicalize()?;
        let (root, trash) = (all.join(name), all.join(format!(".{name}")));
        let folder = below(&root, folder);
        fs::create_dir_all(&folder).and_then(|()| fs::create_dir(&trash))?;
        Ok(Disk { device: folder.metadata()?.dev(), root, folder, trash, ..Disk::default() })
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
            self.forget((file.st_dev, file.st_ino));
            self.mapped.insert((file.st_dev, file.st_ino));
        }
    }

    pub fn has_mapped_files(&self) -> bool {
        !self.mapped.is_empty()
    }

    fn forget(&mut self, file: FileId) {
        self.update(file, |changes| *changes = FileChanges::default());
    }

    fn update(&mut self, file: FileId, change: impl FnOnce(&mut FileChanges)) {
        let Some(mut changes) = self.unsynced.remove(&file) else { return };
        self.saved_bytes = self.saved_bytes.saturating_sub(changes.size());
        change(&mut changes);
        self.saved_bytes += changes.size();
        self.unsynced.extend((!changes.is_empty()).then_some((file, changes)));
    }

    /// The real path behind a link in `/proc`; `None` if the file is not on this disk, or has no name.
    fn real_path(&self, link: &Path) -> Option<PathBuf> {
        let path = below(&self.root, &link.read_link().ok()?);
        (id_of(&path.symlink_metadata().ok()?) == id_of(&link.metadata().ok()?)).then_some(path)
    }

    pub fn path_of(&self, file: &OpenFile) -> Option<PathBuf> {
        self.real_path(&link_to(&*file.copy))
    }

    /// The name of a real path in a story.
    pub fn short(&self, path: &Path) -> PathBuf {
        match path.strip_prefix(&self.folder) {
            Ok(within) if path != self.folder => within.to_owned(),
            _ => Path::new("/").join(path.strip_prefix(&self.root).unwrap_or(path)),
        }
    }

    /// The random numbers that decide whether a call fails; `None` while the disk works.
    pub fn failure_draws(&mut self) -> Option<impl FnMut() -> u64> {
        let seed = self.errors.as_mut()?;
        Some(move || {
            *seed =
                DrawKey(*seed, 0).draw(Cause { purpose: DrawPurpose::Torn, origin: Origin::Plan(0), n: 0 });
            *seed
        })
    }

    pub fn request(&self, file: Option<&FileStat>, path: Option<PathBuf>) -> SyncRequest {
        let is_folder = file.is_some_and(|it| it.st_mode & libc::S_IFMT == libc::S_IFDIR);
        SyncRequest {
            file: file.map(|it| (it.st_dev, it.st_ino)),
            path,
            is_folder,
            changes: self.changes,
            write: None,
        }
    }

    fn files_of(&self, request: &SyncRequest) -> Vec<FileId> {
        request.file.map_or_else(|| self.unsynced.keys().copied().collect(), |file| vec![file])
    }

    pub fn finish_sync(&mut self, request: &SyncRequest) {
        for file in self.files_of(request) {
            self.update(file, |changes| match request.write.clone() {
                // No earlier change may be left whose undoing would harm this write.
                Some(range) => {
                    changes.record_write(u64::MAX, range, Vec::new(), 0);
                    changes.sync(u64::MAX);
                }
                None => changes.sync(request.changes),
            });
        }
        match (request.file, &request.path) {
            (None, _) => self.names.sync_all(request.changes),
            (_, Some(path)) if request.is_folder => self.names.sync(path, request.changes),
            _ => {}
        }
    }

    pub fn fail_sync(&mut self, request: &SyncRequest) {
        for file in self.files_of(request) {
            self.update(file, |changes| changes.fail_sync(request.changes));
        }
    }

    pub fn write_back(&mut self) {
        self.finish_sync(&self.request(None, None));
        self.gap = None;
    }
}

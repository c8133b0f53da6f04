//! The files of one machine, in memory, with the changes that a power cut may undo.

mod faults;

use fencepost_disk::{Content, FileChanges, NameChange, NameChanges};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

/// The folder of a server, from which relative paths count.
pub(super) const FOLDER: &str = "/data";

/// The options with which a file is opened.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Access {
    pub read: bool,
    pub write: bool,
    pub append: bool,
    pub truncate: bool,
    pub create: bool,
    pub create_new: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Entry {
    Folder,
    File(usize),
}

#[derive(Default)]
struct File {
    content: Vec<u8>,
    changes: FileChanges,
}

pub(crate) struct Disk {
    /// See [`Plan::has_harsh_io`](fencepost_model::Plan::has_harsh_io).
    pub(super) is_harsh: bool,
    names: BTreeMap<PathBuf, Entry>,
    name_changes: NameChanges<Entry>,
    files: Vec<File>,
    /// The number of the latest change.
    changes: u64,
}

/// A sync covers the changes that were made before it began.
pub(crate) struct SyncRequest {
    entry: Entry,
    path: Arc<Path>,
    changes: u64,
}

pub(super) fn absolute(path: &Path) -> PathBuf {
    path.components().fold(PathBuf::from(FOLDER), |mut whole, part| {
        match part {
            Component::CurDir => {}
            Component::ParentDir => _ = whole.pop(),
            _ => whole.push(part),
        }
        whole
    })
}

/// The name of a path in a story.
fn short(path: &Path) -> PathBuf {
    path.strip_prefix(FOLDER).ok().filter(|it| *it != Path::new("")).unwrap_or(path).to_owned()
}

impl Disk {
    pub(super) fn empty(is_harsh: bool) -> Disk {
        let names = Path::new(FOLDER).ancestors().map(|it| (it.to_owned(), Entry::Folder)).collect();
        Disk { is_harsh, names, name_changes: NameChanges::default(), files: Vec::new(), changes: 0 }
    }

    /// The methods of a disk take paths that [`absolute`] has returned.
    pub(super) fn find(&self, path: &Path) -> io::Result<Entry> {
        self.names.get(path).copied().ok_or_else(|| {
            match path.ancestors().find_map(|it| self.names.get(it)) {
                Some(Entry::File(_)) if self.is_harsh => ErrorKind::NotADirectory.into(),
                _ => ErrorKind::NotFound.into(),
            }
        })
    }

    /// The name of an open file in a story.
    pub(super) fn name_of(&self, entry: Entry, opened_as: &Path) -> PathBuf {
        let named = self.names.iter().find(|(_, it)| **it == entry && entry != Entry::Folder);
        short(named.map_or(opened_as, |(path, _)| path))
    }

    fn check_parent(&self, path: &Path) -> io::Result<()> {
        match self.find(path.parent().unwrap_or(path))? {
            Entry::File(_) => Err(ErrorKind::NotADirectory.into()),
            Entry::Folder => Ok(()),
        }
    }

    /// Fails unless a file can get this name.
    fn check_place(&self, path: &Path) -> io::Result<()> {
        match self.names.get(path) {
            Some(Entry::Folder) => Err(ErrorKind::IsADirectory.into()),
            Some(Entry::File(_)) => Ok(()),
            None => self.check_parent(path),
        }
    }

    fn record(&mut self, change: NameChange<Entry>) {
        self.changes += 1;
        self.name_changes.record(self.changes, change);
    }

    fn create(&mut self, path: &Path, entry: Entry) -> Entry {
        self.names.insert(path.to_owned(), entry);
        self.record(NameChange::Created(path.to_owned()));
        entry
    }

    pub(super) fn open(&mut self, path: &Path, access: Access) -> io::Result<Entry> {
        let (writes, creates) = (access.write || access.append, access.create || access.create_new);
        let contradicts = access.append && access.truncate && !(access.create_new && self.is_harsh);
        if !writes && (!access.read || creates || access.truncate) || contradicts {
            return Err(ErrorKind::InvalidInput.into());
        }
        match self.find(path) {
            Ok(_) if access.create_new => Err(ErrorKind::AlreadyExists.into()),
            Ok(entry) if access.truncate => self.set_length(entry, 0).map(|()| entry),
            Ok(Entry::Folder) if writes => Err(ErrorKind::IsADirectory.into()),
            Err(_) if creates => {
                self.check_parent(path)?;
                self.files.push(File::default());
                Ok(self.create(path, Entry::File(self.files.len() - 1)))
            }
            found => found,
        }
    }

    fn take_name(&mut self, path: &Path) -> io::Result<Entry> {
        self.check_place(path)?;
        self.names.remove(path).ok_or(ErrorKind::NotFound.into())
    }

    pub(super) fn remove(&mut self, path: PathBuf) -> io::Result<()> {
        self.take_name(&path).map(|entry| self.record(NameChange::Removed(path, entry)))
    }

    /// Renames a file. A folder cannot be renamed.
    pub(super) fn rename(&mut self, from: PathBuf, to: PathBuf) -> io::Result<()> {
        if self.is_harsh {
            // Linux reports the errors in this order.
            self.check_parent(&from).and(self.check_parent(&to)).and(self.find(&from))?;
            if from != to && from.starts_with(&to) {
                return Err(ErrorKind::DirectoryNotEmpty.into());
            }
        }
        self.check_place(&to)?;
        let entry = self.take_name(&from)?;
        let replaced = self.names.insert(to.clone(), entry);
        self.record(NameChange::Renamed { from, to, replaced });
        Ok(())
    }

    pub(super) fn create_folders(&mut self, path: &Path) -> io::Result<()> {
        for folder in Vec::from_iter(path.ancestors()).into_iter().rev() {
            match self.names.get(folder) {
                None => _ = self.create(folder, Entry::Folder),
                Some(Entry::Folder) => {}
                Some(_) if folder == path && self.is_harsh => return Err(ErrorKind::AlreadyExists.into()),
                Some(_) => return Err(ErrorKind::NotADirectory.into()),
            }
        }
        Ok(())
    }

    pub(super) fn content(&self, entry: Entry) -> io::Result<&[u8]> {
        let Entry::File(index) = entry else { return Err(ErrorKind::IsADirectory.into()) };
        Ok(&self.files[index].content)
    }

    /// Returns a file, and the number for its next change.
    fn change(&mut self, entry: Entry) -> io::Result<(&mut File, u64)> {
        let Entry::File(index) = entry else { return Err(ErrorKind::IsADirectory.into()) };
        self.changes += 1;
        Ok((&mut self.files[index], self.changes))
    }

    pub(super) fn write(&mut self, entry: Entry, start: u64, bytes: &[u8]) -> io::Result<()> {
        if bytes.is_empty() {
            return Ok(());
        }
        let (File { content, changes }, number) = self.change(entry)?;
        let (end, length) = (start + bytes.len() as u64, content.length()?);
        changes.record_write(
            number,
            start..end,
            content.read_range(start.min(length)..end.min(length))?,
            length,
        );
        content.write_from(start, bytes)
    }

    pub(super) fn set_length(&mut self, entry: Entry, length: u64) -> io::Result<()> {
        let (File { content, changes }, number) = self.change(entry)?;
        let old = content.length()?;
        changes.record_length(number, length, content.read_range(length.min(old)..old)?, old);
        content.set_length(length)
    }

    pub(super) fn begin_sync(&self, entry: Entry, path: Arc<Path>) -> SyncRequest {
        SyncRequest { entry, path, changes: self.changes }
    }

    pub(super) fn end_sync(&mut self, request: &SyncRequest) {
        match request.entry {
            Entry::File(index) => self.files[index].changes.sync(request.changes),
            Entry::Folder => self.name_changes.sync(&request.path, request.changes),
        }
        if !self.is_harsh {
            self.name_changes.sync_all(request.changes);
        }
    }

    /// Returns the name of the file for the story.
    pub(super) fn fail_sync(&mut self, request: &SyncRequest) -> PathBuf {
        if let Entry::File(index) = request.entry {
            self.files[index].changes.fail_sync(request.changes);
        }
        self.name_of(request.entry, &request.path)
    }
}

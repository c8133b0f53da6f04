//! A folder into which fencepost writes files under names of its own choice, and in which users may keep theirs.
//!
//! The folder's *manifest* lists each file with a digest of its content, before the file appears. Only a file that is
//! listed and unchanged is ever replaced or deleted. So a crash or a damaged manifest can only leave too much behind.

use crate::{Refused, whole_file};
use fencepost_model::Digest;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::hash::Hasher;
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

const MANIFEST: &str = "fencepost-files.jsonl";

/// Writes, replaces and deletes fencepost's own files in one folder. All names are relative to the folder.
#[derive(Clone, Copy, Debug)]
pub struct OutputFolder<'a> {
    dir: &'a Path,
}

/// A line of the manifest.
#[derive(Serialize, Deserialize)]
struct Entry {
    file: PathBuf,
    /// `None` for a file that changes while a sweep runs.
    digest: Option<String>,
}

impl<'a> OutputFolder<'a> {
    pub fn at(dir: &'a Path) -> OutputFolder<'a> {
        OutputFolder { dir }
    }

    pub fn path(self, name: impl AsRef<Path>) -> PathBuf {
        self.dir.join(name)
    }

    /// Creates the folder if necessary. Fails if it has content already.
    pub fn create_empty(self) -> Result<(), Refused> {
        let entries = fs::create_dir_all(self.dir).and_then(|()| fs::read_dir(self.dir));
        let mut entries = entries.map_err(|error| cannot_write(self.dir, &error))?;
        // A process that was killed before its first file leaves only the manifest.
        if entries.all(|entry| entry.is_ok_and(|entry| entry.file_name() == MANIFEST)) {
            return Ok(());
        }
        let message = format!("`{}` is not empty", self.dir.display());
        Err(Refused::bad(
            message,
            "name another folder: nothing is overwritten but an unfinished run of the same command",
        ))
    }

    /// Writes a new file. Unlike [`write`](Self::write), it does not wait for the disk.
    pub(crate) fn add(self, name: impl AsRef<Path>, bytes: &[u8]) -> Result<(), Refused> {
        let path = self.path(&name);
        self.check_free(&path)?;
        self.list(name, Some(bytes))?;
        whole_file::create(&path, bytes).map_err(|error| cannot_write(&path, &error))
    }

    /// Creates an empty file that counts as fencepost's own, whatever is written to it later.
    pub(crate) fn add_growing(self, name: &str) -> Result<File, Refused> {
        let path = self.path(name);
        self.check_free(&path)?;
        self.list(name, None)?;
        File::options().append(true).create_new(true).open(&path).map_err(|error| cannot_write(&path, &error))
    }

    /// Writes a file. Fails if the name is taken by a file that is not fencepost's own.
    pub fn write(self, name: impl AsRef<Path>, bytes: &[u8]) -> Result<(), Refused> {
        self.write_listed(name.as_ref(), bytes, Some(bytes))
    }

    /// Like [`write`](Self::write), but the manifest gets no digest, and so does not depend on the content.
    pub(crate) fn write_without_digest(self, name: &str, bytes: &[u8]) -> Result<(), Refused> {
        self.write_listed(Path::new(name), bytes, None)
    }

    fn write_listed(self, name: &Path, bytes: &[u8], listed: Option<&[u8]>) -> Result<(), Refused> {
        let path = self.path(name);
        if !self.owns(name) {
            self.check_free(&path)?;
        }
        self.list(name, listed)?;
        whole_file::replace(&path, bytes).map_err(|error| cannot_write(&path, &error))
    }

    /// Whether [`write`](Self::write) accepts this name.
    pub fn may_write(self, name: &Path) -> bool {
        self.check_free(&self.path(name)).is_ok() || self.owns(name)
    }

    /// Whether fencepost has written this file, and nobody has changed it since.
    pub fn owns(self, name: impl AsRef<Path>) -> bool {
        let name = name.as_ref();
        self.path(name).is_file() && self.entries().iter().any(|it| it.file == name && self.is_unchanged(it))
    }

    /// Whether somebody has changed this file since fencepost wrote it.
    pub fn was_edited(self, name: &str) -> bool {
        let is_listed = self.entries().iter().any(|it| it.file == Path::new(name));
        is_listed && self.path(name).is_file() && !self.owns(name)
    }

    /// Enters a file in the manifest, and creates its folder. The caller must know that the name is its own to use.
    pub fn list(self, name: impl AsRef<Path>, content: Option<&[u8]>) -> Result<(), Refused> {
        let entry = Entry { file: name.as_ref().to_owned(), digest: content.map(digest) };
        let path = self.path(name);
        let append = || {
            fs::create_dir_all(path.parent().unwrap_or(self.dir))?;
            File::options().append(true).create(true).open(self.path(MANIFEST))?.write_all(&line(&entry)?)
        };
        append().map_err(|error| cannot_write(&path, &error))
    }

    /// Reduces the manifest to one line for each existing file, sorted by name. It then does not depend on threads.
    pub(crate) fn sort_manifest(self) -> Result<(), Refused> {
        let existing = self.entries().into_iter().filter(|entry| self.path(&entry.file).exists());
        let newest = BTreeMap::from_iter(existing.map(|entry| (entry.file.clone(), entry)));
        let lines: io::Result<Vec<_>> = newest.values().map(line).collect();
        let path = self.path(MANIFEST);
        lines
            .and_then(|lines| whole_file::replace(&path, &lines.concat()))
            .map_err(|error| cannot_write(&path, &error))
    }

    /// Deletes fencepost's own files, the subfolders that become empty, and the manifest. Everything else stays.
    ///
    /// The file `last` is deleted last, so that it still identifies the folder if this process is killed half-way.
    pub(crate) fn remove_own_files(self, last: &str) -> io::Result<()> {
        let mut entries = self.entries();
        entries.sort_by_key(|entry| entry.file == Path::new(last));
        for entry in entries.iter().filter(|entry| self.is_unchanged(entry)) {
            fs::remove_file(self.path(&entry.file))?;
            for folder in entry.file.ancestors().skip(1).filter(|folder| !folder.as_os_str().is_empty()) {
                // This fails unless the folder is empty.
                let _ = fs::remove_dir(self.path(folder));
            }
        }
        fs::remove_file(self.path(MANIFEST))
    }

    fn check_free(self, path: &Path) -> Result<(), Refused> {
        if path.symlink_metadata().is_err() {
            return Ok(());
        }
        let message = format!("`{}` exists, and is not as fencepost wrote it", path.display());
        Err(Refused::bad(message, "move it, or name another folder: nothing is overwritten"))
    }

    /// The readable lines of the manifest; empty if there is no manifest.
    fn entries(self) -> Vec<Entry> {
        let text = fs::read_to_string(self.path(MANIFEST)).unwrap_or_default();
        text.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
    }

    /// Whether the entry names a regular file with the listed content, inside the folder and behind no link.
    fn is_unchanged(self, entry: &Entry) -> bool {
        let Ok(root) = self.dir.canonicalize() else { return false };
        let path = root.join(&entry.file);
        let is_inside = path.starts_with(&root) && path.canonicalize().is_ok_and(|real| real == path);
        let has_content = |listed: &String| fs::read(&path).is_ok_and(|bytes| digest(&bytes) == *listed);
        is_inside && path.is_file() && entry.digest.as_ref().is_none_or(has_content)
    }
}

fn digest(bytes: &[u8]) -> String {
    let mut digest = Digest::default();
    digest.write(bytes);
    format!("{:016x}", digest.value())
}

fn line(entry: &Entry) -> io::Result<Vec<u8>> {
    let mut line = serde_json::to_vec(entry)?;
    line.push(b'\n');
    Ok(line)
}

pub(crate) fn cannot_write(path: &Path, error: &io::Error) -> Refused {
    let help = match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded | ErrorKind::FileTooLarge => {
            "make room on that disk, or name another folder"
        }
        _ => "look at its permissions, or name another folder",
    };
    Refused::unwritable(path, error, help)
}

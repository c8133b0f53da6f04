//! Writes a file whole or not at all: the content goes to a temporary file, which then gets the file's name.

use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Write};
#[cfg(unix)]
use std::os::unix::fs::{FileExt, MetadataExt, fchown};
use std::path::{Path, PathBuf};
use tempfile::{Builder, NamedTempFile};

/// The longest chain of links that Linux follows.
const MAX_LINKS: usize = 40;
/// The folders in which a path stands for an open file of a process, as `/dev/stdout` does.
const OPEN_FILES: [&str; 2] = ["/proc", "/dev/fd"];

/// Writes a new file. Fails if the name is taken.
pub fn create(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut draft = draft_beside(path)?;
    draft.as_file_mut().write_all(bytes)?;
    draft.persist_noclobber(path)?;
    Ok(())
}

/// Writes a file, and syncs it to disk. An existing file keeps its mode, its owner and its links.
/// A pipe or a device cannot be replaced, so the bytes are appended to it.
pub fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let Some(file) = regular_file(path)? else {
        return File::options().append(true).open(path)?.write_all(bytes);
    };
    let mut draft = draft_beside(&file)?;
    let old = file.metadata().ok();
    if let Some(old) = &old {
        copy_access(old, draft.as_file())?;
    }
    draft.as_file_mut().write_all(bytes)?;
    #[cfg(unix)]
    if old.is_some_and(|old| old.nlink() > 1) {
        // A new file would not have the other hard links. The draft has shown that the content fits.
        drop(draft);
        return overwrite(&file, bytes);
    }
    draft.as_file().sync_all()?;
    draft.persist(file)?;
    Ok(())
}

/// Writes over the content of a file. It first makes the file long enough, so that a full disk leaves it as it was.
#[cfg(unix)]
fn overwrite(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let file = File::options().write(true).open(path)?;
    let old_length = file.metadata()?.len();
    let growth = bytes.get(old_length as usize..).unwrap_or_default();
    if let Err(error) = file.write_all_at(growth, old_length) {
        file.set_len(old_length)?;
        return Err(error);
    }
    file.write_all_at(bytes, 0)?;
    file.set_len(bytes.len() as u64)?;
    file.sync_all()
}

/// Fails if [`replace`] could not write this file. Changes nothing.
pub fn check_writable(path: &Path) -> io::Result<()> {
    regular_file(path)?.map_or(Ok(()), |file| draft_beside(&file).map(drop))
}

/// Whether [`replace`] would discard bytes: the path leads to a regular file that is not empty.
pub fn would_discard_content(path: &Path) -> bool {
    let Ok(Some(file)) = regular_file(path) else { return false };
    file.metadata().is_ok_and(|found| found.len() > 0)
}

/// Follows links to the regular file, which need not exist. `None` if they lead to a pipe, a device or an open file.
fn regular_file(path: &Path) -> io::Result<Option<PathBuf>> {
    let mut path = path.to_owned();
    for _ in 0..MAX_LINKS {
        if OPEN_FILES.iter().any(|folder| path.starts_with(folder)) {
            return Ok(None);
        }
        match path.symlink_metadata() {
            Ok(found) if found.is_symlink() => path = path.with_file_name(fs::read_link(&path)?),
            Ok(found) if found.is_dir() => return Err(ErrorKind::IsADirectory.into()),
            Ok(found) if !found.is_file() => return Ok(None),
            _ => return Ok(Some(path)),
        }
    }
    Err(io::Error::other("too many levels of symbolic links"))
}

/// A temporary file with the mode of an ordinary new file. It is deleted when it is dropped.
fn draft_beside(file: &Path) -> io::Result<NamedTempFile> {
    let folder = file.parent().ok_or(ErrorKind::IsADirectory)?;
    Builder::new().prefix(".fencepost-").make_in(folder, |path| File::create_new(path))
}

fn copy_access(old: &Metadata, new: &File) -> io::Result<()> {
    #[cfg(unix)]
    {
        // Ignore errors: only root may give a file away, and only a member may give it to a group.
        let _ = fchown(new, Some(old.uid()), None);
        let _ = fchown(new, None, Some(old.gid()));
    }
    new.set_permissions(old.permissions())
}

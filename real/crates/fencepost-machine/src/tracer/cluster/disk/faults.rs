//! Applies power cuts, `corrupt` and `wipe` to the real folder. No program runs meanwhile, and no symbolic link is
//! followed.

use super::names::Unnamed;
use super::{Disk, FileId, id_of};
use fencepost_disk::{NameChange, PowerCut, corrupt};
use std::fs::{self, File, Permissions};
use std::io;
use std::mem::take;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// All regular files below a folder, sorted by their paths.
fn files_in(folder: &Path) -> io::Result<Vec<(PathBuf, FileId)>> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        match entry.metadata()? {
            status if status.is_dir() => files.extend(files_in(&entry.path())?),
            status => files.extend(status.is_file().then(|| (entry.path(), id_of(&status)))),
        }
    }
    files.sort();
    Ok(files)
}

/// Opens a file even if the program has made it read-only.
fn open(path: &Path) -> io::Result<File> {
    let permissions = path.metadata()?.permissions();
    fs::set_permissions(path, Permissions::from_mode(0o600))?;
    let file = File::options().read(true).write(true).open(path)?;
    file.set_permissions(permissions).map(|()| file)
}

impl Disk {
    /// Returns the story's words for the losses.
    pub fn lose_power(&mut self, cut: &mut PowerCut<'_>) -> io::Result<Vec<String>> {
        let undone = self.gap.take().map_or_else(|| self.undo(cut), |reason| Err(io::Error::other(reason)));
        undone.map_err(|error| io::Error::other(format!("cannot undo the unsynced changes: {error}")))
    }

    fn undo(&mut self, cut: &mut PowerCut<'_>) -> io::Result<Vec<String>> {
        let (mut story, mut unsynced) = (Vec::new(), take(&mut self.unsynced));
        self.saved_bytes = 0;
        for change in self.names.lose_power(cut) {
            story.extend(Some(change.describe(|path| self.short(path))).filter(|what| !story.contains(what)));
            self.undo_name(&change)?;
        }
        for (path, file) in files_in(&self.root)? {
            if let Some(changes) = unsynced.remove(&file) {
                story.extend(changes.lose_power(&mut open(&path)?, cut)?.describe(&self.short(&path)));
            }
        }
        Ok(story)
    }

    fn undo_name(&self, change: &NameChange<Unnamed>) -> io::Result<()> {
        match change {
            NameChange::Created(path) if self.inside(path)?.symlink_metadata()?.is_dir() => {
                fs::remove_dir_all(path)
            }
            NameChange::Created(path) => fs::remove_file(path),
            NameChange::Removed(path, old) => old.restore(self.inside(path)?),
            NameChange::Renamed { from, to, replaced } => {
                fs::rename(self.inside(to)?, self.inside(from)?)?;
                replaced.iter().try_for_each(|old| old.restore(to))
            }
        }
    }

    /// Fails if the way to a name leaves the machine's files or has a symbolic link.
    fn inside<'a>(&self, path: &'a Path) -> io::Result<&'a Path> {
        match path.parent() {
            Some(folder) if folder.starts_with(&self.root) && folder.canonicalize()? == folder => Ok(path),
            _ => Err(io::Error::other(format!("`{}` is behind a symbolic link", self.short(path).display()))),
        }
    }

    pub fn corrupt(&self, spared: &[&str], draw: &mut dyn FnMut() -> u64) -> io::Result<Option<String>> {
        let mut files = files_in(&self.root)?;
        files.retain(|(path, _)| {
            path.starts_with(&self.folder) && spared.iter().all(|it| self.folder.join(it) != *path)
        });
        files.sort_by_cached_key(|_| draw());
        for (path, _) in files {
            if let Some(what) = corrupt(&mut open(&path)?, &self.short(&path), &mut *draw)? {
                return Ok(Some(what));
            }
        }
        Ok(None)
    }

    pub fn wipe(&mut self) -> io::Result<()> {
        fs::remove_dir_all(&self.root)?;
        (self.unsynced, self.names, self.mapped, self.saved_bytes, self.gap) = Default::default();
        fs::create_dir_all(&self.folder)
    }
}

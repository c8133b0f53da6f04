//! Writes files whose names fencepost chooses. If a name is taken, the new file gets a number.

use fencepost_sweep::{OutputFolder, Refused, whole_file};
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Writes a file into a working folder such as `.fencepost`, over that of an earlier command. If a user has changed
/// that one, the new file gets a number. Returns its path.
pub(crate) fn save_working_file(folder: &Path, name: &Path, text: &str) -> Result<PathBuf, Refused> {
    let folder = OutputFolder::at(folder);
    let name = free_name(name, |name| folder.may_write(name) || has_text(&folder.path(name), text));
    let path = folder.path(&name);
    if !has_text(&path, text) {
        folder.write(name, text.as_bytes())?;
    }
    Ok(path)
}

/// Writes a finding, which must not replace another one. If the name is taken, the file gets a number. Returns its path.
pub(crate) fn save_finding(path: &Path, text: &str) -> io::Result<PathBuf> {
    let path = free_name(path, |path| path.symlink_metadata().is_err() || has_text(path, text));
    if !has_text(&path, text) {
        path.parent().map_or(Ok(()), fs::create_dir_all)?;
        whole_file::create(&path, text.as_bytes())?;
    }
    Ok(path)
}

/// The first of `a.toml`, `a-2.toml`, `a-3.toml` and so on that is free.
pub(crate) fn free_name(name: &Path, mut is_free: impl FnMut(&Path) -> bool) -> PathBuf {
    let stem = name.file_stem().unwrap_or_default().display();
    let extension = name.extension().unwrap_or_default().display();
    let numbered = (2..).map(|number| name.with_file_name(format!("{stem}-{number}.{extension}")));
    [name.to_owned()]
        .into_iter()
        .chain(numbered)
        .find(|name| is_free(name))
        .expect("the range of numbers is endless")
}

fn has_text(path: &Path, text: &str) -> bool {
    fs::read(path).is_ok_and(|there| there == text.as_bytes())
}

//! The files of a machine in a cluster: the real ones, read-only, with temporary folders of its own.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

/// The place of a machine's own files. Every Linux has this folder, and it rarely holds files of the user.
pub const MOUNT_POINT: &str = "/var/tmp";
pub(crate) const TMP: &str = "/tmp";

#[derive(Debug)]
pub struct MachineFiles {
    /// The real folder below which the machine's own folders are. No program can change it.
    pub(crate) root: PathBuf,
    /// The places in `/tmp` at which the real files show, or `/tmp` itself.
    pub(crate) shared: BTreeSet<PathBuf>,
}

impl MachineFiles {
    /// Keeps the entries of the real `/tmp` that these texts name, because a project or a tool may be there.
    pub fn new<'a>(root: PathBuf, texts: impl Iterator<Item = &'a OsStr>) -> MachineFiles {
        let mut shared = BTreeSet::new();
        for text in texts.map(OsStr::to_string_lossy) {
            let words = text.split(|it: char| it.is_whitespace() || "\"'`:;,=<>|&()".contains(it));
            for path in words.chain(text.split([':', '"', '\''])).map(Path::new).filter(|it| it.is_absolute())
            {
                shared.extend(entry_of_tmp(path));
                shared.extend(path.canonicalize().ok().as_deref().and_then(entry_of_tmp));
            }
        }
        MachineFiles { root, shared }
    }

    /// The real path of one of the machine's own files; `None` for the read-only ones.
    pub(crate) fn own(&self, path: &Path) -> Option<PathBuf> {
        let is_private = path.starts_with(TMP) && !self.shared.iter().any(|it| path.starts_with(it));
        let relative = path.strip_prefix("/").ok()?;
        (is_private || path.starts_with(MOUNT_POINT)).then(|| self.root.join(relative))
    }
}

/// The file or folder directly in `/tmp` that has this path, if it exists.
fn entry_of_tmp(path: &Path) -> Option<PathBuf> {
    let entry = path.ancestors().find(|it| it.parent() == Some(TMP.as_ref()) && it.file_name().is_some())?;
    (entry.is_dir() || entry.is_file()).then(|| entry.to_owned())
}

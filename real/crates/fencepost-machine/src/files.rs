//! The files that the programs of a run see.

pub use crate::machine_files::{MOUNT_POINT, MachineFiles};
pub use crate::tree_copier::TreeCopier;

use crate::seal::{Overlay, Overlays};
use std::ffi::{CString, OsStr};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

/// The files of one run.
#[derive(Clone, Debug, Default)]
pub enum Files {
    /// The real files, without protection.
    #[default]
    Real,
    /// The real files. The tracer refuses all changes, except in caches and in this temporary folder.
    Guarded(PathBuf),
    /// The real files under a private layer, which takes all changes.
    Private(Arc<Overlay>),
    /// The same, but some folders come from another layer.
    Split(Arc<SplitFiles>),
    /// The files of a machine in a cluster.
    Mounted(Arc<MachineFiles>),
}

#[derive(Debug)]
pub struct SplitFiles {
    shared: Arc<Overlay>,
    own: Arc<Overlay>,
    folders: Vec<CString>,
}

/// Gives each run its files.
#[derive(Clone, Debug)]
pub enum FileSource {
    /// All runs get these files.
    Same(Files),
    Private(Arc<Overlays>),
}

impl Default for FileSource {
    fn default() -> FileSource {
        FileSource::Same(Files::Real)
    }
}

impl FileSource {
    pub fn fresh(&self) -> io::Result<Files> {
        match self {
            FileSource::Same(files) => Ok(files.clone()),
            FileSource::Private(overlays) => Ok(Files::Private(Arc::new(overlays.take()?))),
        }
    }
}

impl Files {
    /// Makes these files the state from which further runs start. No program may change them any more.
    pub fn into_source(self) -> FileSource {
        match self {
            Files::Private(overlay) => FileSource::Private(Arc::new(Overlays::above(overlay))),
            files => FileSource::Same(files),
        }
    }

    /// Copies these files as they are now, as the state from which further runs start.
    pub fn snapshot(&self, copier: &mut TreeCopier) -> io::Result<FileSource> {
        match self {
            Files::Private(overlay) => {
                Ok(FileSource::Private(Arc::new(Overlays::above_copy(overlay, copier)?)))
            }
            files => Ok(FileSource::Same(files.clone())),
        }
    }

    /// These files, with these absolute folders taken from `own`. Missing folders are created. `None` unless both are private.
    pub fn with_own(&self, own: Files, folders: &[PathBuf]) -> io::Result<Option<Files>> {
        let (Files::Private(shared), Files::Private(own)) = (self.clone(), own) else { return Ok(None) };
        for folder in folders {
            [&shared, &own].iter().try_for_each(|it| std::fs::create_dir_all(below(&it.root(), folder)))?;
        }
        let folders =
            folders.iter().map(|it| CString::new(it.as_os_str().as_bytes())).collect::<Result<_, _>>()?;
        Ok(Some(Files::Split(Arc::new(SplitFiles { shared, own, folders }))))
    }

    /// The path under which fencepost finds the file that programs know by this path.
    pub fn view(&self, path: &Path) -> PathBuf {
        match (self, std::path::absolute(path)) {
            (Files::Private(overlay), Ok(path)) => below(&overlay.root(), &path),
            (Files::Split(split), Ok(path)) => {
                let is_own =
                    split.folders.iter().any(|it| path.starts_with(OsStr::from_bytes(it.as_bytes())));
                below(&if is_own { &split.own } else { &split.shared }.root(), &path)
            }
            (Files::Mounted(files), Ok(path)) => files.own(&path).unwrap_or(path),
            _ => path.to_owned(),
        }
    }

    /// Whether programs cannot create this file, although fencepost could create it in their [`Files::view`].
    pub fn is_read_only(&self, path: &Path) -> bool {
        let Files::Mounted(files) = self else { return false };
        let parent = self.view(path).parent().and_then(|it| it.canonicalize().ok());
        parent.zip(files.root.canonicalize().ok()).is_none_or(|(parent, folder)| !parent.starts_with(folder))
    }

    /// Prepares the way of a new process into these files and into its working directory. A server keeps its
    /// data there, so that directory stays real for it.
    pub(crate) fn entrance(&self, folder: Option<&Path>, is_server: bool) -> io::Result<Entrance> {
        let is_folder_real = is_server && folder.is_some();
        let folder = std::path::absolute(folder.unwrap_or(Path::new(".")))?;
        Ok(Entrance {
            files: self.clone(),
            folder: CString::new(folder.as_os_str().as_bytes())?,
            is_folder_real,
        })
    }
}

#[derive(Debug)]
pub(crate) struct Entrance {
    files: Files,
    folder: CString,
    is_folder_real: bool,
}

impl Entrance {
    /// Moves the calling process. It may be called between `fork` and `exec`, because it allocates nothing.
    pub fn enter(&self) -> io::Result<()> {
        match &self.files {
            Files::Private(overlay) if self.is_folder_real => overlay.enter_except(&self.folder)?,
            Files::Private(overlay) => overlay.enter()?,
            Files::Split(split) => split.shared.enter_with(&split.own, &split.folders)?,
            Files::Real | Files::Guarded(_) | Files::Mounted(_) => {}
        }
        Ok(nix::unistd::chdir(self.folder.as_c_str())?)
    }

    #[expect(unsafe_code, reason = "a process can enter a mount namespace only after `fork`")]
    pub fn attach(self, command: &mut Command) {
        // SAFETY: `enter` only makes system calls.
        unsafe { command.pre_exec(move || self.enter()) };
    }
}

/// Whether the path is in a folder that holds nothing but a tool's cache: one with Python's bytecode, or one
/// that is marked as <https://bford.info/cachedir/> describes. `root` leads to the program's root.
pub(crate) fn is_tool_cache(root: &Path, path: &Path) -> bool {
    own_ancestors(path).any(|it| it.ends_with("__pycache__") || below(root, it).join("CACHEDIR.TAG").exists())
}

/// Whether the path is in a cache. Caches stay from run to run, because programs start slowly without them.
pub(crate) fn is_cache(root: &Path, path: &Path) -> bool {
    own_ancestors(path).any(|folder| folder.ends_with(".cache")) || is_tool_cache(root, path)
}

/// The path and its parents, without those of the working directory: a project may itself lie in a cache.
fn own_ancestors(path: &Path) -> impl Iterator<Item = &Path> {
    let here = std::env::current_dir().unwrap_or_default();
    path.ancestors().take_while(move |folder| !here.starts_with(folder))
}

/// Puts an absolute path below another root.
pub(crate) fn below(root: &Path, path: &Path) -> PathBuf {
    root.join(path.strip_prefix("/").unwrap_or(path))
}

/// A path as the user would type it.
pub fn shown(path: &Path) -> String {
    let here = std::env::current_dir().ok().filter(|here| here.parent().is_some());
    here.and_then(|here| path.strip_prefix(here).ok()).unwrap_or(path).display().to_string()
}

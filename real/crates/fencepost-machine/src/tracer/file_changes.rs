//! Records the files that a program changes, and refuses changes that would reach the user's files.

use super::descriptor::Processes;
use super::file_arguments::FileArgument;
use super::registers::Registers;
use super::{Tracer, memory, table};
use crate::files::{self, Files};
use crate::host::Footprint;
use libc::{AT_FDCWD, pid_t};
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// The most files that are remembered for one program, and that an error names.
const MAX_FILES: usize = 10_000;
const MAX_NAMED: usize = 10;

/// The way in which a call uses a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Use {
    /// Opens it to append, as for a log, or changes its attributes.
    Touch,
    /// Creates, replaces or removes it.
    Replace,
    /// Opens it to read and write.
    Update,
    Lock,
    Sync,
}

/// The files that a program has locked, or opened to read and write.
#[derive(Debug, Default)]
pub(super) struct FileUses {
    held: BTreeSet<PathBuf>,
    /// Whether the footprint has those of them that were open at the latest send.
    is_checked: bool,
}

impl FileUses {
    /// Adds the files that the program keeps open while it talks to a server to its data files.
    pub fn note_send(&mut self, processes: &Processes, footprint: &mut Footprint) {
        if !std::mem::replace(&mut self.is_checked, true) && !self.held.is_empty() {
            let open = processes.descriptors().filter_map(|(process, number)| path_of(process, number));
            self.held = open.filter(|path| self.held.contains(path)).collect();
            footprint.data_files.extend(self.held.iter().cloned());
        }
    }

    /// Prepares for an empty footprint.
    pub fn renew(&mut self) {
        self.is_checked = false;
    }
}

impl Tracer {
    /// Handles a call that changes, locks or syncs a file.
    pub(super) fn handle_file_change(&mut self, id: pid_t, call: &Registers) -> nix::Result<bool> {
        let name = table::name_of(call.number);
        let (index, how) = (self.threads[&id].program, use_of(id, name, call));
        let program = &mut self.programs[index];
        for path in paths(id, name, call).into_iter().filter(|path| !is_device(path)) {
            let seen = program.files.view(&path);
            if name.starts_with("unlink") && self.socket_files.unlink(seen.clone(), index) {
                return call.skip_call(id, 0).map(|()| true);
            }
            // MariaDB asks for notices about memory there, and does without them.
            if program.is_server() && path.starts_with("/sys") {
                return call.skip_call(id, -i64::from(libc::EROFS)).map(|()| true);
            }
            let is_own = program.data_folder.as_ref().is_some_and(|folder| lies_in(folder, &path));
            let Some(how) = how.filter(|_| !is_own && has_effect(name, &seen)) else { continue };
            if !matches!(how, Use::Lock | Use::Sync) && !may_change(&program.files, &path) {
                self.refused_files.insert(path);
                return call.skip_call(id, -i64::from(libc::EROFS)).map(|()| true);
            }
            if program.footprint.files.len() >= MAX_FILES
                || files::is_tool_cache(&program.files.view(Path::new("/")), &path)
            {
                continue;
            }
            if matches!(how, Use::Update | Use::Lock) {
                program.file_uses.held.insert(path.clone());
                program.file_uses.renew();
            }
            if how != Use::Touch && program.places.reached > 0 {
                program.footprint.data_files.insert(path.clone());
            }
            program.footprint.files.insert(path);
        }
        // No power is cut in a run, so a sync has no effect that a program could see.
        if how == Some(Use::Sync) && path_of(id, call.int(0)).is_some() {
            return call.skip_call(id, 0).map(|()| true);
        }
        self.pass_call(id, call)
    }

    /// Fails with [`io::ErrorKind::ReadOnlyFilesystem`] and their names if changes of files were refused.
    pub(super) fn check_refused_files(&self) -> io::Result<()> {
        if self.refused_files.is_empty() {
            return Ok(());
        }
        let names: Vec<_> =
            self.refused_files.iter().take(MAX_NAMED).map(|path| files::shown(path)).collect();
        Err(io::Error::new(io::ErrorKind::ReadOnlyFilesystem, names.join(", ")))
    }
}

/// The way in which the call with this name uses its files; `None` if it leaves them as they are.
fn use_of(thread: pid_t, name: &str, call: &Registers) -> Option<Use> {
    Some(match name {
        "open" | "openat" => match call.int(if name == "open" { 1 } else { 2 }) {
            flags if flags & libc::O_TMPFILE == libc::O_TMPFILE => return None,
            flags if flags & libc::O_ACCMODE == libc::O_RDWR => Use::Update,
            flags if flags & libc::O_APPEND != 0 => Use::Touch,
            _ => Use::Replace,
        },
        "fsync" | "fdatasync" => Use::Sync,
        "flock" => Use::Lock,
        "fcntl" => {
            let kind = i16::from_ne_bytes(memory::read(thread, call.arguments[2]).ok()?);
            (i32::from(kind) == libc::F_WRLCK).then_some(Use::Lock)?
        }
        _ if ["chmod", "chown", "time", "xattr"].iter().any(|part| name.contains(part)) => Use::Touch,
        _ => Use::Replace,
    })
}

/// The absolute paths of the files that the call with this name concerns.
fn paths(thread: pid_t, name: &str, call: &Registers) -> Vec<PathBuf> {
    let path = |argument: &FileArgument| match argument.read(thread, call) {
        (folder, Some(path)) if !path.is_empty() => Some(absolute(thread, folder, &path)),
        (descriptor, _) => path_of(thread, descriptor),
    };
    FileArgument::of(name).iter().filter_map(path).collect()
}

/// Whether the call does something, given that its file exists or not.
fn has_effect(name: &str, path: &Path) -> bool {
    match name {
        "mkdir" | "mkdirat" => !path.exists(),
        "unlink" | "unlinkat" | "rmdir" => path.symlink_metadata().is_ok(),
        "fsync" | "fdatasync" => path.is_file(),
        _ => true,
    }
}

fn may_change(files: &Files, path: &Path) -> bool {
    let Files::Guarded(temporary) = files else { return true };
    let is_free =
        |path: &Path| path.starts_with(temporary) || is_device(path) || files::is_cache(Path::new("/"), path);
    // A symbolic link may lead to a file of the user.
    is_free(path) && path.canonicalize().ok().is_none_or(|target| is_free(&target) || target.is_dir())
}

/// Whether the path is in the folder, and is no symbolic link that leads out of it.
fn lies_in(folder: &Path, path: &Path) -> bool {
    path.starts_with(folder)
        && (!path.is_symlink() || path.canonicalize().is_ok_and(|target| target.starts_with(folder)))
}

fn is_device(path: &Path) -> bool {
    path.starts_with("/dev") || path.starts_with("/proc")
}

/// The path of the file behind a descriptor; `None` for pipes, sockets and closed descriptors.
fn path_of(thread: pid_t, descriptor: i32) -> Option<PathBuf> {
    let link = if descriptor == AT_FDCWD { "cwd".to_owned() } else { format!("fd/{descriptor}") };
    std::fs::read_link(format!("/proc/{thread}/{link}")).ok().filter(|path| path.is_absolute())
}

/// Makes a path absolute, starting from a thread's descriptor for a folder. Links to folders are resolved.
pub(super) fn absolute(thread: pid_t, folder: i32, name: &[u8]) -> PathBuf {
    let path: PathBuf = path_of(thread, folder).unwrap_or_default().join(OsStr::from_bytes(name));
    let real = || Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?));
    (!is_device(&path)).then(real).flatten().unwrap_or_else(|| path.components().collect())
}

//! Records the calls that create, remove, rename or resize files. What they destroy is saved before they run.

use super::writes::Resize;
use super::{Disk, id_of, link_to};
use crate::tracer::file_arguments::FileArgument;
use crate::tracer::registers::Registers;
use crate::tracer::table::name_of;
use fencepost_disk::NameChange;
use libc::pid_t;
use nix::fcntl::{OFlag, OpenHow, ResolveFlag, openat2};
use std::ffi::OsString;
use std::fs::{self, File, Permissions};
use std::io::{self, ErrorKind};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};

/// Something that has lost its name.
#[derive(Debug)]
pub(super) enum Unnamed {
    /// Anything but a folder, with its link in the trash.
    File(PathBuf),
    EmptyFolder(Permissions),
}

impl Unnamed {
    pub fn restore(&self, path: &Path) -> io::Result<()> {
        match self {
            Unnamed::File(link) => fs::rename(link, path),
            Unnamed::EmptyFolder(mode) => {
                fs::create_dir(path).and_then(|()| fs::set_permissions(path, mode.clone()))
            }
        }
    }
}

impl Drop for Unnamed {
    fn drop(&mut self) {
        if let Unnamed::File(link) = self {
            // A restored file has no link any more.
            let _ = fs::remove_file(link);
        }
    }
}

/// The change that a call makes if it succeeds.
#[derive(Debug)]
pub(super) enum Intent {
    Name(NameChange<Unnamed>),
    Resize(Resize),
    /// The call returns the descriptor of a new file.
    Create,
    /// A change that cannot be recorded, with the reason.
    Unknown(String),
}

/// The absolute path that an argument names on the thread's machine.
fn path_in(id: pid_t, call: &Registers, argument: FileArgument) -> io::Result<PathBuf> {
    let (folder, path) = argument.read(id, call);
    let path = PathBuf::from(OsString::from_vec(path.ok_or(ErrorKind::InvalidInput)?));
    Ok(match folder {
        _ if path.is_absolute() => path,
        libc::AT_FDCWD => fs::read_link(format!("/proc/{id}/cwd"))?.join(path),
        _ => fs::read_link(format!("/proc/{id}/fd/{folder}"))?.join(path),
    })
}

/// Follows a path as the thread would. No symbolic link can lead out of its machine.
fn resolve(id: pid_t, path: &Path) -> io::Result<OwnedFd> {
    let how = OpenHow::new().flags(OFlag::O_PATH | OFlag::O_CLOEXEC).resolve(ResolveFlag::RESOLVE_IN_ROOT);
    let root = File::open(format!("/proc/{id}/root"))?;
    loop {
        match openat2(&root, path, how) {
            // Some process has renamed something meanwhile.
            Err(nix::Error::EAGAIN | nix::Error::EINTR) => {}
            opened => return Ok(opened?),
        }
    }
}

impl Disk {
    /// Call this before the kernel executes a call that changes a file.
    pub fn begin_call(&mut self, id: pid_t, call: &Registers) {
        let unknown =
            |error| Some(Intent::Unknown(format!("`{}` was not recorded ({error})", name_of(call.number))));
        let intent = self.intent(id, call).unwrap_or_else(unknown);
        self.intents.extend(intent.map(|intent| (id, intent)));
    }

    fn intent(&mut self, id: pid_t, call: &Registers) -> io::Result<Option<Intent>> {
        let (name, [_, second, third, fourth, ..]) = (name_of(call.number), call.arguments);
        let arguments = FileArgument::of(name);
        let [first, last] = [0, arguments.len() - 1].map(|index| move || path_in(id, call, arguments[index]));
        let descriptor = PathBuf::from(format!("/proc/{id}/fd/{}", call.int(0)));
        Ok(match name {
            "open" => self.opening(id, &first()?, second as i32)?,
            "openat" => self.opening(id, &first()?, third as i32)?,
            "creat" => self.opening(id, &first()?, libc::O_CREAT | libc::O_TRUNC)?,
            "truncate" => self.plan_resize(&link_to(&resolve(id, &first()?)?), second)?.map(Intent::Resize),
            "ftruncate" => self.plan_resize(&descriptor, second)?.map(Intent::Resize),
            "fallocate" => self.allocating(&descriptor, second as i32, third, fourth)?.map(Intent::Resize),
            _ if self.is_mild || self.has_dirsync => None,
            "mkdir" | "mkdirat" | "mknod" | "mknodat" | "link" | "linkat" | "symlink" | "symlinkat" => {
                self.place(id, &last()?)?.map(|path| Intent::Name(NameChange::Created(path)))
            }
            "unlink" | "unlinkat" | "rmdir" => {
                let Some(path) = self.place(id, &first()?)? else { return Ok(None) };
                self.save(&path)?.map(|old| Intent::Name(NameChange::Removed(path, old)))
            }
            "renameat2" if call.int(4) as u32 & !libc::RENAME_NOREPLACE != 0 => {
                return Err(io::Error::other("it exchanges two names"));
            }
            "rename" | "renameat" | "renameat2" => {
                let file = |path: &Path| path.symlink_metadata().ok().as_ref().map(id_of);
                match self.place(id, &first()?)?.zip(self.place(id, &last()?)?) {
                    // Between two names of one file, a rename does nothing.
                    Some((from, to)) if file(&from) != file(&to) => {
                        Some(Intent::Name(NameChange::Renamed { replaced: self.save(&to)?, from, to }))
                    }
                    _ => None,
                }
            }
            _ => None,
        })
    }

    fn opening(&self, id: pid_t, path: &Path, flags: i32) -> io::Result<Option<Intent>> {
        if flags & libc::O_TMPFILE == libc::O_TMPFILE {
            return Ok(Some(Intent::Create));
        }
        // The tracer cannot follow the links to the program's descriptors, such as `/dev/stdout`.
        let is_special = path.starts_with("/dev") || path.starts_with("/proc");
        match resolve(id, path) {
            Err(error) if error.kind() == ErrorKind::NotFound && !is_special => Ok(Some(Intent::Create)),
            Err(error) if !is_special => Err(error),
            file if flags & libc::O_TRUNC != 0 => {
                Ok(self.plan_resize(&link_to(&file?), 0)?.map(Intent::Resize))
            }
            _ => Ok(None),
        }
    }

    fn allocating(&mut self, link: &Path, mode: i32, start: u64, count: u64) -> io::Result<Option<Resize>> {
        let (status, end) = (link.metadata()?, start.saturating_add(count));
        if mode & (libc::FALLOC_FL_COLLAPSE_RANGE | libc::FALLOC_FL_INSERT_RANGE) != 0 {
            return Err(io::Error::other("it moves bytes"));
        } else if mode & (libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_ZERO_RANGE) != 0 && !self.is_mild {
            self.record_range(link, id_of(&status), start..end.min(status.len()), status.len())?;
        }
        if mode & libc::FALLOC_FL_KEEP_SIZE == 0 {
            self.plan_resize(link, end.max(status.len()))
        } else {
            Ok(None)
        }
    }

    /// The real path of a name, which need not exist; `None` if it is not on this disk.
    fn place(&self, id: pid_t, path: &Path) -> io::Result<Option<PathBuf>> {
        let (folder, name) = path.parent().zip(path.file_name()).ok_or(ErrorKind::InvalidInput)?;
        Ok(self.real_path(&link_to(&resolve(id, folder)?)).map(|folder| folder.join(name)))
    }

    /// Keeps whatever has this name; `None` if nothing has.
    fn save(&mut self, path: &Path) -> io::Result<Option<Unnamed>> {
        let Ok(status) = path.symlink_metadata() else { return Ok(None) };
        if status.is_dir() {
            return Ok(Some(Unnamed::EmptyFolder(status.permissions())));
        }
        self.changes += 1;
        let link = self.trash.join(self.changes.to_string());
        fs::hard_link(path, &link).map(|()| Some(Unnamed::File(link)))
    }

    /// Call this when any call returns.
    pub fn finish_call(&mut self, id: pid_t, call: &Registers, result: i64) {
        let mut intent = self.intents.remove(&id).filter(|_| result >= 0);
        if result >= 0 && matches!(name_of(call.number), "open" | "openat" | "creat") {
            let link = PathBuf::from(format!("/proc/{id}/fd/{result}"));
            let empty = link.metadata().ok().filter(|it| it.is_file() && it.len() == 0);
            let Some(file) = empty.as_ref().map(id_of).filter(|file| file.0 == self.device) else { return };
            // The file may have the inode of one that was deleted.
            self.mapped.remove(&file);
            if self.is_mild || matches!(intent, Some(Intent::Create)) {
                self.forget(file);
                let path = self.real_path(&link).filter(|_| !self.is_mild && !self.has_dirsync);
                intent = path.map(|path| Intent::Name(NameChange::Created(path)));
            }
        }
        match intent {
            Some(Intent::Name(change)) => {
                self.changes += 1;
                self.names.record(self.changes, change);
            }
            Some(Intent::Resize(resize)) => self.record_resize(resize),
            Some(Intent::Unknown(reason)) if !self.is_mild => self.gap = Some(reason),
            _ => {}
        }
    }
}

//! Mounts the files of a machine. All are read-only, except for its own `/tmp`, `/var/tmp` and `/dev/shm`.

#![allow(unsafe_code, reason = "the calls that copy and move mounts have no safe interface")]

use crate::files::below;
use crate::machine_files::{MOUNT_POINT, MachineFiles, TMP};
use nix::errno::Errno;
use std::cell::Cell;
use std::ffi::{CStr, CString};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::ptr::null;
use std::{fs, io};

/// Everything is prepared before the fork, because the first process must not allocate memory.
pub(super) struct Mounts {
    /// Files, each with the one that it covers.
    covers: Vec<[CString; 2]>,
    writable: Vec<Bind>,
    read_only: Vec<Bind>,
}

struct Bind {
    source: CString,
    point: CString,
    is_folder: bool,
    /// The descriptor of a copy of the source, which other mounts may hide later.
    copy: Cell<libc::c_long>,
}

impl Mounts {
    /// `covers` has the paths and texts of the files that replace real ones.
    pub fn new(files: &MachineFiles, covers: &[(&str, String)]) -> io::Result<Mounts> {
        let cover = |(path, content): &(&str, String)| {
            let own = files.root.join(path.replace('/', "."));
            fs::write(&own, content)?;
            Ok([text(&own)?, text(path.as_ref())?])
        };
        let own = |point: &Path| {
            let source = below(&files.root, point);
            fs::create_dir_all(&source).and_then(|()| Bind::new(&source, point))
        };
        Ok(Mounts {
            covers: covers.iter().map(cover).collect::<io::Result<_>>()?,
            writable: vec![own(TMP.as_ref())?, own(MOUNT_POINT.as_ref())?],
            read_only: files.shared.iter().map(|it| Bind::new(it, it)).collect::<io::Result<_>>()?,
        })
    }

    pub fn apply(&self) -> nix::Result<()> {
        for [file, covered] in &self.covers {
            // Not every system has each of them.
            let _ = mount(file, covered, libc::MS_BIND);
        }
        // The JVM reads its group's memory use there.
        let _ = mount(c"tmpfs", c"/sys/fs/cgroup", 0);
        self.writable.iter().try_for_each(Bind::copy)?;
        let change =
            libc::mount_attr { attr_set: libc::MOUNT_ATTR_RDONLY, attr_clr: 0, propagation: 0, userns_fd: 0 };
        let (all, size) = (libc::AT_RECURSIVE, size_of_val(&change));
        // SAFETY: the pointers outlive the call.
        Errno::result(unsafe {
            libc::syscall(
                libc::SYS_mount_setattr,
                libc::AT_FDCWD,
                c"/".as_ptr(),
                all,
                &raw const change,
                size,
            )
        })?;
        self.read_only.iter().try_for_each(Bind::copy)?;
        self.writable.iter().chain(&self.read_only).try_for_each(Bind::attach)?;
        // Not every machine has this folder.
        let _ = mount(c"tmpfs", c"/dev/shm", libc::MS_NOSUID | libc::MS_NODEV);
        Ok(())
    }
}

impl Bind {
    fn new(source: &Path, point: &Path) -> io::Result<Bind> {
        Ok(Bind {
            source: text(source)?,
            point: text(point)?,
            is_folder: source.is_dir(),
            copy: Cell::new(-1),
        })
    }

    fn copy(&self) -> nix::Result<()> {
        let flags = libc::OPEN_TREE_CLONE | libc::OPEN_TREE_CLOEXEC | libc::AT_RECURSIVE as u32;
        // SAFETY: the text outlives the call.
        let copy = unsafe { libc::syscall(libc::SYS_open_tree, libc::AT_FDCWD, self.source.as_ptr(), flags) };
        Errno::result(copy).map(|copy| self.copy.set(copy))
    }

    fn attach(&self) -> nix::Result<()> {
        let (point, flags) =
            (self.point.as_ptr(), libc::MOVE_MOUNT_F_EMPTY_PATH | libc::MOVE_MOUNT_T_SYMLINKS);
        // SAFETY: the texts outlive the calls.
        Errno::result(unsafe {
            // The mount point may exist already.
            _ = if self.is_folder { libc::mkdir(point, 0o755) } else { libc::mknod(point, libc::S_IFREG, 0) };
            libc::syscall(libc::SYS_move_mount, self.copy.get(), c"".as_ptr(), libc::AT_FDCWD, point, flags)
        })
        .map(drop)
    }
}

fn text(path: &Path) -> io::Result<CString> {
    Ok(CString::new(path.as_os_str().as_bytes())?)
}

pub(super) fn mount(kind: &CStr, point: &CStr, flags: libc::c_ulong) -> nix::Result<()> {
    // SAFETY: the texts outlive the call.
    Errno::result(unsafe { libc::mount(kind.as_ptr(), point.as_ptr(), kind.as_ptr(), flags, null()) })
        .map(drop)
}

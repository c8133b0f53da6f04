//! Tracks open files and sockets by inode. `close` is not traced, because programs call it thousands of times
//! at start-up, so a descriptor may have been reused.

use super::sys;
use libc::pid_t;
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;

/// The processes of a program, each with a `pidfd` that is opened at its first use.
#[derive(Debug, Default)]
pub(super) struct Processes(BTreeMap<pid_t, OnceCell<OwnedFd>>);

impl Processes {
    pub fn insert(&mut self, process: pid_t) {
        self.0.insert(process, OnceCell::new());
    }

    pub fn remove(&mut self, process: pid_t) {
        self.0.remove(&process);
    }

    pub fn contains(&self, process: pid_t) -> bool {
        self.0.contains_key(&process)
    }

    pub fn copy_descriptor(&self, process: pid_t, descriptor: i32) -> nix::Result<OwnedFd> {
        let handle = self.0.get(&process).ok_or(nix::errno::Errno::ESRCH)?;
        let handle = match handle.get() {
            Some(open) => open,
            None => sys::open_process(process).map(|new| handle.get_or_init(|| new))?,
        };
        sys::copy_from(handle, descriptor)
    }

    /// All open descriptors, each with its process.
    pub fn descriptors(&self) -> impl Iterator<Item = (pid_t, i32)> {
        self.0.keys().flat_map(|process| {
            let files = std::fs::read_dir(format!("/proc/{process}/fd")).into_iter().flatten();
            files.filter_map(|file| Some((*process, file.ok()?.file_name().to_str()?.parse().ok()?)))
        })
    }
}

/// Information about open files, by process and descriptor.
#[derive(Debug)]
pub(super) struct OpenFiles<T> {
    files: BTreeMap<(pid_t, i32), (u64, T)>,
}

impl<T> Default for OpenFiles<T> {
    fn default() -> OpenFiles<T> {
        OpenFiles { files: BTreeMap::new() }
    }
}

impl<T> OpenFiles<T> {
    pub fn insert(&mut self, process: pid_t, descriptor: i32, data: T) {
        if let Some(inode) = inode(process, descriptor) {
            self.files.insert((process, descriptor), (inode, data));
        }
    }

    /// Returns what is known about a descriptor's file, even if it was recorded under another descriptor.
    /// Shells write to a duplicate of the descriptor that they connected.
    pub fn get_by_file(&self, process: pid_t, descriptor: i32) -> Option<&T> {
        if self.files.is_empty() {
            return None;
        }
        let file = inode(process, descriptor)?;
        self.files.values().find(|(known, _)| *known == file).map(|(_, data)| data)
    }

    /// All recorded file descriptors, each with its process. Some may have been closed since.
    pub fn descriptors(&self) -> impl Iterator<Item = (pid_t, i32)> {
        self.files.keys().copied()
    }
}

impl<T: Copy> OpenFiles<T> {
    /// Copies a parent's descriptors to its new child process.
    pub fn inherit(&mut self, parent: pid_t, child: pid_t) {
        let inherited = self.files.iter().filter(|((process, _), _)| *process == parent);
        let inherited: Vec<_> = inherited.map(|((_, file), data)| ((child, *file), *data)).collect();
        self.files.extend(inherited);
    }
}

/// The inode of the file behind a process's descriptor; `None` if the descriptor is closed.
pub(super) fn inode(process: pid_t, descriptor: i32) -> Option<u64> {
    std::fs::metadata(format!("/proc/{process}/fd/{descriptor}")).ok().map(|file| file.ino())
}

/// The path of the regular file behind a process's descriptor; `None` for everything else.
pub(super) fn regular_file(process: pid_t, descriptor: i32) -> Option<String> {
    let link = format!("/proc/{process}/fd/{descriptor}");
    std::fs::metadata(&link).ok().filter(std::fs::Metadata::is_file)?;
    Some(std::fs::read_link(link).ok()?.to_string_lossy().into_owned())
}

//! Tracks open files and sockets by inode. `close` is not traced, because programs call it thousands of times
//! at start-up, so a descriptor may have been reused.

use libc::pid_t;
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;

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

    pub fn remove(&mut self, process: pid_t, descriptor: i32) {
        self.files.remove(&(process, descriptor));
    }

    /// Returns the data recorded for this descriptor; `None` if there is none, or if the descriptor now
    /// refers to another file.
    pub fn get(&self, process: pid_t, descriptor: i32) -> Option<&T> {
        let (known_inode, data) = self.files.get(&(process, descriptor))?;
        (inode(process, descriptor) == Some(*known_inode)).then_some(data)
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

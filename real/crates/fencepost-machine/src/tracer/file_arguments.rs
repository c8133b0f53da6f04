//! The arguments by which system calls name files.

use super::memory;
use super::registers::Registers;
use libc::pid_t;

/// The way in which a call names one file, with the index of the argument.
#[derive(Clone, Copy, Debug)]
pub(super) enum FileArgument {
    Descriptor(usize),
    Path(usize),
    /// A descriptor of a folder, followed by a path.
    PathAt(usize),
}

impl FileArgument {
    /// The files of the call with this name, which has to be a call on files. A new name comes last.
    pub fn of(name: &str) -> &'static [FileArgument] {
        use FileArgument::{Descriptor, Path, PathAt};
        match name {
            "write" | "writev" | "pwrite64" | "pwritev" | "pwritev2" | "ftruncate" | "fallocate"
            | "sendfile" | "fchmod" | "fchown" | "fsetxattr" | "fremovexattr" | "flock" | "fcntl"
            | "fsync" | "fdatasync" | "fstat" => &[Descriptor(0)],
            "splice" | "copy_file_range" => &[Descriptor(2)],
            "openat" | "mkdirat" | "mknodat" | "unlinkat" | "fchmodat" | "fchmodat2" | "fchownat"
            | "futimesat" | "utimensat" | "newfstatat" | "fstatat" | "statx" => &[PathAt(0)],
            "rename" | "link" => &[Path(0), Path(1)],
            "renameat" | "renameat2" | "linkat" => &[PathAt(0), PathAt(2)],
            "symlink" => &[Path(1)],
            "symlinkat" => &[PathAt(1)],
            _ => &[Path(0)],
        }
    }

    /// Returns a descriptor and a path that is relative to it. The path is empty if the descriptor is the
    /// file itself, and `None` if it cannot be read.
    pub fn read(self, thread: pid_t, call: &Registers) -> (i32, Option<Vec<u8>>) {
        let (descriptor, address) = match self {
            FileArgument::Descriptor(index) => (call.int(index), 0),
            FileArgument::Path(index) => (libc::AT_FDCWD, call.arguments[index]),
            FileArgument::PathAt(index) => (call.int(index), call.arguments[index + 1]),
        };
        (descriptor, if address == 0 { Some(Vec::new()) } else { memory::text(thread, address).ok() })
    }
}

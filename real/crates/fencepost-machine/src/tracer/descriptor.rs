//! Tracks open files and sockets by inode. `close` is not traced, because programs call it thousands of times
//! at start-up, so a descriptor may have been reused.

use super::registers::Registers;
use super::socket_source::SocketSource;
use super::{inject, sys};
use crate::host::Socket;
use libc::pid_t;
use nix::errno::Errno;
use nix::sys::socket::{AddressFamily, SockFlag, SockType, socket};
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::os::fd::OwnedFd;
use std::os::unix::fs::MetadataExt;

/// A descriptor of a thread.
#[derive(Clone, Copy, Debug)]
pub(super) struct Descriptor {
    pub thread: pid_t,
    pub process: pid_t,
    pub number: i32,
}

/// The processes of a program, each with a `pidfd` that is opened at its first use.
#[derive(Debug, Default)]
pub(super) struct Processes {
    all: BTreeMap<pid_t, OnceCell<OwnedFd>>,
    /// `None` if they are in the tracer's network.
    network: Option<SocketSource>,
}

impl Processes {
    pub fn in_network(source: SocketSource) -> Processes {
        Processes { all: BTreeMap::new(), network: Some(source) }
    }

    /// Creates a socket for the tracer in the network of the processes. It does not block.
    pub fn socket(&self, family: AddressFamily, kind: SockType) -> nix::Result<OwnedFd> {
        match &self.network {
            Some(source) => source.socket(family, kind),
            None => socket(family, kind, SockFlag::SOCK_CLOEXEC | SockFlag::SOCK_NONBLOCK, None),
        }
    }

    pub fn insert(&mut self, process: pid_t) {
        self.all.insert(process, OnceCell::new());
    }

    pub fn remove(&mut self, process: pid_t) {
        self.all.remove(&process);
    }

    pub fn contains(&self, process: pid_t) -> bool {
        self.all.contains_key(&process)
    }

    /// Copies a descriptor of a thread that is stopped before `call`.
    pub fn copy_descriptor(&self, of: Descriptor, call: &Registers) -> nix::Result<OwnedFd> {
        let handle = self.all.get(&of.process).ok_or(Errno::ESRCH)?;
        let handle = match handle.get() {
            Some(open) => Ok(open),
            None => sys::open_process(of.process).map(|new| handle.get_or_init(|| new)),
        };
        match handle.and_then(|handle| sys::copy_from(handle, of.number)) {
            // Docker's default profile denies the direct way, and kernels before 5.6 do not have it.
            Err(Errno::EPERM | Errno::ENOSYS) => inject::copy_descriptor(
                of.thread,
                call,
                of.number,
                self.socket(AddressFamily::Unix, SockType::Datagram)?,
            ),
            copied => copied,
        }
    }

    /// A process and a descriptor under which the program has this socket; `None` if it has closed it.
    pub fn find(&self, socket: Socket) -> Option<(pid_t, i32)> {
        let mut places = [(socket.process, socket.descriptor)].into_iter().chain(self.descriptors());
        places.find(|(process, descriptor)| inode(*process, *descriptor) == Some(socket.inode))
    }

    /// All open descriptors, each with its process.
    pub fn descriptors(&self) -> impl Iterator<Item = (pid_t, i32)> {
        self.all.keys().flat_map(|process| {
            let files = std::fs::read_dir(format!("/proc/{process}/fd")).into_iter().flatten();
            files.filter_map(|file| Some((*process, file.ok()?.file_name().to_str()?.parse().ok()?)))
        })
    }
}

/// The inode of the file behind a process's descriptor; `None` if the descriptor is closed.
pub(super) fn inode(process: pid_t, descriptor: i32) -> Option<u64> {
    std::fs::metadata(format!("/proc/{process}/fd/{descriptor}")).ok().map(|file| file.ino())
}

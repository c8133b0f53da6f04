//! Keeps the Unix sockets of each program private.
//!
//! A socket really gets an abstract name that the kernel chooses. Its path gets a file without a socket
//! behind it, because programs go on to `stat` or `chmod` that path.

use super::socket::{self, Address, Kind, OpenSocket};
use super::{Action, Call, Network};
use crate::host::{Socket, UncontrolledAction};
use crate::tracer::file_changes::absolute;
use libc::pid_t;
use nix::errno::Errno;
use nix::sys::socket::{UnixAddr, bind, connect, getpeername, getsockname};
use nix::sys::stat::{Mode, SFlag, mknod};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

#[derive(Debug)]
pub(super) struct Bound {
    origin: Socket,
    asked: Vec<u8>,
    /// The absolute path, or the abstract name.
    key: PathBuf,
    real: UnixAddr,
}

/// The socket files that the tracer has created, each with the programs that have bound its path.
#[derive(Debug, Default)]
pub(in crate::tracer) struct SocketFiles(BTreeMap<PathBuf, BTreeSet<usize>>);

impl SocketFiles {
    fn create(&mut self, path: &Path, program: usize) -> nix::Result<()> {
        match mknod(path, SFlag::S_IFSOCK, Mode::S_IRWXU, 0) {
            Ok(()) => drop(self.0.entry(path.to_owned()).or_default()),
            Err(Errno::EEXIST) if is_socket(path) => {}
            Err(Errno::EEXIST) => return Err(Errno::EADDRINUSE),
            Err(error) => return Err(error),
        }
        self.0.entry(path.to_owned()).and_modify(|users| _ = users.insert(program));
        Ok(())
    }

    /// Handles `unlink` if the file is a socket, and returns whether it is one. The file stays if another
    /// program or a real service may be using it.
    pub fn unlink(&mut self, path: PathBuf, program: usize) -> bool {
        let was_socket = is_socket(&path);
        if was_socket {
            self.0.entry(path).and_modify(|users| _ = users.remove(&program));
            self.remove_unused();
        }
        was_socket
    }

    pub fn forget(&mut self, program: usize) {
        self.0.values_mut().for_each(|users| _ = users.remove(&program));
        self.remove_unused();
    }

    fn remove_unused(&mut self) {
        self.0.retain(|path, users| {
            if users.is_empty() && is_socket(path) {
                // A file that stays behind does no harm.
                let _ = std::fs::remove_file(path);
            }
            !users.is_empty()
        });
    }
}

impl Network {
    pub(super) fn bind_unix(
        &mut self,
        call: &Call,
        asked: Vec<u8>,
        files: &mut SocketFiles,
        program: usize,
    ) -> nix::Result<Action> {
        if asked.first().is_some_and(|first| *first != 0) {
            let path = resolve(call.thread, &asked);
            if call.files.is_read_only(&path) {
                return Err(Errno::EROFS);
            }
            files.create(&call.files.view(&path), program)?;
        }
        bind(call.socket.raw(), &UnixAddr::new_unnamed())?;
        let real = getsockname(call.socket.raw())?;
        let asked = if asked.is_empty() { abstract_name(&real) } else { asked };
        let key = resolve(call.thread, &asked);
        self.unix.retain(|old| old.key != key);
        self.unix.push(Bound { origin: call.socket.origin, asked, key, real });
        Ok(Action::Return(0))
    }

    pub(super) fn connect_unix(&self, call: &mut Call, name: &[u8]) -> nix::Result<Action> {
        if let Some(real) = self.own_unix_socket(call, name) {
            return connect(call.socket.raw(), &real).map(|()| Action::Return(0));
        }
        let key = resolve(call.thread, name);
        if let Some(name) = foreign_name(name).filter(|_| self.unix.iter().all(|it| it.key != key)) {
            call.contacts.insert(contact(name.clone()));
            let is_stream = call.socket.kind == Kind::Stream;
            call.troubles.extend(is_stream.then_some(UncontrolledAction::UnixSocket(name)));
        }
        Err(Errno::ECONNREFUSED)
    }

    /// The real address of the program's open socket with this name.
    pub(super) fn own_unix_socket(&self, call: &Call, name: &[u8]) -> Option<UnixAddr> {
        let key = resolve(call.thread, name);
        // The receiver of a datagram sees the real name of its sender, and may reply to that.
        let bound = self.unix.iter().rfind(|it| it.key == key || abstract_name(&it.real) == name)?;
        socket::is_open(call.processes, bound.origin).then_some(bound.real)
    }

    /// The name that the program gave to this socket or to its peer.
    pub(super) fn unix_name(&self, socket: &OpenSocket, of_peer: bool) -> Option<Address> {
        let real: UnixAddr =
            if of_peer { getpeername(socket.raw()) } else { getsockname(socket.raw()) }.ok()?;
        self.unix.iter().find(|it| it.real == real).map(|it| Address::Unix(it.asked.clone()))
    }
}

fn abstract_name(address: &UnixAddr) -> Vec<u8> {
    [&[0], address.as_abstract().unwrap_or_default()].concat()
}

/// Makes a path absolute. Abstract names stay as they are.
fn resolve(thread: pid_t, name: &[u8]) -> PathBuf {
    if name.starts_with(&[0]) {
        OsStr::from_bytes(name).into()
    } else {
        absolute(thread, libc::AT_FDCWD, name)
    }
}

/// The name of a socket as text; `None` for system services such as nscd, D-Bus and syslog.
pub(super) fn foreign_name(name: &[u8]) -> Option<String> {
    let name = String::from_utf8_lossy(name).replace('\0', "@");
    let system = ["/nscd/", "/systemd/", "/dbus/", "/sss/", "/avahi-daemon/", "/uuidd/", "/dev/log"];
    (!system.iter().any(|part| name.contains(part))).then_some(name)
}

pub(super) fn contact(name: String) -> String {
    name + " (Unix socket)"
}

fn is_socket(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|file| file.file_type().is_socket())
}

//! Replaces the functions of glibc behind `std::fs`. A simulated process may neither change the real disk, nor look
//! for its own files there. All other code gets the real functions.

use super::disk::{FOLDER, absolute};
use super::libc_hooks::refuse;
use super::machine::Machine;
use libc::{
    AT_FDCWD as HERE, AT_SYMLINK_NOFOLLOW as NO_FOLLOW, c_char, c_int, c_uint, c_void, gid_t, mode_t,
    syscall, uid_t,
};
use std::ffi::{CStr, OsStr};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;
use std::ptr::null_mut;

const CHANGED: &str = "the lock tried to write a real file; use `fencepost_io::fs` in place of `std::fs`";
const LOOKED: &str = "the lock looked for its files on the real disk; use `fencepost_io::fs` in place of `std::fs` \
                      and of methods such as `Path::exists`";

type Text = *const c_char;

unsafe extern "C" {
    /// glibc's `realpath` under its other name.
    fn __realpath_chk(path: Text, resolved: *mut c_char, size: usize) -> *mut c_char;
}

fn refuses_change() -> bool {
    Machine::current().is_some_and(|machine| machine.is_harsh) && refuse(CHANGED)
}

/// Refuses a path in the server's folder, and any other that the lock has created. A configuration can still be read.
unsafe fn refuses_look(path: Text) -> bool {
    let Some(machine) = Machine::current().filter(|it| it.is_harsh && !path.is_null()) else { return false };
    // SAFETY: the caller has passed a C string.
    let path = Path::new(OsStr::from_bytes(unsafe { CStr::from_ptr(path) }.to_bytes()));
    let is_own =
        path.starts_with(FOLDER) || path.parent().is_some() && machine.disk().find(&absolute(path)).is_ok();
    is_own && refuse(LOOKED)
}

unsafe fn refuses_open(path: Text, flags: c_int) -> bool {
    let writes = flags & (libc::O_WRONLY | libc::O_RDWR | libc::O_CREAT | libc::O_TRUNC) != 0;
    // SAFETY: the path is that of the caller.
    if writes { refuse(CHANGED) } else { unsafe { refuses_look(path) } }
}

/// Defines functions that return `$failure` if the call is refused, and otherwise do the same under another name.
macro_rules! hooks {
    ($Result:ty, $failure:expr; $($name:ident($($argument:ident: $Type:ty),*) unless $refuses:expr => $real:expr;)*) => {$(
        #[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $Type),*) -> $Result {
            // SAFETY: the arguments are those of the caller.
            unsafe { if $refuses { $failure } else { ($real) as $Result } }
        }
    )*};
}

hooks! {
    c_int, -1;
    open64(path: Text, flags: c_int, mode: mode_t) unless refuses_open(path, flags)
        => libc::openat64(HERE, path, flags, mode);
    statx(at: c_int, path: Text, flags: c_int, mask: c_uint, to: *mut c_void) unless refuses_look(path)
        => syscall(libc::SYS_statx, at, path, flags, mask, to);
    stat64(path: Text, to: *mut libc::stat64) unless refuses_look(path) => libc::fstatat64(HERE, path, to, 0);
    lstat64(path: Text, to: *mut libc::stat64) unless refuses_look(path)
        => libc::fstatat64(HERE, path, to, NO_FOLLOW);
    chdir(path: Text) unless refuses_look(path) => syscall(libc::SYS_chdir, path);
    mkdir(path: Text, mode: mode_t) unless refuses_change() => libc::mkdirat(HERE, path, mode);
    rmdir(path: Text) unless refuses_change() => unlinkat(HERE, path, libc::AT_REMOVEDIR);
    unlink(path: Text) unless refuses_change() => unlinkat(HERE, path, 0);
    unlinkat(at: c_int, path: Text, flags: c_int) unless refuses_change()
        => syscall(libc::SYS_unlinkat, at, path, flags);
    rename(from: Text, to: Text) unless refuses_change() => libc::renameat(HERE, from, HERE, to);
    linkat(at: c_int, from: Text, to_at: c_int, to: Text, flags: c_int) unless refuses_change()
        => syscall(libc::SYS_linkat, at, from, to_at, to, flags);
    symlink(target: Text, path: Text) unless refuses_change() => libc::symlinkat(target, HERE, path);
    chmod(path: Text, mode: mode_t) unless refuses_change() => libc::fchmodat(HERE, path, mode, 0);
    fchmod(file: c_int, mode: mode_t) unless refuses_change() => syscall(libc::SYS_fchmod, file, mode);
    chown(path: Text, user: uid_t, group: gid_t) unless refuses_change()
        => libc::fchownat(HERE, path, user, group, 0);
    lchown(path: Text, user: uid_t, group: gid_t) unless refuses_change()
        => libc::fchownat(HERE, path, user, group, NO_FOLLOW);
    fchown(file: c_int, user: uid_t, group: gid_t) unless refuses_change()
        => syscall(libc::SYS_fchown, file, user, group);
    futimens(file: c_int, times: *const libc::timespec) unless refuses_change()
        => syscall(libc::SYS_utimensat, file, 0_usize, times, 0);
}

hooks! {
    isize, -1;
    readlink(path: Text, to: *mut c_char, size: usize) unless refuses_look(path)
        => libc::readlinkat(HERE, path, to, size);
}

hooks! {
    *mut c_void, null_mut();
    realpath(path: Text, to: *mut c_char) unless refuses_look(path) => __realpath_chk(path, to, usize::MAX);
    opendir(path: Text) unless refuses_look(path)
        => match libc::openat64(HERE, path, libc::O_DIRECTORY | libc::O_CLOEXEC | libc::O_NONBLOCK) {
            -1 => null_mut(),
            folder => libc::fdopendir(folder),
        };
}

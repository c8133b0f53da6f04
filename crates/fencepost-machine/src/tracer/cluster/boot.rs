//! Starts a machine: namespaces of its own, a first process that holds them, and the program.
//!
//! All files are read-only there, except for the machine's folder at [`MOUNT_POINT`] and a new `/dev/shm`.

#![allow(unsafe_code, reason = "a new process may only make system calls until it executes a program")]

use super::forks;
use crate::files::{Files, MOUNT_POINT};
use crate::host::ProgramCommand;
use crate::tracer::filter::FilterOptions;
use crate::tracer::launch::Launch;
use crate::tracer::sys::{self, Change};
use libc::{c_long, pid_t};
use nix::errno::Errno;
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::{Signal, kill};
use nix::sys::wait::{WaitStatus, waitpid};
use nix::unistd::{Pid, getegid, geteuid};
use std::ffi::{CStr, CString};
use std::io::{self, Read, Write};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::net::UnixStream;
use std::ptr::null;

/// The descriptor on which the first process and the tracer wait for each other.
const CONTROL: i32 = 3;
/// The limit for each process. Some size their tables by it, so it should not depend on the real machine.
const MAX_DESCRIPTORS: u64 = 4_096;

/// Everything that the first process needs. It must not allocate memory.
struct Setup {
    launch: Launch,
    control: UnixStream,
    name: String,
    root: CString,
    mount_point: CString,
    last_id: String,
    /// Files, each with the one that it covers.
    covers: Vec<[CString; 2]>,
    descriptor_limit: u64,
    /// The maps of a user namespace, for users and for groups; `None` for root, who needs none.
    id_maps: Option<[String; 2]>,
}

/// Returns the first process and that of the program. The program's first stop is still to be collected.
pub(super) fn start(
    command: &ProgramCommand,
    [input, output, errors]: [OwnedFd; 3],
    files: &Files,
    name: &str,
    first_id: u32,
    covers: Vec<[CString; 2]>,
) -> io::Result<(pid_t, pid_t)> {
    let mut launch = Launch::new(command, (output, errors), FilterOptions::Machine, files)?;
    launch.input = input;
    let (mut control, theirs) = UnixStream::pair()?;
    let ids = [geteuid().as_raw(), getegid().as_raw()];
    let setup = Setup {
        launch,
        control: theirs,
        name: name.to_owned(),
        root: CString::new(files.view(MOUNT_POINT.as_ref()).as_os_str().as_bytes())?,
        mount_point: CString::new(MOUNT_POINT)?,
        last_id: (first_id - 1).to_string(),
        covers,
        descriptor_limit: getrlimit(Resource::RLIMIT_NOFILE)?.1.min(MAX_DESCRIPTORS),
        id_maps: (!geteuid().is_root()).then(|| ids.map(|id| format!("{id} {id} 1"))),
    };
    let namespaces = libc::CLONE_NEWPID | libc::CLONE_NEWNS | libc::CLONE_NEWUTS | libc::CLONE_NEWIPC;
    let forking = forks::begin();
    let init =
        fork(namespaces | if setup.id_maps.is_some() { libc::CLONE_NEWUSER } else { 0 }).map_err(refusal)?;
    if init == 0 {
        setup.run_as_init();
    }
    drop(setup);
    let has_closed = control.read_exact(&mut [0]);
    drop(forking);
    let root = has_closed.and_then(|()| {
        sys::seize(init)?;
        control.write_all(&[0])?;
        Ok(await_program(init)?)
    });
    root.map(|root| (init, root)).map_err(|error| {
        // It may have ended by itself, with an error number as its code.
        let _ = kill(Pid::from_raw(init), Signal::SIGKILL);
        loop {
            match waitpid(Pid::from_raw(init), None) {
                Ok(WaitStatus::Exited(_, code)) => return refusal(Errno::from_raw(code)),
                Err(Errno::EINTR) => {}
                _ => return error,
            }
        }
    })
}

fn refusal(error: Errno) -> io::Error {
    let advice = "real systems need Linux 5.12 or newer, and root with `CAP_SYS_ADMIN` or user namespaces";
    io::Error::new(io::ErrorKind::Unsupported, format!("cannot create a machine ({error}); {advice}"))
}

/// Waits until the first process has forked, and lets it go.
fn await_program(init: pid_t) -> nix::Result<pid_t> {
    loop {
        match sys::next_stop(init)? {
            Change::Cloned => {
                return sys::related_thread(init).and_then(|root| sys::detach(init).map(|()| root));
            }
            _ => sys::resume(init, 0)?,
        }
    }
}

/// Forks without the handlers of the C library, which take locks.
fn fork(flags: i32) -> nix::Result<pid_t> {
    // SAFETY: the child only makes system calls, on memory that was prepared before.
    Errno::result(unsafe { libc::syscall(libc::SYS_clone, c_long::from(flags | libc::SIGCHLD), 0, 0, 0, 0) })
        .map(|id| id as pid_t)
}

impl Setup {
    fn run_as_init(&self) -> ! {
        // SAFETY: these are system calls on memory of this process.
        unsafe {
            libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
            self.launch.redirect();
            libc::dup2(self.control.as_raw_fd(), CONTROL);
            libc::syscall(libc::SYS_close_range, CONTROL + 1, u32::MAX, 0);
            let mut byte = 0_u8;
            libc::write(CONTROL, (&raw const byte).cast(), 1);
            // This also fails if fencepost has died.
            if libc::read(CONTROL, (&raw mut byte).cast(), 1) != 1 {
                libc::_exit(libc::EPIPE);
            }
            libc::close(CONTROL);
            // Ctrl-C must reach only fencepost.
            libc::setsid();
            match self.isolate().and_then(|()| fork(0)) {
                Ok(0) => self.launch.execute(|| {}),
                Ok(_) => {}
                Err(error) => libc::_exit(error as i32),
            }
            // The kernel then removes the orphans that end.
            libc::signal(libc::SIGCHLD, libc::SIG_IGN);
            // The pipes stay open here, so their end never depends on the order in which processes die.
            let mut all = std::mem::zeroed();
            libc::sigfillset(&raw mut all);
            loop {
                libc::sigsuspend(&raw const all);
            }
        }
    }

    fn isolate(&self) -> nix::Result<()> {
        if let Some([users, groups]) = &self.id_maps {
            write(c"/proc/self/setgroups", "deny")?;
            write(c"/proc/self/uid_map", users)?;
            write(c"/proc/self/gid_map", groups)?;
        }
        nix::unistd::sethostname(&self.name)?;
        mount(c"none", c"/", libc::MS_REC | libc::MS_PRIVATE)?;
        // A container may forbid both. `/proc/self` works in the old `/proc` too.
        let _ = mount(c"proc", c"/proc", libc::MS_NOSUID | libc::MS_NODEV | libc::MS_NOEXEC);
        let _ = write(c"/proc/sys/kernel/ns_last_pid", &self.last_id);
        // When memory runs out, the kernel should kill a program and not fencepost.
        let _ = write(c"/proc/self/oom_score_adj", "1000");
        setrlimit(Resource::RLIMIT_NOFILE, self.descriptor_limit, self.descriptor_limit)?;
        setrlimit(Resource::RLIMIT_CORE, 0, 0)?;
        for [file, covered] in &self.covers {
            let _ = mount(file, covered, libc::MS_BIND);
        }
        // The JVM reads its group's memory use there.
        let _ = mount(c"tmpfs", c"/sys/fs/cgroup", 0);
        let (here, flags) = (libc::AT_FDCWD, libc::OPEN_TREE_CLONE | libc::OPEN_TREE_CLOEXEC);
        let read_only =
            libc::mount_attr { attr_set: libc::MOUNT_ATTR_RDONLY, attr_clr: 0, propagation: 0, userns_fd: 0 };
        let (size, point) = (size_of_val(&read_only), self.mount_point.as_ptr());
        // SAFETY: all pointers outlive the calls.
        unsafe {
            let own = Errno::result(libc::syscall(libc::SYS_open_tree, here, self.root.as_ptr(), flags))?;
            let (all, change) = (libc::AT_RECURSIVE, &raw const read_only);
            Errno::result(libc::syscall(libc::SYS_mount_setattr, here, c"/".as_ptr(), all, change, size))?;
            let flags = libc::MOVE_MOUNT_F_EMPTY_PATH | libc::MOVE_MOUNT_T_SYMLINKS;
            Errno::result(libc::syscall(libc::SYS_move_mount, own, c"".as_ptr(), here, point, flags))?;
        }
        // Not every machine has this folder.
        let _ = mount(c"tmpfs", c"/dev/shm", libc::MS_NOSUID | libc::MS_NODEV);
        Ok(())
    }
}

fn mount(kind: &CStr, point: &CStr, flags: libc::c_ulong) -> nix::Result<()> {
    // SAFETY: the texts outlive the call.
    Errno::result(unsafe { libc::mount(kind.as_ptr(), point.as_ptr(), kind.as_ptr(), flags, null()) })
        .map(drop)
}

fn write(path: &CStr, text: &str) -> nix::Result<()> {
    let file = nix::fcntl::open(path, nix::fcntl::OFlag::O_WRONLY, nix::sys::stat::Mode::empty())?;
    nix::unistd::write(file, text.as_bytes()).map(drop)
}

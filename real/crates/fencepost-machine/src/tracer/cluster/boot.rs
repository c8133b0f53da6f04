//! Starts a machine: namespaces of its own, a first process that holds them, and the program.

#![allow(unsafe_code, reason = "a new process may only make system calls until it executes a program")]

use super::forks;
use super::mounts::{Mounts, mount};
use crate::files::Files;
use crate::host::ProgramCommand;
use crate::tracer::filter::FilterOptions;
use crate::tracer::launch::Launch;
use crate::tracer::socket_source::{self, SocketSource};
use crate::tracer::sys::{self, Change};
use libc::{c_long, pid_t};
use nix::errno::Errno;
use nix::sched::{CloneFlags, unshare};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use nix::sys::signal::{Signal, kill};
use nix::sys::wait::{WaitStatus, waitpid};
use nix::unistd::{Pid, getegid, geteuid};
use std::ffi::CStr;
use std::io::{self, Read, Write};
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::net::{UnixDatagram, UnixStream};

/// The descriptor on which the first process and the tracer wait for each other.
const CONTROL: i32 = 3;
/// The descriptor over which it hands out sockets.
const SOCKETS: i32 = 4;
/// The user and the group that take the place of root, whom many servers refuse.
const NOBODY: u32 = 65_534;
/// The limit for each process. Some size their tables by it, so it should not depend on the real machine.
const MAX_DESCRIPTORS: u64 = 4_096;

/// Everything that the first process needs. It must not allocate memory.
struct Setup {
    launch: Launch,
    control: UnixStream,
    sockets: UnixDatagram,
    host: Host,
    last_id: String,
    descriptor_limit: u64,
    is_root: bool,
    /// The maps of a user namespace, for users and for groups.
    id_maps: [String; 2],
}

/// The traits of the machine that a program sees.
pub(super) struct Host {
    pub name: String,
    pub first_id: u32,
    pub mounts: Mounts,
    /// Whether root stays root.
    pub keeps_user: bool,
}

/// Returns the first process, that of the program, and the way into their network. The program's first stop is still to
/// be collected.
pub(super) fn start(
    command: &ProgramCommand,
    [input, output, errors]: [OwnedFd; 3],
    files: &Files,
    host: Host,
) -> io::Result<(pid_t, pid_t, SocketSource)> {
    let mut launch = Launch::new(command, (output, errors), FilterOptions::Machine, files)?;
    launch.input = input;
    let ((mut control, theirs), (descriptors, sockets)) = (UnixStream::pair()?, UnixDatagram::pair()?);
    let (ids, is_root) = ([geteuid().as_raw(), getegid().as_raw()], geteuid().is_root());
    let setup = Setup {
        launch,
        control: theirs,
        sockets,
        last_id: (host.first_id - 1).to_string(),
        host,
        descriptor_limit: getrlimit(Resource::RLIMIT_NOFILE)?.1.min(MAX_DESCRIPTORS),
        is_root,
        id_maps: ids.map(|id| format!("{} {id} 1", if is_root { NOBODY } else { id })),
    };
    let namespaces = libc::CLONE_NEWPID | libc::CLONE_NEWNS | libc::CLONE_NEWUTS | libc::CLONE_NEWIPC;
    let forking = forks::begin();
    let init = fork(namespaces | if is_root { 0 } else { libc::CLONE_NEWUSER }).map_err(refusal)?;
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
    let source = SocketSource { requests: control, descriptors: descriptors.into() };
    root.map(|root| (init, root, source)).map_err(|error| {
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

pub(super) fn refusal(error: Errno) -> io::Error {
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
            let sockets = libc::fcntl(self.sockets.as_raw_fd(), libc::F_DUPFD, SOCKETS);
            libc::dup2(self.control.as_raw_fd(), CONTROL);
            libc::dup2(sockets, SOCKETS);
            libc::syscall(libc::SYS_close_range, SOCKETS + 1, u32::MAX, 0);
            let mut byte = 0_u8;
            libc::write(CONTROL, (&raw const byte).cast(), 1);
            // This also fails if fencepost has died.
            if libc::read(CONTROL, (&raw mut byte).cast(), 1) != 1 {
                libc::_exit(libc::EPIPE);
            }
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
            libc::sigprocmask(libc::SIG_SETMASK, &raw const all, std::ptr::null_mut());
            socket_source::serve(CONTROL, SOCKETS);
            libc::_exit(0)
        }
    }

    fn isolate(&self) -> nix::Result<()> {
        if !self.is_root {
            self.map_ids()?;
        }
        nix::unistd::sethostname(&self.host.name)?;
        mount(c"none", c"/", libc::MS_REC | libc::MS_PRIVATE)?;
        // A container may forbid both. `/proc/self` works in the old `/proc` too.
        let plain = libc::MS_NOSUID | libc::MS_NODEV | libc::MS_NOEXEC;
        let _ = mount(c"proc", c"/proc", plain);
        let _ = write(c"/proc/sys/kernel/ns_last_pid", &self.last_id);
        // When memory runs out, the kernel should kill a program and not fencepost.
        let _ = write(c"/proc/self/oom_score_adj", "1000");
        setrlimit(Resource::RLIMIT_NOFILE, self.descriptor_limit, self.descriptor_limit)?;
        setrlimit(Resource::RLIMIT_CORE, 0, 0)?;
        // Root does this late, because a container allows fewer mounts in a user namespace.
        if self.is_root && !self.host.keeps_user {
            unshare(CloneFlags::CLONE_NEWUSER | CloneFlags::CLONE_NEWNS)?;
            self.map_ids()?;
        }
        unshare(CloneFlags::CLONE_NEWNET)?;
        // The kernel may have no IPv6, and a container may forbid a new list of interfaces.
        let _ = write(c"/proc/sys/net/ipv6/conf/all/disable_ipv6", "1");
        let _ = mount(c"sysfs", c"/sys", plain | libc::MS_RDONLY);
        self.host.mounts.apply()
    }

    fn map_ids(&self) -> nix::Result<()> {
        write(c"/proc/self/setgroups", "deny")?;
        write(c"/proc/self/uid_map", &self.id_maps[0])?;
        write(c"/proc/self/gid_map", &self.id_maps[1])
    }
}

fn write(path: &CStr, text: &str) -> nix::Result<()> {
    let file = nix::fcntl::open(path, nix::fcntl::OFlag::O_WRONLY, nix::sys::stat::Mode::empty())?;
    nix::unistd::write(file, text.as_bytes()).map(drop)
}

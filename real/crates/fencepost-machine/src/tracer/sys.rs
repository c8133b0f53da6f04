//! The system calls that stop, inspect and change another process. Nearly all unsafe code of this
//! crate is here.

#![allow(
    unsafe_code,
    reason = "ptrace, fork and waitpid have no safe interface that passes real-time signals on"
)]

use super::launch::Launch;
use libc::{c_int, c_long, c_void, pid_t, user_regs_struct};
use nix::errno::Errno;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd};

/// A change of a traced thread, as `waitpid` reports it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    /// The thread ended with this wait status.
    Ended(c_int),
    /// The seccomp filter stopped the thread before a system call.
    CallEntered,
    /// A system call that was passed on to the kernel has returned.
    CallReturned,
    /// The thread started another thread or process.
    Cloned,
    /// The process now executes another program.
    Executed,
    /// The first stop of a new thread, or the end of an interruption or of [`Change::Stopped`].
    Trap,
    /// A signal such as SIGSTOP has stopped the thread's process.
    Stopped,
    /// A signal is about to be delivered.
    Signal(c_int),
}

const OPTIONS: c_int = libc::PTRACE_O_TRACESECCOMP
    | libc::PTRACE_O_TRACECLONE
    | libc::PTRACE_O_TRACEFORK
    | libc::PTRACE_O_TRACEVFORK
    | libc::PTRACE_O_TRACEEXEC
    | libc::PTRACE_O_TRACESYSGOOD
    | libc::PTRACE_O_EXITKILL;

/// Starts a program under the tracer. It stays stopped until its first [`Change`] is handled.
pub(super) fn start(launch: &Launch) -> nix::Result<pid_t> {
    // SAFETY: the child calls nothing but async-signal-safe functions on memory prepared before the fork.
    let pid = Errno::result(unsafe { libc::fork() })?;
    if pid == 0 {
        launch.run_in_child();
    }
    let mut status = 0;
    // SAFETY: `status` outlives the call.
    while let Err(error) = Errno::result(unsafe { libc::waitpid(pid, &raw mut status, libc::WUNTRACED) }) {
        if error != Errno::EINTR {
            return Err(error);
        }
    }
    if !libc::WIFSTOPPED(status) {
        return Err(Errno::ECHILD);
    }
    let seized = seize(pid);
    let signal = if seized.is_ok() { libc::SIGCONT } else { libc::SIGKILL };
    // SAFETY: sends a signal to a child that was not waited for yet.
    Errno::result(unsafe { libc::kill(pid, signal) })?;
    seized.map(|()| pid)
}

/// Traces a process and all that it starts, without stopping it.
pub(super) fn seize(process: pid_t) -> nix::Result<()> {
    request(libc::PTRACE_SEIZE, process, 0, OPTIONS as usize).map(drop)
}

/// Lets a stopped thread run without the tracer.
pub(super) fn detach(thread: pid_t) -> nix::Result<()> {
    request(libc::PTRACE_DETACH, thread, 0, 0).map(drop)
}

/// Whether a thread that the tracer has left stopped still is. Only SIGKILL ends such a stop.
pub(super) fn is_stopped(thread: pid_t) -> bool {
    related_thread(thread).is_ok()
}

/// The next change of a thread that the calling thread traces. `None` means that there is no change
/// now or, with `block`, that a signal came first.
pub(super) fn next_change(block: bool) -> nix::Result<Option<(pid_t, Change)>> {
    next_change_of(-1, block)
}

/// Like [`next_change`], for one thread. The kernel then does not have to look at all others.
pub(super) fn next_change_of(thread: pid_t, block: bool) -> nix::Result<Option<(pid_t, Change)>> {
    let mut status = 0;
    let flags = libc::__WALL | libc::__WNOTHREAD | if block { 0 } else { libc::WNOHANG };
    // SAFETY: `status` outlives the call.
    match Errno::result(unsafe { libc::waitpid(thread, &raw mut status, flags) }) {
        Ok(0) | Err(Errno::EINTR) => Ok(None),
        Ok(thread) => Ok(Some((thread, change(status)))),
        Err(error) => Err(error),
    }
}

/// Waits until this thread stops. Fails if it is killed instead, and leaves its end to [`next_change`].
pub(super) fn next_stop(thread: pid_t) -> nix::Result<Change> {
    // SAFETY: the struct is plain integers, and the kernel fills it in before its status is read.
    unsafe {
        let mut info: libc::siginfo_t = std::mem::zeroed();
        let flags = libc::WSTOPPED | libc::__WALL;
        loop {
            match Errno::result(libc::waitid(libc::P_PID, thread as u32, &raw mut info, flags)) {
                Ok(_) => return Ok(change(libc::W_STOPCODE(info.si_status()))),
                Err(Errno::EINTR) => {}
                Err(_) => return Err(Errno::ESRCH),
            }
        }
    }
}

/// Sets the blocked signals of a stopped thread, and returns those that were blocked before.
pub(super) fn swap_signal_mask(thread: pid_t, mask: u64) -> nix::Result<u64> {
    let mut before = 0_u64;
    request(libc::PTRACE_GETSIGMASK, thread, size_of::<u64>(), &raw mut before as usize)?;
    request(libc::PTRACE_SETSIGMASK, thread, size_of::<u64>(), &raw const mask as usize)?;
    Ok(before)
}

/// Takes the descriptor out of the next message on a Unix socket.
pub(super) fn receive_descriptor(socket: &OwnedFd) -> nix::Result<OwnedFd> {
    use nix::sys::socket::{ControlMessageOwned, MsgFlags, recvmsg};
    let (mut space, flags) = (nix::cmsg_space!(c_int), MsgFlags::MSG_DONTWAIT | MsgFlags::MSG_CMSG_CLOEXEC);
    match recvmsg::<()>(socket.as_raw_fd(), &mut [], Some(&mut space), flags)?.cmsgs()?.next() {
        // SAFETY: the kernel has just created the descriptor, so nobody else owns it.
        Some(ControlMessageOwned::ScmRights(all)) => Ok(unsafe { OwnedFd::from_raw_fd(all[0]) }),
        _ => Err(Errno::EBADF),
    }
}

fn change(status: c_int) -> Change {
    if !libc::WIFSTOPPED(status) {
        return Change::Ended(status);
    }
    match (status >> 16, libc::WSTOPSIG(status)) {
        (libc::PTRACE_EVENT_SECCOMP, _) => Change::CallEntered,
        (libc::PTRACE_EVENT_CLONE | libc::PTRACE_EVENT_FORK | libc::PTRACE_EVENT_VFORK, _) => Change::Cloned,
        (libc::PTRACE_EVENT_EXEC, _) => Change::Executed,
        (0, signal) if signal == libc::SIGTRAP | 0x80 => Change::CallReturned,
        (0, signal) => Change::Signal(signal),
        (_, libc::SIGTRAP) => Change::Trap,
        _ => Change::Stopped,
    }
}

fn request(what: libc::c_uint, thread: pid_t, address: usize, data: usize) -> nix::Result<c_long> {
    // SAFETY: the callers pass what the request asks for; the kernel checks that the thread is ours and stopped.
    Errno::result(unsafe { libc::ptrace(what, thread, address as *mut c_void, data as *mut c_void) })
}

/// Resumes a thread. Succeeds even if the thread was killed meanwhile, because its exit is reported
/// separately.
fn resume_with(how: libc::c_uint, thread: pid_t, signal: c_int) -> nix::Result<()> {
    match request(how, thread, 0, signal as usize) {
        Ok(_) | Err(Errno::ESRCH) => Ok(()),
        Err(error) => Err(error),
    }
}

/// Lets a stopped thread run, and delivers a signal to it unless `signal` is 0.
pub(super) fn resume(thread: pid_t, signal: c_int) -> nix::Result<()> {
    resume_with(libc::PTRACE_CONT, thread, signal)
}

/// Lets a stopped thread run until its current system call returns.
pub(super) fn resume_until_return(thread: pid_t) -> nix::Result<()> {
    resume_with(libc::PTRACE_SYSCALL, thread, 0)
}

/// Lets a stopped thread execute one instruction. It then stops with SIGTRAP.
#[cfg(target_arch = "x86_64")]
pub(super) fn single_step(thread: pid_t) -> nix::Result<()> {
    resume_with(libc::PTRACE_SINGLESTEP, thread, 0)
}

/// Lets a thread wait for SIGCONT after [`Change::Stopped`].
pub(super) fn listen(thread: pid_t) -> nix::Result<()> {
    resume_with(libc::PTRACE_LISTEN, thread, 0)
}

/// Whether [`next_change`] has a change of this thread to report.
pub(super) fn has_change(thread: pid_t) -> bool {
    let flags = libc::WEXITED | libc::WSTOPPED | libc::WNOHANG | libc::WNOWAIT | libc::__WALL;
    // SAFETY: zero is a value of `info`, which outlives the call.
    unsafe {
        let mut info: libc::siginfo_t = std::mem::zeroed();
        libc::waitid(libc::P_PID, thread as libc::id_t, &raw mut info, flags) == 0 && info.si_pid() != 0
    }
}

/// The `si_code` of the signal that is about to be delivered.
#[cfg(target_arch = "x86_64")]
pub(super) fn signal_code(thread: pid_t) -> nix::Result<c_int> {
    let mut info: SignalInfo = [0; 32];
    request(libc::PTRACE_GETSIGINFO, thread, 0, &raw mut info as usize).map(|_| info[2])
}

/// A `siginfo_t`, which begins with the signal, an error number and a code.
pub(super) type SignalInfo = [c_int; 32];

/// Sends a signal to a process, or to one of its threads.
pub(super) fn queue_signal(process: pid_t, thread: Option<pid_t>, info: &SignalInfo) -> nix::Result<()> {
    // SAFETY: `info` has the size that the kernel reads.
    let result = unsafe {
        match thread {
            Some(thread) => {
                libc::syscall(libc::SYS_rt_tgsigqueueinfo, process, thread, info[0], info.as_ptr())
            }
            None => libc::syscall(libc::SYS_rt_sigqueueinfo, process, info[0], info.as_ptr()),
        }
    };
    Errno::result(result).map(drop)
}

/// Interrupts the system call in which a thread waits.
pub(super) fn interrupt(thread: pid_t) -> nix::Result<()> {
    resume_with(libc::PTRACE_INTERRUPT, thread, 0)
}

/// Returns the new thread's id after [`Change::Cloned`], or the thread's former id after
/// [`Change::Executed`].
pub(super) fn related_thread(thread: pid_t) -> nix::Result<pid_t> {
    let mut id: libc::c_ulong = 0;
    request(libc::PTRACE_GETEVENTMSG, thread, 0, &raw mut id as usize)?;
    Ok(id as pid_t)
}

pub(super) fn registers(thread: pid_t) -> nix::Result<user_regs_struct> {
    // SAFETY: the struct is plain integers, for which zero is a value.
    let mut registers: user_regs_struct = unsafe { std::mem::zeroed() };
    let mut place = libc::iovec { iov_base: (&raw mut registers).cast(), iov_len: size_of_val(&registers) };
    request(libc::PTRACE_GETREGSET, thread, libc::NT_PRSTATUS as usize, &raw mut place as usize)?;
    Ok(registers)
}

/// Writes one of the kernel's register sets, such as `NT_PRSTATUS`.
pub(super) fn set_register_set<T>(thread: pid_t, set: c_int, value: &T) -> nix::Result<()> {
    let mut place = libc::iovec { iov_base: (&raw const *value).cast_mut().cast(), iov_len: size_of::<T>() };
    request(libc::PTRACE_SETREGSET, thread, set as usize, &raw mut place as usize).map(drop)
}

/// Opens a `pidfd`, through which descriptors of the process can be copied.
pub(super) fn open_process(process: pid_t) -> nix::Result<OwnedFd> {
    // SAFETY: the call returns a new descriptor, which nobody else owns.
    unsafe {
        Errno::result(libc::syscall(libc::SYS_pidfd_open, process, 0))
            .map(|it| OwnedFd::from_raw_fd(it as c_int))
    }
}

/// Copies a file descriptor of the process behind a `pidfd`. Both refer to the same open file.
pub(super) fn copy_from(process: &OwnedFd, descriptor: c_int) -> nix::Result<OwnedFd> {
    // SAFETY: the call returns a new descriptor, which nobody else owns.
    unsafe {
        let copy = Errno::result(libc::syscall(libc::SYS_pidfd_getfd, process.as_raw_fd(), descriptor, 0))?;
        Ok(OwnedFd::from_raw_fd(copy as c_int))
    }
}

pub(super) fn copy_descriptor(process: pid_t, descriptor: c_int) -> nix::Result<OwnedFd> {
    copy_from(&open_process(process)?, descriptor)
}

/// Sets the period of a `timerfd` in seconds, and either disarms it or makes it fire at once.
pub(super) fn set_timer(timer: &OwnedFd, fires: bool, period: u64) -> nix::Result<()> {
    let it_value = libc::timespec { tv_sec: 0, tv_nsec: fires.into() };
    let at = libc::itimerspec { it_interval: libc::timespec { tv_sec: period as i64, tv_nsec: 0 }, it_value };
    // SAFETY: the argument outlives the call.
    let result = unsafe { libc::timerfd_settime(timer.as_raw_fd(), 0, &raw const at, std::ptr::null_mut()) };
    Errno::result(result).map(drop)
}

/// Sets the number of unread expirations of a `timerfd`, and wakes its readers.
pub(super) fn set_timer_expirations(timer: &OwnedFd, count: u64) -> nix::Result<()> {
    const TFD_IOC_SET_TICKS: libc::Ioctl = 0x4008_5400;
    // SAFETY: the request reads eight bytes.
    Errno::result(unsafe { libc::ioctl(timer.as_raw_fd(), TFD_IOC_SET_TICKS, &raw const count) }).map(drop)
}

/// The kernel's information about a TCP connection, as `struct tcp_info`.
pub(super) fn tcp_info(socket: c_int) -> nix::Result<[u8; 256]> {
    let (mut info, mut length) = ([0; 256], 256);
    // SAFETY: the kernel writes at most `length` bytes.
    let result = unsafe {
        let info = (&raw mut info).cast::<c_void>();
        libc::getsockopt(socket, libc::IPPROTO_TCP, libc::TCP_INFO, info, &raw mut length)
    };
    Errno::result(result).map(|_| info)
}

/// The number of bytes that wait to be read from a socket.
pub(super) fn unread_bytes(socket: &OwnedFd) -> nix::Result<usize> {
    let mut count: c_int = 0;
    // SAFETY: the request writes the four bytes of `count`.
    Errno::result(unsafe { libc::ioctl(socket.as_raw_fd(), libc::FIONREAD, &raw mut count) })
        .map(|_| count as usize)
}

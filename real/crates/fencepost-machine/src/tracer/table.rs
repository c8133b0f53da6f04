//! The table of all system calls of x86-64 and aarch64. The filter and the dispatch follow from it.

use super::stub::OWN_CALL;
use nix::errno::Errno;
use std::sync::LazyLock;
use syscalls::Sysno;

/// The handling of a system call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Class {
    /// The kernel executes the call, and the tracer does not see it.
    Pass,
    /// The call fails with this error.
    Refuse(Errno),
    /// Reads a clock.
    Clock,
    Random,
    /// Blocks, perhaps with a time-out.
    Wait,
    /// Reads from a descriptor. Intercepted only in a process that has given a socket a time-out.
    Read,
    Yield,
    Timer,
    /// Sets or reads the time-out of a socket, turns on Nagle's algorithm, or joins a multicast group.
    SocketOption,
    /// Creates a socket, names an address, or may send.
    Socket,
    Sync,
    /// Changes a file by its path, or its attributes.
    FileChange,
    /// Takes an exclusive lock on a file.
    FileLock,
    /// Changes the content of an open file.
    FileWrite,
    /// Reads the times of a file.
    FileStatus,
}

/// A condition on the lower 32 bits of an argument. If it does not hold, the kernel executes the call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum When {
    Always,
    AnyBit { argument: u32, bits: i32 },
    OneOf { argument: u32, mask: i32, values: &'static [i32] },
    Not { argument: u32, value: i32 },
}

/// The options for socket time-outs in the newer format, which supports times after 2038.
pub(super) const SO_RCVTIMEO_NEW: i32 = 66;
pub(super) const SO_SNDTIMEO_NEW: i32 = 67;
/// The bits of a futex operation that are not flags.
pub(super) const FUTEX_OPERATION: i32 = 0x7f;

const FUTEX_WAITS: &[i32] = &[
    libc::FUTEX_WAIT,
    libc::FUTEX_WAIT_BITSET,
    libc::FUTEX_WAIT_REQUEUE_PI,
    libc::FUTEX_LOCK_PI,
    libc::FUTEX_LOCK_PI2,
];
const SOCKET_OPTIONS: &[i32] = &[
    libc::TCP_NODELAY,
    libc::SO_RCVTIMEO,
    libc::SO_SNDTIMEO,
    SO_RCVTIMEO_NEW,
    SO_SNDTIMEO_NEW,
    libc::IP_ADD_MEMBERSHIP,
    libc::IP_ADD_SOURCE_MEMBERSHIP,
    libc::IPV6_ADD_MEMBERSHIP,
    libc::MCAST_JOIN_GROUP,
    libc::MCAST_JOIN_SOURCE_GROUP,
];
const RECORD_LOCKS: &[i32] = &[libc::F_SETLK, libc::F_SETLKW, libc::F_OFD_SETLK, libc::F_OFD_SETLKW];
const OPEN_TO_WRITE: i32 = libc::O_WRONLY | libc::O_RDWR | libc::O_CREAT | libc::O_TRUNC;
const NAMESPACES: i32 = libc::CLONE_NEWNS
    | libc::CLONE_NEWCGROUP
    | libc::CLONE_NEWUTS
    | libc::CLONE_NEWIPC
    | libc::CLONE_NEWUSER
    | libc::CLONE_NEWPID
    | libc::CLONE_NEWNET;
const TERMINAL_INPUT: &[i32] = &[libc::TIOCSTI as i32, libc::TIOCLINUX as i32];

const FORBIDDEN: Class = Class::Refuse(Errno::EPERM);
/// The call fails as on a kernel that does not have it, so programs use their fallback.
const ABSENT: Class = Class::Refuse(Errno::ENOSYS);

const fn any_bit(argument: u32, bits: i32) -> When {
    When::AnyBit { argument, bits }
}

const fn one_of(argument: u32, values: &'static [i32]) -> When {
    When::OneOf { argument, mask: !0, values }
}

/// Each row has a class, a condition, and names of calls. A name may exist on only one architecture.
#[rustfmt::skip]
const TABLE: &[(Class, When, &str)] = &[
    (Class::Clock, When::Always, "clock_gettime gettimeofday time times sysinfo"),
    (Class::Random, When::Always, "getrandom"),
    (Class::Wait, When::Always,
        "nanosleep clock_nanosleep select pselect6 ppoll epoll_pwait2 rt_sigtimedwait semtimedop futex_wait
         futex_waitv mq_timedreceive mq_timedsend accept accept4 recvfrom recvmsg recvmmsg"),
    (Class::Wait, When::OneOf { argument: 1, mask: FUTEX_OPERATION, values: FUTEX_WAITS }, "futex"),
    // With a time-out of 0, these cannot block.
    (Class::Wait, any_bit(2, !0), "poll"),
    (Class::Wait, any_bit(3, !0), "epoll_wait epoll_pwait"),
    (Class::Read, When::Always, "read readv preadv2"),
    (Class::Yield, When::Always, "sched_yield"),
    (Class::Timer, When::Always,
        "alarm getitimer setitimer timerfd_gettime timerfd_settime timer_create timer_delete timer_gettime
         timer_settime timer_getoverrun"),
    (Class::SocketOption, one_of(2, SOCKET_OPTIONS), "getsockopt setsockopt"),
    (Class::Socket, When::Always,
        "socket bind connect listen getsockname getpeername write writev pwritev2 sendto sendmsg sendmmsg
         sendfile splice"),
    (Class::Sync, When::Always, "fsync fdatasync"),
    (Class::FileChange, any_bit(1, OPEN_TO_WRITE), "open"),
    (Class::FileChange, any_bit(2, OPEN_TO_WRITE), "openat"),
    (Class::FileChange, When::Always,
        "creat truncate rename renameat renameat2 mkdir mkdirat rmdir link linkat symlink symlinkat mknod
         mknodat chmod fchmod fchmodat fchmodat2 chown fchown lchown fchownat utime utimes futimesat
         utimensat setxattr lsetxattr fsetxattr removexattr lremovexattr fremovexattr
         unlink unlinkat"),
    (Class::FileLock, any_bit(1, libc::LOCK_EX), "flock"),
    (Class::FileLock, one_of(1, RECORD_LOCKS), "fcntl"),
    (Class::FileWrite, When::Always, "pwrite64 pwritev ftruncate fallocate copy_file_range"),
    (Class::FileStatus, When::Not { argument: 5, value: OWN_CALL }, "stat lstat fstat newfstatat fstatat statx"),

    // These do input and output that the tracer cannot see.
    (ABSENT, When::Always,
        "io_uring_setup io_uring_enter io_uring_register io_setup io_destroy io_submit io_cancel io_getevents
         io_pgetevents"),
    // A filter cannot read the flags of the first two. Older calls do the work of all of them.
    (ABSENT, When::Always, "clone3 openat2 setxattrat removexattrat file_setattr"),
    // Linux has removed these or never had them, or only its own probes may call them.
    (ABSENT, When::Always,
        "_sysctl afs_syscall create_module epoll_ctl_old epoll_wait_old get_kernel_syms getpmsg lookup_dcookie
         nfsservctl putpmsg query_module security tuxcall uselib vserver uprobe uretprobe"),
    // These leave the namespaces of the run, or escape from the tracer.
    (FORBIDDEN, any_bit(0, NAMESPACES | libc::CLONE_UNTRACED), "clone"),
    (FORBIDDEN, any_bit(0, NAMESPACES | libc::CLONE_NEWTIME), "unshare"),
    (FORBIDDEN, any_bit(1, libc::SECCOMP_FILTER_FLAG_NEW_LISTENER as i32), "seccomp"),
    (FORBIDDEN, When::Always,
        "setns chroot pivot_root mount umount2 mount_setattr move_mount open_tree open_tree_attr fsopen
         fsconfig fsmount fspick open_by_handle_at"),
    // These act through other processes.
    (FORBIDDEN, one_of(1, TERMINAL_INPUT), "ioctl"),
    (FORBIDDEN, When::Always,
        "ptrace pidfd_getfd process_vm_writev process_madvise process_mrelease fanotify_init fanotify_mark
         add_key request_key keyctl"),
    // These change the whole machine.
    (FORBIDDEN, When::Always,
        "settimeofday clock_settime adjtimex clock_adjtime sethostname setdomainname reboot kexec_load
         kexec_file_load init_module finit_module delete_module bpf perf_event_open swapon swapoff acct
         quotactl quotactl_fd syslog vhangup iopl ioperm"),

    // Memory.
    (Class::Pass, When::Always,
        "brk mmap munmap mremap mprotect madvise msync mincore mlock mlock2 munlock mlockall munlockall mseal
         mbind get_mempolicy set_mempolicy set_mempolicy_home_node migrate_pages move_pages remap_file_pages
         membarrier memfd_create memfd_secret pkey_alloc pkey_free pkey_mprotect map_shadow_stack userfaultfd
         process_vm_readv"),
    // Processes and threads. Ptrace reports their start and end.
    (Class::Pass, When::Always,
        "fork vfork execve execveat exit exit_group wait4 waitid pidfd_open kcmp getpid getppid gettid getpgid
         setpgid getpgrp getsid setsid prctl arch_prctl personality modify_ldt get_thread_area set_thread_area
         set_tid_address get_robust_list set_robust_list rseq futex_wake futex_requeue restart_syscall"),
    // Scheduling, limits and facts about the machine.
    (Class::Pass, When::Always,
        "sched_getaffinity sched_setaffinity sched_getattr sched_setattr sched_getparam sched_setparam
         sched_getscheduler sched_setscheduler sched_get_priority_max sched_get_priority_min
         sched_rr_get_interval getpriority setpriority ioprio_get ioprio_set getcpu getrlimit setrlimit
         prlimit64 getrusage uname clock_getres"),
    // Users and permissions.
    (Class::Pass, When::Always,
        "getuid geteuid getresuid setuid setreuid setresuid setfsuid getgid getegid getresgid setgid setregid
         setresgid setfsgid getgroups setgroups capget capset umask landlock_create_ruleset landlock_add_rule
         landlock_restrict_self lsm_get_self_attr lsm_set_self_attr lsm_list_modules"),
    // Signals.
    (Class::Pass, When::Always,
        "rt_sigaction rt_sigprocmask rt_sigreturn rt_sigpending rt_sigsuspend sigaltstack pause signalfd
         signalfd4 kill tkill tgkill rt_sigqueueinfo rt_tgsigqueueinfo pidfd_send_signal"),
    // Descriptors. None of these calls has a time-out or an address.
    (Class::Pass, When::Always,
        "close close_range dup dup2 dup3 pipe pipe2 socketpair shutdown tee vmsplice eventfd
         eventfd2 timerfd_create epoll_create epoll_create1 epoll_ctl inotify_init inotify_init1
         inotify_add_watch inotify_rm_watch"),
    // Files, which these calls do not change.
    (Class::Pass, When::Always,
        "pread64 preadv lseek readahead fadvise64 cachestat access faccessat faccessat2 readlink readlinkat
         getdents getdents64 getcwd chdir fchdir statfs fstatfs ustat sysfs statmount listmount getxattr
         lgetxattr fgetxattr getxattrat listxattr llistxattr flistxattr listxattrat file_getattr
         name_to_handle_at sync syncfs sync_file_range"),
    // Shared memory, semaphores and message queues, which PostgreSQL and others need.
    (Class::Pass, When::Always,
        "shmget shmat shmdt shmctl semget semop semctl msgget msgsnd msgrcv msgctl mq_open mq_unlink mq_notify
         mq_getsetattr"),
];

/// The calls at which a machine of a cluster always stops. They wake a thread, block in the kernel, concern a socket,
/// sync files, show the processor time or the disk space, or may be all that a busy loop does.
pub(super) const MACHINE_CALLS: &str = "futex kill tkill tgkill rt_sigqueueinfo rt_tgsigqueueinfo pidfd_send_signal
    wait4 waitid pause rt_sigsuspend flock semop msgsnd msgrcv getsockopt setsockopt sync syncfs sync_file_range msync
    getrusage signalfd signalfd4 poll epoll_wait epoll_pwait statfs fstatfs";

/// The row of every number that the table does not have.
pub(super) const UNKNOWN: (Class, When) = (ABSENT, When::Always);

/// The class and condition of each call of this architecture, by its number.
pub(super) static CALLS: LazyLock<Vec<(Class, When)>> = LazyLock::new(|| {
    let mut calls = vec![UNKNOWN; Sysno::last().id() as usize + 1];
    for (class, when, names) in TABLE {
        for call in names.split_whitespace().filter_map(|name| name.parse::<Sysno>().ok()) {
            calls[call.id() as usize] = (*class, *when);
        }
    }
    calls
});

pub(super) fn class_of(number: i64) -> Class {
    usize::try_from(number).ok().and_then(|number| CALLS.get(number)).unwrap_or(&UNKNOWN).0
}

/// The name of a call; empty if it is unknown. Matching names spares code a condition for each architecture.
pub(super) fn name_of(number: i64) -> &'static str {
    Sysno::new(number as usize).map_or("", |call| call.name())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_call_of_both_architectures_has_exactly_one_row() {
        let x86_64 = (0..1024).filter_map(syscalls::x86_64::Sysno::new).map(|call| call.name());
        // The numbers from 403 to 423 exist only on 32-bit systems.
        let aarch64 = (0..403).chain(424..1024).filter_map(syscalls::aarch64::Sysno::new);
        let mut unlisted: Vec<&str> = x86_64.chain(aarch64.map(|call| call.name())).collect();
        for name in TABLE.iter().flat_map(|(_, _, names)| names.split_whitespace()) {
            assert!(unlisted.contains(&name), "`{name}` is no system call, or has two rows");
            unlisted.retain(|other| *other != name);
        }
        assert_eq!(unlisted, [""; 0]);
    }
}

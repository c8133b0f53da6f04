//! The seccomp filter, which intercepts system calls that read a clock, wait or communicate.

use seccompiler::{
    BpfProgram, SeccompAction, SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompFilter, SeccompRule,
    TargetArch,
};
use std::collections::BTreeMap;

const ALWAYS_INTERCEPTED: &[i64] = &[
    libc::SYS_clock_gettime,
    libc::SYS_gettimeofday,
    libc::SYS_time,
    libc::SYS_getrandom,
    libc::SYS_nanosleep,
    libc::SYS_clock_nanosleep,
    libc::SYS_epoll_pwait2,
    libc::SYS_ppoll,
    libc::SYS_select,
    libc::SYS_pselect6,
    libc::SYS_rt_sigtimedwait,
    libc::SYS_recvfrom,
    libc::SYS_recvmsg,
    libc::SYS_connect,
    libc::SYS_listen,
    libc::SYS_fsync,
    libc::SYS_fdatasync,
    libc::SYS_write,
    libc::SYS_writev,
    libc::SYS_sendto,
    libc::SYS_sendmsg,
    libc::SYS_setitimer,
    libc::SYS_alarm,
    libc::SYS_timerfd_settime,
    libc::SYS_timer_settime,
    libc::SYS_io_uring_setup,
    libc::SYS_semtimedop,
    libc::SYS_mq_timedreceive,
    libc::SYS_mq_timedsend,
    libc::SYS_futex_waitv,
];

/// The calls that are also intercepted in a program with an open network.
const OPEN_NETWORK: &[i64] = &[
    libc::SYS_sched_yield,
    libc::SYS_accept,
    libc::SYS_accept4,
    libc::SYS_bind,
    libc::SYS_getsockname,
    libc::SYS_getpeername,
    libc::SYS_sendmmsg,
    libc::SYS_recvmmsg,
    libc::SYS_sendfile,
    libc::SYS_splice,
    libc::SYS_unlink,
    libc::SYS_unlinkat,
];

/// The options for socket time-outs in the newer format, which supports times after 2038.
pub(super) const SO_RCVTIMEO_NEW: i32 = 66;
pub(super) const SO_SNDTIMEO_NEW: i32 = 67;

pub(super) fn filter(is_open: bool) -> BpfProgram {
    let calls = ALWAYS_INTERCEPTED.iter().chain(if is_open { OPEN_NETWORK } else { &[] });
    let mut rules: BTreeMap<i64, Vec<SeccompRule>> = calls.map(|call| (*call, Vec::new())).collect();
    // Intercept only futex waits, not wake-ups. Mask off the flags in the upper bits of the operation.
    let operation = |operation: i32| int(1, SeccompCmpOp::MaskedEq(0x7f), operation);
    let waits = [libc::FUTEX_WAIT, libc::FUTEX_WAIT_BITSET].map(|wait| rule(vec![operation(wait)]));
    let locks = [libc::FUTEX_LOCK_PI, libc::FUTEX_WAIT_REQUEUE_PI, libc::FUTEX_LOCK_PI2];
    let locks = locks.map(|lock| rule(vec![operation(lock), pointer_is_set(3)]));
    rules.insert(libc::SYS_futex, waits.into_iter().chain(locks).collect());
    // Intercept polling calls only if their time-out is not 0, because otherwise they cannot block.
    rules.insert(libc::SYS_epoll_wait, vec![rule(vec![int(3, SeccompCmpOp::Ne, 0)])]);
    rules.insert(libc::SYS_epoll_pwait, vec![rule(vec![int(3, SeccompCmpOp::Ne, 0)])]);
    rules.insert(libc::SYS_poll, vec![rule(vec![int(2, SeccompCmpOp::Ne, 0)])]);
    let timeouts = [libc::SO_RCVTIMEO, libc::SO_SNDTIMEO, SO_RCVTIMEO_NEW, SO_SNDTIMEO_NEW];
    let timeouts = timeouts.map(|option| {
        rule(vec![int(1, SeccompCmpOp::Eq, libc::SOL_SOCKET), int(2, SeccompCmpOp::Eq, option)])
    });
    rules.insert(libc::SYS_setsockopt, timeouts.into());
    let filter = SeccompFilter::new(rules, SeccompAction::Allow, SeccompAction::Trace(0), TargetArch::x86_64);
    filter.and_then(BpfProgram::try_from).expect("the rules are constants and fit into a filter")
}

/// A rule that matches if all conditions do.
fn rule(conditions: Vec<SeccompCondition>) -> SeccompRule {
    SeccompRule::new(conditions).expect("the conditions are constants")
}

fn int(argument: u8, operator: SeccompCmpOp, value: i32) -> SeccompCondition {
    condition(argument, SeccompCmpArgLen::Dword, operator, value as u64)
}

fn pointer_is_set(argument: u8) -> SeccompCondition {
    condition(argument, SeccompCmpArgLen::Qword, SeccompCmpOp::Ne, 0)
}

fn condition(argument: u8, length: SeccompCmpArgLen, operator: SeccompCmpOp, value: u64) -> SeccompCondition {
    SeccompCondition::new(argument, length, operator, value).expect("system calls have six arguments")
}

//! Replaces the functions of glibc through which a simulated process would sleep, or leave the simulation. All other
//! code gets the real ones.

use super::machine::{Call, Machine};
use super::parking::{HOST, NEWEST_EVENT_FILE, SLEEP};
use libc::{addrinfo, c_char, c_int, c_uint, c_void, epoll_event};

const REAL_NAME: &str =
    "the lock tried to look up a host name; use the addresses in `Cluster::servers` or `RedisServers::urls`";

/// Returns at once, with the next event of a simulated socket. Without one, it tells the host how long tokio wanted to
/// sleep. That is the only way to learn its next timer.
#[unsafe(no_mangle)]
unsafe extern "C" fn epoll_wait(set: c_int, events: *mut epoll_event, most: c_int, millis: c_int) -> c_int {
    if !Machine::is_entered() {
        // SAFETY: the arguments are those of the caller.
        return unsafe { libc::epoll_pwait(set, events, most, millis, std::ptr::null()) };
    }
    let event = Machine::next_socket_event();
    SLEEP.set(if event.is_some() { 0 } else { millis });
    HOST.with_borrow(|host| host.iter().for_each(std::task::Waker::wake_by_ref));
    let Some(event) = event else { return 0 };
    // SAFETY: the caller has room for at least one event.
    unsafe { events.write_unaligned(event) };
    1
}

#[unsafe(no_mangle)]
extern "C" fn eventfd(value: c_uint, flags: c_int) -> c_int {
    // SAFETY: the call has no pointers.
    let file = unsafe { libc::syscall(libc::SYS_eventfd2, value, flags) as c_int };
    NEWEST_EVENT_FILE.set(Some(file));
    file
}

#[unsafe(no_mangle)]
unsafe extern "C" fn getaddrinfo(
    host: *const c_char,
    service: *const c_char,
    hints: *const addrinfo,
    found: *mut *mut addrinfo,
) -> c_int {
    type Find =
        unsafe extern "C" fn(*const c_char, *const c_char, *const addrinfo, *mut *mut addrinfo) -> c_int;
    if refuse(REAL_NAME) {
        return libc::EAI_SYSTEM;
    }
    // SAFETY: glibc's function has this type, and the arguments are those of the caller.
    unsafe {
        let original = libc::dlsym(libc::RTLD_NEXT, c"getaddrinfo".as_ptr());
        std::mem::transmute::<*mut c_void, Find>(original)(host, service, hints, found)
    }
}

/// If a simulated process is running, makes its run unclear, sets `errno`, and returns `true`.
pub(super) fn refuse(reason: &'static str) -> bool {
    let Some(machine) = Machine::current() else { return false };
    machine.call(Call::NotSimulated(reason));
    // SAFETY: each thread has its own `errno`.
    unsafe { *libc::__errno_location() = libc::EPERM };
    true
}

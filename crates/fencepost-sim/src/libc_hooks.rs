//! Replaces the functions of glibc through which a clock or a random number would enter a run unseen.

use std::ffi::{CStr, c_void};
use std::mem::transmute;
use std::sync::atomic::{AtomicPtr, Ordering::Relaxed};

/// glibc's own function of this name. It takes no lock, because locks call `syscall`.
fn original(name: &CStr, known: &AtomicPtr<c_void>) -> *mut c_void {
    if known.load(Relaxed).is_null() {
        // SAFETY: the name ends with a zero.
        known.store(unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr()) }, Relaxed);
    }
    known.load(Relaxed)
}

/// Sends raw requests for random bytes to madsim's `getrandom`. rand 0.8 makes such requests.
#[cfg(madsim)]
#[unsafe(no_mangle)]
unsafe extern "C" fn syscall(
    number: libc::c_long,
    a: usize,
    b: usize,
    c: usize,
    d: usize,
    e: usize,
    f: usize,
) -> libc::c_long {
    type Syscall = unsafe extern "C" fn(libc::c_long, ...) -> libc::c_long;
    static ORIGINAL: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
    // SAFETY: the arguments are those of the caller. glibc's own function reads six too, however many were given.
    unsafe {
        match number {
            libc::SYS_getrandom => libc::getrandom(a as *mut c_void, b, c as u32) as libc::c_long,
            _ => transmute::<*mut c_void, Syscall>(original(c"syscall", &ORIGINAL))(number, a, b, c, d, e, f),
        }
    }
}

/// Notes that code under test reads a real clock.
#[cfg(not(madsim))]
#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: libc::clockid_t, time: *mut libc::timespec) -> libc::c_int {
    type Read = unsafe extern "C" fn(libc::clockid_t, *mut libc::timespec) -> libc::c_int;
    static ORIGINAL: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
    if crate::panics::is_under_test() {
        crate::ordinary::HAS_READ_CLOCK.set(true);
    }
    // SAFETY: the arguments are those of the caller.
    unsafe { transmute::<*mut c_void, Read>(original(c"clock_gettime", &ORIGINAL))(clock, time) }
}

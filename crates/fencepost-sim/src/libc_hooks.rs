//! Replaces the functions of glibc through which a clock or a random number would enter a run unseen, or text
//! would leave it.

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

/// Keeps what code under test prints from the terminal, and saves the system call with which tokio wakes itself for
/// each new timer. A simulated runtime never really sleeps.
#[cfg(madsim)]
#[unsafe(no_mangle)]
unsafe extern "C" fn write(file: libc::c_int, bytes: *const c_void, count: usize) -> isize {
    unsafe extern "C" {
        /// glibc's `write` under its other name.
        fn __write(file: libc::c_int, bytes: *const c_void, count: usize) -> isize;
    }
    let is_standard = [libc::STDOUT_FILENO, libc::STDERR_FILENO].contains(&file);
    let is_printed = is_standard && count > 0 && crate::panics::is_under_test();
    // SAFETY: the caller has `count` bytes at this address.
    let is_taken = is_printed
        && crate::ordinary::printed::take(unsafe { std::slice::from_raw_parts(bytes.cast(), count) });
    // SAFETY: the arguments are those of the caller.
    if is_taken || crate::EVENT_FILE.get() == Some(file) {
        count as isize
    } else {
        unsafe { __write(file, bytes, count) }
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

//! Replaces the sleep functions of libc, as madsim replaces its clocks, to detect `std::thread::sleep` in code
//! under test. All other code sleeps as usual.

use crate::panics::report_real_sleep;
use libc::{c_int, clockid_t, timespec};

/// Returns 0 or an error number.
#[unsafe(no_mangle)]
unsafe extern "C" fn clock_nanosleep(
    clock: clockid_t,
    flags: c_int,
    time: *const timespec,
    rest: *mut timespec,
) -> c_int {
    // SAFETY: the kernel checks both pointers.
    if report_real_sleep()
        || unsafe { libc::syscall(libc::SYS_clock_nanosleep, clock, flags, time, rest) } == 0
    {
        return 0;
    }
    std::io::Error::last_os_error().raw_os_error().unwrap_or(libc::EINVAL)
}

/// Returns 0, or -1 with the error in `errno`.
#[unsafe(no_mangle)]
unsafe extern "C" fn nanosleep(time: *const timespec, rest: *mut timespec) -> c_int {
    // SAFETY: the arguments are those of the caller.
    if unsafe { clock_nanosleep(libc::CLOCK_REALTIME, 0, time, rest) } == 0 { 0 } else { -1 }
}

//! Listens for Ctrl-C and SIGTERM. SIGHUP is left alone, so that `nohup` works.

use std::ffi::c_int;
use std::process::ExitStatus;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

const SIGTERM: c_int = 15;
const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// SIGTERMs within this time count as one, because `timeout` sends one to the process and one to its group.
const SAME_REQUEST: Duration = Duration::from_secs(2);
/// The same for SIGINT. A person who presses Ctrl-C twice takes longer.
const SAME_CTRL_C: Duration = Duration::from_millis(100);

static IS_TERMINATED: AtomicBool = AtomicBool::new(false);

unsafe extern "C" {
    fn signal(number: c_int, handler: extern "C" fn(c_int)) -> usize;
}

extern "C" fn note_termination(_: c_int) {
    IS_TERMINATED.store(true, Ordering::Relaxed);
}

/// Calls `handler` on another thread for each request to stop. Fails if the program has a handler already.
#[expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "signals arrive in wall time, outside simulated runs"
)]
pub(super) fn on_stop_request(handler: impl Fn() + Clone + Send + 'static) -> Result<(), ctrlc::Error> {
    let (on_ctrl_c, mut last) = (handler.clone(), None::<std::time::Instant>);
    ctrlc::set_handler(move || {
        if last.is_none_or(|at| at.elapsed() > SAME_CTRL_C) {
            on_ctrl_c();
            last = Some(std::time::Instant::now());
        }
    })?;
    let listen = move || loop {
        std::thread::sleep(CHECK_INTERVAL);
        if IS_TERMINATED.load(Ordering::Relaxed) {
            handler();
            std::thread::sleep(SAME_REQUEST);
            IS_TERMINATED.store(false, Ordering::Relaxed);
        }
    };
    std::thread::Builder::new().name("sigterm".to_owned()).spawn(listen).map_err(ctrlc::Error::System)?;
    // SAFETY: the handler only stores to an atomic.
    unsafe { signal(SIGTERM, note_termination) };
    Ok(())
}

/// Whether a request to stop ended a process before it listened for one.
pub(super) fn was_stopped(status: ExitStatus) -> bool {
    ["SIGINT", "SIGTERM"].iter().any(|name| status.to_string().contains(name))
}

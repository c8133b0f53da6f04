//! Keeps the text that code under test prints, which would otherwise reach the terminal from thousands of runs.

use super::logs::Output;
use std::cell::RefCell;
use std::io::Write;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// The beginning of the message with which Rust aborts without memory. The supervising process looks for it.
const OUT_OF_MEMORY: &[u8] = b"memory allocation of ";

/// No run reads this.
static HAS_PRINTED: AtomicBool = AtomicBool::new(false);

thread_local! {
    /// The log of the run on this thread; `None` if it keeps none.
    static LOG: RefCell<Option<Output>> = const { RefCell::new(None) };
}

/// Whether code under test has printed text in any run of this process.
#[doc(hidden)]
pub fn has_hidden_printing() -> bool {
    HAS_PRINTED.load(Relaxed)
}

/// Sends what code under test prints on this thread to this log.
pub(super) fn keep_in(log: Output) {
    LOG.set(Some(log));
}

/// Takes bytes that code under test writes to standard output or standard error. Returns `false` if they have to be written.
pub(crate) fn take(bytes: &[u8]) -> bool {
    if bytes.starts_with(OUT_OF_MEMORY) {
        return false;
    }
    HAS_PRINTED.store(true, Relaxed);
    LOG.with_borrow_mut(|log| log.as_mut().map(|log| log.write_all(bytes)));
    true
}

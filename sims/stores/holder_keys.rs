//! The keys under which stores report the holders of a lock.

use fencepost_model::Mode;
use std::sync::Arc;

/// Separates the lock's name from the holder's id in the key of a shared lock.
const SHARED: &str = "#shared:";

/// The key under which a holder's lock is reported in store events. Each shared holder gets a separate key.
pub(crate) fn holder_row(key: &Arc<str>, mode: Mode, holder: u64) -> Arc<str> {
    if mode == Mode::Shared { format!("{key}{SHARED}{holder}").into() } else { key.clone() }
}

pub(crate) fn mode_of_row(key: &str) -> Mode {
    if key.contains(SHARED) { Mode::Shared } else { Mode::Exclusive }
}
